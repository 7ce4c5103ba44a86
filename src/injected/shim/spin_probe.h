/* What spin.c, spin_probe.c and spin_stop.c share. */
#ifndef DRD_SHIM_SPIN_PROBE_H
#define DRD_SHIM_SPIN_PROBE_H

#include "shim/holds.h"
#include "trace/spin.h"

#pragma GCC visibility push(hidden)

/* spin_probe.c. It looks for a short cycle in so many `steps`. `has_worked` is as in path_begin. */
void probe_begin(ucontext_t *frame, enum spin_rule rule, uint32_t steps, bool has_worked);
void probe_resume(ucontext_t *frame, enum spin_rule rule, uint32_t steps); /* right after a wait */
bool probe_is_under_way(void);
void probe_end(ucontext_t *frame);
uint32_t probe_place(uint32_t step); /* in the loop that it has found: the lower half of the address at that step */

/* spin_stop.c */
struct found_loop {
    enum spin_rule rule;
    uint32_t period;      /* in steps */
    uint32_t cycle_steps; /* that the probe took to find a short cycle; 0 for a path */
    bool is_exact;        /* Its registers repeat. */
    bool may_end;
    bool follows_wait;
};

/* The thread should stop at this step. Until probe_end, each further step calls stop_step. */
void stop_begin(ucontext_t *frame, uint32_t step, const struct found_loop *found);
void stop_step(ucontext_t *frame, uint32_t step);
void stop_force(ucontext_t *frame, enum spin_rule rule);  /* without a probe, wherever the thread is */
void stop_preempted(ucontext_t *frame, bool is_recorded); /* preempt.c has stopped the thread, or has given up */

/* spin.c. `h` says how a replay finds the place. True: look at the loop again at once. */
bool spin_wait(struct hold h, enum spin_rule rule);
uint64_t spin_luck(void); /* another number after each wait */

#pragma GCC visibility pop

#endif
