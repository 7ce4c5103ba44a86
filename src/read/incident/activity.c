#include "incident/activity.h"

#include <errno.h>
#include <sys/param.h>

#include "trace/numbers.h"
#include "util/units.h"

#define SYNC_LONG (SECOND / 2)
#define GIVES_UP (5 * SECOND)      /* a node may stop working this long after its only failed write */
#define LONG_ENOUGH (4 * SECOND)   /* this much of a long period explains it */
#define ONSET_SLACK SECOND         /* a node may still answer shortly after its trouble began */
#define INTERRUPT_GAP (SECOND / 5) /* a thread that keeps computing is interrupted more often than this */
#define REPEATS 3

static uint64_t middle_of(struct activity_period p)
{
    return p.from + (p.to - p.from) / 2;
}

static bool is_alive_at(const struct incident *i, uint64_t time)
{
    return i->process && (!i->process->end || i->process->end >= time);
}

static bool covers(uint64_t from, uint64_t to, struct activity_period p)
{
    from = MAX(from, p.from);
    to = MIN(to, p.to);
    return to > from && to - from >= MIN((p.to - p.from) / 2, LONG_ENOUGH);
}

static bool is_new(const struct incident *i, struct activity_period p)
{
    return i->at.time + ONSET_SLACK >= p.onset;
}

static bool is_pause(const struct incident *i, struct activity_period p)
{
    const bool pauses = i->kind == INCIDENT_PAUSE || (i->kind == INCIDENT_FAULT && i->fault == FAULT_PAUSE);
    return pauses && i->at.time <= middle_of(p) && i->until > middle_of(p);
}

static bool is_lasting_failure(const struct incident *i, struct activity_period p)
{
    /* Failed connects are about the peer, and binds that were repaired are over. */
    const bool is_own = i->call != SYS_connect && i->call != SYS_bind;
    return is_own && i->count >= REPEATS && covers(i->at.time, i->last.time, p) && is_new(i, p);
}

static enum activity_state state_of_failure(const struct incidents *all, const struct incident *i,
                                            struct activity_period p)
{
    if (i->at.time > p.to)
        return ACTIVITY_IDLE;

    const bool needs_socket = i->call == SYS_socket || i->call == SYS_accept || i->call == SYS_accept4;
    if (needs_socket && (i->error == EMFILE || i->error == ENFILE) && i->last.time >= middle_of(p))
        return ACTIVITY_NO_DESCRIPTORS;
    if (i->call == SYS_bind && is_alive_at(i, middle_of(p)) &&
        !incidents_listener(all, i->process->node, i->text, p.to))
        return ACTIVITY_CANNOT_BIND;
    if (incident_is_disk_error(i->error) && is_alive_at(i, p.from) && i->last.time + GIVES_UP >= p.from)
        return ACTIVITY_CANNOT_WRITE;
    return is_lasting_failure(i, p) ? ACTIVITY_FAILING : ACTIVITY_IDLE;
}

static bool is_long_sync(const struct incident *i, struct activity_period p)
{
    const bool overlaps = i->at.time <= p.to + i->duration && MAX(i->last.time, i->longest.time) > p.from;
    return overlaps && i->duration >= MIN((p.to - p.from) / 4, SYNC_LONG);
}

static enum activity_state state_of_block(const struct incident *i, struct activity_period p)
{
    /* A logger's thread may block long before its queue is full and the rest of the program stops. */
    const bool is_full_pipe = i->target == INCIDENT_ON_PIPE && i->until == INCIDENT_NEVER && call_puts_to(i->call) >= 0;
    if (!covers(i->at.time, i->until, p) || !(is_new(i, p) || is_full_pipe))
        return ACTIVITY_IDLE;
    return i->call < 0 ? ACTIVITY_COMPUTING : ACTIVITY_BLOCKED;
}

static bool keeps_computing(const struct incident *i, struct activity_period p)
{
    const bool is_dense = i->count * INTERRUPT_GAP >= i->last.time - i->at.time;
    return i->count >= REPEATS && is_dense && covers(i->at.time, i->last.time, p) && is_new(i, p);
}

static enum activity_state state_of(const struct incidents *all, const struct incident *i, struct activity_period p)
{
    switch (i->kind) {
    case INCIDENT_CALL_FAILED: return state_of_failure(all, i, p);
    case INCIDENT_SLOW_SYNC: return is_long_sync(i, p) ? ACTIVITY_SYNCING : ACTIVITY_IDLE;
    case INCIDENT_BLOCKED: return state_of_block(i, p);
    case INCIDENT_INTERRUPTED: return keeps_computing(i, p) ? ACTIVITY_COMPUTING : ACTIVITY_IDLE;
    default: return is_pause(i, p) ? ACTIVITY_PAUSED : ACTIVITY_IDLE;
    }
}

static uint64_t sync_begin(const struct incident *i)
{
    return i->longest.time - MIN(i->longest.time, i->duration);
}

/* Incidents are in order of time, so the earlier one of a state stays, unless the later one says more. */
static bool replaces(enum activity_state state, const struct incident *i, const struct activity *best)
{
    if (state != best->state)
        return !best->state || state < best->state;
    if (state == ACTIVITY_SYNCING)
        return sync_begin(i) < sync_begin(best->incident);
    return state == ACTIVITY_COMPUTING && i->duration > best->incident->duration;
}

/* The end of a killed process is that of its last event, which may be long before the kill. */
static bool find_down(const struct incidents *all, struct activity *a, uint64_t time)
{
    const struct incident *trouble = incidents_trouble(all, a->node, time);
    const struct incident *start = incidents_next(all, NULL, INCIDENT_START, a->node);
    if (trouble && incident_is_down(trouble))
        a->incident = trouble;
    else if (!start || start->at.time <= time)
        return false;
    a->state = ACTIVITY_DOWN;
    return true;
}

struct activity activity_find(const struct incidents *all, const char *node, struct activity_period period,
                              unsigned states)
{
    struct activity best = {.node = node};
    if (states & ACTIVITY(DOWN) && find_down(all, &best, middle_of(period)))
        return best;

    for (const struct incident *i = all->item; i < all->item + all->count; i++) {
        const enum activity_state state = incident_is_of(i, node) ? state_of(all, i, period) : ACTIVITY_IDLE;
        if (state && states & 1u << state && replaces(state, i, &best))
            best = (struct activity){state, node, i};
    }
    return best;
}

const struct store_process *activity_holder(const struct activity *a)
{
    const bool waits_for_other = a->state == ACTIVITY_BLOCKED || a->state == ACTIVITY_FAILING;
    return waits_for_other ? a->incident->other : NULL;
}
