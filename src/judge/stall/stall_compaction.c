/* Why a member is sent snapshots. A leader sends one only if it has dropped the next entry that the member needs. */
#include <string.h>
#include <sys/param.h>

#include "stall/stall_inquiry.h"

/* The snapshots that a member installed, and after which it needed a newer one. */
struct overtaken {
    uint64_t count;
    const struct snapshot_sent *last, *next;
    uint64_t timed; /* those of which the start is known: the member's previous acknowledgement */
    uint64_t total; /* ns, summed over those */
};

static const struct snapshot_sent *sent_after(const struct stall_inquiry *q, const char *id,
                                              const struct snapshot_sent *previous)
{
    const struct stall_snapshots *all = &q->evidence->snapshots;
    for (size_t i = previous ? (size_t)(previous - all->sent) + 1 : 0; i < all->sents; i++) {
        if (!strcmp(all->sent[i].to, id) && all->sent[i].at.time >= q->evidence->from)
            return &all->sent[i];
    }
    return NULL;
}

static struct overtaken overtaken_find(const struct stall_inquiry *q, const char *id)
{
    struct overtaken o = {0};
    for (const struct snapshot_sent *sent = sent_after(q, id, NULL), *next; sent; sent = next) {
        next = sent_after(q, id, sent);
        if (!next || !sent->acknowledged || sent->has_entries_after || next->index <= sent->index)
            continue;
        o.count++;
        o.last = sent;
        o.next = next;
        if (next->acknowledged < sent->acknowledged || next->read < sent->acknowledged)
            continue;
        o.timed++;
        o.total += next->acknowledged - sent->acknowledged;
    }
    return o;
}

/* The leader's first snapshot after that index. It cannot have dropped the next entry before. NULL: none was seen. */
static const struct snapshot_taken *taken_above(const struct stall_inquiry *q, uint64_t index)
{
    const struct stall_snapshots *all = &q->evidence->snapshots;
    for (size_t i = 0; i < all->takens; i++) {
        if (all->taken[i].index > index)
            return &all->taken[i];
    }
    return NULL;
}

/* The mean time between the leader's snapshots during the stall. 0: not known. */
static uint64_t compaction_interval(const struct stall_inquiry *q)
{
    return stall_tally_gap(&stall_evidence_node(q->evidence, q->evidence->reign.leader)->snapshots);
}

/* Returns whether the durations show that the member cannot catch up. */
static bool add_race(const struct stall_inquiry *q, const struct stall_member *m, const struct overtaken *o)
{
    const char *leader = stall_name(q, q->evidence->reign.leader);
    const uint64_t duration =
        o->timed ? o->total / o->timed : o->last->acknowledged - MIN(o->last->acknowledged, o->last->at.time);
    const uint64_t interval = compaction_interval(q);
    if (!interval || duration < interval / 2)
        return false;
    stall_add(q, o->timed ? REASON_SNAPSHOT_TOOK : REASON_SNAPSHOT_TOOK_MORE, .at = o->next->at, .node = m->name,
              .duration = duration);
    stall_add_more(q, REASON_COMPACTS_EVERY, .node = leader, .duration = interval);
    stall_add_more(q, REASON_SNAPSHOT_OVERTAKEN, .node = leader, .peer = m->name);
    return true;
}

static void add_overtaken(const struct stall_inquiry *q, const struct stall_member *m, const struct overtaken *o,
                          size_t first)
{
    const char *leader = stall_name(q, q->evidence->reign.leader);
    const struct snapshot_taken *newer = taken_above(q, o->last->index);
    const size_t race = q->stall->cause.count;
    if (add_race(q, m, o))
        reasons_move(&q->stall->cause, race, first);

    stall_add(q, REASON_SNAPSHOT_INSTALLED, .at = o->last->at, .node = m->name, .index = o->last->index,
              .from = o->last->acknowledged);
    if (newer && newer->at.time <= o->next->at.time)
        stall_add_more(q, REASON_COMPACTED, .node = leader, .index = newer->index, .from = newer->at.time);
}

void stall_add_compaction(const struct stall_inquiry *q, const struct stall_member *m, size_t first)
{
    const struct overtaken o = overtaken_find(q, m->id);
    if (o.count) {
        add_overtaken(q, m, &o, first);
        return;
    }

    const int leader = q->evidence->reign.leader;
    const struct snapshot_sent *sent = sent_after(q, m->id, NULL);
    const struct stall_link *link = stall_evidence_link(q->evidence, leader, m->id);
    const uint64_t held = link->match ? link->match : stall_evidence_node(q->evidence, m->node)->last.index;
    const struct snapshot_taken *taken = m->node >= 0 ? taken_above(q, held) : NULL;
    /* If the leader still sends entries, it has kept them. */
    const bool needs_snapshot = sent ? held < sent->index : !link->sent[TRAFFIC_ENTRIES].count;
    if (!taken || !needs_snapshot || (sent && taken->at.time > sent->at.time))
        return;
    stall_add(q, REASON_ENTRIES_NEEDED, .at = taken->at, .node = m->name, .index = held + 1);
    stall_add_more(q, REASON_COMPACTED, .node = stall_name(q, leader), .index = taken->index, .from = taken->at.time);
}
