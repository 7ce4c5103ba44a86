/* Which waits belong to a stall. A healthy server is full of threads that wait for work, so a wait counts only if no
 * idle thread has its kind, or if it began when progress ended. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "hang/hang.h"
#include "raft/stall.h"
#include "util/alloc.h"
#include "util/text.h"
#include "waits/java_dump.h"

#define ONSET_SLACK (2 * STALL_SHORTEST) /* A thread may stop this long before the other nodes miss it. */

uint64_t waiter_duration(const struct hang *h, const struct waiter *w)
{
    return w->since && h->waits.time > w->since_time ? h->waits.time - w->since_time : 0;
}

/* The links of such a select are the channel's receivers. */
bool waiter_offers_send(const struct waiter *w)
{
    return w->kind == WAIT_SELECT && w->links && w->link->role == ROLE_RECEIVED;
}

static bool waits_for_partner(const struct waiter *w)
{
    return wait_is_for_lock(w->kind) || w->kind == WAIT_SEND || waiter_offers_send(w);
}

bool waiter_runs_test(const struct waiter *w)
{
    for (size_t i = 0; i < w->frames; i++) {
        if (strstr(w->frame[i].function, ".Test") || java_is_test(&w->frame[i]))
            return true;
    }
    return w->unit == UNIT_BLOCK_ON || w->test == TEST_RUNS;
}

/* The thread that runs the test; in a process without a test, the main thread. */
static bool is_principal(const struct hang *h, const struct waiter *w)
{
    for (const struct waiter *other = h->waits.waiter; other < h->waits.waiter + h->waits.waiters; other++) {
        if (other->test == TEST_RUNS || other->unit == UNIT_BLOCK_ON)
            return w->test == TEST_RUNS || w->unit == UNIT_BLOCK_ON;
    }
    if (*w->name)
        return waiter_runs_test(w) || text_is(w->name, "main");
    return w == waiter_find(&h->waits, h->waits.is_go);
}

static bool has_same_place(const struct waiter *a, const struct waiter *b)
{
    for (size_t i = 0; i < a->frames && a->frames == b->frames; i++) {
        if (a->frame[i].line != b->frame[i].line || !text_is(a->frame[i].function, b->frame[i].function))
            return false;
    }
    return a->frames == b->frames;
}

/* Workers of a pool, and the same thread of each node, wait for work at one place. */
static bool is_usual(const struct hangs *all, const struct waiter *w)
{
    for (const struct hang *h = all->item; h < all->item + all->count; h++) {
        for (const struct waiter *other = h->waits.waiter; other < h->waits.waiter + h->waits.waiters; other++) {
            if (other != w && has_same_place(w, other))
                return true;
        }
    }
    return w->count > 1;
}

/* The length of a wait decides, and not its timeout: a thread that polls has begun its present wait only lately. */
static bool has_lasted(const struct hangs *all, const struct hang *h, const struct waiter *w)
{
    if (!w->since) /* A dump of a JVM and a task of tokio have no times. */
        return all->is_stopped ? w->kind != WAIT_RUNS && !w->is_timed : waiter_heads_lock_queue(h, w);
    const uint64_t stall = all->from && h->waits.time > all->from ? h->waits.time - all->from : 0;
    return waiter_duration(h, w) >= (stall ? MIN(stall / 2, STALL_SHORTEST) : STALL_SHORTEST) &&
           waiter_has_waited_long(w, h->waits.time);
}

static bool began_with_stall(const struct hangs *all, const struct hang *h, const struct waiter *w)
{
    if (!all->from || !w->since)
        return true;
    const uint64_t stall = h->waits.time - MIN(all->from, h->waits.time);
    return waiter_duration(h, w) >= stall / 2 && waiter_duration(h, w) <= stall + ONSET_SLACK;
}

static enum stalled_rank rank_of(const struct hangs *all, const struct hang *h, const struct waiter *w)
{
    if (!w->frames || w->is_leaked || w->test == TEST_AWAITS_OTHERS || waiter_is_of_harness(w))
        return STALLED_NOT;
    const bool lasts = has_lasted(all, h, w);
    if (lasts && waits_for_partner(w))
        return STALLED_BLOCKED;
    const bool is_stopped = h->is_awaited && all->is_stopped;
    const bool has_hung = lasts && (h->is_awaited || (h->is_stuck && began_with_stall(all, h, w) && !is_usual(all, w)));
    if ((is_stopped || has_hung) && is_principal(h, w))
        return STALLED_PRINCIPAL;
    if (!all->is_stall)
        return STALLED_NOT;

    const bool is_own = w->callers || !replay_frame_is_library(&w->frame[waiter_own_frame(w)]);
    if (w->kind == WAIT_RUNS) /* It may be in an endless loop. */
        return is_own && (is_stopped || (lasts && w->since)) ? STALLED_SINCE : STALLED_NOT;
    if (!lasts || !began_with_stall(all, h, w))
        return STALLED_NOT;
    if (w->kind == WAIT_JOIN || w->kind == WAIT_GROUP)
        return STALLED_SINCE;
    if (!is_own || is_usual(all, w))
        return STALLED_NOT;
    return w->kind == WAIT_IO || w->kind == WAIT_SLEEP ? STALLED_IDLE : STALLED_SINCE;
}

/* Later waiters often only queue behind the first. */
static int by_importance(const void *a, const void *b)
{
    const struct stalled_wait *x = a, *y = b;
    if (x->rank != y->rank)
        return x->rank < y->rank ? 1 : -1;
    const uint64_t first = waiter_duration(x->hang, x->waiter), second = waiter_duration(y->hang, y->waiter);
    if (first != second)
        return first < second ? 1 : -1;
    if (x->hang != y->hang)
        return x->hang < y->hang ? -1 : 1;
    return x->waiter < y->waiter ? -1 : 1;
}

void stalled_waits_find(struct hangs *all)
{
    assert(!all->stalleds);
    for (const struct hang *h = all->item; h < all->item + all->count; h++) {
        for (const struct waiter *w = h->waits.waiter; w < h->waits.waiter + h->waits.waiters; w++) {
            const enum stalled_rank rank = rank_of(all, h, w);
            if (rank != STALLED_NOT)
                *ARRAY_ADD(all->stalled, all->stalleds) = (struct stalled_wait){h, w, rank};
        }
    }
    if (all->stalleds)
        qsort(all->stalled, all->stalleds, sizeof *all->stalled, by_importance);
}

enum stalled_rank stalled_wait_rank(const struct hangs *all, const struct waiter *w)
{
    for (size_t i = 0; i < all->stalleds; i++) {
        if (all->stalled[i].waiter == w)
            return all->stalled[i].rank;
    }
    return STALLED_NOT;
}
