/* A follower that refuses the entry that it has acknowledged did not put it into its log (T10, T11). This is for nodes
 * whose log is not seen.
 *
 * One refusal proves nothing, because the node may be busy or unable to write. So only heartbeats count, which need no
 * write, and the node must accept other requests of that leader between its refusals. */
#include <sys/param.h>

#include "raft/rules/families.h"

#define ROUNDS 3 /* of refusals with a success between them; two could be two busy moments */

/* Between a follower and the leader of one term. */
struct follower {
    uint64_t term;
    uint64_t conflict;                /* an index at which it had to replace an entry; 0: none */
    uint64_t index;                   /* the highest that it has acknowledged */
    struct raft_witness acknowledged; /* of that index, the first time */
    uint64_t carried;                 /* the highest index that a request has carried */
    uint64_t copies;                  /* requests since then that carried `index` again, less their acknowledgements */
    bool is_asked;                    /* A heartbeat has named `index` since the last round. */
    bool has_accepted;                /* any request, since the last round */
    bool is_confirmed;                /* It has accepted a heartbeat that named `index`. */
    bool is_denied;                   /* A refusal has contradicted the acknowledgement. */
    unsigned rounds;
};

static struct raft_break *lasting_break(const struct step *s)
{
    for (size_t i = 0; i < s->model->breaks; i++) {
        struct raft_break *b = &s->model->rule_break[i];
        if (b->is_lasting && &s->model->node[b->at.node] == s->node)
            return b;
    }
    return NULL;
}

/* A restart or another leader may repair the log, which does not excuse the node. */
static void follower_reset(struct step *s, void *state)
{
    struct follower *f = each_of(s, state, sizeof *f);
    struct raft_break *b = f->rounds >= ROUNDS ? lasting_break(s) : NULL;
    if (b)
        b->is_lasting = false;
    *f = (struct follower){0};
}

static void request_see(struct step *s, struct follower *f, const struct raft_message *m)
{
    const uint64_t end = m->prev_index + m->entries;
    f->is_asked |= !m->entries && m->prev_index == f->index;
    f->copies += m->entries && end == f->index;
    if (m->entries)
        f->carried = MAX(f->carried, end);
    for (size_t i = 0; i < m->entries && !f->conflict; i++) {
        const struct raft_slot *slot = raft_node_slot(s->node, m->entry[i].index);
        if (slot && slot->variant->term != m->entry[i].term)
            f->conflict = m->entry[i].index;
    }
}

static void success_see(struct step *s, struct follower *f, const struct raft_message *m)
{
    f->has_accepted = true;
    if (m->match < f->index)
        return;
    if (m->match == f->index && f->copies) {
        f->copies--;
        return;
    }

    const struct raft_break *b = f->rounds >= ROUNDS ? lasting_break(s) : NULL;
    if (b)
        break_retract(s, b->class, &f->acknowledged);
    const bool is_confirmed = m->match == f->index || m->match > f->carried;
    *f = (struct follower){.term = f->term,
                           .conflict = is_confirmed && m->match >= f->conflict ? 0 : f->conflict,
                           .index = m->match,
                           .acknowledged = step_witness(s, RAFT_HOW_SENT, true),
                           .carried = f->carried,
                           .has_accepted = true,
                           .is_confirmed = is_confirmed};
}

static void report(struct step *s, const struct follower *f, const char *leader)
{
    const bool had_conflict = f->conflict && f->conflict <= f->index;
    const bool may_conflict =
        had_conflict || s->node->leading; /* A former leader may hold entries that it never sent. */
    struct raft_break *b = break_add(s, may_conflict ? RAFT_T10 : RAFT_T11, RAFT_SPOILS_ACK, f->term,
                                     had_conflict ? f->conflict : f->index, leader);
    if (!b)
        return;

    b->at = f->acknowledged;
    b->is_latent = b->is_lasting = true;
    break_text(b, "denied",
               "{} acknowledged index {} to {} in term {}, and then kept refusing heartbeats after that entry",
               say_subject(s->node->name), say_index(f->index), say_node(step_peer(s, leader)), say_term(f->term));
    break_likely(b, SIGHT_LOG, "its log was not seen; it may have {}, or its consistency check is wrong",
                 say_text(may_conflict ? "kept a conflicting entry" : "dropped or misplaced the entry"));
}

static void refusal_see(struct step *s, struct follower *f, const struct raft_message *m)
{
    f->is_denied |= f->index && raft_node_denied(s->model, s->node) == f->index;
    const bool is_new_round = f->is_asked && f->has_accepted;
    if (f->is_confirmed || !f->is_denied || !is_new_round)
        return;

    f->is_asked = f->has_accepted = false;
    if (++f->rounds == ROUNDS)
        report(s, f, m->to);
}

static void before(struct step *s, void *state)
{
    const struct raft_message *m = s->fact->message;
    const bool is_request = s->fact->kind == RAFT_FACT_RECEIVED && m->type == RAFT_APPEND_ENTRIES && !m->commit_only;
    if (!is_request || s->node->own_log)
        return;

    struct follower *f = each_of(s, state, sizeof *f);
    if (m->term > f->term) {
        follower_reset(s, state);
        f->term = m->term;
    }
    if (m->term == f->term)
        request_see(s, f, m);
}

static void after(struct step *s, void *state)
{
    const struct raft_message *m = s->fact->message;
    const bool is_answer = s->fact->kind == RAFT_FACT_SENT && m->type == RAFT_APPEND_ENTRIES_RESULT;
    if (!is_answer || s->node->own_log)
        return;

    struct follower *f = each_of(s, state, sizeof *f);
    if (m->term != f->term)
        return;
    if (m->success)
        success_see(s, f, m);
    else
        refusal_see(s, f, m);
}

const struct raft_rules rules_refusal = {
    .size = sizeof(struct each),
    .each = sizeof(struct follower),
    .before = before,
    .after = after,
    .restart = follower_reset,
};
