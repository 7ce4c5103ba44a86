#include "workload/etcd/watcher.h"

#include <inttypes.h>

void watcher_created(struct watcher *w, int64_t revision)
{
    w->next = w->start ? w->start : revision + 1;
}

static bool is_wanted(const struct watcher *w, int key, const struct item *item)
{
    return (w->keys >> key & 1) && w->filter != (item->value ? SKIPS_WRITES : SKIPS_DELETES);
}

/* The keys for which the watch must get an event at this revision, as far as is known. */
static unsigned keys_due(const struct watcher *w, const struct mvcc *m, int64_t revision)
{
    unsigned due = 0;
    for (int key = 0; key < KEYS; key++) {
        const struct cell *c = mvcc_cell(m, revision, key);
        if (c->is_changed && is_wanted(w, key, &c->item))
            due |= 1u << key;
    }
    return due;
}

int64_t watcher_awaited(const struct watcher *w, const struct mvcc *m)
{
    for (int64_t revision = w->next; revision && revision <= m->newest; revision++)
        if (keys_due(w, m, revision))
            return revision;
    return 0;
}

/* The silence of a watch with a filter does not show that a key is unchanged. */
static bool revision_pass(struct watcher *w, struct mvcc *m, const struct keys *events, struct witness by,
                          struct breach *b)
{
    if (!mvcc_change(m, events, w->filter ? events->set : w->keys, by, b))
        return false;
    const unsigned missing = keys_due(w, m, events->revision) & ~events->set;
    if (missing) {
        const int key = __builtin_ctz(missing);
        return mvcc_missed(events->revision, key, &mvcc_cell(m, events->revision, key)->item, by, b);
    }
    w->next = events->revision + 1;
    return true;
}

static bool silence_pass(struct watcher *w, struct mvcc *m, int64_t last, struct witness by, struct breach *b)
{
    while (w->next <= last)
        if (!revision_pass(w, m, &(struct keys){.revision = w->next}, by, b))
            return false;
    return true;
}

static bool event_is_expected(const struct watcher *w, const struct keys *events, int key, struct breach *b)
{
    char words[64];
    mvcc_change_words(events->revision, key, &events->item[key], words);
    if (!is_wanted(w, key, &events->item[key]))
        return breach_set(b, "watch_unwanted_event", w->node, "a watch got %s, which it had excluded", words);
    if (events->revision < w->start)
        return breach_set(b, "watch_unwanted_event", w->node, "a watch from revision %" PRId64 " got %s", w->start,
                          words);
    if (events->revision <= w->reached)
        return breach_set(b, "watch_out_of_order", w->node, "a watch got %s after it had reached revision %" PRId64,
                          words, w->reached);
    return true;
}

bool watcher_events(struct watcher *w, struct mvcc *m, const struct keys *events, const struct keys *previous,
                    uint64_t now, struct breach *b)
{
    const struct witness by = {BY_WATCH, w->node, now};
    for (int key = 0; key < KEYS; key++)
        if ((events->set >> key & 1) && !event_is_expected(w, events, key, b))
            return false;
    w->reached = events->revision;
    return silence_pass(w, m, events->revision - 1, by, b) && revision_pass(w, m, events, by, b) &&
           (!previous->set || mvcc_read(m, previous, by, b));
}

/* A client resumes after the revision of a notification. So a low one makes it get events twice, or before its start.
 */
bool watcher_progress(struct watcher *w, struct mvcc *m, int64_t revision, uint64_t now, struct breach *b)
{
    if (revision < w->reached)
        return breach_set(b, "watch_progress_late", w->node,
                          "a progress notification took a watch back from revision %" PRId64 " to %" PRId64, w->reached,
                          revision);
    if (revision < w->start - 1)
        return breach_set(b, "watch_progress_before_start", w->node,
                          "a watch from revision %" PRId64 " got a progress notification for revision %" PRId64,
                          w->start, revision);
    w->reached = revision;
    return silence_pass(w, m, revision, (struct witness){BY_PROGRESS, w->node, now}, b);
}
