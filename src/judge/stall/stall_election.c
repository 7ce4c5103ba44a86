/* Why no node was elected. A candidate needs answers from a majority of the voters, and then their votes. */
#include <string.h>
#include <sys/param.h>

#include "stall/stall_inquiry.h"

#define REFUSALS_TOLD 3

/* The voters that one node could count on. */
struct reach {
    int node; /* -1: no node was running */
    struct stall_roster roster;
    bool reaches[ROSTER_MOST];
    size_t reached;
    bool is_voter, has_stood;
    bool is_closed; /* it refuses connections: it may not have started its Raft server */
};

static bool is_running(const struct stall_inquiry *q, size_t node)
{
    const uint64_t middle = stall_window_middle(stall_evidence_window(q));
    if (stall_model_node(q, node)->cluster != q->evidence->cluster ||
        !stall_evidence_node(q->evidence, (int)node)->is_seen)
        return false;
    const struct raft_process *p = stall_node_process(q->model, (int)node, middle);
    const struct incident *trouble = p ? incidents_trouble(q->incidents, p->name, middle) : NULL;
    return p && !(trouble && trouble->is_supervised);
}

/* False if the messages are encrypted, or if the nodes only have marks. */
static bool shows_messages(const struct stall_inquiry *q)
{
    return q->evidence->links || q->stall->period.reign.spoke;
}

static void reach_find(const struct stall_inquiry *q, int node, struct reach *r)
{
    *r = (struct reach){.node = node, .has_stood = stall_evidence_node(q->evidence, node)->candidacies.count > 0};
    stall_roster_read(q, node, &r->roster);
    for (size_t i = 0; i < r->roster.voters; i++) {
        const struct stall_member *voter = &r->roster.voter[i];
        const struct stall_obstacle o = stall_obstacle_between(q, node, voter, stall_evidence_window(q));
        const bool is_self = stall_member_is(voter, node);
        if (!is_self && r->has_stood && shows_messages(q))
            r->reaches[i] = stall_evidence_link(q->evidence, node, voter->id)->received[TRAFFIC_VOTE_RESULT].count > 0;
        else
            r->reaches[i] = !stall_obstacle_blocks(&o) &&
                            (r->has_stood || (o.state != ACTIVITY_CANNOT_WRITE && o.kind != OBSTACLE_UNSYNCED));
        r->reached += r->reaches[i];
        r->is_voter |= is_self;
        r->is_closed |= is_self && stall_member_refuses_connections(q, voter);
    }
}

static bool has_majority(const struct reach *r)
{
    return r->node >= 0 && r->reached >= r->roster.majority;
}

static bool is_better(const struct reach *a, const struct reach *b)
{
    if (a->is_voter != b->is_voter)
        return a->is_voter;
    if (a->is_closed != b->is_closed && !a->has_stood)
        return b->is_closed;
    return a->reached + b->roster.majority > b->reached + a->roster.majority;
}

/* The node that came nearest to a majority, among those that stood for election or those that did not. */
static void reach_best(const struct stall_inquiry *q, bool has_stood, struct reach *best)
{
    best->node = -1;
    for (size_t i = 0; i < q->model->nodes; i++) {
        struct reach r;
        if (!is_running(q, i))
            continue;
        reach_find(q, (int)i, &r);
        if (r.has_stood != has_stood || (!has_stood && !r.is_voter))
            continue;
        if (best->node < 0 || is_better(&r, best))
            *best = r;
    }
}

/* ---- no majority ---- */

static void add_arithmetic(const struct stall_inquiry *q, const struct reach *r)
{
    const char *name[ROSTER_MOST];
    size_t names = 0;
    for (size_t i = 0; i < r->roster.voters; i++) {
        if (r->reaches[i])
            name[names++] = r->roster.voter[i].name;
    }

    enum reason_kind kind = REASON_REACHES_FEW;
    if (names > 1)
        kind = REASON_MINORITY;
    else if (names && r->is_voter && !strcmp(name[0], stall_name(q, r->node)))
        kind = REASON_ALONE;
    stall_add(q, kind, .at = stall_evidence_node(q->evidence, r->node)->candidacies.first,
              .node = stall_name(q, r->node), .nodes = reasons_names(&q->stall->cause, name, names), .count = names,
              .total = r->roster.is_listed ? r->roster.voters : 0, .seen = r->roster.is_listed ? 0 : r->roster.voters,
              .majority = r->roster.majority);
}

static void add_new_voter(const struct stall_inquiry *q, int node, const struct stall_member *voter)
{
    const struct stall_node *state = stall_evidence_node(q->evidence, node);
    const bool never_ran = voter->node < 0 || voter->identity == IDENTITY_FOREIGN;
    if (never_ran && q->stall->period.reign.term && state->members_before &&
        !members_has(state->members_before, voter->id))
        stall_add(q, REASON_VOTER_ADDED, .node = voter->name, .index = state->members_index);
}

/* Explains each voter that was not reached. The shape is that of the reason which a test is least likely to intend. */
static struct stall_outcome add_unreached(const struct stall_inquiry *q, const struct reach *r)
{
    struct stall_outcome outcome = {.is_stall = true, .class = RAFT_L01};
    size_t injected = 0;
    for (size_t i = 0; i < r->roster.voters; i++) {
        const struct stall_member *voter = &r->roster.voter[i];
        if (r->reaches[i])
            continue;

        const size_t first = q->stall->cause.count;
        const struct stall_obstacle o = stall_obstacle_between(q, r->node, voter, stall_evidence_window(q));
        const enum reason_shape shape =
            o.kind ? stall_add_obstacle(q, &o) : stall_add_silence(q, r->node, voter, TRAFFIC_VOTE_REQUEST);
        add_new_voter(q, r->node, voter);

        const bool is_injected = reasons_are_injected(&q->stall->cause, first);
        if (!outcome.shape || !is_injected)
            outcome.shape = shape;
        injected += is_injected;
    }
    outcome.is_injected = r->roster.voters - injected < r->roster.majority;
    return outcome;
}

/* The reasons so far give the shape. The voters that were not reached decide whether the stall was injected. */
static struct stall_outcome outcome_with_unreached(const struct stall_inquiry *q, const struct reach *r,
                                                   enum raft_class class)
{
    struct stall_outcome outcome = stall_outcome(q, class);
    outcome.is_injected = add_unreached(q, r).is_injected;
    return outcome;
}

static struct stall_outcome explain_no_majority(const struct stall_inquiry *q, const struct reach *r)
{
    add_arithmetic(q, r);
    return add_unreached(q, r);
}

static struct stall_outcome explain_all_down(const struct stall_inquiry *q)
{
    struct stall_roster roster;
    if (!q->stall->period.reign.term)
        return (struct stall_outcome){.is_stall = false};

    stall_roster_read(q, -1, &roster);
    stall_add(q, REASON_ALL_DOWN);
    for (size_t i = 0; i < roster.voters; i++) {
        if (roster.voter[i].node < 0)
            continue;
        const struct stall_obstacle o = stall_obstacle_own(q, roster.voter[i].node, stall_evidence_window(q));
        stall_add_obstacle(q, &o);
    }
    return stall_outcome(q, RAFT_L01);
}

/* ---- a majority answers ---- */

static void add_refusal(const struct stall_inquiry *q, const struct stall_link *link, enum stall_refusal why)
{
    static const enum reason_kind kinds[REFUSAL_KINDS] = {
        [REFUSAL_TERM] = REASON_REFUSED_TERM,   [REFUSAL_NOT_A_VOTER] = REASON_REFUSED_NON_VOTER,
        [REFUSAL_LOG] = REASON_REFUSED_LOG,     [REFUSAL_VOTED] = REASON_REFUSED_VOTED,
        [REFUSAL_LEASE] = REASON_REFUSED_LEASE, [REFUSAL_UNKNOWN] = REASON_REFUSED,
    };
    const struct stall_tally *t = &link->refused[why];
    const struct stall_member candidate = stall_member_of_id(q, link->id);
    struct reason *r =
        stall_add(q, kinds[why], .at = t->last, .node = stall_name(q, link->node), .peer = candidate.name,
                  .text = t->is_pre_vote ? "pre-vote" : "vote", .count = t->count, .term = t->term);
    if (why != REFUSAL_LOG)
        return;
    r->index = t->own.index;
    r->term = t->own.term;
    r->other_index = t->named.index;
    r->other_term = t->named.term;
}

/* The links with the most refusals for this reason. */
static void add_refusals(const struct stall_inquiry *q, enum stall_refusal why)
{
    const struct stall_evidence *e = q->evidence;
    const struct stall_link *told[REFUSALS_TOLD] = {0};
    for (size_t n = 0; n < REFUSALS_TOLD; n++) {
        for (const struct stall_link *link = e->link; link < e->link + e->links; link++) {
            const bool is_told = (n > 0 && told[0] == link) || (n > 1 && told[1] == link);
            if (!is_told && link->refused[why].count > (told[n] ? told[n]->refused[why].count : 0))
                told[n] = link;
        }
        if (told[n])
            add_refusal(q, told[n], why);
    }
}

static void add_non_candidates(const struct stall_inquiry *q)
{
    const char *voter[ROSTER_MOST];
    size_t voters = 0;
    for (size_t i = 0; i < q->model->nodes && voters < ROSTER_MOST; i++) {
        const struct stall_node *state = stall_evidence_node(q->evidence, (int)i);
        if (!is_running(q, i) || state->candidacies.count)
            continue;
        if (state->members && *state->id && !members_has(state->members, state->id))
            stall_add(q, REASON_CANNOT_STAND, .node = stall_name(q, (int)i));
        else
            voter[voters++] = stall_name(q, (int)i);

        const struct stall_obstacle o = stall_obstacle_own(q, (int)i, stall_evidence_window(q));
        stall_add_obstacle(q, &o);
    }
    if (voters)
        stall_add(q, REASON_NO_CANDIDACY, .nodes = reasons_names(&q->stall->cause, voter, voters));
}

static void add_slow_disks(const struct stall_inquiry *q)
{
    for (size_t i = 0; i < q->model->nodes; i++) {
        if (!is_running(q, i))
            continue;
        const struct stall_obstacle o = stall_obstacle_own(q, (int)i, stall_evidence_window(q));
        if (stall_obstacle_is_disk(&o))
            stall_add_obstacle(q, &o);
    }
}

/* More votes than voters: the recording shows only a part of the configuration. */
static bool add_uncounted_voters(const struct stall_inquiry *q, const struct reach *r)
{
    const struct stall_node *state = stall_evidence_node(q->evidence, r->node);
    if (state->most_votes + r->is_voter <= r->roster.voters)
        return false;
    stall_add(q, REASON_VOTERS_UNKNOWN, .at = state->candidacies.last, .node = stall_name(q, r->node),
              .count = state->most_votes + r->is_voter, .term = state->most_votes_term);
    return true;
}

static bool add_unused_votes(const struct stall_inquiry *q, const struct reach *r)
{
    const struct stall_node *state = stall_evidence_node(q->evidence, r->node);
    if (state->most_votes + r->is_voter < r->roster.majority || !state->most_votes ||
        state->term <= state->most_votes_term)
        return false;
    stall_add(q, REASON_VOTES_UNUSED, .at = state->candidacies.last, .node = stall_name(q, r->node),
              .count = state->most_votes + r->is_voter, .total = r->roster.voters, .term = state->most_votes_term);
    return true;
}

static bool add_late_votes(const struct stall_inquiry *q, uint64_t refusals)
{
    const struct stall_evidence *e = q->evidence;
    const struct stall_link *latest = NULL;
    uint64_t late = 0;
    for (const struct stall_link *link = e->link; link < e->link + e->links; link++) {
        late += link->received[TRAFFIC_VOTE_LATE].count;
        if (link->received[TRAFFIC_VOTE_LATE].count)
            latest = link;
    }
    if (!latest || 2 * late < refusals)
        return false;
    stall_add(q, REASON_VOTES_LATE, .at = latest->received[TRAFFIC_VOTE_LATE].last, .count = late);
    return true;
}

static struct stall_outcome explain_votes(const struct stall_inquiry *q, const struct reach *r)
{
    const struct stall_evidence *e = q->evidence;
    uint64_t total[REFUSAL_KINDS] = {0};
    enum stall_refusal most = REFUSAL_UNKNOWN;
    for (size_t i = 0; i < e->links * REFUSAL_KINDS; i++)
        total[i % REFUSAL_KINDS] += e->link[i / REFUSAL_KINDS].refused[i % REFUSAL_KINDS].count;
    for (enum stall_refusal why = 0; why < REFUSAL_KINDS; why++) {
        if (total[why] > total[most])
            most = why;
    }
    if (add_uncounted_voters(q, r))
        return stall_outcome(q, RAFT_T00);
    if (add_unused_votes(q, r) || add_late_votes(q, total[most])) {
        add_slow_disks(q);
        return stall_outcome(q, RAFT_L04);
    }

    if (most == REFUSAL_VOTED)
        stall_add(q, REASON_VOTES_SPLIT);
    add_refusals(q, most);
    for (enum stall_refusal why = 0; why < REFUSAL_KINDS; why++) {
        if (why != most && total[why] >= STALL_REPEATS)
            add_refusals(q, why);
    }
    if (most == REFUSAL_VOTED) {
        add_slow_disks(q);
        return outcome_with_unreached(q, r, RAFT_L03);
    }
    add_non_candidates(q);
    return outcome_with_unreached(q, r, total[most] ? RAFT_L02 : RAFT_T00);
}

/* In how many rounds of its last term the node got a majority of pre-votes, at least. The voters that granted the most
 * make a majority with the node, and a round can have failed only if one of them missed it. */
static struct stall_pre_votes pre_votes_won(const struct stall_inquiry *q, const struct reach *r)
{
    struct stall_pre_votes won = {.term = stall_evidence_node(q->evidence, r->node)->term};
    const struct stall_pre_votes *of[ROSTER_MOST];
    size_t voters = 0;
    for (size_t i = 0; i < r->roster.voters; i++) {
        const struct stall_pre_votes *p = &stall_evidence_link(q->evidence, r->node, r->roster.voter[i].id)->pre_votes;
        if (p->term != won.term || stall_member_is(&r->roster.voter[i], r->node))
            continue;
        size_t place = voters++;
        for (; place && of[place - 1]->granted < p->granted; place--)
            of[place] = of[place - 1];
        of[place] = p;
        won.asked = MAX(won.asked, p->asked);
    }

    const size_t needed = r->roster.majority - 1;
    if (!r->is_voter || !needed || voters < needed)
        return won;
    won.granted = won.asked;
    won.last = of[0]->last;
    for (size_t i = 0; i < needed; i++) {
        assert(of[i]->granted <= won.asked);
        won.granted -= MIN(won.granted, won.asked - of[i]->granted);
    }
    return won;
}

/* A node that could have won makes the other reasons irrelevant. They are hidden, and keep their class and shape,
 * because fingerprints hold those. */
static void add_unused_pre_votes(const struct stall_inquiry *q)
{
    struct reasons *cause = &q->stall->cause;
    for (size_t i = 0; i < q->model->nodes; i++) {
        struct reach r;
        if (!is_running(q, i))
            continue;
        reach_find(q, (int)i, &r);
        const struct stall_pre_votes won = pre_votes_won(q, &r);
        if (won.granted < STALL_REPEATS)
            continue;
        for (struct reason *other = cause->item; other < cause->item + cause->count; other++)
            other->is_hidden = true;
        stall_add(q, REASON_PRE_VOTES_UNUSED, .at = won.last, .node = stall_name(q, r.node), .count = won.granted,
                  .term = won.term);
        return;
    }
}

/* ---- votes without messages: only marks or files show them ---- */

static bool has_newer_log(const struct stall_node *a, const struct stall_node *b)
{
    return b->last.term &&
           (a->last.term > b->last.term || (a->last.term == b->last.term && a->last.index > b->last.index));
}

static bool add_stale_candidate(const struct stall_inquiry *q, const struct reach *r)
{
    const struct stall_node *candidate = stall_evidence_node(q->evidence, r->node);
    size_t may_grant = r->reached;
    for (size_t i = 0; i < r->roster.voters; i++) {
        const struct stall_node *voter = stall_evidence_node(q->evidence, r->roster.voter[i].node);
        if (!r->reaches[i] || !has_newer_log(voter, candidate))
            continue;
        if (voter->candidacies.count) /* it could win itself */
            return false;
        if (voter->term + 1 < candidate->term) /* it does not hear the candidate, and may stand in its own terms */
            return false;
        may_grant--;
    }
    if (may_grant >= r->roster.majority)
        return false;

    stall_add(q, REASON_STALE_CANDIDATE, .at = candidate->candidacies.last, .node = stall_name(q, r->node),
              .index = candidate->last.index, .term = candidate->last.term, .count = may_grant,
              .total = r->roster.voters);
    add_non_candidates(q);
    return true;
}

static bool is_simultaneous(const struct stall_tally *a, const struct stall_tally *b)
{
    const uint64_t tolerance = a->longest_gap / 20;
    return a->count >= STALL_REPEATS && a->term == b->term && a->first.time <= b->first.time + tolerance &&
           b->first.time <= a->first.time + tolerance && a->last.time <= b->last.time + tolerance &&
           b->last.time <= a->last.time + tolerance;
}

static bool add_lockstep(const struct stall_inquiry *q, const struct reach *r)
{
    const struct stall_tally *own = &stall_evidence_node(q->evidence, r->node)->candidacies;
    const char *name[ROSTER_MOST];
    size_t names = 0;
    for (size_t i = 0; i < r->roster.voters; i++) {
        const struct stall_member *voter = &r->roster.voter[i];
        if (r->reaches[i] && is_simultaneous(own, &stall_evidence_node(q->evidence, voter->node)->candidacies))
            name[names++] = voter->name;
    }
    if (names < 2 || r->reached - names + 1 >= r->roster.majority)
        return false;

    stall_add(q, REASON_LOCKSTEP, .at = own->first, .nodes = reasons_names(&q->stall->cause, name, names));
    return true;
}

/* If connections do not last, the votes may never have been asked for. The logs and timers then prove nothing. */
static bool add_reconnects(const struct stall_inquiry *q, const struct reach *r)
{
    for (size_t i = 0; i < r->roster.voters; i++) {
        if (!r->reaches[i] || !stall_add_reconnects(q, r->node, r->roster.voter[i].node))
            continue;
        stall_add(q, REASON_UNREAD);
        return true;
    }
    return false;
}

static enum raft_class add_unseen_votes(const struct stall_inquiry *q, const struct reach *r)
{
    if (add_reconnects(q, r))
        return RAFT_T00;
    if (add_stale_candidate(q, r))
        return RAFT_L02;
    if (add_lockstep(q, r))
        return RAFT_L03;
    stall_add(q, REASON_UNKNOWN, .at = stall_evidence_node(q->evidence, r->node)->candidacies.first);
    return RAFT_T00;
}

static struct stall_outcome explain_unseen_votes(const struct stall_inquiry *q, const struct reach *r)
{
    const enum raft_class class = add_unseen_votes(q, r);
    add_slow_disks(q);
    return outcome_with_unreached(q, r, class);
}

/* ---- all ---- */

/* Without messages, a leader counts as lost only if something keeps it from its majority. */
static bool may_still_lead(const struct stall_inquiry *q)
{
    const struct stall_period *p = &q->stall->period;
    if (!p->is_quiet || !p->reign.term)
        return false;
    if (p->reign.leader < 0)
        return true;

    struct reach leader;
    reach_find(q, p->reign.leader, &leader);
    return has_majority(&leader) && !stall_obstacle_own(q, p->reign.leader, stall_evidence_window(q)).kind;
}

/* Whether the candidate keeps reconnecting to a voter that does not answer it. */
static bool loses_connections(const struct stall_inquiry *q, const struct reach *candidate)
{
    for (size_t i = 0; candidate->node >= 0 && i < candidate->roster.voters; i++) {
        if (!candidate->reaches[i] && stall_reconnects(q, candidate->node, candidate->roster.voter[i].node))
            return true;
    }
    return false;
}

static struct stall_outcome explain_no_candidate(const struct stall_inquiry *q, const struct reach *idle,
                                                 const struct reach *candidate)
{
    /* A single voter needs no election, and tools that only write files have none. */
    const bool has_candidate = candidate->node >= 0;
    const bool is_unseen = !has_candidate && !shows_messages(q);
    if (!has_candidate && (idle->roster.majority == 1 || (is_unseen && q->stall->period.is_quiet)))
        return (struct stall_outcome){.is_stall = false};
    if (is_unseen) {
        stall_add(q, REASON_NO_TERM_RAISED);
        return outcome_with_unreached(q, idle, RAFT_T00);
    }

    stall_add(q, has_candidate ? REASON_MAJORITY_SILENT : REASON_MAJORITY_IDLE, .count = idle->reached,
              .total = idle->roster.voters);
    add_non_candidates(q);
    return outcome_with_unreached(q, has_candidate ? candidate : idle, RAFT_L05);
}

static struct stall_outcome explain_no_voter(const struct stall_inquiry *q)
{
    for (size_t i = 0; i < q->model->nodes; i++) {
        if (!is_running(q, i))
            continue;
        if (!q->stall->period.reign.term || !*stall_evidence_node(q->evidence, (int)i)->id)
            return (struct stall_outcome){.is_stall = false};
        stall_add(q, REASON_NO_VOTER);
        add_non_candidates(q);
        return stall_outcome(q, RAFT_L05);
    }
    return explain_all_down(q);
}

struct stall_outcome stall_explain_no_leader(const struct stall_inquiry *q)
{
    struct reach candidate, idle;
    if (may_still_lead(q))
        return (struct stall_outcome){.is_stall = false};
    reach_best(q, true, &candidate);
    reach_best(q, false, &idle);
    stall_add_period(q);

    if (has_majority(&candidate) && !shows_messages(q))
        return explain_unseen_votes(q, &candidate);
    if (has_majority(&candidate)) {
        const struct stall_outcome outcome = explain_votes(q, &candidate);
        add_unused_pre_votes(q);
        return outcome;
    }
    if (has_majority(&idle) && !loses_connections(q, &candidate))
        return explain_no_candidate(q, &idle, &candidate);
    if (candidate.node >= 0 && (idle.node < 0 || has_majority(&idle) || candidate.reached >= idle.reached))
        return explain_no_majority(q, &candidate);
    return idle.node >= 0 ? explain_no_majority(q, &idle) : explain_no_voter(q);
}
