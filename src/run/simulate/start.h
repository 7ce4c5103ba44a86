/* Programs that begin: execve(2), and how each was started, to start it again. */
#ifndef DRD_SIMULATE_START_H
#define DRD_SIMULATE_START_H

#include <stdbool.h>
#include <stdint.h>

struct inode;
struct machine;
struct process;
struct start;
struct task;

/* ---- exec.c ---- */
/* A script that was made in this world, and what its first line says. No interpreter: it is none. */
struct script {
    char interpreter[256], argument[256], path[1024];
};
long exec_answer(struct machine *m, struct task *t);

/* ---- start.c ---- */
void start_note(struct machine *m, const struct task *t, const char *program,
                const struct script *s);         /* the thread becomes this program */
char *const *start_words(const struct start *s); /* NULL for NULL */
/* It has begun, and its node is known. `enters_node`: the process was not a part of that node before. */
void start_take(struct machine *m, struct process *p, bool enters_node);
bool start_has_output(const struct machine *m, uint32_t node,
                      const struct inode *i);           /* as its standard output or error */
void process_restart(struct machine *m, uint32_t node); /* as soon as no program is on its way */
bool restart_next(struct machine *m);                   /* start one that is to be, if there is one */
/* Both return false if `s` is NULL. The second appends to the variable that was set last. */
bool start_variable_set(struct start *s, const char *assignment);
bool start_variable_extend(struct start *s, const char *text);
void start_destroy(struct machine *m, struct start *s); /* accepts NULL */

#endif
