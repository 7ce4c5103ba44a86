/* Elections compare logs by their last entries (section 5.4.1). These rules find a log whose last entry misleads: T03,
 * T14. */
#include "raft/rules/families.h"

struct log_end {
    uint64_t descent; /* first index read back whose term is lower than that of the entry before it; 0: none */

    /* The latest RequestVote with a wrong lastLogTerm: its term and order, and where the log really ended. */
    uint64_t claim_term, claim_order, last, last_term;
};

/* --- RequestVote names an entry that the candidate does not have (T03) --- */

static void check_request_vote(struct step *s, struct log_end *end, const struct raft_message *m)
{
    struct raft_node *n = s->node;
    const struct raft_slot *slot = n->own_log ? raft_node_slot(n, m->prev_index) : NULL;
    if (!slot || !raft_slot_is_seen(n, slot))
        return;
    if (m->pre_vote || m->term == end->claim_term || slot->variant->term >= m->prev_term)
        return;

    /* The request may have waited in a queue while the log changed, or the entry may not be written yet. */
    if (m->term < n->bound || pending_replaces(n, m->prev_index, m->prev_term))
        return;

    end->claim_term = m->term;
    end->claim_order = s->model->facts;
    end->last = m->prev_index;
    end->last_term = slot->variant->term;

    /* With the candidate as the peer, only an election that it won can be a cause. */
    struct raft_break *b = break_add(s, RAFT_T03, RAFT_SPOILS_ELECTION, m->term, m->prev_index, n->id);
    if (!b)
        return;
    b->harmless = true;
    b->healed = b->at; /* until check_vote_received finds that it mattered */
    break_text(b, "last-term",
               "{} asked for votes in term {} with lastLogTerm {}, but its entry at index {} has term {}",
               say_subject(n->name), say_term(m->term), say_term(m->prev_term), say_index(m->prev_index),
               say_term(slot->variant->term));
    break_holds(b, n, slot);
}

static bool would_have_voted(struct raft_node *voter, const struct log_end *end)
{
    const struct raft_slot *slot = voter ? raft_node_slot(voter, voter->last) : NULL;
    if (!slot)
        return false;
    return slot->variant->term == end->last_term ? voter->last <= end->last : slot->variant->term < end->last_term;
}

/* The wrong claim spoils the election only if it wins a vote that the true log might not have won. */
static void check_vote_received(struct step *s, const struct log_end *end, const struct raft_message *m)
{
    if (m->pre_vote || !m->success || m->term != end->claim_term || would_have_voted(step_node(s, m->from), end))
        return;

    for (struct raft_break *b = s->model->rule_break; b < s->model->rule_break + s->model->breaks; b++) {
        if (b->class == RAFT_T03 && b->healed.how != RAFT_HOW_NONE && b->healed.order == end->claim_order)
            b->healed.how = RAFT_HOW_NONE;
    }
}

/* --- a restart misses the last entries (T14) --- */

static bool voted_as_if_shorter(const struct step *s)
{
    for (const struct raft_break *b = s->model->rule_break; b < s->model->rule_break + s->model->breaks; b++) {
        if (b->class == RAFT_T04 && b->other == RAFT_T14 && b->at.process == s->fact->process)
            return true;
    }
    return false;
}

/* A node that knows of a conflicting entry deletes it first. One that overwrites it, and has voted as if it were not
 * there, did not load it. */
static void check_overwritten(struct step *s, const struct raft_entry *e)
{
    const struct raft_slot *slot = raft_node_slot(s->node, e->index);
    bool replaces_loaded = slot && slot->witness.how == RAFT_HOW_LOADED && slot->variant->term != e->term;
    if (!replaces_loaded || !step_dialect(s)->needs_truncate || !voted_as_if_shorter(s))
        return;

    struct raft_break *b = break_add(s, RAFT_T14, RAFT_SPOILS_LOG, slot->variant->term, e->index, "missed");
    if (!b)
        return;
    struct raft_witness overwritten = b->at;
    b->at = slot->witness;
    break_text(b, "missed", "{} restarted without index {} of term {}, which its files hold",
               say_subject(s->node->name), say_index(e->index), say_term(slot->variant->term));
    break_reason(b, &overwritten, "overwrites index {} without deleting it first", say_index(e->index));
    break_likely(b, SIGHT_LOG,
                 "this is inferred: it voted for a log that lacks the entry, and later overwrote the entry");
}

/* --- replaced entries return at a restart (T14) --- */

/* Terms never decrease along a log. Entries that a snapshot covers do not count: hashicorp/raft leaves them on disk. */
static bool term_descends(struct raft_node *n, uint64_t index)
{
    const struct raft_slot *before = raft_node_slot(n, index - 1);
    const struct raft_slot *slot = raft_node_slot(n, index);
    if (!before || !slot || index - 1 <= n->snapshot)
        return false;

    bool both_loaded = !before->earlier && before->witness.how == RAFT_HOW_LOADED && !slot->earlier;
    return both_loaded && slot->variant->term < before->variant->term;
}

/* The node votes by the old term at the end of its log. That no longer protects any entry of a later term. */
static uint64_t first_unprotected(struct raft_node *n, uint64_t descent)
{
    uint64_t old_term = raft_node_slot(n, descent)->variant->term;
    uint64_t index = descent;
    for (const struct raft_slot *slot; (slot = raft_node_slot(n, index - 1)) && slot->variant->term > old_term;)
        index--;
    return index;
}

static void report_descent(struct step *s, uint64_t index)
{
    struct raft_node *n = s->node;
    const struct raft_slot *before = raft_node_slot(n, index - 1);
    const struct raft_slot *slot = raft_node_slot(n, index);
    struct raft_break *b =
        break_add(s, RAFT_T14, RAFT_SPOILS_LOG, slot->variant->term, first_unprotected(n, index), "descent");
    if (!b)
        return;

    b->at = slot->witness;
    b->harmless = true;
    break_text(
        b, "stale-tail",
        "{} restarted with index {} of term {} after an entry of term {}: replaced entries had stayed on its disk",
        say_subject(n->name), say_index(index), say_term(slot->variant->term), say_term(before->variant->term));
}

/* Later records of a file may still remove the entries, so the log is checked when the node first uses it. */
static void before(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    if (f->kind == RAFT_FACT_APPEND && f->written && !f->again)
        check_overwritten(s, &f->entry);
    if (f->kind == RAFT_FACT_RECEIVED && f->message->type == RAFT_REQUEST_VOTE_RESULT)
        check_vote_received(s, each_of(s, state, sizeof(struct log_end)), f->message);
    if (f->kind != RAFT_FACT_SENT)
        return;

    struct log_end *end = each_of(s, state, sizeof *end);
    if (end->descent && term_descends(s->node, end->descent))
        report_descent(s, end->descent);
    end->descent = 0;

    if (f->message->type == RAFT_REQUEST_VOTE)
        check_request_vote(s, end, f->message);
}

static void after(struct step *s, void *state)
{
    if (s->fact->kind != RAFT_FACT_APPEND || !s->fact->loaded)
        return;

    struct log_end *end = each_of(s, state, sizeof *end);
    bool has_descent = end->descent && term_descends(s->node, end->descent);
    if (!has_descent && term_descends(s->node, s->fact->entry.index))
        end->descent = s->fact->entry.index;
}

const struct raft_rules rules_log_end = {
    .size = sizeof(struct each),
    .each = sizeof(struct log_end),
    .forgets = true,
    .before = before,
    .after = after,
};
