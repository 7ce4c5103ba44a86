/* The timers and sleeps that expired in a replay. */
#ifndef DRD_DIAGNOSE_TIMERS_H
#define DRD_DIAGNOSE_TIMERS_H

#include "tracer/inspector.h"

struct timer {
    struct stack_trace trace; /* of the call that set it */
    uint64_t task;
    uint64_t event; /* Go: the first event after that call. Others: the record of the wait */
    uint64_t ns, ends;
    bool is_sleep;
    bool has_fired;
    char callback[128]; /* the function that it ran; may be "" */
};

struct timers {
    struct timer *timer; /* in the order in which they were set */
    size_t count;
    bool is_cut; /* There were too many to list. */
};

/* Lists those that expired after the time `from` and before the event `until`. The inspector must be at the
 * beginning. */
void timers_read(struct timers *t, struct inspector *in, uint64_t from, uint64_t until);
void timers_fini(struct timers *t);

#endif
