#include "history/audit.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

struct key_check {
    struct history_audit *audit;
    bool has_revisions, lacks_writes;
    uint64_t reserve;
};

static struct conflict_side side_of(const struct history_op *op)
{
    return (struct conflict_side){.call = op->call, .answer = history_is_answered(op) ? op->answer : 0};
}

static void conflict_keep(struct history_audit *a, const struct client_conflict *conflict)
{
    size_t place = a->conflicts;
    while (place && a->conflict[place - 1].second.answer > conflict->second.answer)
        place--;
    if (place == CONFLICTS_KEPT)
        return;

    a->conflicts += a->conflicts < CONFLICTS_KEPT;
    memmove(&a->conflict[place + 1], &a->conflict[place], (a->conflicts - 1 - place) * sizeof *conflict);
    a->conflict[place] = *conflict;
}

/* A program may mark its reads and only some of its writes. Values prove nothing unless a write states one. */
static void values_drop_unless_written(struct history_op *op, size_t ops)
{
    for (size_t i = 0; i < ops; i++) {
        if (op[i].wrote)
            return;
    }
    for (size_t i = 0; i < ops; i++)
        op[i].saw = CLIENT_VALUE_UNKNOWN;
}

static void key_check(void *context, struct history_op *op, size_t ops)
{
    struct key_check *k = context;
    if (!k->has_revisions)
        values_drop_unless_written(op, ops);

    const struct history h = {op, ops, k->has_revisions, k->lacks_writes};
    struct history_result result = history_check_within(&h, &k->reserve);

    struct history_counts *counts = &k->audit->counts;
    counts->keys++;
    counts->unknown_keys += result.answer == HISTORY_UNKNOWN;
    counts->operations += ops;
    for (size_t i = 0; i < ops; i++) {
        counts->reads += op[i].kind == HISTORY_READ;
        counts->unanswered += !history_is_answered(&op[i]);
    }

    if (result.answer == HISTORY_VIOLATED)
        conflict_keep(k->audit, &(struct client_conflict){.index = k->has_revisions ? 0 : result.position,
                                                          .first = side_of(result.first),
                                                          .second = side_of(result.second)});
}

bool history_audit_check(struct history_audit *a, const struct raft_model *m)
{
    struct history_collector *c = &a->collector;
    history_collect_finish(c, m);

    struct key_check k = {.audit = a, .reserve = HISTORY_RESERVE};
    for (size_t cluster = 0; cluster < c->clusters; cluster++) {
        const struct cluster_history *h = c->cluster[cluster];
        if (!h)
            continue;
        k.has_revisions = h->last_revision != 0;
        k.lacks_writes = history_lacks_writes(c, m, cluster);
        history_table_each(&h->table, key_check, &k);
    }

    history_collector_fini(c);
    a->is_checked = true;
    return a->conflicts > 0;
}

static void audit_reset(void *context, struct raft_model *model)
{
    struct history_audit *a = context;
    history_collector_fini(&a->collector);
    if (a->conflicts) {
        model->conflict = xmemdup(a->conflict, a->conflicts * sizeof *a->conflict);
        model->conflicts = a->conflicts;
    }
}

static void audit_see(void *context, const struct raft_observation *seen)
{
    struct history_audit *a = context;
    if (!a->is_checked)
        history_collect(&a->collector, seen);
}

struct raft_observer history_audit_observer(struct history_audit *a)
{
    return (struct raft_observer){a, audit_reset, audit_see};
}

struct raft_model *history_read(const struct raft_reading *reading, struct history_counts *counts, struct drd_error *e)
{
    struct history_audit *audit = xcalloc(1, sizeof *audit);
    struct raft_observer *observer = xcalloc(reading->observers + 1, sizeof *observer);
    struct raft_reading audited = *reading;
    for (size_t i = 0; i < reading->observers; i++)
        observer[i] = reading->observer[i];
    observer[audited.observers++] = history_audit_observer(audit);
    audited.observer = observer;

    struct raft_model *m = raft_read(&audited, e);
    if (m && history_audit_check(audit, m)) {
        raft_model_destroy(m);
        audited.unread = NULL; /* The first reading has counted it. */
        m = raft_read(&audited, e);
    }
    *counts = audit->counts;

    history_collector_fini(&audit->collector);
    free(observer);
    free(audit);
    return m;
}
