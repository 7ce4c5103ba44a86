/* Why no node was elected. A candidate needs answers from a majority of the voters, and then their votes. */
#include <stdlib.h>
#include <string.h>

#include "explain/stall_inquiry.h"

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
    return q->model->node[node].cluster == q->evidence->cluster &&
           stall_evidence_node(q->evidence, (int)node)->is_seen && stall_node_process(q->model, (int)node, middle);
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
                            (r->has_stood || (o.kind != OBSTACLE_WRITE && o.kind != OBSTACLE_UNSYNCED));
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

static int by_name(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void say_arithmetic(const struct stall_inquiry *q, const struct reach *r)
{
    const char *name[ROSTER_MOST];
    size_t names = 0;
    for (size_t i = 0; i < r->roster.voters; i++) {
        if (r->reaches[i])
            name[names++] = stall_short_name(r->roster.voter[i].name);
    }
    qsort(name, names, sizeof *name, by_name);

    struct sentence *s = stall_cause(q, stall_evidence_node(q->evidence, r->node)->candidacies.first);
    if (names > 1) {
        sentence_list(s, name, names);
        sentence_say(s, " reach each other, but they are ");
    } else if (names && r->is_voter && !strcmp(name[0], stall_short_name(q->model->node[r->node].name))) {
        sentence_say(s, "{} cannot reach any other voter, and is only ", say_model_node(q, r->node));
    } else {
        sentence_say(s, "{} reaches only ", say_model_node(q, r->node));
    }
    sentence_say(s,
                 r->roster.is_known ? "{} of {} voters. A majority is {}."
                                    : "{} of the {} nodes that were seen. A majority is {}.",
                 say_number(names), say_number(r->roster.voters), say_number(r->roster.majority));
}

static void say_added_voter(const struct stall_inquiry *q, int node, const struct stall_member *voter)
{
    const struct stall_node *state = stall_evidence_node(q->evidence, node);
    const bool never_ran = voter->node < 0 || voter->identity == IDENTITY_FOREIGN;
    if (never_ran && q->stall->period.reign.term && state->members_before &&
        !members_has(state->members_before, voter->id))
        sentence_say(stall_cause(q, (struct flow_at){0}), "The membership change at index {} made {} a voter.",
                     say_index(state->members_index), say_server(voter->name));
}

/* Explains each voter that was not reached. Returns the shape of the reason that a test is least likely to intend. */
static const char *say_unreached(const struct stall_inquiry *q, const struct reach *r)
{
    const char *shape = NULL;
    size_t injected = 0;
    for (size_t i = 0; i < r->roster.voters; i++) {
        const struct stall_member *voter = &r->roster.voter[i];
        if (r->reaches[i])
            continue;
        const struct stall_obstacle o = stall_obstacle_between(q, r->node, voter, stall_evidence_window(q));
        q->stall->is_injected = false;
        stall_say_obstacle(q, &o);
        const char *reason =
            o.kind ? stall_obstacle_shape(&o) : stall_say_silence(q, r->node, voter, TRAFFIC_VOTE_REQUEST);
        say_added_voter(q, r->node, voter);
        if (!shape || !q->stall->is_injected)
            shape = reason;
        injected += q->stall->is_injected;
    }
    q->stall->is_injected = r->roster.voters - injected < r->roster.majority;
    return shape;
}

/* A reader who counts the running nodes would come to another majority. */
static void say_non_voters(const struct stall_inquiry *q, const struct reach *r)
{
    const struct stall_node *state = stall_evidence_node(q->evidence, r->node);
    for (size_t n = 0; n < q->model->nodes && r->roster.is_known; n++) {
        const char *id = stall_evidence_node(q->evidence, (int)n)->id;
        bool is_listed = false;
        for (size_t i = 0; i < r->roster.voters; i++)
            is_listed |= r->roster.voter[i].node == (int)n;
        if (is_listed || !*id || !is_running(q, n))
            continue;
        struct sentence *s = stall_cause(q, (struct flow_at){0});
        sentence_say(s, "{} is running, but it is not a voter", say_model_node(q, (int)n));
        if (state->members && !members_has(state->members, id))
            sentence_say(s, " in the configuration of index {}", say_index(state->members_index));
        sentence_say(s, ".");
    }
}

static void explain_no_majority(const struct stall_inquiry *q, const struct reach *r)
{
    say_arithmetic(q, r);
    stall_classify(q, RAFT_L01, say_unreached(q, r));
    say_non_voters(q, r);
}

static bool explain_all_down(const struct stall_inquiry *q)
{
    struct stall_roster roster;
    stall_roster_read(q, -1, &roster);
    sentence_say(stall_cause(q, (struct flow_at){0}), "No voter was running.");
    for (size_t i = 0; i < roster.voters; i++) {
        if (roster.voter[i].node < 0)
            continue;
        const struct stall_obstacle o = stall_obstacle_own(q, roster.voter[i].node, stall_evidence_window(q));
        stall_say_obstacle(q, &o);
    }
    stall_classify(q, RAFT_L01, "down");
    return q->stall->period.reign.term != 0;
}

/* ---- a majority answers ---- */

static void say_refusal(const struct stall_inquiry *q, const struct stall_link *link, enum stall_refusal why)
{
    const struct stall_tally *t = &link->refused[why];
    const struct stall_member candidate = stall_member_of_id(q, link->id);
    const struct said name = say_server(candidate.name);
    struct sentence *s = stall_cause(q, t->last);
    sentence_say(s, "{} refused {} its {} {}", say_model_node(q, link->node), name,
                 say_text(t->is_pre_vote ? "pre-vote" : "vote"), say_times(t->count));
    switch (why) {
    case REFUSAL_TERM: sentence_say(s, ": it is in a higher term, {}.", say_term(t->term)); break;
    case REFUSAL_NOT_A_VOTER: sentence_say(s, ": {} is not a voter in its configuration.", name); break;
    case REFUSAL_VOTED: sentence_say(s, ": it had already voted in that term."); break;
    case REFUSAL_LEASE: sentence_say(s, ": it still believed in a leader (lease)."); break;
    case REFUSAL_LOG:
        sentence_say(s, ": its log ends at index {} (term {}), and the log of {} at index {} (term {}).",
                     say_index(t->own.index), say_term(t->own.term), name, say_index(t->named.index),
                     say_term(t->named.term));
        break;
    default: sentence_say(s, ", although its term, vote and log allow the vote as far as they are known."); break;
    }
}

/* The links with the most refusals for this reason. */
static void say_refusals(const struct stall_inquiry *q, enum stall_refusal why)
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
            say_refusal(q, told[n], why);
    }
}

static void say_non_candidates(const struct stall_inquiry *q)
{
    const char *voter[ROSTER_MOST];
    size_t voters = 0;
    for (size_t i = 0; i < q->model->nodes && voters < ROSTER_MOST; i++) {
        const struct stall_node *state = stall_evidence_node(q->evidence, (int)i);
        if (!is_running(q, i) || state->candidacies.count)
            continue;
        if (state->members && *state->id && !members_has(state->members, state->id))
            sentence_say(stall_cause(q, (struct flow_at){0}),
                         "{} cannot be a candidate: it is not a voter in its own configuration.",
                         say_model_node(q, (int)i));
        else
            voter[voters++] = stall_short_name(q->model->node[i].name);

        const struct stall_obstacle o = stall_obstacle_own(q, (int)i, stall_evidence_window(q));
        stall_say_obstacle(q, &o);
    }
    if (!voters)
        return;

    struct sentence *s = stall_cause(q, (struct flow_at){0});
    qsort(voter, voters, sizeof *voter, by_name);
    sentence_list(s, voter, voters);
    sentence_say(s, voters == 1 ? " was not seen to start an election." : " were not seen to start an election.");
}

static void say_slow_disks(const struct stall_inquiry *q)
{
    for (size_t i = 0; i < q->model->nodes; i++) {
        if (!is_running(q, i))
            continue;
        const struct stall_obstacle o = stall_obstacle_own(q, (int)i, stall_evidence_window(q));
        if (stall_obstacle_is_disk(&o))
            stall_say_obstacle(q, &o);
    }
}

static bool explain_unused_votes(const struct stall_inquiry *q, const struct reach *r)
{
    const struct stall_node *state = stall_evidence_node(q->evidence, r->node);
    if (state->most_votes + r->is_voter < r->roster.majority || !state->most_votes ||
        state->term <= state->most_votes_term)
        return false;
    sentence_say(stall_cause(q, state->candidacies.last),
                 "{} had {} of {} votes in term {}, but never acted as leader.", say_model_node(q, r->node),
                 say_number(state->most_votes + r->is_voter), say_number(r->roster.voters),
                 say_term(state->most_votes_term));
    say_slow_disks(q);
    stall_classify(q, RAFT_L04, "unused");
    return true;
}

static bool explain_late_votes(const struct stall_inquiry *q, uint64_t refusals)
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

    sentence_say(stall_cause(q, latest->received[TRAFFIC_VOTE_LATE].last),
                 "{} arrived after the candidate had moved on to a later term. A vote takes longer than the election "
                 "timeout.",
                 say_count(late, "vote", "votes"));
    say_slow_disks(q);
    stall_classify(q, RAFT_L04, "late");
    return true;
}

static void explain_votes(const struct stall_inquiry *q, const struct reach *r)
{
    static const char *const shapes[REFUSAL_KINDS] = {
        [REFUSAL_TERM] = "term",   [REFUSAL_NOT_A_VOTER] = "not a voter",
        [REFUSAL_LOG] = "log",     [REFUSAL_VOTED] = "voted",
        [REFUSAL_LEASE] = "lease", [REFUSAL_UNKNOWN] = "unknown",
    };
    const struct stall_evidence *e = q->evidence;
    uint64_t total[REFUSAL_KINDS] = {0};
    enum stall_refusal most = REFUSAL_UNKNOWN;
    for (size_t i = 0; i < e->links * REFUSAL_KINDS; i++)
        total[i % REFUSAL_KINDS] += e->link[i / REFUSAL_KINDS].refused[i % REFUSAL_KINDS].count;
    for (enum stall_refusal why = 0; why < REFUSAL_KINDS; why++) {
        if (total[why] > total[most])
            most = why;
    }
    if (explain_unused_votes(q, r) || explain_late_votes(q, total[most]))
        return;

    if (most == REFUSAL_VOTED) {
        sentence_say(stall_cause(q, (struct flow_at){0}),
                     "The votes were split: several nodes started their elections in the same terms.");
        stall_classify(q, RAFT_L03, "split");
    } else if (total[most]) {
        stall_classify(q, RAFT_L02, shapes[most]);
    }
    say_refusals(q, most);
    for (enum stall_refusal why = 0; why < REFUSAL_KINDS; why++) {
        if (why != most && total[why] >= STALL_REPEATS)
            say_refusals(q, why);
    }
    if (most == REFUSAL_VOTED)
        say_slow_disks(q);
    else
        say_non_candidates(q);

    say_unreached(q, r);
}

/* ---- votes without messages: only marks or files show them ---- */

static bool has_newer_log(const struct stall_node *a, const struct stall_node *b)
{
    return b->last.term &&
           (a->last.term > b->last.term || (a->last.term == b->last.term && a->last.index > b->last.index));
}

static bool explain_stale_candidate(const struct stall_inquiry *q, const struct reach *r)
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

    sentence_say(stall_cause(q, candidate->candidacies.last),
                 "{} cannot win: its log ends at index {} (term {}), and only {} of {} voters are running with a log "
                 "that is no newer.",
                 say_model_node(q, r->node), say_index(candidate->last.index), say_term(candidate->last.term),
                 say_number(may_grant), say_number(r->roster.voters));
    say_non_candidates(q);
    stall_classify(q, RAFT_L02, "log");
    return true;
}

static bool is_simultaneous(const struct stall_tally *a, const struct stall_tally *b)
{
    const uint64_t tolerance = a->longest_gap / 20;
    return a->count >= STALL_REPEATS && a->term == b->term && a->first.time <= b->first.time + tolerance &&
           b->first.time <= a->first.time + tolerance && a->last.time <= b->last.time + tolerance &&
           b->last.time <= a->last.time + tolerance;
}

static bool explain_lockstep(const struct stall_inquiry *q, const struct reach *r)
{
    const struct stall_tally *own = &stall_evidence_node(q->evidence, r->node)->candidacies;
    const char *name[ROSTER_MOST];
    size_t names = 0;
    for (size_t i = 0; i < r->roster.voters; i++) {
        const struct stall_member *voter = &r->roster.voter[i];
        if (r->reaches[i] && is_simultaneous(own, &stall_evidence_node(q->evidence, voter->node)->candidacies))
            name[names++] = stall_short_name(voter->name);
    }
    if (names < 2 || r->reached - names + 1 >= r->roster.majority)
        return false;

    struct sentence *s = stall_cause(q, own->first);
    qsort(name, names, sizeof *name, by_name);
    sentence_list(s, name, names);
    sentence_say(s, " start their elections at the same moments, and each votes for itself.");
    stall_classify(q, RAFT_L03, "split");
    return true;
}

/* The terms of the model hold the votes that files and marks show. */
static void say_stored_votes(const struct stall_inquiry *q, const struct reach *r)
{
    const struct raft_cluster *c = &q->model->cluster[q->evidence->cluster];
    const struct progress_elections *e = &q->stall->period.elections;
    bool has_votes = false;
    bool has_granted = false;
    for (const struct raft_term *t = c->term; t < c->term + c->terms; t++) {
        for (size_t i = 0; t->term >= e->first_term && t->term <= e->last_term && i < t->votes; i++) {
            const char *own = q->model->node[t->vote[i].witness.node].id;
            has_votes |= *own != '\0';
            has_granted |= *own && strcmp(own, t->vote[i].candidate) != 0;
        }
    }
    struct sentence *s = stall_cause(q, stall_evidence_node(q->evidence, r->node)->candidacies.first);
    if (has_votes && !has_granted)
        sentence_say(s, "No node voted for another one. ");
    sentence_say(s, "The cause is unknown: no message between the nodes could be read.");
}

/* If connections do not last, the votes may never have been asked for. The logs and timers then prove nothing. */
static bool explain_reconnects(const struct stall_inquiry *q, const struct reach *r)
{
    for (size_t i = 0; i < r->roster.voters; i++) {
        if (!r->reaches[i] || !stall_say_reconnects(q, r->node, r->roster.voter[i].node))
            continue;
        sentence_say(stall_cause(q, (struct flow_at){0}), "No message between the nodes could be read.");
        return true;
    }
    return false;
}

static void explain_unseen_votes(const struct stall_inquiry *q, const struct reach *r)
{
    if (!explain_reconnects(q, r) && !explain_stale_candidate(q, r) && !explain_lockstep(q, r))
        say_stored_votes(q, r);
    say_slow_disks(q);
    say_unreached(q, r);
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

static bool explain_no_candidate(const struct stall_inquiry *q, const struct reach *idle, const struct reach *candidate)
{
    /* A single voter needs no election, and tools that only write files have none. */
    const bool is_unseen = candidate->node < 0 && !shows_messages(q);
    if (candidate->node < 0 && (idle->roster.majority == 1 || (is_unseen && q->stall->period.is_quiet)))
        return false;
    if (is_unseen) {
        sentence_say(
            stall_cause(q, (struct flow_at){0}),
            "No node raised its term. Pre-votes may have failed, but no message between the nodes could be read.");
        say_unreached(q, idle);
        return true;
    }

    sentence_say(stall_cause(q, (struct flow_at){0}),
                 "{} of {} voters are running, and DRD saw nothing that blocks their messages.",
                 say_number(idle->reached), say_number(idle->roster.voters));
    say_non_candidates(q);
    say_unreached(q, candidate->node >= 0 ? candidate : idle);
    stall_classify(q, RAFT_L05, candidate->node >= 0 ? "silent" : "idle");
    return true;
}

static bool explain_no_voter(const struct stall_inquiry *q)
{
    for (size_t i = 0; i < q->model->nodes; i++) {
        if (!is_running(q, i))
            continue;
        if (!q->stall->period.reign.term || !*stall_evidence_node(q->evidence, (int)i)->id)
            return false;
        sentence_say(stall_cause(q, (struct flow_at){0}), "No running node is a voter.");
        say_non_candidates(q);
        stall_classify(q, RAFT_L05, "no voter");
        return true;
    }
    return explain_all_down(q);
}

bool stall_explain_no_leader(const struct stall_inquiry *q)
{
    struct reach candidate, idle;
    if (may_still_lead(q))
        return false;
    reach_best(q, true, &candidate);
    reach_best(q, false, &idle);
    stall_say_period(q);

    if (has_majority(&candidate) && !shows_messages(q)) {
        explain_unseen_votes(q, &candidate);
    } else if (has_majority(&candidate)) {
        explain_votes(q, &candidate);
    } else if (has_majority(&idle) && loses_connections(q, &candidate)) {
        explain_no_majority(q, &candidate);
    } else if (has_majority(&idle)) {
        return explain_no_candidate(q, &idle, &candidate);
    } else if (candidate.node >= 0 && (idle.node < 0 || candidate.reached >= idle.reached)) {
        explain_no_majority(q, &candidate);
    } else if (idle.node >= 0) {
        explain_no_majority(q, &idle);
    } else {
        return explain_no_voter(q);
    }
    return true;
}
