#include "changes/event_order.h"

#include <assert.h>
#include <stdlib.h>

#include "util/alloc.h"

static bool has_reached(const struct trace_event *event, struct span_event at)
{
    return event->process == at.process && event->sequence >= at.event;
}

struct event_order event_order_read(const struct run *run, const struct failed_span *span)
{
    struct event_order o = {xcalloc(run->processes + 1, sizeof *o.process), .processes = run->processes};
    struct timeline *timeline = timeline_open(run->store, NULL);
    struct trace_event event;
    bool has_begun = !span->begin.process;
    for (uint64_t rank = 0; timeline && timeline_next(timeline, &event, NULL) > 0; rank++) {
        if (!has_begun)
            o.begin = rank;
        has_begun |= has_reached(&event, span->begin);
        if (has_reached(&event, span->end))
            break;

        const struct store_process *p = store_process_find(run->process, run->processes, event.process);
        assert(p);
        struct process_ranks *own = &o.process[p - run->process];
        while (own->events <= event.sequence)
            *ARRAY_ADD(own->rank, own->events) = rank;
        if (event.process == span->crashed && own->events == p->events)
            break;
    }
    if (timeline)
        timeline_close(timeline);
    if (!has_begun) /* A node crashed before the test that failed. */
        o.begin = 0;
    return o;
}

void event_order_fini(struct event_order *o)
{
    for (size_t i = 0; i < o->processes; i++)
        free(o->process[i].rank);
    free(o->process);
}
