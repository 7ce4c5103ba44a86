/* A driver follows every apply to know where each replica is, and each stop costs as much as a hundred events. So the
 * first replay notes what the driver knew at some events, and later replays stop only after the nearest of those. */
#include <assert.h>
#include <stdlib.h>

#include "states/cursor.h"
#include "trace/slow.h"
#include "util/alloc.h"

/* The hits between two waypoints, for each replica. A waypoint copies all replicas, so the memory for one hit is fixed.
 */
#define HITS_PER_REPLICA 8

static void waypoint_add(struct cursor *c, uint64_t event)
{
    const struct inspector *in = c->in;
    struct waypoint *w = ARRAY_ADD(c->check->waypoint, c->check->waypoints);
    *w = (struct waypoint){c->process, event, .replicas = c->replicas, .breakpoints = in->points};
    w->replica = xcalloc(w->replicas, sizeof(struct replica *));
    w->position = xcalloc(w->replicas, sizeof *w->position);
    for (size_t i = 0; i < w->replicas; i++) {
        w->replica[i] = c->replica[i];
        w->position[i] = c->replica[i]->now;
    }

    w->breakpoint = xcalloc(w->breakpoints, sizeof *w->breakpoint);
    for (size_t i = 0; i < w->breakpoints; i++) {
        assert(in->point[i].kind == TRACER_BREAK);
        w->breakpoint[i] = in->point[i].address;
    }
}

void waypoint_note(struct cursor *c)
{
    const struct tracer_stop *stop = c->in->stop;
    const bool is_due = c->replicas && c->hits >= HITS_PER_REPLICA * c->replicas;
    /* If this hit is in a later stretch, the driver has seen all hits up to the event after the previous one. */
    const bool has_passed_event = stop->event > c->hit_event;
    if (is_due && has_passed_event) {
        /* Only a tracer that knows the gate stops exactly at an event. */
        if (tracer_hides_shim(c->in->tracer) && !slow_is_chosen(getenv(SLOW_VARIABLE), "waypoints"))
            waypoint_add(c, c->hit_event);
        c->hits = 0;
    }
    c->hit_event = stop->event;
    c->hits++;
}

static const struct waypoint *waypoint_before(const struct cursor *c, uint64_t event)
{
    for (size_t i = c->check->waypoints; i-- > 0;) {
        const struct waypoint *w = &c->check->waypoint[i];
        if (w->process == c->process && w->event < event)
            return w;
    }
    return NULL;
}

void waypoint_skip(struct cursor *c, uint64_t event)
{
    if (c->observe || c->in->is_altered)
        return;
    const struct waypoint *w = waypoint_before(c, event);
    if (!w || w->event <= c->in->stop->event || !cursor_goto(c, w->event))
        return;

    assert(c->replicas <= w->replicas);
    for (size_t i = 0; i < w->replicas; i++) {
        if (i == c->replicas)
            *ARRAY_ADD(c->replica, c->replicas) = w->replica[i];
        w->replica[i]->now = w->position[i];
    }
    for (size_t i = 0; i < w->breakpoints; i++)
        inspector_break(c->in, w->breakpoint[i]);
}

void waypoints_free(struct check *check)
{
    for (size_t i = 0; i < check->waypoints; i++) {
        free(check->waypoint[i].replica);
        free(check->waypoint[i].position);
        free(check->waypoint[i].breakpoint);
    }
    free(check->waypoint);
}
