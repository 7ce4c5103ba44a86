/* Follows a wrong request to the node that handles it. If that node crashes before it has finished, the break is the
 * cause (stall/link.c). Only a leader's requests are followed, because only an answer shows the end of a step. */
#include "raft/rules/families.h"
#include "util/map.h"

/* Probes give a message no id. 0: it is no request of a leader. */
static uint64_t request_key(const struct raft_message *m, const char *receiver)
{
    if (m->type != RAFT_APPEND_ENTRIES && m->type != RAFT_INSTALL_SNAPSHOT)
        return 0;
    const uint64_t part[] = {m->type,   m->term,    m->prev_index,         m->prev_term,
                             m->commit, m->entries, map_text_key(receiver)};
    return map_key(part, sizeof part);
}

void in_hand_begin(const struct step *s, struct raft_break *b)
{
    if (s->fact->kind == RAFT_FACT_SENT && s->fact->message)
        b->request = request_key(s->fact->message, s->fact->message->to);
}

/* hashicorp/raft sends a rejection from a deferred call, also while it panics over a missing entry. */
static bool ends_step(const struct raft_fact *f, const struct raft_break *b)
{
    if (!f->message || f->message->type > RAFT_OTHER)
        return f->kind == RAFT_FACT_START;
    const bool is_rejection =
        f->kind == RAFT_FACT_SENT && f->message->type == RAFT_APPEND_ENTRIES_RESULT && !f->message->success;
    return b->request || !is_rejection;
}

static void before(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    struct raft_model *m = s->model;
    (void)state;
    if (!s->cluster->has_had_breaks)
        return;
    const bool needs_answer = f->kind == RAFT_FACT_RECEIVED && f->message->term >= s->node->term;
    const uint64_t key = needs_answer ? request_key(f->message, s->node->id) : 0;
    for (size_t i = 0; i < m->breaks; i++) {
        struct raft_break *b = &m->rule_break[i];
        if (key && b->request == key && b->cluster == s->node->cluster)
            b->in_hand = step_witness(s, RAFT_HOW_HEARD, true);
        else if (&m->node[b->in_hand.node] == s->node && ends_step(f, b))
            b->in_hand.how = RAFT_HOW_NONE;
    }
}

const struct raft_rules rules_in_hand = {.before = before};
