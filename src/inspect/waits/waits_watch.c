/* Finds the holders of locks and the users of channels, by replaying with watchpoints.
 *
 * A hit is slow, and a lock may have been taken millions of times. So a pass divides the run into parts, and stops
 * watching a word for the rest of a part after some hits. If that left a gap after the lock was last seen free, the
 * next pass divides only the stretch from there on. */
#include <string.h>
#include <sys/param.h>

#include "waits/waits_inspection.h"

#define PARTS 24
#define FIRST_HITS 32 /* for each word and part; four times as many in each further pass */
#define PASSES 7
#define CHANNEL_USERS 8
#define WAKERS 2
#define COUNT_MASK 0x3fffffffu /* Go's rwmutexMaxReaders - 1, and Rust's MASK */

struct lock_state {
    bool is_locked; /* by a writer, who may still wait for readers */
    uint32_t readers;
};

static struct lock_state state_of(enum watch_kind kind, uint32_t word)
{
    uint32_t count = word & COUNT_MASK;
    switch (kind) {
    case WATCH_GO_MUTEX: return (struct lock_state){word & 1, 0};
    case WATCH_GO_READERS: return (struct lock_state){false, count};
    case WATCH_GLIBC_RWLOCK: return (struct lock_state){word & 2, word >> 3};
    case WATCH_RUST_RWLOCK: return (struct lock_state){count == COUNT_MASK, count == COUNT_MASK ? 0 : count};
    default: return (struct lock_state){word != 0, 0};
    }
}

/* Removes the latest such user. */
static bool user_remove(struct watch *w, uint64_t who, enum wait_role role)
{
    for (size_t i = w->users; i-- > 0;) {
        if (w->user[i].who == who && w->user[i].role == role) {
            memmove(&w->user[i], &w->user[i + 1], (--w->users - i) * sizeof *w->user);
            return true;
        }
    }
    return false;
}

/* For a thread, `g` has only its number. */
static void user_add(struct inspection *in, struct watch *w, const struct goroutine *g, enum wait_role role)
{
    const uint64_t *r = tracer_stopped(in->tracer)->registers.value;
    if (w->users == WATCH_USERS) {
        w->is_known = false;
        return;
    }
    struct watch_user *user = &w->user[w->users++];
    *user = (struct watch_user){.who = g->id, .role = role};
    if (in->out->is_go) /* The address of the writing instruction is before the stop's. */
        goroutine_trace(in, g->place, &user->trace);
    else
        unwinder_trace(in->unwinder, tracer_memory(in->tracer), r, &user->trace);
}

static void release(struct watch *w, uint64_t who, enum wait_role role)
{
    if (user_remove(w, who, role) || !w->is_known)
        return;
    w->is_handed_over = true;
    for (size_t i = 0; i < w->users; i++)
        if (w->user[i].role == role && user_remove(w, w->user[i].who, role))
            return;
}

static void value_read(struct inspection *in, struct watch *w)
{
    w->value = 0;
    tracer_read(in->tracer, w->address, &w->value, sizeof w->value);
}

static void note_if_free(struct watch *w, uint64_t event)
{
    struct lock_state state = state_of(w->kind, w->value);
    if (w->kind >= WATCH_CHANNEL || state.is_locked || state.readers)
        return;
    w->is_known = true;
    w->users = 0;
    w->free_at = event;
}

/* A select may send or receive, so it counts as both. */
static void channel_used(struct inspection *in, struct watch *w, const struct goroutine *g)
{
    user_add(in, w, g, ROLE_WANTS_TO_WRITE);
    struct watch_user user = w->user[--w->users];
    enum wait_kind kind = goroutine_wait_kind(in, &user.trace);
    for (user.role = ROLE_SENT; user.role <= ROLE_RECEIVED; user.role++) {
        if (kind != WAIT_SELECT && kind != (user.role == ROLE_SENT ? WAIT_SEND : WAIT_RECEIVE))
            continue;
        if (!user_remove(w, g->id, user.role) && w->users == CHANNEL_USERS)
            user_remove(w, w->user[0].who, w->user[0].role);
        w->user[w->users++] = user;
    }
}

static void waker_seen(struct inspection *in, struct watch *w, const struct goroutine *g)
{
    user_add(in, w, g, w->waker);
    const struct watch_user user = w->user[--w->users];
    if (goroutine_is_in(in, &user.trace, "runtime.mallocgc")) { /* The address belonged to another object until now. */
        w->users = 0;
        w->gap_end = 0;
    } else if (leak_is_waker(in, w, &user.trace)) {
        if (!user_remove(w, g->id, user.role) && w->users == WAKERS)
            user_remove(w, w->user[0].who, user.role);
        w->user[w->users++] = user;
    }
}

static void watch_hit(struct inspection *in, struct watch *w, const struct tracer_stop *stop)
{
    struct lock_state before = state_of(w->kind, w->value);
    value_read(in, w);
    struct lock_state after = state_of(w->kind, w->value);

    struct goroutine g = {.id = stop->thread};
    bool is_anybody = !in->out->is_go || goroutine_of_thread(&in->go, tracer_memory(in->tracer), &stop->registers, &g);
    if (is_anybody && w->kind == WATCH_CHANNEL && after.is_locked) {
        channel_used(in, w, &g);
    } else if (is_anybody && w->kind == WATCH_WAKERS) {
        waker_seen(in, w, &g);
    } else if (is_anybody && w->kind != WATCH_CHANNEL) {
        if (before.is_locked && !after.is_locked)
            release(w, g.id, ROLE_HOLDS);
        if (after.readers < before.readers)
            release(w, g.id, ROLE_READS);
        if (!before.is_locked && after.is_locked)
            user_add(in, w, &g, ROLE_HOLDS);
        if (after.readers > before.readers)
            user_add(in, w, &g, ROLE_READS);
    }
    note_if_free(w, stop->event);
}

/* Runs to the event `until`, and watches each word until it has used up its hits. */
static bool part_scan(struct inspection *in, struct watch **watch, size_t count, uint64_t until, struct drd_error *e)
{
    for (;;) {
        struct tracer_point point[TRACER_WATCHPOINTS];
        struct watch *armed[TRACER_WATCHPOINTS];
        size_t points = 0;
        for (size_t i = 0; i < count; i++) {
            if (!watch[i]->hits_left)
                continue;
            armed[points] = watch[i];
            const enum tracer_point_kind kind = watch[i]->kind == WATCH_WAKERS ? TRACER_ACCESS : TRACER_WRITE;
            point[points++] = (struct tracer_point){kind, sizeof watch[i]->value, watch[i]->address};
        }
        if (!tracer_set_points(in->tracer, point, points, e))
            return false;

        for (bool is_same = true; is_same;) {
            const struct tracer_stop *stop = tracer_continue(in->tracer, until, e);
            if (!stop || stop->reason != TRACER_HIT)
                return stop &&
                       (stop->reason != TRACER_DIVERGED || error_set(e, DRD_EXIT_CANNOT, "the replay diverged"));
            for (size_t i = 0; i < stop->hits; i++) {
                struct watch *w = armed[stop->hit[i]];
                watch_hit(in, w, stop);
                if (--w->hits_left)
                    continue;
                is_same = w->is_known = false;
                w->gap_end = until;
            }
        }
    }
}

/* The last part reaches from `to` to the event that is inspected. */
static bool pass_scan(struct inspection *in, struct watch **watch, size_t count, uint64_t from, uint64_t to,
                      unsigned hits, struct drd_error *e)
{
    if (!tracer_goto(in->tracer, from, e))
        return false;
    for (size_t i = 0; i < count; i++)
        watch[i]->is_known = false;

    uint64_t at = from;
    for (uint64_t part = 1; part <= PARTS + 1; part++) {
        uint64_t until = part > PARTS ? in->out->event : from + (to - from) * part / PARTS;
        if (until == at)
            continue;
        for (size_t i = 0; i < count; i++) {
            watch[i]->hits_left = hits;
            value_read(in, watch[i]);
            note_if_free(watch[i], at);
        }
        if (!part_scan(in, watch, count, until, e))
            return false;
        at = until;
    }

    /* A thread that was interrupted by time may run differently with watchpoints. */
    for (size_t i = 0; i < count; i++) {
        value_read(in, watch[i]);
        watch[i]->is_known &= watch[i]->value == watch[i]->final_value;
    }
    return true;
}

static bool group_scan(struct inspection *in, struct watch *first, size_t count, struct drd_error *e)
{
    unsigned hits = FIRST_HITS;
    for (int pass = 0; pass < PASSES; pass++, hits *= 4) {
        struct watch *open[TRACER_WATCHPOINTS];
        size_t opens = 0;
        uint64_t from = in->out->event, to = 0;
        for (struct watch *w = first; w < first + count; w++) {
            if (pass && (w->is_known || w->kind >= WATCH_CHANNEL || !w->gap_end))
                continue;
            open[opens++] = w;
            from = MIN(from, w->free_at ? w->free_at - 1 : 0);
            to = MAX(to, pass ? w->gap_end : in->out->event);
            w->gap_end = 0;
        }
        if (!opens)
            break;
        if (!pass_scan(in, open, opens, from, MAX(from, to), hits, e)) {
            for (size_t i = 0; i < opens; i++)
                open[i]->is_known = false;
            return false;
        }
    }
    return true;
}

bool watches_scan(struct inspection *in, struct drd_error *e)
{
    for (size_t i = 0; i < in->watches; i += TRACER_WATCHPOINTS)
        if (!group_scan(in, &in->watch[i], MIN(TRACER_WATCHPOINTS, in->watches - i), e))
            return false;
    in->is_scanned = true;
    return true;
}

/* ---- links ---- */

/* Go and glibc count a reader, and note a writer, before they make it wait. */
static bool still_waits(const struct wait_task *t, const struct watch *w, enum wait_kind kind)
{
    uint64_t lock = w->address - (w->kind == WATCH_GO_READERS ? GO_READER_COUNT : 0);
    return t && t->waiter.kind == kind && t->counted_in == lock;
}

static void link_user(struct inspection *in, struct wait_task *t, const struct watch *w, const struct watch_user *user)
{
    const struct wait_task *other = inspection_task(in, user->who);
    struct wait_link link = {.who = user->who, .role = user->role, .has_ended = !other};
    const struct stack_frame *frame;
    size_t frames = unwinder_name(in->unwinder, &user->trace, &frame);
    struct replay_frame own[WAIT_FRAMES] = {0};
    const size_t count = frames_own(frame, frames, own, WAIT_FRAMES);
    const size_t first = frames_skip_system(own, count);
    link.frame = own[0];
    if (first)
        link.caller = own[first];

    bool is_last_of_user = true;
    for (const struct watch_user *later = user + 1; later < w->user + w->users; later++)
        is_last_of_user &= later->who != user->who || later->role != user->role;
    if (link.role == ROLE_READS && is_last_of_user && still_waits(other, w, WAIT_READ_LOCK))
        return;
    if (link.role == ROLE_HOLDS && other != t && still_waits(other, w, WAIT_WRITE_LOCK))
        link.role = ROLE_WANTS_TO_WRITE;

    /* The other end of a channel is not served by one who waits at this end. */
    bool is_same_end = false;
    for (size_t i = 0; other && w->kind == WATCH_CHANNEL && i < other->watches; i++)
        is_same_end |= &in->watch[other->watch[i].watch] == w && other->watch[i].wanted == link.role;
    const bool is_itself = other == t && w->kind == WATCH_WAKERS;
    if (!is_same_end && !is_itself && t->waiter.links < WAIT_LINKS)
        t->waiter.link[t->waiter.links++] = link;
}

/* Rust's readers also wait for a writer that holds nothing yet. */
static void link_waiting_writer(const struct inspection *in, struct wait_task *t)
{
    for (const struct wait_task *other = in->task; other < in->task + in->tasks && !t->waiter.links; other++)
        if (other->waiter.kind == WAIT_WRITE_LOCK && other->watches && other->watch[0].watch == t->watch[0].watch)
            t->waiter.link[t->waiter.links++] = (struct wait_link){
                .who = other->waiter.id, .role = ROLE_WANTS_TO_WRITE, .frame = other->waiter.frame[0]};
}

void watches_link(struct inspection *in)
{
    for (struct wait_task *t = in->task; t < in->task + in->tasks; t++) {
        for (const struct task_watch *asked = t->watch; asked < t->watch + t->watches; asked++) {
            const struct watch *w = &in->watch[asked->watch];
            t->waiter.has_no_waker &= !w->users && !w->gap_end && in->is_scanned;
            if (!w->is_known && w->kind < WATCH_CHANNEL)
                continue;
            if (w->kind == WATCH_FUTEX_MUTEX) /* replaces the owner that glibc had noted */
                t->waiter.links = 0;
            t->waiter.is_handed_over |= w->is_handed_over;
            for (const struct watch_user *user = w->user; user < w->user + w->users; user++)
                if (user->role == asked->wanted || (asked->also_readers && user->role == ROLE_READS))
                    link_user(in, t, w, user);
            if (w->kind == WATCH_RUST_RWLOCK && t->waiter.kind == WAIT_READ_LOCK)
                link_waiting_writer(in, t);
        }
    }
}
