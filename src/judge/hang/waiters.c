/* Which waiters of a hang matter, and in which order. */
#include <stdlib.h>
#include <string.h>

#include "hang/hang.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/verdict.h"

#define RANK_HIGHEST (WAIT_KINDS + 4)

const char *wait_kind_id(enum wait_kind kind)
{
    static const char *const ids[WAIT_KINDS] = {
        [WAIT_RUNS] = "running",
        [WAIT_OTHER] = "other",
        [WAIT_SLEEP] = "sleep",
        [WAIT_IO] = "io",
        [WAIT_SELECT] = "select",
        [WAIT_RECEIVE] = "receive",
        [WAIT_CONDITION] = "condition",
        [WAIT_GROUP] = "wait_group",
        [WAIT_JOIN] = "join",
        [WAIT_SEND] = "send",
        [WAIT_MUTEX] = "mutex",
        [WAIT_READ_LOCK] = "read_lock",
        [WAIT_WRITE_LOCK] = "write_lock",
    };
    return ids[kind];
}

void hang_title(const struct hang *h, char *out, size_t size)
{
    const struct deadlock *d = &h->deadlock;
    const struct waiter *a = d->member[0], *b = d->member[d->members > 1];
    const struct function_name name[] = {verdict_function_name(&a->frame[frames_skip_system(a->frame, a->frames)]),
                                         verdict_function_name(&b->frame[frames_skip_system(b->frame, b->frames)])};
    const bool is_reversed = strcmp(name[0].text, name[1].text) > 0;
    const char *first = name[is_reversed].text;
    const char *second = name[!is_reversed].text;
    bool has_two = *first && strcmp(first, second) != 0;
    snprintf(out, size, "deadlock%s%s%s%s", *first ? " in " : "", first, has_two ? " and " : "", has_two ? second : "");
}

size_t waiter_own_frame(const struct waiter *w)
{
    for (size_t i = 0; i < w->frames; i++)
        if (!replay_frame_is_library(&w->frame[i]))
            return i;
    return 0;
}

static bool is_blocked_by(const struct hang *h, const struct waiter *w, const struct waiter *holder)
{
    for (size_t i = 0; i < w->links; i++)
        if (w->link[i].who == holder->id && !holder->unit)
            return wait_is_for_lock(w->kind) && waiter_has_waited_long(w, h->waits.time);
    return false;
}

static bool is_deadlocked(const struct hang *h, const struct waiter *w)
{
    for (size_t i = 0; i < h->deadlock.members; i++)
        if (h->deadlock.member[i] == w)
            return true;
    return false;
}

static const struct waiter *waiter_lock_holder(const struct hang *h, const struct waiter *w)
{
    for (size_t i = 0; w->links && wait_is_for_lock(w->kind) && i < h->waits.waiters; i++) {
        if (h->waits.waiter[i].id == w->link->who)
            return &h->waits.waiter[i];
    }
    return NULL;
}

bool waiter_heads_lock_queue(const struct hang *h, const struct waiter *w)
{
    const struct waiter *holder = w && text_is(w->frame->object, "java") ? waiter_lock_holder(h, w) : NULL;
    return holder && !waiter_lock_holder(h, holder);
}

bool waiter_is_of_harness(const struct waiter *w)
{
    return strstr(w->frame->file, "library/test/src/") && replay_frame_is_library(w->frame);
}

/* Higher is shown first, and 0 is not shown. */
static unsigned rank_of(const struct hangs *all, const struct hang *h, const struct waiter *w)
{
    if (is_deadlocked(h, w) || w->is_leaked || waiter_is_of_harness(w) || w->test == TEST_AWAITS_OTHERS ||
        (all->forsaken && waiter_is_forsaken(w, h->waits.time)))
        return 0;
    const enum stalled_rank stalled = stalled_wait_rank(all, w);
    const bool is_held_up = h->deadlock.kind || waiter_has_waited_long(w, h->waits.time);
    if (stalled == STALLED_BLOCKED || (wait_is_for_lock(w->kind) && is_held_up))
        return RANK_HIGHEST;
    for (size_t i = 0; i < h->waits.waiters; i++)
        if (is_blocked_by(h, &h->waits.waiter[i], w))
            return WAIT_KINDS + 3;
    if (stalled == STALLED_PRINCIPAL || (h->is_awaited && waiter_runs_test(w)))
        return WAIT_KINDS + 2;
    if (stalled)
        return WAIT_KINDS + 1;
    return h->is_awaited && w->frames ? 1 + w->kind : 0;
}

static bool is_repeat(const struct hangs *all, const struct hang *h)
{
    return h->deadlock.kind && h != all->deadlock && !strcmp(h->deadlock.name.text, all->deadlock->deadlock.name.text);
}

/* Goroutines that wait for another goroutine come first. The others may only be slow. */
static void leaked_list(struct hang *h)
{
    for (int kind = WAIT_KINDS - 1; kind >= 0; kind--) {
        for (const struct waiter *w = h->waits.waiter; w < h->waits.waiter + h->waits.waiters; w++) {
            const bool is_only_leaked = w->is_leaked && !is_deadlocked(h, w);
            if ((int)w->kind == kind && is_only_leaked)
                *ARRAY_ADD(h->leaked.item, h->leaked.count) = w;
        }
    }
}

static void waiting_list(const struct hangs *all, struct hang *h)
{
    unsigned *rank = xcalloc(h->waits.waiters + 1, sizeof *rank);
    for (size_t i = 0; i < h->waits.waiters; i++)
        rank[i] = rank_of(all, h, &h->waits.waiter[i]);

    for (unsigned wanted = RANK_HIGHEST; wanted > 0; wanted--) {
        for (size_t i = 0; i < h->waits.waiters; i++) {
            if (rank[i] == wanted)
                *ARRAY_ADD(h->waiting.item, h->waiting.count) = &h->waits.waiter[i];
        }
    }
    free(rank);
}

/* Goroutines were seen to wait after their event. A thread is in its wait at its event. */
static void deadlock_event_set(struct hang *h)
{
    struct deadlock *d = &h->deadlock;
    const bool is_after = h->waits.is_go && d->since + 1 < h->waits.event;
    if (d->since)
        event_name(h->process, d->since + is_after, d->event, sizeof d->event);
}

static void first_keep(struct hang_waiter *first, const struct hang *h, const struct waiter_list *list)
{
    for (size_t i = 0; i < list->count && !first->waiter; i++) {
        if (list->item[i]->frames)
            *first = (struct hang_waiter){h, list->item[i]};
    }
}

void hangs_order(struct hangs *all)
{
    all->stalleds = 0;
    stalled_waits_find(all);
    for (struct hang *h = all->item; h < all->item + all->count; h++) {
        h->leaked.count = h->waiting.count = 0;
        h->is_repeat = is_repeat(all, h);
        deadlock_event_set(h);
        leaked_list(h);
        if (!h->is_repeat)
            waiting_list(all, h);
        if (h->waits.is_leak)
            first_keep(&all->leaked, h, &h->leaked);
    }
}

const char *hangs_event(const struct hangs *all)
{
    if (!all || !all->names_failure)
        return NULL;
    const char *event = all->deadlock->deadlock.event;
    return *event ? event : NULL;
}
