/* A database that holds entries which were never committed (T23). Its index is only the state machine's own claim, and
 * may run ahead of the commit index that the node has shown. So the break is healed when those entries are committed,
 * and is reported only as the cause of a violation. */
#include "raft/rules/families.h"

#define KEY "uncommitted"

/* The entry at the database's index, while a break is open. */
struct early {
    uint64_t index, term; /* index 0: none */
};

static bool is_committed(struct step *s, uint64_t index, uint64_t term)
{
    for (const struct raft_variant *v = raft_cluster_entries(s->cluster, index); v; v = v->next) {
        if (v->term == term && v->committed.how != RAFT_HOW_NONE)
            return true;
    }
    return false;
}

static void heal(struct step *s, struct early *early)
{
    struct raft_break *b = break_open(s, RAFT_T23, RAFT_SPOILS_STATE, KEY);
    if (b)
        b->healed = step_witness(s, RAFT_HOW_COMMITTED, true);
    early->index = 0;
}

static void check_applied(struct step *s, struct early *early, uint64_t index)
{
    struct raft_node *n = s->node;
    const struct raft_slot *slot = raft_node_slot(n, index);
    bool may_know = index <= n->commit || index <= n->book.may_commit || (n->leading && leader_committed(s, index));
    if (!slot || may_know || n->pending_count || is_committed(s, index, slot->variant->term))
        return;

    *early = (struct early){index, slot->variant->term};
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_STATE, early->term, n->commit + 1, KEY);
    if (!b)
        return;
    b->harmless = true;
    break_text(b, "uncommitted",
               "{} applied index {} of term {} to its database, although that entry was not committed",
               say_subject(n->name), say_index(index), say_term(early->term));
    break_reason(b, &slot->witness, "has index {} of term {} in its log", say_index(index), say_term(early->term));
    break_or(b, node_leads(n) ? RAFT_T09 : RAFT_T08, "it may have raised its commit index without showing it");
}

static void after(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    struct early *early = each_of(s, state, sizeof *early);
    if (early->index && is_committed(s, early->index, early->term))
        heal(s, early);
    if (f->kind == RAFT_FACT_APPLY && f->from_database && !f->loaded && !early->index)
        check_applied(s, early, f->entry.index);
}

const struct raft_rules rules_uncommitted = {
    .size = sizeof(struct each),
    .each = sizeof(struct early),
    .after = after,
};
