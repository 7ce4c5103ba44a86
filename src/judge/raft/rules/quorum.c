/* Questions about quorums that elections and commits share. */
#include "raft/rules/families.h"

bool entry_is_founding(struct step *s, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    const struct raft_variant *v = slot ? slot->variant : NULL;
    if (!v && index <= s->node->base)
        v = raft_cluster_entries(s->cluster, index);
    if (!v)
        return false;

    const struct raft_term *t = raft_cluster_term(s->cluster, v->term);
    return !t || (!t->leaders && !t->votes);
}

const struct raft_members *quorum_other(struct step *s, const struct raft_members *force,
                                        bool (*has)(void *context, const char *id), void *context)
{
    const struct raft_book *book = &s->node->book;
    const struct raft_members *other = members_other(book, force, has, context);
    if (!other || other == &book->removed || other >= force)
        return other;
    return entry_is_founding(s, other[1].index) ? NULL : other;
}

void quorum_doubt(const struct step *s, struct raft_break *b)
{
    if (b)
        b->assumes_voters = !members_are_known(s->node, b->index ? b->index : UINT64_MAX);
    if (b && step_dialect(s)->infers_members) {
        b->harmless = true;
        break_likely(b, "DRD took all nodes that exchanged messages for voters");
    }
    if (!b || !step_dialect(s)->custom_quorums)
        return;

    b->harmless = true;
    break_likely(b, "this library lets the application set quorum sizes, and no message shows them");
}
