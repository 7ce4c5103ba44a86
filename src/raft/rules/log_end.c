/* Elections compare logs by their last entries (section 5.4.1). These rules find a log whose last entry misleads: T03,
 * T14. */
#include "raft/parts.h"
#include "raft/rule.h"

struct log_end {
    uint64_t descent; /* first index read back whose term is lower than that of the entry before it; 0: none */
};

/* --- RequestVote names an entry that the candidate does not have (T03) --- */

static bool entry_exists(struct raft_cluster *c, uint64_t index, uint64_t term)
{
    const struct raft_variant *v = raft_cluster_entries(c, index);
    while (v && v->term != term)
        v = v->next;
    return v != NULL;
}

static void check_request_vote(struct step *s, const struct raft_message *m)
{
    struct raft_node *n = s->node;
    const struct raft_slot *slot = raft_node_slot(n, m->prev_index);
    if (m->pre_vote || !slot || slot->earlier || slot->variant->term >= m->prev_term)
        return;

    /* The request may have waited in a queue while the log changed, or the entry may not be written yet. */
    if (m->term < n->bound || pending_replaces(n, m->prev_index, m->prev_term))
        return;

    bool is_seen = n->own_log && raft_witness_seen(&slot->witness);
    if (!is_seen && entry_exists(s->cluster, m->prev_index, m->prev_term))
        return;

    /* With the candidate as the peer, only an election that it won can be a cause. */
    struct raft_break *b = break_add(s, RAFT_T03, RAFT_SPOILS_ELECTION, m->term, m->prev_index, n->id);
    if (!b)
        return;
    b->harmless = true;
    break_text(b, "last-term",
               "{} asked for votes in term {} with lastLogTerm {}, but its entry at index {} has term {}",
               say_subject(n->name), say_term(m->term), say_term(m->prev_term), say_index(m->prev_index),
               say_term(slot->variant->term));
    break_reason(b, &slot->witness, "has index {} of term {} in its log", say_index(m->prev_index),
                 say_term(slot->variant->term));
    if (!is_seen)
        break_likely(b, "the log of {} is inferred from its acknowledgements; its files or marks would show it",
                     say_node(n->name));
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
    if (s->fact->kind != RAFT_FACT_SENT)
        return;

    struct log_end *end = each_of(s, state, sizeof *end);
    if (end->descent && term_descends(s->node, end->descent))
        report_descent(s, end->descent);
    end->descent = 0;

    if (s->fact->message->type == RAFT_REQUEST_VOTE)
        check_request_vote(s, s->fact->message);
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
    .name = "log_end",
    .size = sizeof(struct each),
    .each = sizeof(struct log_end),
    .forgets = true,
    .before = before,
    .after = after,
};
