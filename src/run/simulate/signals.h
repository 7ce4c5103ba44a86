/* Signals that wait, and who gets them. */
#ifndef DRD_SIMULATE_SIGNALS_H
#define DRD_SIMULATE_SIGNALS_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

struct machine;
struct process;
struct task;

#define SIGNAL_BIT(n) (1ull << ((n) - 1))

bool signal_is_ignored_by_default(int signo);
void process_signal(struct machine *m, struct process *p, const siginfo_t *info);
void signal_thread(struct machine *m, struct process *p, uint32_t tid, const siginfo_t *info); /* 0: to the process */
/* The signal that this thread is to be interrupted by, 0 none: it is taken out. Ends the process where that is what it
 * does. */
int process_take_signal(struct machine *m, struct task *t, siginfo_t *info);
uint64_t signals_for(const struct machine *m, const struct task *t); /* that wait, and that this thread gets */
int signal_take(struct machine *m, struct task *t, uint64_t set, siginfo_t *info); /* one of these that waits, 0 none */
void signals_exec(struct machine *m, struct process *p, const struct task *now);
void signals_thread_gone(struct process *p, const struct task *t);
void signals_fini(struct process *p);

#endif
