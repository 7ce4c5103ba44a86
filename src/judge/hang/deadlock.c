/* Finds a deadlock among the waits of one process. */
#include <stdlib.h>

#include "hang/hang.h"
#include "util/alloc.h"

#define LONG_WAIT 250000000u      /* ns; a shorter wait for a channel or an ended holder may be about to end */
#define FORSAKEN_WAIT 1000000000u /* ns */

struct graph {
    const struct waits *waits;
    bool *is_stuck, *is_visited;
    struct deadlock *path;
};

const struct waiter *waiter_find(const struct waits *w, uint64_t id)
{
    for (size_t i = 0; i < w->waiters; i++)
        if (w->waiter[i].id == id && w->waiter[i].unit == UNIT_THREAD)
            return &w->waiter[i];
    return NULL;
}

bool waiter_has_waited_long(const struct waiter *w, uint64_t time)
{
    return w->since && w->since_time + LONG_WAIT <= time;
}

bool waiter_is_forsaken(const struct waiter *w, uint64_t time)
{
    if (w->kind != WAIT_SEND || w->is_timed || w->is_leaked || !w->since || w->since_time + FORSAKEN_WAIT > time)
        return false;
    for (size_t i = 0; i < w->links; i++)
        if (!w->link[i].has_ended)
            return false;
    return w->links > 0;
}

static bool is_for_channel(const struct waiter *w)
{
    return !wait_is_for_lock(w->kind) && w->kind != WAIT_JOIN;
}

/* A lock is blocked by any one holder that is stuck. A channel is blocked only if all its users are. */
static bool stays_stuck(const struct graph *g, const struct waiter *w)
{
    size_t stuck = 0, moving = 0;
    for (size_t i = 0; i < w->links; i++) {
        const struct waiter *other = waiter_find(g->waits, w->link[i].who);
        if (other && g->is_stuck[other - g->waits->waiter])
            stuck++;
        else if (!w->link[i].has_ended)
            moving++;
    }
    return stuck && !(moving && is_for_channel(w));
}

/* Extends the path until it returns to its first member. */
static bool path_close(struct graph *g, const struct waiter *w)
{
    struct deadlock *d = g->path;
    size_t index = (size_t)(w - g->waits->waiter);
    if (d->members && w == d->member[0])
        return true;
    if (!g->is_stuck[index] || g->is_visited[index] || d->members == DEADLOCK_MEMBERS)
        return false;

    g->is_visited[index] = true;
    d->member[d->members++] = w;
    for (size_t i = 0; i < w->links; i++) {
        const struct waiter *next = waiter_find(g->waits, w->link[i].who);
        if (next && path_close(g, next))
            return true;
    }
    d->members--;
    return false;
}

static bool cycle_find(struct deadlock *d, const struct waits *w, uint64_t time, bool is_final, bool with_channels)
{
    struct graph g = {w, xcalloc(w->waiters + 1, sizeof(bool)), xcalloc(w->waiters + 1, sizeof(bool)), d};
    for (size_t i = 0; i < w->waiters; i++) {
        const struct waiter *x = &w->waiter[i];
        bool is_lasting = is_final || waiter_has_waited_long(x, time);
        bool counts = with_channels ? is_lasting : !is_for_channel(x) && (is_final || !x->is_handed_over);
        bool depends = x->links && x->link[0].role < ROLE_TRIED_TO_SEND;
        g.is_stuck[i] = depends && !x->is_timed && counts;
    }
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (size_t i = 0; i < w->waiters; i++) {
            bool is_freed = g.is_stuck[i] && !stays_stuck(&g, &w->waiter[i]);
            g.is_stuck[i] &= !is_freed;
            has_changed |= is_freed;
        }
    }

    /* Idle goroutines wait to receive from each other, so a cycle must have another kind of wait. */
    for (size_t i = 0; i < w->waiters && !d->members; i++) {
        if (!g.is_stuck[i] || w->waiter[i].kind == WAIT_RECEIVE)
            continue;
        for (size_t k = 0; k < w->waiters; k++)
            g.is_visited[k] = false;
        path_close(&g, &w->waiter[i]);
    }
    free(g.is_stuck);
    free(g.is_visited);
    return d->members > 0;
}

static bool abandoned_find(struct deadlock *d, const struct waits *w, uint64_t time, bool is_final)
{
    for (const struct waiter *x = w->waiter; x < w->waiter + w->waiters; x++) {
        bool is_lasting = is_final || (waiter_has_waited_long(x, time) && !x->is_handed_over);
        for (size_t i = 0; i < x->links && wait_is_for_lock(x->kind) && !x->is_timed && is_lasting; i++) {
            if (x->link[i].has_ended) {
                d->member[d->members++] = x;
                return true;
            }
        }
    }
    return false;
}

void deadlock_find(struct deadlock *d, const struct waits *w, uint64_t time, bool is_final)
{
    *d = (struct deadlock){0};
    if (cycle_find(d, w, time, is_final, false)) {
        d->kind = DEADLOCK_CYCLE;
    } else if (abandoned_find(d, w, time, is_final)) {
        d->kind = DEADLOCK_ABANDONED;
    } else if (cycle_find(d, w, time, is_final, true)) {
        d->kind = is_final ? DEADLOCK_CYCLE : DEADLOCK_CHANNEL_CYCLE;
    } else if (is_final && w->waiters) {
        d->kind = DEADLOCK_ALL_WAIT;
        for (int is_joining = 0; is_joining < 2; is_joining++) {
            for (size_t i = 0; i < w->waiters && d->members < DEADLOCK_MEMBERS; i++)
                if ((w->waiter[i].kind == WAIT_JOIN || w->waiter[i].kind == WAIT_GROUP) == is_joining)
                    d->member[d->members++] = &w->waiter[i];
        }
    }

    for (size_t i = 0; i < d->members; i++) {
        if (d->member[i]->since > d->since) {
            d->since = d->member[i]->since;
            d->since_time = d->member[i]->since_time;
        }
    }
}

const struct wait_link *deadlock_link(const struct deadlock *d, size_t member)
{
    const struct waiter *w = d->member[member];
    uint64_t next = d->member[(member + 1) % d->members]->id;
    for (size_t i = 0; i < w->links && d->kind != DEADLOCK_ALL_WAIT; i++)
        if (d->kind == DEADLOCK_ABANDONED ? w->link[i].has_ended : w->link[i].who == next)
            return &w->link[i];
    return NULL;
}
