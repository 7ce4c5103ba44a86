/* Processes of the world: how they begin and end. */
#ifndef DRD_SIMULATE_PROCESS_H
#define DRD_SIMULATE_PROCESS_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/types.h>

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
FILE *process_real_open(pid_t real, const char *name); /* a file in this machine's /proc/PID; may be NULL */
struct task *process_first_thread(const struct machine *m, const struct process *p);         /* NULL: it has none */
struct task *process_thread(const struct machine *m, const struct process *p, uint32_t tid); /* NULL: it has none */
char process_state_letter(const struct machine *m, const struct process *p, uint32_t tid);   /* as ps shows it */
struct rlimit process_limit(const struct process *p, int which);
/* 16 bytes. The first thread has the name of its process. */
char *thread_name(struct task *t);

#endif
