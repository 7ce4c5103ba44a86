#include "clients/test_clock.h"

#include <stdlib.h>
#include <time.h>

#include "tracer/inspector.h"
#include "util/alloc.h"
#include "util/units.h"

#define STAMPS_LEAST 3 /* Two stamps have the distance of some two readings by chance. */

enum { CLOCK_ID, CLOCK_SECONDS, CLOCK_NANOSECONDS }; /* the fields of TRACE_CLOCK */

void readings_read(struct readings *all, const struct checked_process *p)
{
    struct trace_event event;
    struct stream *stream = stream_open(p->run->store, p->number, NULL);
    *all = (struct readings){0};
    while (stream && stream_next(stream, &event, NULL) > 0) {
        if (event.code != TRACE_CLOCK)
            continue;
        const uint64_t value = (uint64_t)event.field[CLOCK_SECONDS] * SECOND + (uint64_t)event.field[CLOCK_NANOSECONDS];
        if (map_get(&all->by_value, value))
            continue;
        *ARRAY_ADD(all->item, all->count) = (struct reading){value, flow_at(&event)};
        map_put(&all->by_value, value, (void *)all->count);
    }
    stream_close(stream);
}

void readings_fini(struct readings *all)
{
    free(all->item);
    map_fini(&all->by_value);
}

const struct flow_at *test_clock_at(const struct readings *all, uint64_t origin, int64_t stamp)
{
    const size_t number = (uintptr_t)map_get(&all->by_value, origin + (uint64_t)stamp);
    return number ? &all->item[number - 1].at : NULL;
}

/* Tests give an operation without an answer a return time of their own, so returns need not be readings. */
static bool origin_fits(const struct readings *all, const struct check *c, uint64_t origin)
{
    size_t stamps = 0;
    for (const struct partition *p = c->partition; p < c->partition + c->partitions; p++) {
        for (const struct checked_operation *op = p->operation; op < p->operation + p->operations; op++) {
            const struct flow_at *call = test_clock_at(all, origin, op->call);
            if (!call || call->sequence > c->event)
                return false;
            stamps += 1 + (op->answer != op->call && test_clock_at(all, origin, op->answer));
        }
    }
    return stamps >= STAMPS_LEAST;
}

bool test_clock_origin(const struct readings *all, const struct check *c, uint64_t *origin)
{
    *origin = 0;
    if (origin_fits(all, c, 0))
        return true;
    for (size_t i = 0; i < all->count; i++) {
        *origin = all->item[i].value;
        if (origin_fits(all, c, *origin))
            return true;
    }
    return false;
}

/* New memory is zero already, so only another value is sure to be written. */
uint64_t boxing_address(const struct boxed *b)
{
    for (const struct member *m = b->member; m < b->member + b->members; m++) {
        if (!m->is_zero)
            return m->address;
    }
    return 0;
}

static size_t watch_add(struct inspector *in, const struct boxed *b)
{
    return inspector_point(in, (struct tracer_point){TRACER_WRITE, 1, boxing_address(b)}, 0);
}

void boxing_events_find(const struct checked_process *p, const struct check *c, const struct checked_operation *op,
                        uint64_t *input, uint64_t *output)
{
    const struct tracer_options options = {
        .process = p->number,
        .is_implicit = true,
        .allowance = allowance_begin("when a client got its answer", p->run->process, p->run->processes)};
    struct inspector *in = inspector_open(p->run, &options, &(struct drd_error){0});
    *input = *output = 0;
    if (!in)
        return;

    const size_t of_input = watch_add(in, &op->input);
    const size_t of_output = watch_add(in, &op->output);
    while (inspector_next_hit(in, c->event)) {
        *input = inspector_has_hit(in, of_input) ? in->stop->event : *input;
        *output = inspector_has_hit(in, of_output) ? in->stop->event : *output;
    }
    if (inspector_is_lost(in))
        *input = *output = 0;
    inspector_close(in);
}
