/* A log that matches again has recovered from a break (Log Matching, section 5.3). The break is still reported, but it
 * is not the cause of what goes wrong later. */
#include "raft/rules/families.h"

void repair_begin(struct step *s, struct raft_break *b)
{
    struct raft_repair *repair = &b->repair;
    for (size_t i = s->cluster->first_node; i < s->cluster->end_node; i++) {
        const struct raft_node *n = &s->model->node[i];
        if (n->cluster == b->cluster && n->last > repair->end)
            repair->end = n->last;
    }

    const struct raft_slot *last = raft_node_slot(s->node, s->node->last);
    const bool deletes =
        (b->class == RAFT_T10 && s->fact->kind == RAFT_FACT_TRUNCATE) || s->fact->kind == RAFT_FACT_MISSING;
    if (deletes && last && s->node->last > repair->lost_index) {
        repair->lost_index = s->node->last;
        repair->lost_term = last->variant->term;
    }
}

static const struct raft_slot *slot_stored(struct raft_node *n, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(n, index);
    return slot && !slot->earlier && (slot->durable || !n->disk) ? slot : NULL;
}

/* The node has the deleted entries again, and took part in no election without them. */
static bool is_restored(struct raft_node *n, const struct raft_break *b)
{
    const struct raft_slot *slot = slot_stored(n, b->repair.lost_index);
    const bool is_back = slot && slot->variant->term == b->repair.lost_term && slot->witness.order > b->at.order;
    return is_back && n->term == b->term && n->process == b->at.process;
}

/* The node shares a committed entry with another node. */
static bool is_matched(const struct step *s, struct raft_node *n, uint64_t index)
{
    const struct raft_slot *slot = slot_stored(n, index);
    if (!slot || slot->variant->committed.how == RAFT_HOW_NONE)
        return false;
    for (size_t i = s->cluster->first_node; i < s->cluster->end_node; i++) {
        const struct raft_slot *other = raft_node_slot(&s->model->node[i], index);
        if (other && other != slot && other->variant == slot->variant)
            return true;
    }
    return false;
}

static void repair_check(const struct step *s, struct raft_break *b)
{
    struct raft_node *n = &s->model->node[b->at.node];
    const uint64_t affected = b->index > b->repair.end ? b->index : b->repair.end;
    const uint64_t later = affected < n->base ? n->base + 1 : affected + 1;
    if (is_restored(n, b)) {
        b->repair.order = s->model->facts;
    } else if (is_matched(s, n, later)) {
        b->repair.order = s->model->facts;
        b->repair.doubted = later;
    }
}

static void after(struct step *s, void *state)
{
    (void)state;
    if (s->fact->kind == RAFT_FACT_RECEIVED || !s->cluster->has_had_breaks)
        return;
    for (size_t i = 0; i < s->model->breaks; i++) {
        struct raft_break *b = &s->model->rule_break[i];
        const bool is_of_log = b->spoils == RAFT_SPOILS_LOG || b->spoils == RAFT_SPOILS_ACK;
        const bool is_open = !b->repair.order && b->healed.how == RAFT_HOW_NONE;
        if (is_of_log && is_open && b->cluster == s->node->cluster)
            repair_check(s, b);
    }
}

const struct raft_rules rules_repaired = {.after = after};
