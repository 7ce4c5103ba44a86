#include "raft/opaque.h"

#include <sys/param.h>

#include "generic/generic_opaque.h"
#include "raft/parts.h"

bool opaque_excuses(struct raft_node *n, enum raft_class class, enum raft_spoils spoils, uint64_t index)
{
    const struct raft_opaque *o = &n->book.opaque;
    if (!o->end || class == RAFT_T14) /* No message explains what a restart has lost. */
        return false;
    if (spoils == RAFT_SPOILS_LOG)
        return o->may_change_log && !node_leads(n);
    const struct raft_slot *slot = raft_node_slot(n, index);
    return spoils == RAFT_SPOILS_COMMIT && index <= o->end && (!slot || slot->variant->term <= o->term);
}

/* Only its reply shows a request that was not decoded at all. The node may have shown the effects before that. */
static void breaks_excuse(struct step *s)
{
    struct raft_model *m = s->model;
    for (size_t i = m->breaks; i > 0; i = MIN(i - 1, m->breaks)) {
        const struct raft_break *b = &m->rule_break[i - 1];
        const struct raft_witness at = b->at;
        const bool is_recent =
            &m->node[at.node] == s->node && at.process == s->fact->process && at.order >= s->node->book.heard.at.order;
        if (is_recent && opaque_excuses(s->node, b->class, b->spoils, b->index))
            break_retract(s, b->class, &at);
    }
}

/* An acknowledgement of less may answer a request that was read together with the unread one. */
static bool is_past_request(const struct raft_opaque *o, const struct raft_message *m)
{
    const bool is_later = m->match >= o->end || m->term > o->term;
    return m->type == RAFT_APPEND_ENTRIES_RESULT && m->success && is_later;
}

void opaque_step(struct step *s)
{
    const struct raft_message *m = s->fact->message;
    struct raft_book *b = &s->node->book;
    const bool is_sent = s->fact->kind == RAFT_FACT_SENT, is_reply = m->asked != 0;
    if (is_sent && is_past_request(&b->opaque, m))
        b->opaque.may_change_log = false;
    if (!fact_is_opaque(s->fact) || (is_sent && !is_reply))
        return;

    b->opaque.end = MAX(b->opaque.end, m->match);
    b->opaque.term = MAX(b->opaque.term, is_reply ? m->asked : m->term);
    if (is_reply && !is_sent)
        return;
    b->opaque.may_change_log = true;
    b->offered = MAX(b->offered, m->match);
    if (m->term >= s->node->term)
        log_forget_inferred(s->node, m->term);
    if (is_reply)
        breaks_excuse(s);
}
