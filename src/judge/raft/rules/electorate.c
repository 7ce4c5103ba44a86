/* T02 and T09 for printed state without `members`. The nodes that have voted stand for the voters, so learners and
 * nodes that join later do not count. No run proves that assumption, and each break is only likely.
 *
 * A node may print its vote or its entry after it has sent its reply. So a node counts against a leader only by a line
 * that it printed after the leader's step. The log of a watched node is known at all times. */
#include <assert.h>

#include "drd/drd.h"
#include "printed/state.h"
#include "raft/rules/families.h"
#include "raft/rules/votes.h"
#include "util/text.h"

#define ASSUMPTION "DRD took the nodes that have voted for the voters; show it the members to check that"

/* Some nodes, and how many of them cannot have helped the leader. */
struct tally {
    size_t voters, absent;
};

static void tally_add(struct tally *t, bool is_absent)
{
    t->voters++;
    t->absent += is_absent;
}

static bool lacks_majority(const struct tally *t)
{
    assert(t->absent <= t->voters);
    return t->absent && 2 * (t->voters - t->absent) <= t->voters;
}

static const struct raft_vote *vote_for(const struct step *leader, uint64_t term, size_t node)
{
    const struct raft_term *t = raft_cluster_term(leader->cluster, term);
    for (size_t i = 0; t && i < t->votes; i++) {
        if (t->vote[i].witness.node == node && text_is(t->vote[i].candidate, leader->node->id))
            return &t->vote[i];
    }
    return NULL;
}

/* A node that was removed before this term gets neither its requests nor its entries. It reaches the term only as a
 * candidate. */
static bool takes_part(const struct step *leader, uint64_t term, size_t node)
{
    struct raft_node *n = &leader->model->node[node];
    const struct raft_slot *last = raft_node_slot(n, n->last);
    const bool has_stood = n->vote_term == term && text_is(n->vote, n->id);
    const bool follows = n->term == term && !has_stood;
    return follows || vote_for(leader, term, node) || (last && last->variant->term >= term);
}

/* NULL: the node is the leader itself, a learner, or in another cluster. */
static const struct voter *other_voter(const struct step *leader, const struct votes *votes, size_t node)
{
    const struct raft_node *n = &leader->model->node[node];
    if (n == leader->node || n->cluster != leader->node->cluster || n->role == DRD_LEARNER)
        return NULL;
    return each_at(&votes->voter, node);
}

/* ---- T02 ---- */

bool electorate_is_late(const struct votes *votes, size_t claim, const struct raft_vote *vote)
{
    assert(claim < votes->claims);
    const struct voter *v = each_at(&votes->voter, vote->witness.node);
    return vote->witness.order > votes->claim[claim].at.order && v && (v->unreached >> claim & 1);
}

void electorate_check_election(struct step *s, const struct votes *votes, size_t claim)
{
    const struct raft_witness *leads = &votes->claim[claim].at;
    const uint64_t term = votes->claim[claim].term;
    struct tally all = {.voters = 1}, members = all;
    if (!votes->do_all_print)
        return;
    for (size_t i = s->cluster->first_node; i < s->cluster->end_node; i++) {
        const struct voter *v = other_voter(s, votes, i);
        const struct raft_vote *vote = v ? vote_for(s, term, i) : NULL;
        const bool has_helped = vote && !electorate_is_late(votes, claim, vote);
        const bool had_voted = v && v->first_vote && v->first_vote < leads->order;
        if (!has_helped && !had_voted)
            continue;
        tally_add(&all, !has_helped);
        if (takes_part(s, term, i))
            tally_add(&members, !has_helped);
    }

    struct raft_break *b = lacks_majority(&all) ? break_add(s, RAFT_T02, RAFT_SPOILS_ELECTION, term, 0, "") : NULL;
    if (!b)
        return;
    b->at = *leads;
    break_text(b, "unseen", "{} became leader of term {} without votes of a majority", say_subject(s->node->name),
               say_term(term));
    break_likely(b, SIGHT_MEMBERS, ASSUMPTION);
    b->harmless = !lacks_majority(&members);
    b->is_latent = true;
}

static void claims_follow(const struct step *s, const struct votes *votes, struct voter *v)
{
    _Static_assert(VOTES_CLAIMS <= 8 * sizeof v->unreached, "each claim has a bit");
    for (size_t i = 0; i < votes->claims; i++)
        v->unreached |= (uint64_t)(s->fact->term < votes->claim[i].term) << i;
}

/* ---- T09 ---- */

static bool may_hold(struct raft_node *n, const struct raft_break *b)
{
    const struct raft_slot *slot = raft_node_slot(n, b->index);
    if (!n->own_log || b->index <= n->base || node_former_term(n, b->index) == b->term)
        return true;
    if (!slot)
        return b->index <= n->last;
    const bool came_later = n->is_timely && slot->witness.order > b->at.order;
    return slot->variant->term == b->term && !came_later;
}

static void commit_recount(const struct step *leader, const struct votes *votes, struct raft_break *b)
{
    struct tally t = {.voters = 1};
    for (size_t i = leader->cluster->first_node; i < leader->cluster->end_node; i++) {
        const struct voter *v = other_voter(leader, votes, i);
        if (!v)
            continue;
        const bool is_current = leader->model->node[i].is_timely || v->last_line > b->at.order;
        const bool has_printed_since = v->first_line < b->at.order && is_current;
        if (may_hold(&leader->model->node[i], b))
            tally_add(&t, false);
        else if (v->first_vote && v->first_vote < b->at.order && takes_part(leader, b->term, i))
            tally_add(&t, has_printed_since);
    }
    b->harmless = !lacks_majority(&t);
    if (!b->harmless)
        break_likely(b, SIGHT_MEMBERS, ASSUMPTION);
}

/* rules/stated.c has found these commits by counting all nodes. */
static void commits_follow(const struct step *s, const struct votes *votes)
{
    struct raft_model *m = s->model;
    for (size_t i = 0; i < m->breaks; i++) {
        struct raft_break *b = &m->rule_break[i];
        const struct step leader = {m, &m->node[b->at.node], s->cluster, s->fact};
        const bool is_open = b->cluster == s->node->cluster && b->healed.how == RAFT_HOW_NONE;
        const bool is_from_lines = leader.node->is_sampled && !leader.node->book.exchanges;
        if (b->class == RAFT_T09 && b->assumes_voters && is_open && is_from_lines)
            commit_recount(&leader, votes, b);
    }
}

/* ---- facts ---- */

void electorate_see(struct step *s, struct votes *votes)
{
    const struct raft_fact *f = s->fact;
    if (!fact_is_printed(f) || f->is_unordered)
        return;
    struct voter *v = each_of(s, &votes->voter, sizeof *v);
    v->last_line = s->model->facts;
    v->first_line = v->first_line ?: v->last_line;
    if (f->kind == RAFT_FACT_NODE)
        votes->do_all_print |= (f->index & STATE_ALL_PRINT) != 0;
    if (f->kind == RAFT_FACT_VOTE)
        v->first_vote = v->first_vote ?: v->last_line;
    if (f->kind == RAFT_FACT_TERM)
        claims_follow(s, votes, v);
    if (votes->do_all_print && s->cluster->has_had_breaks)
        commits_follow(s, votes);
}
