/* All streams of a run as one sequence, by time.
 *
 * The stamps of one host come from one clock, CLOCK_MONOTONIC. Those of several hosts are converted by estimates, so a receive
 * waits for its send on another host however long that takes. A stream is opened when the timeline reaches the start of its
 * process and closed at its end: memory follows the processes alive at one time. */
#include <stdlib.h>
#include <string.h>


#include "store/causal.h"
#include "store/internal.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/heap.h"

/* How long after its own time an event that cannot have happened yet is held back for its cause, at most. Stamps are closer
 * than the first. A cause that is sure to come may itself be held back by that much, and is waited for longer. */
#define HOLD_NS 20000000u
#define HOLD_EXPECTED_NS 200000000u
#define HOLD_TO_THE_END (UINT64_MAX - 1) /* a deadline that passes only when no other event is left */

struct lane {
    struct stream *stream;
    const struct store_process *process;
    struct trace_event event;
    uint64_t time; /* of event, never less than that of the lane's event before */
    bool release;  /* held back long enough */
};

struct timeline {
    struct store *store;
    struct store_process *process; /* sorted by start and number; the strings are the run's */
    size_t count, next;            /* next: first not yet opened */
    struct lane **heap;            /* binary heap, earliest first */
    size_t size;
    struct lane **held;            /* their events wait for events of others */
    size_t held_count;
    struct causal *causal;
    uint64_t now;                  /* time of the event given last */
    struct lane *given;            /* whose event the caller holds: moved on at the next call */
};

static int by_start(const void *left, const void *right)
{
    const struct store_process *a = left, *b = right;
    if (a->start != b->start)
        return a->start < b->start ? -1 : 1;
    return a->number < b->number ? -1 : a->number > b->number;
}

/* Ties go to the lower process number: parents before their children. */
static bool earlier(const void *left, const void *right)
{
    const struct lane *a = *(struct lane *const *)left, *b = *(struct lane *const *)right;
    return a->time != b->time ? a->time < b->time : a->event.process < b->event.process;
}

static void push(struct timeline *t, struct lane *lane)
{
    heap_push(t->heap, &t->size, sizeof lane, &lane, earlier);
}

static struct lane *pop(struct timeline *t)
{
    struct lane *first;
    heap_pop(t->heap, &t->size, sizeof first, &first, earlier);
    return first;
}

static void lane_destroy(struct lane *lane)
{
    if (!lane)
        return;
    stream_close(lane->stream);
    free(lane);
}

/* Read the lane's next event, or end it: then it is no more. */
static int lane_advance(struct timeline *t, struct lane *lane, struct drd_error *e)
{
    uint64_t before = lane->time;
    int more = stream_next(lane->stream, &lane->event, e);
    if (more != 1) {
        causal_forget(t->causal, lane->process->number);
        lane_destroy(lane);
        return more;
    }
    lane->release = false;
    lane->time = lane->event.time > before ? lane->event.time : before;
    return 1;
}

static bool lane_open(struct timeline *t, const struct store_process *p, struct drd_error *e)
{
    struct stream *stream = stream_open(t->store, p->number, e);
    if (!stream)
        return false;
    struct lane *lane = xmalloc(sizeof *lane);
    *lane = (struct lane){.stream = stream, .process = p, .time = p->start};
    const int more = lane_advance(t, lane, e);
    if (more == 1)
        push(t, lane);
    return more >= 0;
}

struct timeline *timeline_open(struct store *s, struct drd_error *e)
{
    const struct run *run = run_of(s, e);
    if (!run)
        return NULL;
    struct timeline *t = xcalloc(1, sizeof *t);
    t->store = s;
    t->count = run->processes;
    t->process = run->processes ? xmemdup(run->process, run->processes * sizeof *run->process) : NULL;
    t->heap = xcalloc(t->count, sizeof *t->heap);
    t->held = xcalloc(t->count, sizeof *t->held);
    t->causal = causal_create();
    if (t->count)
        qsort(t->process, t->count, sizeof *t->process, by_start);
    return t;
}

void timeline_close(struct timeline *t)
{
    if (!t)
        return;
    lane_destroy(t->given);
    while (t->size)
        lane_destroy(t->heap[--t->size]);
    while (t->held_count)
        lane_destroy(t->held[--t->held_count]);
    causal_destroy(t->causal);
    free(t->process);
    free(t->heap);
    free(t->held);
    free(t);
}

/* ---- births ----
 *
 * A child inherits its descriptors at the parent's event that creates it. Its start time cannot tell when that is: the stamps
 * of the parent lag, so the parent may seem to have closed a connection before the child began. */

static bool is_parent_before(struct lane *const *lanes, size_t count, const struct store_process *child)
{
    for (size_t i = 0; i < count; i++)
        if (lanes[i]->process->number == child->parent && lanes[i]->event.time <= child->start)
            return true;
    return false;
}

/* The parent was held back, and has not come to the event that creates this process. */
static bool awaits_birth(const struct timeline *t, const struct store_process *p)
{
    return p->parent && !causal_is_born(t->causal, p->number, p->parent, p->pid) &&
           (is_parent_before(t->held, t->held_count, p) || is_parent_before(t->heap, t->size, p));
}

/* ---- causes first ---- */

static bool pid_runs(const struct timeline *t, uint32_t host, int64_t pid)
{
    for (size_t i = 0; i < t->size; i++)
        if (t->heap[i]->process->pid == pid && t->heap[i]->process->host == host)
            return true;
    return false;
}

/* Until when, by the others' events, the lane waits for the cause of its event; 0: it need not. Counted from the
 * event's own time, not the lane's: a lane that was held back again and again would fall ever further behind the others. */
static uint64_t deadline(const struct timeline *t, const struct lane *lane)
{
    const struct trace_event *event = &lane->event;
    enum causal_answer answer = causal_ask(t->causal, event);
    const uint64_t sender = answer == CAUSAL_UNKNOWN ? causal_sender(t->causal, event) : 0;
    if (sender && !store_may_have_end(t->store, sender))
        return 0;
    if (answer == CAUSAL_READY && event->call == SYS_wait4 && event->result > 0 && pid_runs(t, lane->process->host, event->result))
        answer = CAUSAL_UNKNOWN;
    if (event->code == TRACE_START && awaits_birth(t, lane->process))
        answer = CAUSAL_EXPECTED;
    if (answer == CAUSAL_READY)
        return 0;
    if (answer == CAUSAL_CERTAIN)
        return HOLD_TO_THE_END;
    return event->time + (answer == CAUSAL_EXPECTED ? HOLD_EXPECTED_NS : HOLD_NS);
}

static void release(struct timeline *t, size_t i)
{
    struct lane *lane = t->held[i];
    memmove(&t->held[i], &t->held[i + 1], (--t->held_count - i) * sizeof *t->held);
    lane->release = true;
    if (lane->time < t->now)
        lane->time = t->now;
    push(t, lane);
}

/* When the next event is due that nobody holds back. A process that has not begun yet may be the cause that is waited for. */
static uint64_t next_time(const struct timeline *t)
{
    uint64_t event = t->size ? t->heap[0]->time : UINT64_MAX;
    uint64_t start = t->next < t->count ? t->process[t->next].start : UINT64_MAX;
    return event < start ? event : start;
}

/* Let those go whose cause has come, or will not come. Of the latter one at a time, the least patient: others may wait for
 * what it does next, whatever the time it is by the rest. */
static void release_held(struct timeline *t)
{
    uint64_t least = UINT64_MAX;
    size_t first = 0;
    for (size_t i = 0; i < t->held_count;) {
        uint64_t until = deadline(t, t->held[i]);
        if (!until) {
            release(t, i);
            continue;
        }
        if (until < least) {
            least = until;
            first = i;
        }
        i++;
    }
    if (t->held_count && next_time(t) > least)
        release(t, first);
}

static bool open_due(struct timeline *t, struct drd_error *e)
{
    while (t->next < t->count && (!t->size || t->process[t->next].start <= t->heap[0]->time))
        if (!lane_open(t, &t->process[t->next++], e))
            return false;
    return true;
}

/* The lane whose event comes next; NULL: none is left, or *ok is false. */
static struct lane *choose(struct timeline *t, bool *ok, struct drd_error *e)
{
    for (;;) {
        release_held(t);
        *ok = open_due(t, e);
        if (!*ok || !t->size)
            return NULL;
        struct lane *lane = pop(t);
        if (lane->release || !deadline(t, lane))
            return lane;
        t->held[t->held_count++] = lane;
    }
}

/* Most events follow another one of the same stream: what choose() would come to, without its heap. */
static bool goes_on(const struct timeline *t, const struct lane *lane)
{
    const bool is_first = !t->size || earlier(&lane, &t->heap[0]);
    const bool begins = t->next < t->count && t->process[t->next].start <= lane->time;
    return is_first && !begins && !t->held_count && !deadline(t, lane);
}

int timeline_next(struct timeline *t, struct trace_event *event, struct drd_error *e)
{
    struct lane *lane = t->given;
    bool ok = true;
    t->given = NULL;
    const int more = lane ? lane_advance(t, lane, e) : 0;
    if (more < 0)
        return -1;
    if (more && !goes_on(t, lane)) {
        push(t, lane);
        lane = NULL;
    }
    t->given = more && lane ? lane : choose(t, &ok, e);
    if (!t->given)
        return ok ? 0 : -1;
    if (t->given->time > t->now)
        t->now = t->given->time;
    *event = t->given->event;
    if (event->time < t->given->time)
        event->time = t->given->time; /* it happened after its cause */
    causal_apply(t->causal, event);
    return 1;
}
