/* Replays a process to an event, and collects who waits there and since when. */
#include <stdlib.h>
#include <string.h>

#include "util/search.h"
#include "waits/waits_inspection.h"
#include "util/alloc.h"

#define SAMPLE_NEAREST 20000000u /* ns before the end */

static bool unwinder_open(struct inspection *in, struct drd_error *e)
{
    in->unwinder = tracer_unwinder(in->tracer);
    if (!in->unwinder)
        return error_set(e, DRD_EXIT_CANNOT, "its program cannot be read");

    const struct go_program *go = unwinder_go(in->unwinder);
    in->out->is_go = go != NULL;
    return !go || go_runtime_init(&in->go, go) || error_set(e, DRD_EXIT_CANNOT, "this version of Go is not supported");
}

static bool go_to(struct inspection *in, uint64_t event, struct drd_error *e)
{
    const struct tracer_stop *stop = tracer_goto(in->tracer, event, e);
    return stop && (stop->reason != TRACER_DIVERGED || error_set(e, DRD_EXIT_CANNOT, "the replay diverged"));
}

/* ---- goroutines ---- */

struct moment {
    uint64_t event, time;
};

struct sample {
    struct goroutine *goroutine;
    struct moment *since; /* the first sample in which each was as it is now */
    size_t count;
};

static int by_id(const void *a, const void *b)
{
    const struct goroutine *x = a, *y = b;
    return NUMBER_ORDER(x->id, y->id);
}

static void sample_take(struct inspection *in, struct sample *last, struct moment at)
{
    struct sample now;
    now.count = goroutines_read(&in->go, tracer_memory(in->tracer), &now.goroutine);
    now.since = xcalloc(now.count + 1, sizeof *now.since);
    if (now.count)
        qsort(now.goroutine, now.count, sizeof *now.goroutine, by_id);
    for (size_t i = 0; i < now.count; i++) {
        const struct goroutine *g = &now.goroutine[i];
        const struct goroutine *was = last->count ? bsearch(g, last->goroutine, last->count, sizeof *g, by_id) : NULL;
        bool is_unchanged = was && was->state == g->state && was->runs == g->runs && was->place.pc == g->place.pc;
        now.since[i] = is_unchanged ? last->since[was - last->goroutine] : at;
    }
    free(last->goroutine);
    free(last->since);
    *last = now;
}

/* The last events before times that come ever closer to the end, and the last event of all. */
static size_t moments_choose(const struct waits *w, struct store *s, struct moment **out)
{
    size_t count = 0;
    struct trace_event event;
    struct moment last = {0};
    uint64_t due = 0;
    struct stream *st = stream_open(s, w->process, NULL);
    while (st && stream_next(st, &event, NULL) == 1 && event.sequence < w->event) {
        if (event.time > due) {
            if (due)
                *ARRAY_ADD(*out, count) = last;
            uint64_t left = w->time > event.time ? w->time - event.time : 0;
            due = left > SAMPLE_NEAREST ? event.time + left / 5 : UINT64_MAX;
        }
        last = (struct moment){event.sequence, event.time};
    }
    stream_close(st);
    *ARRAY_ADD(*out, count) = (struct moment){w->event - 1, last.time};
    return count;
}

/* Go does not note when a wait begins. So the replay stops on its way, and compares the goroutines. */
static bool goroutines_inspect(struct inspection *in, struct store *s, struct drd_error *e)
{
    struct sample sample = {0};
    struct moment *moment = NULL;
    size_t moments = moments_choose(in->out, s, &moment);
    bool ok = true;
    for (size_t i = 0; ok && i < moments; i++) {
        ok = go_to(in, moment[i].event + 1, e);
        if (ok)
            sample_take(in, &sample, moment[i]);
    }

    if (ok)
        tasks_read_goroutines(in, sample.goroutine, sample.count);
    for (size_t i = 0; ok && i < sample.count && in->go.g.runs; i++) {
        struct waiter *w = &in->task[i].waiter;
        if (sample.goroutine[i].state != GOROUTINE_WAITING)
            continue;
        w->since = sample.since[i].event;
        w->since_time = sample.since[i].time;
        w->is_at_least = true;
    }
    free(moment);
    free(sample.goroutine);
    free(sample.since);
    return ok;
}

/* ---- threads ---- */

/* A thread has waited since its last event, or has computed since its last call. The simulator writes no time after a
 * call that waited, so later events have an earlier time than they should, until the program reads the clock. */
static void times_read(struct inspection *in, struct store *s)
{
    struct trace_event event;
    struct stream *st = stream_open(s, in->out->process, NULL);
    struct wait_task *t = NULL;
    const bool is_simulated = store_fact(s, "seed", NULL, 0);
    bool is_stale = false;
    uint64_t time = 0;
    while (st && stream_next(st, &event, NULL) == 1 && event.sequence < in->out->event) {
        is_stale = (is_stale && event.time == time) || (is_simulated && call_may_take_time(event.code));
        time = event.time;
        if (!t || t->waiter.id != event.thread)
            t = inspection_task(in, event.thread);
        if (t && (t->waiter.kind != WAIT_RUNS || event.call >= 0)) {
            t->waiter.since = event.sequence;
            t->waiter.since_time = event.time;
            t->waiter.is_at_most = is_stale;
        }
    }
    stream_close(st);
}

/* ---- folding ---- */

static bool is_alike(const struct waiter *a, const struct waiter *b)
{
    if (a->kind != b->kind || a->frames != b->frames || a->links != b->links || a->is_timed != b->is_timed)
        return false;
    if (a->unit != b->unit || a->is_leaked != b->is_leaked || a->started.offset != b->started.offset)
        return false;
    for (size_t i = 0; i < a->frames; i++) {
        const struct replay_frame *x = &a->frame[i], *y = &b->frame[i];
        if (x->line != y->line || x->offset != y->offset || strcmp(x->file, y->file) != 0)
            return false;
    }
    for (size_t i = 0; i < a->links; i++)
        if (a->link[i].who != b->link[i].who)
            return false;
    return true;
}

static bool is_awaited(const struct waiter *all, size_t count, const struct waiter *other)
{
    for (const struct waiter *w = all; w < all + count && other->unit == UNIT_THREAD; w++)
        for (size_t i = 0; i < w->links; i++)
            if (w->link[i].who == other->id)
                return true;
    return false;
}

/* One who is waited for stays apart, so that links lead to it. */
void waits_fold(struct waits *out, const struct waiter *all, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (is_awaited(all, count, &all[i]))
            *ARRAY_ADD(out->waiter, out->waiters) = all[i];

    const size_t apart = out->waiters;
    for (const struct waiter *w = all; w < all + count; w++) {
        if (!(w->frames || w->is_leaked) || is_awaited(all, count, w))
            continue;
        size_t i = apart;
        while (i < out->waiters && !is_alike(&out->waiter[i], w))
            i++;
        if (i == out->waiters)
            *ARRAY_ADD(out->waiter, out->waiters) = *w;
        else
            out->waiter[i].count += w->count;
    }
}

static void tasks_fold(const struct inspection *in)
{
    struct waiter *all = xcalloc(in->tasks + 1, sizeof *all);
    for (size_t i = 0; i < in->tasks; i++)
        all[i] = in->task[i].waiter;
    waits_fold(in->out, all, in->tasks);
    free(all);
}

/* ---- all ---- */

static bool tasks_inspect(struct inspection *in, struct store *s, struct drd_error *e)
{
    if (!tracer_hides_shim(in->tracer))
        return error_set(e, DRD_EXIT_CANNOT, "reading its threads needs x86-64 and a run of format 3 or later");
    if (!unwinder_open(in, e))
        return false;
    if (in->out->is_go)
        return goroutines_inspect(in, s, e);
    if (!go_to(in, in->out->event, e))
        return false;
    tasks_read_threads(in);
    times_read(in, s);
    if (in->out->is_rust)
        tasks_read_tokio(in);
    return true;
}

/* An idle server has goroutines that offer a send in a select. Finding the users of their channels took three replays
 * of each etcd member, and showed nothing. */
static bool seems_to_work(const struct inspection *in)
{
    for (size_t i = 0; i < in->tasks; i++) {
        const enum wait_kind kind = in->task[i].waiter.kind;
        if (in->task[i].watches && (kind == WAIT_SEND || wait_is_for_lock(kind)))
            return false;
    }
    return in->out->is_go && in->out->is_unsuspected;
}

bool waits_inspect(struct waits *w, const struct run *run, const struct allowance *allowance, struct drd_error *e)
{
    struct drd_error failure = {0};
    const struct tracer_options options = {.process = w->process, .is_implicit = true, .allowance = *allowance};
    struct inspection in = {.out = w, .tracer = tracer_open(run, &options, &failure)};
    bool is_listed = in.tracer && tasks_inspect(&in, run->store, &failure);
    bool is_complete = is_listed && (seems_to_work(&in) || watches_scan(&in, &failure));
    if (is_listed) {
        watches_link(&in);
        tasks_fold(&in);
    }
    if (!is_complete)
        snprintf(w->note, sizeof w->note, "%s: %.200s",
                 is_listed ? "not all holders of its locks were found" : "its threads were not read", failure.message);

    unwinder_destroy(in.unwinder);
    tracer_close(in.tracer);
    free(in.task);
    free(in.watch);
    if (failure.exit_code > 128) { /* interrupted by a signal */
        if (e)
            *e = failure;
        return false;
    }
    if (is_listed)
        waits_store(w, run->store);
    return true;
}

void waits_fini(struct waits *w)
{
    free(w->waiter);
    *w = (struct waits){0};
}
