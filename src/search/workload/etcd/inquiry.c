/* Reports a broken promise. A member that has lost a write numbers all later writes differently, so the first wrong
 * answer is usually about another write. The inquiry reads the members' histories to find the lost one. */
#include "workload/etcd/etcd.h"

#include <inttypes.h>
#include <stdlib.h>

#include "util/alloc.h"

#define FOREVER (3600 * SECOND)

/* What a member has, from the first revision after its compaction. */
struct account {
    int node;
    int64_t first, current;
    struct keys *change;
    size_t changes;
};

static bool account_is_complete(const struct account *a)
{
    return a->first + (int64_t)a->changes > a->current;
}

/* Returns true if it has to be repeated, because the start is compacted. */
static bool account_fetch(struct account *a)
{
    struct grpc *stream = etcd_watch_open(a->node, NULL);
    if (!stream)
        return false;
    etcd_watch_create(stream, 1, &(struct watcher){.keys = ALL_KEYS, .start = a->first});
    const uint64_t deadline = workload_now() + SECOND;
    struct buffer message = {0};
    struct watch_response r = {0};
    while (!r.is_canceled && !account_is_complete(a) && grpc_receive(stream, &message, deadline, NULL) > 0) {
        r = etcd_watch_response(a->node, &message);
        for (struct keys events, previous; etcd_watch_events(&r, &events, &previous);)
            if (events.revision == a->first + (int64_t)a->changes)
                *ARRAY_ADD(a->change, a->changes) = events;
    }
    grpc_close(stream);
    free(message.data);
    if (r.compacted < a->first || a->changes)
        return false;
    a->first = r.compacted + 1;
    return true;
}

/* Whether the member has this change at `revision` or later. Only a value identifies a change that has moved. */
static bool account_has(const struct account *a, int64_t revision, int key, const struct item *item, bool may_move)
{
    for (size_t i = 0; i < a->changes; i++) {
        const struct keys *change = &a->change[i];
        const bool is_in_place = change->revision == revision || may_move;
        if (is_in_place && (change->set >> key & 1) && change->item[key].value == item->value)
            return true;
    }
    return false;
}

/* Finds the first known change that the member does not have in its place. Prefers a write to a delete. */
static const struct cell *first_difference(const struct mvcc *m, const struct account *a, int64_t last,
                                           int64_t *revision, int *key)
{
    for (*revision = a->first; *revision <= last; ++*revision) {
        const struct cell *found = NULL;
        for (int k = 0; k < KEYS; k++) {
            const struct cell *c = mvcc_cell(m, *revision, k);
            if (c->is_changed && !account_has(a, *revision, k, &c->item, false) && !(found && found->item.value)) {
                found = c;
                *key = k;
            }
        }
        if (found)
            return found;
    }
    return NULL;
}

static bool loss_find(const struct etcd *x, const struct account *a, int64_t last, struct breach *b)
{
    static char name[VALUE_NAME_SIZE];
    int64_t revision;
    int key = 0;
    const struct cell *lost = first_difference(&x->store, a, last, &revision, &key);
    if (!lost || (lost->item.value && account_has(a, revision, key, &lost->item, true)))
        return false;
    /* If the histories differ from the start, the change may have moved into the compacted part. */
    if (revision == a->first && x->options->nodes > 1)
        return false;
    /* A delete has no value by which to find it elsewhere, so only its member's lower revision shows the loss. */
    if (!lost->item.value && a->current >= last && x->options->nodes > 1)
        return false;

    char words[64];
    breach_set(b, "lost_write", a->node, "n%d lost %s, which %s", a->node,
               mvcc_change_words(revision, key, &lost->item, words),
               lost->witness.by == BY_WRITE ? "was acknowledged" : "a client had seen");
    b->promise.data = lost->item.value ? mvcc_value_name(lost->item.value, name) : NULL;
    b->promise.acknowledged = lost->witness.time;
    return true;
}

/* Replaces `b` if the member shows a loss. */
static bool member_examine(const struct etcd *x, int node, struct breach *b)
{
    const int64_t last = x->store.newest;
    struct account a = {.node = node, .first = FIRST_REVISION};
    if (!etcd_barrier(node, &a.current, NULL))
        return false;
    while (account_fetch(&a))
        continue;
    bool is_found = account_is_complete(&a) && loss_find(x, &a, last, b);
    if (!is_found && a.current < last) {
        breach_set(b, "revision_decreased", node, "n%d is at revision %" PRId64 ", after a client had seen %" PRId64,
                   node, a.current, last);
        is_found = true;
    }
    free(a.change);
    return is_found;
}

void etcd_report(struct etcd *x, struct breach *b)
{
    static bool is_reporting;
    while (is_reporting) /* Another thread was first. */
        workload_sleep(FOREVER);
    is_reporting = true;

    if (b->is_about_store) {
        workload_log("Examining the members, because %s.", b->text);
        x->quiet_until = workload_now() + FOREVER;
        const int nodes = x->options->nodes, suspect = b->promise.node ? b->promise.node : 1;
        for (int i = 0; i < nodes && !member_examine(x, 1 + (suspect - 1 + i) % nodes, b); i++)
            continue;
        if (x->options->profile == PROFILE_POWER)
            b->promise.setting = x->unsafe;
    }
    workload_broken(&b->promise, "%s", b->text);
}
