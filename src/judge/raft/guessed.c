/* No rule checks the messages of a guessed probe file. They serve to check its fields: a node that sends AppendEntries
 * leads, and RequestVote names the end of its sender's log (rules/votes.c). */
#include <string.h>

#include "protocol/mark.h"
#include "raft/parts.h"

/* A test may make up a message in any node's name. */
static bool has_stood(const struct step *s, const struct raft_term *t)
{
    for (size_t i = 0; i < t->votes; i++) {
        const struct raft_vote *v = &t->vote[i];
        if (&s->model->node[v->witness.node] == s->node && strcmp(v->candidate, s->node->id) == 0)
            return v->incarnation == s->node->incarnation;
    }
    return false;
}

static void append_see(struct step *sender, uint64_t term)
{
    struct raft_term *t = raft_cluster_term(sender->cluster, term);
    if (!t || sender->node->term != term || !has_stood(sender, t))
        return;
    if (!t->sender)
        t->sender = 1 + (size_t)(sender->node - sender->model->node);
    if (!sender->cluster->states_roles)
        term_led(sender, term, RAFT_HOW_SENT);
}

void guessed_message_see(struct step *s)
{
    if (fact_is_marked_message(s->fact)) /* Files for a JVM are not guessed. */
        return;

    const struct raft_message *m = s->fact->message;
    const bool is_received = s->fact->kind == RAFT_FACT_RECEIVED;
    if (s->node->is_sampled && !is_received && m->type == RAFT_APPEND_ENTRIES) { /* It is from the wire. */
        term_led(s, m->term, RAFT_HOW_SENT);
        return;
    }
    struct step sender = *s;
    if (is_received)
        sender.node = step_node(s, m->from);
    if (!sender.node)
        return;

    if (m->type == RAFT_APPEND_ENTRIES)
        append_see(&sender, m->term);
    if (is_received && m->type == RAFT_REQUEST_VOTE && !m->pre_vote && m->term >= sender.node->shown_request.term) {
        sender.node->shown_request =
            (struct raft_letter){.term = m->term, .index = m->prev_index, .log_term = m->prev_term};
        sender.node->is_request_paired = m->id != 0;
    }
}

static bool is_led_by_sender(const struct raft_term *t)
{
    for (size_t i = 0; i < t->leaders; i++) {
        if (t->leader[i].witness.node + 1u == t->sender)
            return true;
    }
    return false;
}

/* One file reads all clusters. A bug may make a single term disagree, and a wrong field makes all of them. */
void guessed_roles_check(struct raft_model *m)
{
    bool disagrees = false;
    for (size_t c = 0; c < m->clusters; c++) {
        for (size_t i = 0; i < m->cluster[c].terms; i++) {
            const struct raft_term *t = &m->cluster[c].term[i];
            if (is_led_by_sender(t))
                return;
            disagrees |= t->sender && t->leaders;
        }
    }
    m->has_wrong_roles = disagrees;
}
