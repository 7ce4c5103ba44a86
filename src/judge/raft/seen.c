/* Which parts of a node's log DRD has seen, and which it has only inferred from messages. */
#include "raft/parts.h"

bool raft_slot_is_seen(const struct raft_node *n, const struct raft_slot *slot)
{
    if (slot->earlier || !raft_witness_seen(&slot->witness))
        return false;
    if (!slot->witness.exact && slot->variant->has_twin) /* The term alone does not say which one it holds. */
        return false;
    if (n->own_log || slot->witness.how != RAFT_HOW_SENT)
        return true;

    /* A former leader may have changed the entries that it sent. */
    return node_leads(n) && slot->witness.order >= n->leading_since;
}

uint64_t raft_node_denied(const struct raft_model *m, const struct raft_node *n)
{
    return n->answers.denied_at == m->facts ? n->answers.denied : 0;
}
