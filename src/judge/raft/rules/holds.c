/* A broken rule that rests on an entry of a log is only as certain as that entry. */
#include "raft/rules/families.h"

void break_holds(struct raft_break *b, const struct raft_node *n, const struct raft_slot *slot)
{
    if (!b || !slot)
        return;
    struct raft_witness held = slot->witness;
    held.inferred = !raft_slot_is_seen(n, slot);
    break_reason(b, &held, "has index {} of term {} in its log", say_index(slot->variant->index),
                 say_term(slot->variant->term));
}

void break_infers_log(struct raft_break *b, const struct raft_node *n)
{
    break_likely(b, SIGHT_LOG,
                 "the log of {} is inferred from its messages; its files, or instrumentation, would confirm it",
                 say_node(n->name));
}
