/* Heartbeats that carry a commit index and no prevLogIndex, as in etcd. The follower cannot check such an index, so the
 * leader must bound it by what that follower has acknowledged (T08, T12). */
#include "raft/rules/commit.h"

/* The first index up to `index` from which the two logs hold entries of different terms; 0 if they agree there. */
static uint64_t logs_differ_from(struct raft_node *a, struct raft_node *b, uint64_t index)
{
    uint64_t first = 0;
    for (; index; index--) {
        const struct raft_slot *ours = raft_node_slot(a, index), *theirs = raft_node_slot(b, index);
        if (!ours || !theirs || ours->variant->term == theirs->variant->term)
            break;
        first = index;
    }
    return first;
}

void heartbeat_check(struct step *s, struct commits *all, const struct raft_message *m)
{
    struct raft_node *n = s->node;
    const struct raft_exchange *x = book_find(&n->book, m->to);
    uint64_t acknowledged = x && x->acknowledged.term == m->term ? x->acknowledged.index : 0;
    if (m->commit <= acknowledged || m->term < n->bound)
        return;

    bool has_rejected = x && x->result_got.term == m->term && !x->result_got.success;
    all->heartbeats_unbounded |= !has_rejected;
    struct raft_node *follower = step_node(s, m->to);
    if (!follower || !follower->disk)
        return;

    uint64_t differs = logs_differ_from(n, follower, m->commit < follower->last ? m->commit : follower->last);
    if (!differs && m->commit <= follower->last)
        return;

    bool counts_rejection = !all->heartbeats_unbounded;
    struct raft_break *b =
        break_add(s, counts_rejection ? RAFT_T12 : RAFT_T08, differs ? RAFT_SPOILS_LOG : RAFT_SPOILS_NOTHING, m->term,
                  differs ? differs : follower->last + 1, m->to);
    break_text(b, "heartbeat", "{}, leader of term {}, told {} to commit up to index {}, which {} had {}",
               say_subject(n->name), say_term(m->term), say_node(follower->name), say_index(m->commit),
               say_node(follower->name), say_text(counts_rejection ? "rejected" : "not acknowledged"));
    if (counts_rejection) {
        break_reason(b, &x->result_got.at, "gets a rejection from {}", say_node(follower->name));
        break_or(b, RAFT_T08, "it may not bound the commit index in heartbeats at all");
    } else {
        break_or(b, RAFT_T13, "its matchIndex for this follower may be too high");
    }
}
