/* Processes of the world: how they begin and end. */
#ifndef DRD_SIMULATE_PROCESS_H
#define DRD_SIMULATE_PROCESS_H

#include <stddef.h>
#include <stdint.h>

struct machine;
struct process;
struct task;

struct process *process_create(struct machine *m, const struct process *parent);
void process_end(struct machine *m, struct process *p, int status); /* as waitpid(2) gives it */
void process_threads_end(struct machine *m, const struct process *p, const struct task *but);
void process_program(struct process *p, const char *path);
void process_called(const struct machine *m, const struct process *p, char *text,
                    size_t size); /* as messages name it */
void process_real_gone(struct machine *m, struct process *p);

#endif
