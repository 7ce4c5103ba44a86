/* Why a follower does not get the leader's entries. That keeps the leader from committing if the follower is needed for
 * a majority, and otherwise leaves the follower behind. */
#include <string.h>
#include <sys/param.h>

#include "explain/stall_inquiry.h"

#define MANY_REJECTIONS 10

/* What is wrong with one follower. */
struct lag {
    enum raft_class class; /* as a stall of that member; RAFT_T00: nothing was found */
    const char *shape;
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

static const char *say_rejections(const struct stall_inquiry *q, const struct stall_member *m)
{
    const struct stall_tally *t = &link_from(q, m)->sent[TRAFFIC_REJECTED];
    const struct stall_entry last = stall_evidence_node(q->evidence, m->node)->last;
    const struct stall_entry written = stall_evidence_node(q->evidence, m->node)->written;
    struct sentence *s = stall_cause(q, t->last);
    sentence_say(s, "{} rejected {}.", say_server(m->name), say_count(t->count, "AppendEntries", "AppendEntries"));
    if (t->term > q->stall->period.reign.term) {
        sentence_say(s, " It is in term {}, above the leader's term.", say_term(t->term));
        return "term";
    }

    sentence_say(s, " The last one followed index {} (term {}).", say_index(t->named.index), say_term(t->named.term));
    if (t->own.term && t->own.term != t->named.term) {
        sentence_say(s, " {} has an entry of term {} there.", say_server(m->name), say_term(t->own.term));
        return "conflict";
    }
    if (written.index > last.index && t->hint >= written.index) {
        sentence_say(stall_cause(q, t->last),
                     "{} kept its entries up to index {} (term {}) after it installed a snapshot.", say_server(m->name),
                     say_index(written.index), say_term(written.term));
        return "kept";
    }
    if (last.term)
        sentence_say(s, " The log of {} ends at index {} (term {}).", say_server(m->name), say_index(last.index),
                     say_term(last.term));
    return last.term && last.index < t->named.index ? "gap" : "rejected";
}

static const char *say_snapshots(const struct stall_inquiry *q, const struct stall_member *m)
{
    const struct stall_tally *sent = &link_to(q, m)->sent[TRAFFIC_SNAPSHOT];
    const struct stall_link *back = link_from(q, m);
    struct sentence *s = stall_cause(q, sent->first);
    sentence_say(s, "{} sent {} {}, the last one for index {} (term {}).",
                 say_model_node(q, q->stall->period.reign.leader), say_server(m->name),
                 say_count(sent->count, "snapshot", "snapshots"), say_index(sent->named.index),
                 say_term(sent->named.term));
    if (back->sent[TRAFFIC_REJECTED].count >= STALL_REPEATS)
        return say_rejections(q, m);
    if (link_to(q, m)->match >= sent->named.index || back->sent[TRAFFIC_ACKNOWLEDGED].count + 1 >= sent->count) {
        sentence_say(s, " After each one, the leader sent another snapshot instead of entries.");
        return "compacted";
    }

    const struct stall_obstacle o =
        stall_obstacle_between(q, q->stall->period.reign.leader, m, stall_evidence_window(q));
    sentence_say(s, " {} read {} of them, and acknowledged {}.", say_server(m->name),
                 say_number(back->received[TRAFFIC_SNAPSHOT].count),
                 say_number(back->sent[TRAFFIC_ACKNOWLEDGED].count));
    stall_say_obstacle(q, &o);
    return "not installed";
}

/* The follower answers heartbeats, so the network works. */
static const char *say_no_entries(const struct stall_inquiry *q, const struct stall_member *m)
{
    const struct stall_link *link = link_to(q, m);
    const struct stall_tally *entries = &link->sent[TRAFFIC_ENTRIES];
    const struct stall_tally *rejected = &link_from(q, m)->sent[TRAFFIC_REJECTED];
    const struct said leader = say_model_node(q, q->stall->period.reign.leader);
    if (entries->count || link->sent[TRAFFIC_SNAPSHOT].count) {
        const enum stall_traffic kind = entries->count ? TRAFFIC_ENTRIES : TRAFFIC_SNAPSHOT;
        sentence_say(stall_cause(q, link->sent[kind].last), "{} answers heartbeats. {} sent it {} {}, and it read {}.",
                     say_server(m->name), leader, say_text(entries->count ? "entries" : "a snapshot"),
                     say_times(link->sent[kind].count), say_number(link_from(q, m)->received[kind].count));
    } else {
        sentence_say(stall_cause(q, link->sent[TRAFFIC_HEARTBEAT].last),
                     "{} answers heartbeats, but {} sent it no entry and no snapshot.", say_server(m->name), leader);
    }
    if (rejected->count)
        say_rejections(q, m);
    return entries->count ? "not acknowledged" : "no entries";
}

/* Without messages, only the member's own files or marks show that it is behind. */
static struct lag say_unseen_lag(const struct stall_inquiry *q, const struct stall_member *m)
{
    const struct stall_node *state = stall_evidence_node(q->evidence, m->node);
    const struct stall_node *leader = stall_evidence_node(q->evidence, q->stall->period.reign.leader);
    const uint64_t wanted = q->stall->period.index ? q->stall->period.index : leader->last.index;
    const bool lacks_entries = state->last.index < wanted || state->last.term < leader->last.term;
    if (m->node < 0 || !lacks_entries)
        return (struct lag){RAFT_T00, "unseen", false};

    struct sentence *s = stall_cause(q, state->snapshots.last);
    sentence_say(s, "The log of {} ends at index {} (term {}), and its current term is {}.", say_server(m->name),
                 say_index(state->last.index), say_term(state->last.term), say_term(state->term));
    if (state->snapshots.count >= STALL_REPEATS) {
        sentence_say(s, " It stored {} in that time.", say_count(state->snapshots.count, "snapshot", "snapshots"));
        return (struct lag){RAFT_L15, "unseen", false};
    }
    if (stall_say_reconnects(q, q->stall->period.reign.leader, m->node))
        return (struct lag){RAFT_L12, "reconnects", false};
    sentence_say(s, " The reason is unknown: no message between the nodes could be read.");
    return (struct lag){RAFT_L12, "unseen", false};
}

static struct lag say_lag(const struct stall_inquiry *q, const struct stall_member *m)
{
    const int leader = q->stall->period.reign.leader;
    const struct stall_window w = stall_evidence_window(q);
    const struct stall_link *link = link_to(q, m);
    const struct stall_obstacle o = stall_obstacle_between(q, leader, m, w);
    const bool answers = link->received[TRAFFIC_ANSWER].last.time >= stall_window_middle(w);
    const struct stall_tally *rejected = &link_from(q, m)->sent[TRAFFIC_REJECTED];

    if (link->sent[TRAFFIC_SNAPSHOT].count >= STALL_REPEATS && !stall_obstacle_blocks(&o))
        return (struct lag){RAFT_L15, say_snapshots(q, m), false};
    if (rejected->count >= STALL_REPEATS && rejected->last.time >= stall_window_middle(w) &&
        !stall_obstacle_is_disk(&o))
        return (struct lag){RAFT_L14, say_rejections(q, m), false};
    if (o.kind && (!answers || !stall_obstacle_blocks(&o))) {
        stall_say_obstacle(q, &o);
        return (struct lag){o.kind == OBSTACLE_OTHER_CLUSTER ? RAFT_L13 : RAFT_L12, stall_obstacle_shape(&o),
                            stall_obstacle_is_disk(&o)};
    }
    if (!q->stall->period.reign.spoke)
        return say_unseen_lag(q, m);
    if (answers)
        return (struct lag){RAFT_L12, say_no_entries(q, m), false};
    return (struct lag){RAFT_L12, stall_say_silence(q, leader, m, TRAFFIC_HEARTBEAT), false};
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

static void explain_missing_majority(const struct stall_inquiry *q, const struct stall_roster *roster,
                                     size_t supporters)
{
    const struct stall_period *p = &q->stall->period;
    const struct stall_node *leader = stall_evidence_node(q->evidence, p->reign.leader);
    const bool is_changing = p->index && leader->members_index >= p->index;
    struct lag reason = {0};
    size_t injected = 0;
    sentence_say(stall_cause(q, (struct flow_at){0}), "{} of {} voters {}. A majority is {}.", say_number(supporters),
                 say_number(roster->voters), say_text(p->is_quiet ? "can be reached" : "stored that entry"),
                 say_number(roster->majority));
    if (is_changing)
        sentence_say(stall_cause(q, (struct flow_at){0}),
                     "The membership change at index {} is not committed, but already determines the majority.",
                     say_index(leader->members_index));

    for (size_t i = 0; i < roster->voters; i++) {
        if (supports_leader(q, &roster->voter[i]))
            continue;
        q->stall->is_injected = false;
        const struct lag lag = say_lag(q, &roster->voter[i]);
        if (!reason.shape || !q->stall->is_injected || lag.is_disk)
            reason = lag;
        injected += q->stall->is_injected;
    }
    q->stall->is_injected = roster->voters - injected < roster->majority;
    if (is_changing)
        stall_classify(q, RAFT_L08, reason.shape);
    else
        stall_classify(q, reason.is_disk ? RAFT_L07 : RAFT_L06, reason.shape);
}

bool stall_explain_no_commit(const struct stall_inquiry *q)
{
    const struct stall_period *p = &q->stall->period;
    const struct stall_obstacle own = stall_obstacle_own(q, p->reign.leader, stall_evidence_window(q));
    struct stall_roster roster;
    size_t supporters = 0;
    stall_roster_read(q, p->reign.leader, &roster);
    for (size_t i = 0; i < roster.voters; i++)
        supporters += supports_leader(q, &roster.voter[i]);

    /* The others may have elected a leader unseen, so a quiet leader that is blocked proves nothing. */
    if (p->is_quiet && (supporters >= roster.majority || !roster.is_known))
        return false;
    if (p->to - p->from < STALL_SHORTEST && (p->to - p->from < STALL_BRIEF || supporters >= roster.majority))
        return false;
    if (p->is_quiet) {
        q->stall->period.from = MAX(p->from, q->evidence->from);
        if (p->to - p->from < STALL_SHORTEST)
            return false;
    }

    stall_say_period(q);
    if (own.kind && !p->is_quiet) {
        stall_say_obstacle(q, &own);
        stall_classify(q, stall_obstacle_is_disk(&own) ? RAFT_L07 : RAFT_L06, stall_obstacle_shape(&own));
    } else if (supporters < roster.majority) {
        explain_missing_majority(q, &roster, supporters);
    } else if (p->reign.spoke) {
        sentence_say(stall_cause(q, (struct flow_at){0}),
                     "{} of {} voters stored that entry, but the leader did not announce its commit.",
                     say_number(supporters), say_number(roster.voters));
    } else {
        sentence_say(stall_cause(q, (struct flow_at){0}),
                     "The cause is unknown: no message between the nodes could be read.");
    }
    return true;
}

/* ---- one member is left behind ---- */

static bool lists(const char *members, const char *id)
{
    char other[RAFT_NODE_NAME];
    bool votes;
    while (members && members_next(&members, other, &votes)) {
        if (!strcmp(other, id))
            return true;
    }
    return false;
}

/* A spare or removed node may be intended. It explains a failure only if it asks to join, or if its old id is a member.
 */
static bool explain_non_member(const struct stall_inquiry *q, const struct stall_member *m)
{
    const int leader = q->stall->period.reign.leader;
    const struct stall_node *leading = stall_evidence_node(q->evidence, leader);
    const struct stall_node *state = stall_evidence_node(q->evidence, m->node);
    const struct stall_tally *asked = &link_from(q, m)->sent[TRAFFIC_ANY];
    const bool was_member = lists(leading->members_before, m->id) || q->stall->period.held;
    const uint64_t last_try = MAX(asked->last.time, state->candidacies.last.time);
    if (was_member && last_try < stall_window_middle(stall_evidence_window(q))) /* it accepts its removal */
        return false;

    struct sentence *s = stall_cause(q, asked->last);
    sentence_say(s, "{} is not in the configuration of {}", say_server(m->name), say_model_node(q, leader));
    if (lists(leading->members_before, m->id))
        sentence_say(s, ": the membership change at index {} removed it", say_index(leading->members_index));
    sentence_say(s, ".");
    if (asked->count)
        sentence_say(s, " It sent the leader {}.", say_count(asked->count, "message", "messages"));
    else
        stall_say_dead_address(q, m->node);

    struct stall_roster roster;
    stall_roster_read(q, leader, &roster);
    bool has_new_id = false;
    for (size_t i = 0; i < roster.voters; i++) {
        if (roster.voter[i].node != m->node)
            continue;
        const struct stall_obstacle o = stall_obstacle_between(q, leader, &roster.voter[i], stall_evidence_window(q));
        stall_say_obstacle(q, &o);
        has_new_id = true;
    }
    stall_classify(q, RAFT_L16, has_new_id ? "new id" : "not a member");
    q->stall->is_failure &= has_new_id || (asked->count >= STALL_REPEATS && !state->candidacies.count);
    return true;
}

static void say_member(const struct stall_inquiry *q, const struct stall_member *m)
{
    const struct stall_period *p = &q->stall->period;
    const struct stall_node *state = stall_evidence_node(q->evidence, m->node);
    struct sentence *s = stall_headline(q, (struct flow_at){0});
    const struct said leader = say_model_node(q, p->reign.leader);
    if (!p->index && !p->reign.spoke) { /* no commit is visible */
        sentence_say(s, "{} has not caught up for {}. The last known leader, {}, has stored index {} in term {}.",
                     say_server(m->name), say_span(p->to - p->from), leader, say_index(p->reign.wanted),
                     say_term(p->reign.term));
        return;
    }

    if (p->member < 0 || !p->held || m->identity == IDENTITY_FOREIGN)
        sentence_say(s, "{} has not joined for {}.", say_server(m->name), say_span(p->to - p->from));
    else if (p->held < p->index && state->last.index != p->index)
        sentence_say(s, "{} has not caught up for {}: it is at index {}.", say_server(m->name),
                     say_span(p->to - p->from), say_index(p->held));
    else
        sentence_say(s, "{} has not followed the leader for {}.", say_server(m->name), say_span(p->to - p->from));
    sentence_say(s, " {} leads term {} and has committed index {}.", leader, say_term(p->reign.term),
                 say_index(p->index));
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

bool stall_explain_member(const struct stall_inquiry *q)
{
    struct stall_period *p = &q->stall->period;
    const struct stall_member m = member_of_period(q);
    const char *members = stall_evidence_node(q->evidence, p->reign.leader)->members;
    const bool is_down = m.node >= 0 && stall_obstacle_own(q, m.node, stall_evidence_window(q)).kind == OBSTACLE_DOWN;
    if (m.identity == IDENTITY_UNRECORDED || (!*m.id && p->reign.spoke) || is_down)
        return false;

    p->from = MAX(p->from, q->evidence->from);
    say_member(q, &m);
    if (members && *m.id && !lists(members, m.id))
        return explain_non_member(q, &m);

    const struct lag lag = say_lag(q, &m);
    stall_classify(q, lag.class, lag.shape);
    const bool repeats = link_from(q, &m)->sent[TRAFFIC_REJECTED].count >= MANY_REJECTIONS;
    /* Tests add members that they never start. */
    q->stall->is_failure &= m.identity != IDENTITY_NOBODY && (p->to - p->from >= STALL_LASTING || repeats);
    return lag.class != RAFT_T00 && (!q->stall->is_injected || lag.is_disk);
}
