/* System V memory and semaphores. */
#ifndef DRD_SIMULATE_SYSV_H
#define DRD_SIMULATE_SYSV_H

struct machine;
struct process;

void sysv_fork(struct machine *m, const struct process *parent, const struct process *child);
void sysv_exec(struct machine *m, const struct process *p); /* it has no segment mapped any more */
void sysv_end(struct machine *m, const struct process *p);
void sysv_fini(struct machine *m);

#endif
