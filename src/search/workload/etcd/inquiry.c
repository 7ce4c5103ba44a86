/* Reports a broken promise. If the members' data may be wrong, it first asks them for their histories. */
#include "workload/etcd/etcd.h"

#include <inttypes.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"
#include "workload/etcd/account.h"

#define FOREVER (3600 * SECOND)

struct finding {
    enum { NO_ANSWER, NO_LOSS, LOWER_REVISION, LOSS } kind;
    int node;
    int64_t current, expected;
    struct lost_change lost;
};

/* Returns true if it has to be repeated, because the start is compacted. */
static bool account_fetch(struct account *a, int node)
{
    struct grpc *stream = etcd_watch_open(node, NULL);
    if (!stream)
        return false;
    etcd_watch_create(stream, 1, &(struct watcher){.keys = ALL_KEYS, .start = a->first});
    const uint64_t deadline = workload_now() + SECOND;
    struct buffer message = {0};
    struct watch_response r = {0};
    while (!r.is_canceled && !account_is_complete(a) && grpc_receive(stream, &message, deadline, NULL) > 0) {
        r = etcd_watch_response(node, &message);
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

static struct finding member_examine(const struct etcd *x, int node)
{
    struct account a = {.first = FIRST_REVISION, .expected = x->store.newest};
    if (!etcd_barrier(node, &a.current, NULL))
        return (struct finding){.kind = NO_ANSWER};
    while (account_fetch(&a, node))
        continue;
    struct finding f = {.kind = NO_LOSS, .node = node, .current = a.current, .expected = a.expected};
    if (account_find_loss(&a, &x->store, x->options->nodes == 1, &f.lost))
        f.kind = LOSS;
    else if (a.current < a.expected)
        f.kind = LOWER_REVISION;
    free(a.change);
    return f;
}

static void loss_describe(const struct finding *f, bool is_common, struct breach *b)
{
    static char name[VALUE_NAME_SIZE];
    const struct cell *c = &f->lost.cell;
    char who[16] = "the cluster", words[64];
    if (!is_common)
        snprintf(who, sizeof who, "n%d", f->node);
    breach_set(b, "lost_write", is_common ? 0 : f->node, "%s lost %s, which %s", who,
               mvcc_change_words(f->lost.revision, f->lost.key, &c->item, words),
               c->witness.by == BY_WRITE ? "was acknowledged" : "a client had seen");
    b->promise.data = c->item.value ? mvcc_value_name(c->item.value, name) : NULL;
    b->promise.acknowledged = c->witness.time;
}

/* If a member shows a loss, it replaces `b` and returns true. */
static bool members_examine(const struct etcd *x, struct breach *b)
{
    const int nodes = x->options->nodes, suspect = b->promise.node ? b->promise.node : 1;
    struct finding worst = {0};
    int answered = 0, agreeing = 0;
    for (int i = 0; i < nodes && !(worst.kind == LOSS && agreeing < answered); i++) {
        const struct finding f = member_examine(x, 1 + (suspect - 1 + i) % nodes);
        if (f.kind > worst.kind)
            worst = f;
        answered += f.kind != NO_ANSWER;
        agreeing += f.kind == LOSS && f.lost.revision == worst.lost.revision;
    }
    if (worst.kind == LOSS)
        loss_describe(&worst, answered > 1 && agreeing == answered, b);
    else if (worst.kind == LOWER_REVISION)
        breach_set(b, "revision_decreased", worst.node,
                   "n%d is at revision %" PRId64 ", after a client had seen revision %" PRId64, worst.node,
                   worst.current, worst.expected);
    return worst.kind >= LOWER_REVISION;
}

void etcd_report(struct etcd *x, struct breach *b)
{
    static bool is_reporting;
    while (is_reporting) /* Another thread was first. */
        workload_sleep(FOREVER);
    is_reporting = true;

    /* If disks can lose data, a lost write may first show as an event that a watch misses. */
    const enum workload_profile profile = x->options->profile;
    if (b->is_about_store || profile != PROFILE_PROCESS) {
        workload_log("Examining the members, because %s.", b->text);
        x->quiet_until = workload_now() + FOREVER;
        const bool is_lasting = b->is_about_store && !text_is(b->promise.name, "stale_read");
        const bool is_lost = members_examine(x, b);
        if (profile == PROFILE_POWER && (is_lost || is_lasting))
            b->promise.setting = x->unsafe;
    }
    workload_broken(&b->promise, "%s", b->text);
}
