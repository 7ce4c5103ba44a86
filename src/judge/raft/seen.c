/* Which parts of a node's state DRD has seen, and which it has only inferred from messages.
 *
 * A message or a write shows the state in which the node made it. That can be long before the system call: a message
 * waits for its connection, and a write waits for the disk. */
#include <assert.h>
#include <sys/param.h>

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

/* A queue is emptied in one go. So a message has waited too if it follows one that has, and the node has read nothing
 * in between. */
bool message_may_have_waited(const struct step *s)
{
    assert(s->fact->kind == RAFT_FACT_SENT);
    const struct raft_message *m = s->fact->message;
    if (m->type >= RAFT_OTHER)
        return false;
    if (!m->pre_vote && m->term && m->term < s->node->term)
        return true;
    const struct raft_exchange *x = book_find(&s->node->book, m->to);
    return x && x->sent_late > s->node->book.trigger.at.order;
}

/* Only the messages to one peer keep their order, so this one is no older than the last that left at once. After it was
 * made, only a leader of its term or a later one can have asked for a deletion. */
bool message_is_outdated(const struct step *s)
{
    assert(s->fact->kind == RAFT_FACT_SENT);
    const struct raft_message *m = s->fact->message;
    const struct raft_book *book = &s->node->book;
    const struct raft_exchange *x = book_find(book, m->to);
    return m->queued && book->heard.term >= m->term && book->shortened > (x ? x->sent_at_once : 0);
}

/* A leader does not know the terms inside its snapshot. There ovsdb-server sends the snapshot's term, and NuRaft sends
 * 0. If the leader's log is not seen, its snapshot may reach up to its commit index. */
bool previous_names_entry(struct step *s)
{
    const struct raft_message *m = s->fact->message;
    const struct raft_node *leader = s->fact->kind == RAFT_FACT_SENT ? s->node : step_node(s, m->from);
    const uint64_t snapshot = leader && leader->own_log ? MAX(leader->snapshot, leader->compacted) : m->commit;
    if (m->prev_index >= snapshot)
        return true;

    const struct raft_variant *v = raft_cluster_entries(s->cluster, m->prev_index);
    while (v && v->term != m->prev_term)
        v = v->next;
    return v != NULL;
}

bool log_may_have_changed(const struct raft_node *n)
{
    return n->book.unread > n->answers.verified;
}

uint64_t node_conflict(struct raft_node *n)
{
    const struct raft_slot *slot = raft_node_slot(n, n->answers.conflict);
    return slot && slot->variant->term == n->answers.conflict_term ? n->answers.conflict : 0;
}
