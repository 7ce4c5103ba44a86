/* What spin.c and spin_probe.c share. */
#ifndef DRD_SHIM_SPIN_PROBE_H
#define DRD_SHIM_SPIN_PROBE_H

#include "shim/holds.h"
#include "trace/spin.h"

#pragma GCC visibility push(hidden)

/* spin_probe.c. It looks for a short cycle in so many `steps`. `has_worked` is as in path_begin. */
void probe_begin(ucontext_t *frame, enum spin_rule rule, uint32_t steps, bool has_worked);
bool probe_is_under_way(void);
void probe_force(ucontext_t *frame, enum spin_rule rule); /* stops the thread wherever it is */
void spin_preempted(ucontext_t *frame, bool is_recorded); /* preempt.c has stopped the thread, or has given up */

/* spin.c. `h` says how a replay finds the place. True: look at the loop again at once. */
bool spin_wait(struct hold h, enum spin_rule rule);
uint64_t spin_luck(void); /* another number after each wait */

#pragma GCC visibility pop

#endif
