/* The order of all events up to a failure. Times would not do: a recording stamps them only once per tick of the
 * kernel, and a request with its answer takes far less. */
#ifndef DRD_CHANGES_EVENT_ORDER_H
#define DRD_CHANGES_EVENT_ORDER_H

#include "changes/span.h"

struct event_order {
    struct process_ranks {
        uint64_t *rank; /* in the run's timeline, of each event before the end of the span */
        size_t events;
    } *process; /* by index into the run's processes */
    size_t processes;
    uint64_t begin; /* the rank at which the span begins */
};

struct event_order event_order_read(const struct run *run, const struct failed_span *span);
void event_order_fini(struct event_order *o);

#endif
