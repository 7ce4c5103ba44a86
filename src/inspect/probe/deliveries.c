/* A value counts when it is offered, since a channel keeps the order of its senders' calls and not of their returns. A
 * node may offer an entry under its lock, before a sample has shown the entry or its commit. The fact then waits. */
#include "probe/deliveries.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "probe/draft.h"
#include "probe/log_end.h"
#include "probe/statements.h"
#include "probe/table.h"
#include "util/alloc.h"

struct delivery {
    struct life *life;
    const struct statement *statement;
    struct raft_entry entry;
    bool is_waiting;

    /* Until its select returns. */
    uint64_t task;
    size_t choice;    /* as in struct action */
    size_t fact;      /* 1 + the number of its fact; 0: it has none */
    uint64_t applied; /* of the life, before that fact */
};

static struct known_entry entry_held(const struct life *l, uint64_t index)
{
    const size_t at = sample_log_place(&l->log, index);
    return at < l->log.entries && l->log.entry[at].index == index ? l->log.entry[at] : (struct known_entry){0};
}

/* An entry without a term stands for all entries up to its index. */
static void apply_report(struct action *a, struct raft_entry e, bool is_restored)
{
    char digest[sizeof "0123456789abcdef"];
    snprintf(digest, sizeof digest, "%" PRIx64, e.digest);
    e.digest = 0; /* In an apply fact it would be that of the state. */
    struct raft_fact f = {.kind = RAFT_FACT_APPLY, .index = e.index, .term = e.term, .entry = e, .text = digest};
    f.is_restored = is_restored;
    action_fact(a, f);
    a->life->applied = e.index;
}

/* The snapshot from which the state machine goes on with this entry; 0: none. It may have got that snapshot in a way
 * that the file does not read, or have accepted one that it was only offered. */
static uint64_t resumed_snapshot(const struct action *a, uint64_t index)
{
    const struct life *l = a->life;
    const uint64_t compacted = MAX(l->log.snapshot, l->raw_first ? l->raw_first - 1 : 0);
    const uint64_t before = index - 1;
    if (!l->applied || before == l->applied)
        return 0;
    const bool shows_snapshots = probe_file_has(a->file, WORD_restores) || probe_file_has(a->file, WORD_restored);
    if (before == l->offered || (before == l->log.snapshot && !shows_snapshots))
        return before;
    return MIN(before, compacted) > l->applied ? MIN(before, compacted) : 0;
}

/* A guess may not know how a snapshot differs from an entry. It has the snapshot's index, but not the log's content. */
static bool is_snapshot(const struct action *a, const struct delivery *d)
{
    const bool is_of_log = d->entry.digest == entry_held(a->life, d->entry.index).digest;
    const bool may_be_snapshot = a->file->is_guessed && d->entry.index == a->life->log.snapshot && !is_of_log;
    return d->statement->word == WORD_restores || !d->entry.term || may_be_snapshot;
}

static void fact_report(struct action *a, struct delivery *d)
{
    struct life *l = a->life;
    const uint64_t index = d->entry.index;
    d->entry.term = entry_held(l, index).term;
    if (!d->entry.term && index <= l->log.snapshot)
        d->entry.term = log_committed_term(a, index);

    const bool is_restored = d->statement->word == WORD_restored;
    if (is_restored) {
        l->offered = 0;
        d->entry = (struct raft_entry){index, .type = '?'};
    } else if (is_snapshot(a, d)) {
        l->offered = index;
        if (index != l->log.snapshot || index <= l->applied) /* The state machine may refuse it, or ignore it. */
            return;
        d->entry = (struct raft_entry){index, .type = '?'};
    } else {
        const uint64_t snapshot = resumed_snapshot(a, index);
        if (snapshot)
            apply_report(a, (struct raft_entry){snapshot, .type = '?'}, false);
        l->offered = index > l->offered + 1 ? 0 : l->offered;
    }
    d->applied = l->applied;
    apply_report(a, d->entry, is_restored);
    d->fact = a->nodes->facts;
}

static void delivery_report(struct action *a, struct delivery *d)
{
    const struct life *l = a->life;
    const uint64_t index = d->entry.index;
    const struct statement *outer = a->statement;
    if (a->nodes->sampled == table_add) {
        const struct table_delivery row = {.line = d->statement->line,
                                           .index = index,
                                           .digest = d->entry.digest,
                                           .held = {entry_held(l, index - 1).digest, entry_held(l, index).digest},
                                           .commit = l->commit,
                                           .is_leader = l->role == LEADER};
        table_delivery_add(a->nodes->context, a, row);
        return;
    }
    a->statement = d->is_waiting ? NULL : outer; /* Its variables are gone. */
    fact_report(a, d);
    a->statement = outer;
}

bool delivery_see(struct action *a, const struct statement *s)
{
    struct binding *b = a->nodes->now;
    struct life *l = a->life;
    struct delivery d = {l, s, {.type = '?'}, .task = a->hit->task, .choice = a->choice};
    if (!action_index(a, s->value[0], &d.entry.index) || !action_content_read(a, s->value[1], false, &d.entry))
        return false;
    if (!a->hit->reader->read || !d.entry.index)
        return true;

    const uint64_t sampled = s->word == WORD_restores ? l->log.snapshot : l->commit;
    const bool is_ahead = s->word != WORD_restored && d.entry.index > sampled;
    d.is_waiting = !l->is_announced || l->waiting || is_ahead || draft_is_open(l);
    if (!d.is_waiting)
        delivery_report(a, &d);
    if (d.is_waiting || d.choice)
        *ARRAY_ADD(b->delivery, b->deliveries) = d;
    l->waiting += d.is_waiting;

    const bool is_consistent = l->is_announced && l->lock && !life_is_locked(a, l);
    return !d.is_waiting || !is_consistent || action_sample(a);
}

static void finished_remove(struct binding *b)
{
    size_t kept = 0;
    for (size_t i = 0; i < b->deliveries; i++) {
        if (b->delivery[i].is_waiting || b->delivery[i].choice)
            b->delivery[kept++] = b->delivery[i];
    }
    b->deliveries = kept;
}

void deliveries_flush(struct action *a)
{
    struct binding *b = a->nodes->now;
    for (struct delivery *d = b->delivery; d < b->delivery + b->deliveries; d++) {
        if (d->life != a->life || !d->is_waiting)
            continue;
        delivery_report(a, d);
        d->is_waiting = false;
    }
    a->life->waiting = 0;
    finished_remove(b);
}

void deliveries_settle(struct action *a, size_t choice)
{
    struct binding *b = a->nodes->now;
    for (size_t i = b->deliveries; i-- > 0;) {
        struct delivery *d = &b->delivery[i];
        if (!d->choice || d->task != a->hit->task)
            continue;
        const bool is_refused = d->choice != choice;
        d->choice = 0;
        if (!is_refused)
            continue;
        d->life->waiting -= d->is_waiting;
        d->is_waiting = false;
        if (d->fact)
            a->nodes->fact[d->fact - 1].length = 0;
        if (d->fact && d->life->applied == d->entry.index)
            d->life->applied = d->applied;
    }
    finished_remove(b);
}
