/* What spin.c and spin_probe.c share. */
#ifndef DRD_SHIM_SPIN_PROBE_H
#define DRD_SHIM_SPIN_PROBE_H

#include "shim/holds.h"
#include "trace/spin.h"

#pragma GCC visibility push(hidden)

/* spin_probe.c. It looks for a short cycle in so many `steps`. `has_worked` is as in path_begin. */
void probe_begin(ucontext_t *frame, enum spin_rule rule, uint32_t steps, bool has_worked);
bool probe_is_under_way(void);

/* spin.c */
bool spin_wait(ucontext_t *frame, enum spin_rule rule, bool is_exact); /* true: look at the loop again at once */
uint64_t spin_luck(void);                                              /* another number after each wait */

#pragma GCC visibility pop

#endif
