#include "steps/step_state.h"

#include "drd/drd.h"
#include "sources/probed.h"
#include "util/text.h"

static enum raft_view_role role_of(const struct step_life *life, const struct raft_node *n, uint64_t term)
{
    if (term && life->polled == term)
        return RAFT_VIEW_IS_CANDIDATE;
    if (!term || life->stepped_down == term)
        return RAFT_VIEW_IS_FOLLOWER;
    if (n->leading == term)
        return RAFT_VIEW_IS_LEADER;
    return life->stood == term && life->followed != term ? RAFT_VIEW_IS_CANDIDATE : RAFT_VIEW_IS_FOLLOWER;
}

/* Many Rafts have one role for an election and for a pre-vote, which keeps the term. */
static bool can_still_win(const struct step_life *life, const struct raft_node *n, uint64_t term)
{
    const struct step_state *s = &life->state;
    const bool voted_for_other = s->term == term && *s->vote && *n->id && !text_is(s->vote, n->id);
    return n->leading != term && life->followed != term && !voted_for_other;
}

/* Some sources report only who leads, so a later vote for itself makes a reported follower a candidate. */
static void reported_role_see(struct step_life *life, const struct raft_node *n, const struct raft_fact *f)
{
    const bool is_reported_follower = n->role_term && n->role == RAFT_VIEW_IS_FOLLOWER;
    if (is_reported_follower && f->kind == RAFT_FACT_APPEND && f->entry.term == life->stood)
        life->stood = 0;
    if (f->kind != RAFT_FACT_ROLE)
        return;

    const bool is_candidate = f->role == RAFT_VIEW_IS_CANDIDATE;
    const bool can_win = !is_candidate || can_still_win(life, n, f->term);
    life->stepped_down = f->role != RAFT_VIEW_IS_LEADER && n->leading == f->term ? f->term : 0;
    life->stood = is_candidate && can_win ? f->term : 0;
    life->polled = !can_win || f->index == PROBED_ROLE_POLLS ? f->term : 0;
}

/* The candidate for whom the fact shows a vote in this term, or "". */
static const char *vote_shown(const struct raft_fact *f, uint64_t term)
{
    const struct raft_message *m = f->message;
    if (f->kind == RAFT_FACT_VOTE && f->term == term)
        return f->peer;
    if (f->kind != RAFT_FACT_SENT || m->pre_vote || m->term != term)
        return "";
    if (m->type == RAFT_REQUEST_VOTE_RESULT && m->success)
        return *m->vote ? m->vote : m->to;
    return m->type == RAFT_REQUEST_VOTE ? m->from : "";
}

static unsigned election_update(struct step_life *life, const struct raft_node *n, const struct raft_fact *f)
{
    struct step_state *s = &life->state;
    const uint64_t term = n->term > life->followed ? n->term : life->followed;
    const char *vote = vote_shown(f, term);
    const bool asks_for_votes = f->kind == RAFT_FACT_SENT && f->message->type == RAFT_REQUEST_VOTE;
    unsigned changes = 0;
    if (term != s->term)
        *s->vote = '\0';
    /* A request may have waited in a queue, so it does not replace a vote. */
    if (*vote && !text_is(vote, s->vote) && !(asks_for_votes && *s->vote)) {
        text_copy(vote, s->vote, sizeof s->vote);
        changes |= STEP_CHANGE(RAFT_VIEW_VOTE);
    }
    const bool is_loaded = f->loaded || step_life_is_restoring(life, f);
    if (*vote && !is_loaded && (asks_for_votes || text_is(vote, n->id)))
        life->stood = term;

    if (asks_for_votes && f->message->pre_vote && f->message->term > term && n->leading == term)
        life->stepped_down = term;
    reported_role_see(life, n, f);
    const enum raft_view_role role = role_of(life, n, term);
    if (role != s->role || term != s->term)
        changes |= STEP_CHANGE(RAFT_VIEW_FOLLOWER + role);
    s->role = role;
    s->is_pre_candidate = term && life->polled == term;
    s->term = term;
    return changes;
}

static unsigned log_update(struct step_state *s, struct raft_node *n, const struct raft_fact *f)
{
    const struct raft_slot *slot = raft_node_slot(n, n->last);
    /* The model expects this log after a restart, but the files may be gone. */
    if (!s->last && slot && slot->earlier && !n->kept.last)
        return 0;

    const uint64_t last_term = slot ? slot->variant->term : 0;
    const bool has_other_term = last_term && s->last_term && last_term != s->last_term;
    const bool is_refusal =
        f->kind == RAFT_FACT_SENT && f->message->type == RAFT_APPEND_ENTRIES_RESULT && !f->message->success;
    /* A refusal deletes nothing. It shows that an inferred entry was not there. */
    const bool is_shorter = !is_refusal && (n->last < s->last || (n->last == s->last && has_other_term));
    const bool is_cut = is_shorter || n->kept.is_replaced;
    const bool may_append = f->kind == RAFT_FACT_APPEND || f->kind == RAFT_FACT_SENT;
    unsigned changes = is_cut ? STEP_CHANGE(RAFT_VIEW_TRUNCATE) : 0;
    if (may_append && (is_cut || n->last > s->last))
        changes |= STEP_CHANGE(RAFT_VIEW_APPEND);
    if (n->commit > s->commit)
        changes |= STEP_CHANGE(RAFT_VIEW_COMMIT);
    if (n->applied > s->applied)
        changes |= STEP_CHANGE(RAFT_VIEW_APPLY);
    if (n->snapshot && n->snapshot != s->snapshot)
        changes |= STEP_CHANGE(RAFT_VIEW_SNAPSHOT);

    s->last = n->last;
    s->last_term = last_term;
    s->is_log_inferred = slot ? !raft_slot_is_seen(n, slot) : !n->own_log;
    s->commit = n->commit;
    s->applied = n->applied;
    s->snapshot = n->snapshot;
    return changes;
}

/* A message that brings a configuration may still be refused, so the view changes with the node's own next fact. */
static bool holds_view(const struct raft_node *n, const struct raft_members *view, const struct raft_fact *f)
{
    if (f->kind == RAFT_FACT_CONFIGURATION)
        return true;
    return f->kind != RAFT_FACT_RECEIVED && view->index <= n->last && members_are_known(n, UINT64_MAX);
}

static unsigned members_update(struct step_life *life, const struct raft_node *n, const struct raft_fact *f)
{
    const struct raft_members *view = members_at(&n->book, UINT64_MAX);
    const uint64_t members = life->members;
    const bool was_non_voter = life->state.is_non_voter;
    if (view && view->at.order != life->members_order && holds_view(n, view, f)) {
        life->members_order = view->at.order;
        life->members = map_text_key(view->text);
        if (!life->states_non_voter)
            life->state.is_non_voter = members_lists(view->text, n->id) && !members_has(view->text, n->id);
    }
    life->states_non_voter |= n->role == DRD_LEARNER;
    if (life->states_non_voter)
        life->state.is_non_voter = n->role == DRD_LEARNER;
    return life->members != members || life->state.is_non_voter != was_non_voter ? STEP_CHANGE(RAFT_VIEW_MEMBERS) : 0;
}

bool step_life_is_restoring(const struct step_life *life, const struct raft_fact *fact)
{
    return fact->is_sampled && !life->has_message && life->has_first_sample && life->first_sample == fact->sequence;
}

unsigned step_life_update(struct step_life *life, struct raft_node *node, const struct raft_fact *fact)
{
    life->has_message |= fact->message != NULL;
    if (fact->is_sampled && node->incarnation > 1 && !life->has_first_sample) {
        life->has_first_sample = true;
        life->first_sample = fact->sequence;
    }

    const unsigned changes =
        election_update(life, node, fact) | log_update(&life->state, node, fact) | members_update(life, node, fact);
    life->state.is_known |= fact->kind != RAFT_FACT_START;
    life->state.is_stopped |= fact->kind == RAFT_FACT_STOP;
    return changes;
}
