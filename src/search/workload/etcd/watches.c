/* Clients that watch. Each has one stream at a time, with one or more watches. */
#include "workload/etcd/etcd.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#define WATCHERS_MOST 24
#define LASTING_MOST 3
#define DISTANCE 30 /* in revisions, of a start in the past or the future */
#define CATCH_UP_PATIENCE (15 * SECOND)
#define NEVER UINT64_MAX

enum habit {
    LASTING, /* stays on its member, also while that is partitioned or installs a snapshot */
    ROAMING, /* resumes on another member */
    BRIEF,   /* starts in the past, in the future, now, or at the compacted revision */
    SLOW,    /* has many watches, and stops reading until the member's buffers are full */
};

struct subscriber {
    struct etcd *x;
    enum habit habit;
    bool asks_progress, wants_progress, has_extras, uses_future;

    int node;
    struct grpc *stream;
    struct buffer message;
    struct watcher watcher[WATCHERS_MOST]; /* The first watches all keys. A watch's id is its index + 1. */
    size_t watchers, created;
    int64_t resume;
};

static struct subscriber subscriber[LASTING_MOST + 3];
static size_t subscribers;

/* ---- One stream ---- */

static void stream_close(struct subscriber *s)
{
    grpc_close(s->stream);
    s->stream = NULL;
    if (s->watcher[0].next > s->resume)
        s->resume = s->watcher[0].next;
}

static bool stream_open(struct subscriber *s)
{
    s->stream = etcd_watch_open(s->node, NULL);
    s->created = 0;
    for (size_t i = 0; s->stream && i < s->watchers; i++)
        etcd_watch_create(s->stream, (int64_t)i + 1, &s->watcher[i]);
    return s->stream;
}

static bool response_check(struct subscriber *s, struct watcher *w, struct watch_response r, struct breach *b)
{
    struct mvcc *m = &s->x->store;
    if (r.is_canceled) {
        if (r.compacted && w->start)
            etcd_check_compacted(s->x, s->node, r.compacted - 1);
        if (w == s->watcher)
            s->resume = r.compacted > w->next ? r.compacted : w->next;
        w->next = 0;
        return true;
    }
    if (r.is_created) {
        watcher_created(w, r.revision);
        s->created++;
        return true;
    }
    if (!w->next)
        return true;
    if (!r.has_events)
        return watcher_progress(w, m, r.revision, workload_now(), b);
    for (struct keys events, previous; etcd_watch_events(&r, &events, &previous);)
        if (!watcher_events(w, m, &events, &previous, workload_now(), b))
            return false;
    return true;
}

/* Handles one response. False: the deadline has come, or the stream is closed. */
static bool stream_receive(struct subscriber *s, uint64_t deadline)
{
    const int result = s->stream ? grpc_receive(s->stream, &s->message, deadline, NULL) : 0;
    if (result < 0)
        stream_close(s);
    if (result <= 0)
        return false;

    const struct watch_response r = etcd_watch_response(s->node, &s->message);
    for (size_t i = 0; i < s->watchers; i++) {
        struct breach b;
        if ((r.id == WATCH_ALL || r.id == (int64_t)i + 1) && !response_check(s, &s->watcher[i], r, &b))
            etcd_report(s->x, &b);
    }
    if (r.is_canceled && r.id <= 1)
        stream_close(s);
    return s->stream;
}

/* ---- Habits ---- */

static int64_t start_draw(const struct subscriber *s, struct chance *c)
{
    const struct etcd *x = s->x;
    const int64_t distance = (int64_t)chance_below(c, DISTANCE), newest = x->store.newest;
    const int64_t starts[] = {x->compacted, x->compacted, newest - distance, newest + (s->uses_future ? distance : 1)};
    const size_t choice = chance_below(c, sizeof starts / sizeof *starts + 1);
    if (choice == sizeof starts / sizeof *starts)
        return 0;
    return starts[choice] >= FIRST_REVISION ? starts[choice] : newest;
}

static void watchers_draw(struct subscriber *s, struct chance *c)
{
    if (s->habit != LASTING)
        s->node = etcd_any_node(s->x, c);
    int64_t start = s->habit == SLOW ? s->x->store.newest : s->resume;
    if (s->habit == BRIEF)
        start = start_draw(s, c);
    s->watchers = s->habit == SLOW ? WATCHERS_MOST : 1 + s->has_extras * chance_below(c, 3);

    for (size_t i = 0; i < s->watchers; i++) {
        struct watcher *w = &s->watcher[i];
        *w = (struct watcher){.node = s->node, .keys = ALL_KEYS, .start = start, .wants_progress = s->wants_progress};
        w->wants_previous = chance_below(c, 2);
        if (!i || s->habit == SLOW)
            continue;
        w->start = start_draw(s, c);
        if (chance_below(c, 2))
            w->keys = 1u << chance_below(c, KEYS);
        else
            w->filter = chance_below(c, SKIPS_DELETES + 1);
    }
}

/* A stream that is open at the end of the work stays open for the final check. */
static void subscriber_step(void *context, struct chance *c)
{
    static const uint64_t lasts[] = {[ROAMING] = 2 * SECOND, [BRIEF] = 400 * MILLISECOND, [SLOW] = 4 * SECOND};
    struct subscriber *s = context;
    const uint64_t end = s->x->end;
    watchers_draw(s, c);
    if (!stream_open(s))
        return;
    const uint64_t until =
        s->habit == LASTING ? NEVER : workload_now() + lasts[s->habit] / 2 + chance_below(c, lasts[s->habit]);

    /* A notification for the whole stream cannot cover a watch that is created after the request. */
    while (s->created < s->watchers && stream_receive(s, MIN(until, end)))
        continue;
    if (s->stream && s->habit == SLOW)
        workload_sleep(SECOND + chance_below(c, 2 * SECOND));
    while (s->stream && workload_now() < MIN(until, end)) {
        if (s->asks_progress && chance_below(c, 2))
            etcd_watch_ask_progress(s->stream);
        const uint64_t pause = s->asks_progress ? workload_now() + chance_below(c, SECOND) : NEVER;
        while (stream_receive(s, MIN(pause, MIN(until, end))))
            continue;
    }
    if (workload_now() < end)
        stream_close(s);
}

void etcd_watches_start(struct etcd *x, struct chance *c)
{
    struct subscriber model = {.x = x, .resume = x->store.newest};
    model.asks_progress = !chance_below(c, 4);
    model.wants_progress = !chance_below(c, 3);
    model.has_extras = !chance_below(c, 3);
    model.uses_future = chance_below(c, 2);
    const int first = etcd_any_node(x, c), nodes = x->options->nodes;
    const int lasting = chance_below(c, 2) ? 1 : MIN(LASTING_MOST, nodes);
    for (int i = 0; i < lasting; i++) {
        model.node = 1 + (first + i) % nodes;
        subscriber[subscribers++] = model;
    }
    for (model.habit = ROAMING; model.habit <= SLOW; model.habit++)
        if (!chance_below(c, model.habit == SLOW ? 4 : 2))
            subscriber[subscribers++] = model;
    for (size_t i = 0; i < subscribers; i++)
        workload_loop(c, x->end, 100 * MILLISECOND, subscriber_step, &subscriber[i]);
}

/* ---- The final check ---- */

static int64_t awaited(const struct subscriber *s)
{
    for (size_t i = 0; i < s->watchers; i++) {
        const int64_t revision = watcher_awaited(&s->watcher[i], &s->x->store);
        if (revision)
            return revision;
    }
    return 0;
}

static void catch_up(struct subscriber *s)
{
    const uint64_t deadline = workload_now() + CATCH_UP_PATIENCE;
    while ((s->created < s->watchers || awaited(s)) && stream_receive(s, deadline))
        continue;
    if (s->stream && awaited(s)) {
        struct breach b;
        breach_set(&b, "watch_stalled", s->node, "a watch on a healthy member did not get revision %" PRId64 " in %d s",
                   awaited(s), (int)(CATCH_UP_PATIENCE / SECOND));
        etcd_report(s->x, &b);
    }
    stream_close(s);
    free(s->message.data);
}

/* Each member also repeats all the history that it must still have. That includes the compacted revision. */
void etcd_watches_finish(struct etcd *x, unsigned nodes)
{
    for (size_t i = 0; i < subscribers; i++)
        if (nodes >> subscriber[i].node & 1)
            catch_up(&subscriber[i]);

    int64_t start = x->compactable < x->store.newest ? x->compactable : x->store.newest;
    if (start < FIRST_REVISION)
        start = FIRST_REVISION;
    for (int node = 1; node <= x->options->nodes; node++) {
        struct subscriber s = {.x = x, .node = node, .watchers = 1};
        s.watcher[0] = (struct watcher){.node = node, .keys = ALL_KEYS, .start = start};
        if ((nodes >> node & 1) && stream_open(&s))
            catch_up(&s);
    }
}
