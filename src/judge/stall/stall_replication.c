/* Why a follower does not get the leader's entries. That keeps the leader from committing if the follower is needed for
 * a majority, and otherwise leaves the follower behind. */
#include <string.h>
#include <sys/param.h>

#include "stall/stall_inquiry.h"

/* What is wrong with one follower. */
struct lag {
    enum raft_class class; /* as a stall of that member; RAFT_T00: nothing was found */
    enum reason_shape shape;
    bool is_disk;
};

static const struct stall_link *link_to(const struct stall_inquiry *q, const struct stall_member *m)
{
    return stall_evidence_link(q->evidence, q->stall->period.reign.leader, m->id);
}

static const struct stall_link *link_from(const struct stall_inquiry *q, const struct stall_member *m)
{
    return stall_evidence_link(q->evidence, m->node,
                               stall_evidence_node(q->evidence, q->stall->period.reign.leader)->id);
}

static void add_rejections(const struct stall_inquiry *q, const struct stall_member *m)
{
    const struct stall_tally *t = &link_from(q, m)->sent[TRAFFIC_REJECTED];
    const struct stall_entry last = stall_evidence_node(q->evidence, m->node)->last;
    const struct stall_entry written = stall_evidence_node(q->evidence, m->node)->written;
    stall_add(q, REASON_REJECTIONS, .at = t->last, .node = m->name, .count = t->count);
    if (t->term > q->stall->period.reign.term) {
        stall_add_more(q, REASON_REJECTED_TERM, .node = m->name, .term = t->term);
        return;
    }

    struct reason *r =
        stall_add_more(q, REASON_REJECTED, .node = m->name, .index = t->named.index, .term = t->named.term);
    if (t->own.term && t->own.term != t->named.term) {
        r->kind = REASON_REJECTED_CONFLICT;
        r->other_term = t->own.term;
    } else if (written.index > last.index && t->hint >= written.index) {
        r->kind = REASON_REJECTED_KEPT;
        stall_add(q, REASON_ENTRIES_KEPT, .explains = q->stall->cause.count, .at = t->last, .node = m->name,
                  .index = written.index, .term = written.term);
    } else if (last.term) {
        r->kind = last.index < t->named.index ? REASON_REJECTED_GAP : REASON_REJECTED;
        r->other_index = last.index;
        r->other_term = last.term;
    }
}

static void add_snapshots(const struct stall_inquiry *q, const struct stall_member *m)
{
    const int leader = q->stall->period.reign.leader;
    const struct stall_tally *sent = &link_to(q, m)->sent[TRAFFIC_SNAPSHOT];
    const struct stall_link *back = link_from(q, m);
    stall_add(q, REASON_SNAPSHOTS, .at = sent->first, .node = stall_name(q, leader), .peer = m->name,
              .count = sent->count, .index = sent->named.index, .term = sent->named.term);
    if (q->stall->period.is_timeless && q->stall->period.loop.is_snapshot) {
        stall_add_more(q, REASON_SNAPSHOTS_REFUSED, .node = m->name, .count = q->stall->period.loop.rounds);
        return;
    }
    if (back->sent[TRAFFIC_REJECTED].count >= STALL_REPEATS) {
        add_rejections(q, m);
        return;
    }
    if (link_to(q, m)->match >= sent->named.index || back->sent[TRAFFIC_ACKNOWLEDGED].count + 1 >= sent->count) {
        stall_add_more(q, REASON_SNAPSHOTS_AGAIN);
        return;
    }

    const struct stall_obstacle o = stall_obstacle_between(q, leader, m, stall_evidence_window(q));
    stall_add_more(q, REASON_SNAPSHOTS_UNUSED, .node = m->name, .total = back->received[TRAFFIC_SNAPSHOT].count,
                   .count = back->sent[TRAFFIC_ACKNOWLEDGED].count);
    stall_add_obstacle(q, &o);
}

/* The follower answers heartbeats, so the network works. */
static void add_no_entries(const struct stall_inquiry *q, const struct stall_member *m)
{
    const struct stall_link *link = link_to(q, m);
    const char *leader = stall_name(q, q->stall->period.reign.leader);
    const enum stall_traffic kind = link->sent[TRAFFIC_ENTRIES].count ? TRAFFIC_ENTRIES : TRAFFIC_SNAPSHOT;
    if (link->sent[kind].count)
        stall_add(q, kind == TRAFFIC_ENTRIES ? REASON_ENTRIES_UNACKNOWLEDGED : REASON_SNAPSHOT_UNACKNOWLEDGED,
                  .at = link->sent[kind].last, .node = m->name, .peer = leader, .count = link->sent[kind].count,
                  .total = link_from(q, m)->received[kind].count);
    else
        stall_add(q, REASON_NO_ENTRIES, .at = link->sent[TRAFFIC_HEARTBEAT].last, .node = m->name, .peer = leader);
    if (link_from(q, m)->sent[TRAFFIC_REJECTED].count)
        add_rejections(q, m);
}

/* Without messages, only the member's own files or marks show that it is behind. */
static enum raft_class add_unseen_lag(const struct stall_inquiry *q, const struct stall_member *m)
{
    const struct stall_node *state = stall_evidence_node(q->evidence, m->node);
    const struct stall_node *leader = stall_evidence_node(q->evidence, q->stall->period.reign.leader);
    const uint64_t wanted = q->stall->period.index ? q->stall->period.index : leader->last.index;
    const struct stall_entry *end = state->kept.index ? &state->kept : &state->last;
    const bool lacks_entries = end->index < wanted || end->term < leader->last.term;
    if (m->node < 0 || !lacks_entries)
        return RAFT_T00;

    stall_add(q, REASON_LOG_ENDS, .at = state->snapshots.last, .node = m->name, .index = state->last.index,
              .term = state->last.term, .other_index = state->kept.index, .other_term = state->term);
    if (state->snapshots.count >= STALL_REPEATS) {
        stall_add_more(q, REASON_SNAPSHOTS_STORED, .count = state->snapshots.count);
        return RAFT_L15;
    }
    if (!stall_add_reconnects(q, q->stall->period.reign.leader, m->node))
        stall_add_more(q, REASON_LAG_UNKNOWN);
    return RAFT_L12;
}

static void add_ignored_rejection(const struct stall_inquiry *q, const struct stall_member *m)
{
    const struct stall_period *p = &q->stall->period;
    stall_add(q, REASON_REJECTION_IGNORED, .at = p->loop.at, .node = m->name, .peer = stall_name(q, p->reign.leader),
              .index = p->loop.index, .from = p->loop.at.time);
}

static struct lag add_lag(const struct stall_inquiry *q, const struct stall_member *m)
{
    const struct stall_period *p = &q->stall->period;
    const int leader = p->reign.leader;
    const struct stall_window w = stall_evidence_window(q);
    const struct stall_link *link = link_to(q, m);
    const struct stall_obstacle o = stall_obstacle_between(q, leader, m, w);
    const bool answers = link->received[TRAFFIC_ANSWER].last.time >= stall_window_middle(w);
    const struct stall_tally *rejected = &link_from(q, m)->sent[TRAFFIC_REJECTED];
    const bool is_recent = rejected->last.time >= stall_window_middle(w) || (p->is_timeless && !p->is_ignored);
    const bool keeps_rejecting = rejected->count >= STALL_REPEATS && is_recent;
    const size_t first = q->stall->cause.count;

    struct lag lag = {.class = RAFT_L12};
    if (link->sent[TRAFFIC_SNAPSHOT].count >= STALL_REPEATS && !stall_obstacle_blocks(&o)) {
        add_snapshots(q, m);
        stall_add_compaction(q, m, first);
        lag.class = RAFT_L15;
    } else if (keeps_rejecting && !stall_obstacle_is_disk(&o)) {
        add_rejections(q, m);
        lag.class = RAFT_L14;
    } else if (o.kind && (!answers || !stall_obstacle_blocks(&o))) {
        stall_add_obstacle(q, &o);
        lag.class = o.kind == OBSTACLE_OTHER_CLUSTER ? RAFT_L13 : RAFT_L12;
        lag.is_disk = stall_obstacle_is_disk(&o);
    } else if (p->is_ignored && p->is_timeless) {
        add_ignored_rejection(q, m);
    } else if (!q->stall->period.reign.spoke) {
        lag.class = add_unseen_lag(q, m);
    } else if (answers) {
        add_no_entries(q, m);
        stall_add_compaction(q, m, first);
    } else if (!stall_add_unasked(q, leader, m, stall_window_middle(w))) {
        if (p->is_ignored)
            add_ignored_rejection(q, m);
        stall_add_silence(q, leader, m, TRAFFIC_HEARTBEAT);
    }
    lag.shape = lag.class ? reasons_shape(&q->stall->cause, first) : SHAPE_UNSEEN;
    return lag;
}

/* ---- the leader cannot commit ---- */

static bool supports_leader(const struct stall_inquiry *q, const struct stall_member *voter)
{
    const struct stall_period *p = &q->stall->period;
    if (!p->is_quiet && p->reign.spoke)
        return stall_member_is(voter, p->reign.leader) || link_to(q, voter)->match >= p->index;

    const struct stall_obstacle o = stall_obstacle_between(q, p->reign.leader, voter, stall_evidence_window(q));
    const bool answers = link_to(q, voter)->received[TRAFFIC_ANSWER].count > 0;
    return answers || (p->is_quiet ? !stall_obstacle_blocks(&o) : o.kind == OBSTACLE_NONE);
}

static struct stall_outcome explain_missing_majority(const struct stall_inquiry *q, const struct stall_roster *roster,
                                                     size_t supporters)
{
    const struct stall_period *p = &q->stall->period;
    const struct stall_node *leader = stall_evidence_node(q->evidence, p->reign.leader);
    const bool is_changing = p->index && leader->members_index >= p->index;
    stall_add(q, p->is_quiet ? REASON_FEW_REACHED : REASON_FEW_STORED, .count = supporters,
              .total = roster->is_listed ? roster->voters : 0, .seen = roster->is_listed ? 0 : roster->voters,
              .majority = roster->majority, .index = p->index);
    if (is_changing)
        stall_add(q, REASON_CHANGE_PENDING, .index = leader->members_index);

    struct lag worst = {0};
    size_t injected = 0;
    for (size_t i = 0; i < roster->voters; i++) {
        if (supports_leader(q, &roster->voter[i]))
            continue;
        const size_t first = q->stall->cause.count;
        const struct lag lag = add_lag(q, &roster->voter[i]);
        const bool is_injected = reasons_are_injected(&q->stall->cause, first);
        if (!worst.shape || !is_injected || lag.is_disk)
            worst = lag;
        injected += is_injected;
    }

    const enum raft_class class = worst.is_disk ? RAFT_L07 : RAFT_L06;
    return (struct stall_outcome){true, is_changing ? RAFT_L08 : class, worst.shape,
                                  roster->voters - injected < roster->majority};
}

/* The entry only seems to wait: the leader's commit index was past it before it was appended, and so did not move. */
static struct stall_outcome explain_announced_commit(const struct stall_inquiry *q)
{
    const struct progress_reign *reign = &q->stall->period.reign;
    const struct stall_node *leader = stall_evidence_node(q->evidence, reign->leader);
    const struct stall_tally *t = &leader->past_log;
    const char *name = stall_name(q, reign->leader);
    if (t->count < STALL_REPEATS || leader->announced <= leader->last.index)
        return (struct stall_outcome){.is_stall = false};

    stall_add_headline(q, REASON_COMMIT_INVALID, .node = name, .term = reign->term, .from = t->first.time,
                       .duration = t->last.time - t->first.time);
    stall_add(q, REASON_COMMIT_PAST_LOG, .at = t->last, .node = name, .index = leader->announced,
              .other_index = leader->last.index);
    return stall_outcome(q, RAFT_T00);
}

struct stall_outcome stall_explain_no_commit(const struct stall_inquiry *q)
{
    const struct stall_outcome none = {.is_stall = false};
    const struct stall_period *p = &q->stall->period;
    if (!p->index && !p->is_quiet)
        return stall_explain_disk(q);

    const struct stall_obstacle own = stall_obstacle_own(q, p->reign.leader, stall_evidence_window(q));
    struct stall_roster roster;
    size_t supporters = 0;
    stall_roster_read(q, p->reign.leader, &roster);
    for (size_t i = 0; i < roster.voters; i++)
        supporters += supports_leader(q, &roster.voter[i]);

    /* The others may have elected a leader unseen, so a quiet leader that is blocked proves nothing. */
    if (p->is_quiet && (supporters >= roster.majority || !roster.is_known))
        return none;
    if (p->to - p->from < STALL_SHORTEST && (p->to - p->from < STALL_BRIEF || supporters >= roster.majority))
        return none;
    if (p->is_quiet) {
        q->stall->period.from = MAX(p->from, q->evidence->from);
        if (p->to - p->from < STALL_SHORTEST)
            return none;
    }

    const bool is_announced = p->index && stall_evidence_node(q->evidence, p->reign.leader)->announced >= p->index;
    if (is_announced && !own.kind && supporters >= roster.majority)
        return explain_announced_commit(q);

    stall_add_period(q);
    if (own.kind && !p->is_quiet) {
        stall_add_obstacle(q, &own);
        return stall_outcome(q, stall_obstacle_is_disk(&own) ? RAFT_L07 : RAFT_L06);
    }
    if (supporters < roster.majority)
        return explain_missing_majority(q, &roster, supporters);

    if (p->reign.spoke)
        stall_add(q, REASON_NOT_ANNOUNCED, .node = stall_name(q, p->reign.leader), .count = supporters,
                  .total = roster.voters, .index = p->index);
    else
        stall_add(q, REASON_UNKNOWN);
    return stall_outcome(q, RAFT_T00);
}

/* ---- one member is left behind ---- */

/* Some leaders add a server only after it has caught up. Its absence from the configuration is then an effect of the
 * transfer. The hidden reasons keep their shape, so that the fingerprint stays. */
static void blame_catch_up(const struct stall_inquiry *q, const struct stall_member *m)
{
    const struct stall_tally *sent = link_to(q, m)->sent;
    const uint64_t middle = stall_window_middle(stall_evidence_window(q));
    if (MAX(sent[TRAFFIC_ENTRIES].last.time, sent[TRAFFIC_SNAPSHOT].last.time) < middle)
        return;

    struct reasons *cause = &q->stall->cause;
    for (size_t i = 0; i < cause->count; i++)
        cause->item[i].is_hidden = true;
    add_lag(q, m);
    stall_add(q, REASON_CATCHING_UP, .node = m->name, .peer = stall_name(q, q->stall->period.reign.leader));
}

/* A spare or removed node may be intended. It explains a failure only if it asks to join, or if its old id is a member.
 */
static struct stall_outcome explain_non_member(const struct stall_inquiry *q, const struct stall_member *m)
{
    const int leader = q->stall->period.reign.leader;
    const struct stall_node *leading = stall_evidence_node(q->evidence, leader);
    const struct stall_node *state = stall_evidence_node(q->evidence, m->node);
    const struct stall_tally *asked = &link_from(q, m)->sent[TRAFFIC_ANY];
    const bool was_member = members_lists(leading->members_before, m->id) || q->stall->period.held;
    const uint64_t last_try = MAX(asked->last.time, state->candidacies.last.time);
    if (was_member && last_try < stall_window_middle(stall_evidence_window(q))) /* it accepts its removal */
        return (struct stall_outcome){.is_stall = false};

    stall_add(q, REASON_NON_MEMBER, .at = asked->last, .node = m->name, .peer = stall_name(q, leader),
              .index = members_lists(leading->members_before, m->id) ? leading->members_index : 0);
    if (asked->count)
        stall_add_more(q, REASON_NON_MEMBER_ASKS, .count = asked->count);
    else
        stall_add_dead_address(q, m->node);

    struct stall_roster roster;
    stall_roster_read(q, leader, &roster);
    bool has_new_id = false;
    for (size_t i = 0; i < roster.voters; i++) {
        if (roster.voter[i].node != m->node)
            continue;
        const struct stall_obstacle o = stall_obstacle_between(q, leader, &roster.voter[i], stall_evidence_window(q));
        stall_add_obstacle(q, &o);
        has_new_id = true;
    }

    struct stall_outcome outcome = stall_outcome(q, RAFT_L16);
    if (has_new_id)
        outcome.shape = SHAPE_NEW_ID;
    else if (!members_lists(leading->members_before, m->id))
        blame_catch_up(q, m);
    q->stall->is_failure &= has_new_id || (asked->count >= STALL_REPEATS && !state->candidacies.count);
    return outcome;
}

static void add_member(const struct stall_inquiry *q, const struct stall_member *m)
{
    const struct stall_period *p = &q->stall->period;
    const struct stall_node *state = stall_evidence_node(q->evidence, m->node);
    const char *leader = stall_name(q, p->reign.leader);
    const uint64_t duration = p->to - p->from;
    const uint64_t held = p->reign.spoke ? p->held : MAX(p->held, state->last.index); /* Only messages show an ack. */
    if (!p->index && !p->reign.spoke) {                                               /* no commit is visible */
        stall_add_headline(q, REASON_BEHIND_UNSEEN, .node = m->name, .duration = duration, .peer = leader,
                           .index = p->reign.wanted, .term = p->reign.term);
        return;
    }

    if (p->is_timeless && p->is_ignored)
        stall_add_headline(q, REASON_NOT_FOLLOWING, .node = m->name, .duration = duration);
    else if (p->is_timeless)
        stall_add_headline(q, REASON_REPEATING, .at = p->loop.at, .node = m->name, .peer = leader,
                           .count = p->loop.rounds);
    else if (p->member < 0 || !held || m->identity == IDENTITY_FOREIGN)
        stall_add_headline(q, REASON_NOT_JOINED, .node = m->name, .duration = duration);
    else if (held < p->index && state->last.index != p->index)
        stall_add_headline(q, REASON_BEHIND, .node = m->name, .duration = duration, .index = held);
    else
        stall_add_headline(q, REASON_NOT_FOLLOWING, .node = m->name, .duration = duration);
    stall_add_headline(q, REASON_LEADER_COMMITTED, .node = leader, .term = p->reign.term, .index = p->index);
}

/* A node that has read only files so far has not told its id. The configuration may name its address. */
static struct stall_member member_of_period(const struct stall_inquiry *q)
{
    const struct stall_period *p = &q->stall->period;
    if (p->member < 0)
        return stall_member_of_id(q, p->member_id);

    struct stall_roster roster;
    stall_roster_read(q, p->reign.leader, &roster);
    for (size_t i = 0; i < roster.voters; i++) {
        const struct stall_member *voter = &roster.voter[i];
        if (stall_member_is(voter, p->member) ||
            (voter->identity == IDENTITY_FOREIGN && !strcmp(voter->id, p->member_id)))
            return *voter;
    }
    return stall_member_of_node(q, p->member);
}

struct stall_outcome stall_explain_member(const struct stall_inquiry *q)
{
    struct stall_period *p = &q->stall->period;
    const struct stall_member m = member_of_period(q);
    const char *members = stall_evidence_node(q->evidence, p->reign.leader)->members;
    const bool is_down = m.node >= 0 && stall_obstacle_own(q, m.node, stall_evidence_window(q)).state == ACTIVITY_DOWN;
    if (m.identity == IDENTITY_UNRECORDED || (!*m.id && p->reign.spoke) || is_down)
        return (struct stall_outcome){.is_stall = false};

    p->from = MAX(p->from, q->evidence->from);
    add_member(q, &m);
    if (members && *m.id && !members_lists(members, m.id)) /* A leader owes a removed node no retry. */
        return p->is_timeless && p->is_ignored ? (struct stall_outcome){.is_stall = false} : explain_non_member(q, &m);

    const struct lag lag = add_lag(q, &m);
    const bool is_injected = reasons_are_injected(&q->stall->cause, 0);
    const bool repeats = link_from(q, &m)->sent[TRAFFIC_REJECTED].count >= STALL_ROUNDS;
    /* Tests add members that they never start. */
    q->stall->is_failure &= m.identity != IDENTITY_NOBODY && (p->to - p->from >= STALL_LASTING || repeats);
    return (struct stall_outcome){lag.class != RAFT_T00 && (!is_injected || lag.is_disk), lag.class, lag.shape,
                                  is_injected};
}
