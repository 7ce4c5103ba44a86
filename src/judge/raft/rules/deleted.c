/* T14: a node deletes its term, vote and log, and remains a voter. The others still count on what it had acknowledged.
 * A node that was removed may delete its state, and so may the nodes of a group that is being deleted. */
#include "raft/parts.h"
#include "raft/rule.h"
#include "sources/probed.h"

#define REMOVAL_LONGEST UINT64_C(10000000000) /* ns: a node may learn of its removal before its leader does */

struct member {
    bool was_removed; /* by a leader, since the node last started without state */

    /* The node's latest deletion, until it starts again. */
    struct raft_witness deleted, committed;
    uint64_t time, commit;
    bool was_voter;
    struct raft_witness expected; /* Long afterwards, a leader still sent it AppendEntries as a voter. */
};

static bool is_voter_for(const struct raft_node *n, const char *id)
{
    const struct raft_members *members = members_at(&n->book, UINT64_MAX);
    return members && members_has(members->text, id);
}

static bool is_deleted(const struct member *d)
{
    return d && d->deleted.how != RAFT_HOW_NONE;
}

static void deletion_note(struct step *s, struct member *d)
{
    const struct raft_slot *slot = raft_node_slot(s->node, s->node->commit);
    *d = (struct member){d->was_removed, step_witness(s, RAFT_HOW_STATED, true), .time = s->fact->time};
    d->commit = s->node->commit;
    d->was_voter = d->commit && is_voter_for(s->node, s->node->id);
    if (slot)
        d->committed = slot->committed;
}

/* The node at hand leads, and states its configuration or sends AppendEntries. */
static void members_follow(struct step *s, struct each *all)
{
    for (size_t i = s->cluster->first_node; i < s->cluster->end_node; i++) {
        const struct raft_node *n = &s->model->node[i];
        struct member *d = n->cluster == s->node->cluster ? each_at(all, i) : NULL;
        if (!d)
            continue;
        if (s->fact->kind == RAFT_FACT_CONFIGURATION)
            d->was_removed |= !members_has(s->fact->text, n->id);
        else if (is_deleted(d) && s->fact->time > d->time + REMOVAL_LONGEST && is_voter_for(s->node, n->id))
            d->expected = step_witness(s, RAFT_HOW_SENT, true);
    }
}

/* Whether the latest leader has kept its own state, and has the node as a voter. */
static bool is_counted_on(const struct raft_model *m, const struct each *all, const struct raft_node *n)
{
    const struct raft_cluster *c = &m->cluster[n->cluster];
    for (size_t t = c->terms; t-- > 0;) {
        if (!c->term[t].leaders)
            continue;
        const struct raft_leader *l = &c->term[t].leader[0];
        const struct raft_node *leader = &m->node[l->witness.node];
        return !*l->id && !is_deleted(each_at(all, l->witness.node)) && is_voter_for(leader, n->id);
    }
    return false;
}

static void check_deleted(struct step *s, const struct each *all, const struct member *d)
{
    if (!d->was_voter || d->was_removed || !is_counted_on(s->model, all, s->node))
        return;
    struct raft_break *b = break_add(s, RAFT_T14, RAFT_SPOILS_LOG, 0, 1, "deleted state");
    if (!b)
        return;
    break_text(b, "state-deleted",
               "{} deleted its term, vote and log while it remained a voter; it had committed index {}",
               say_subject(s->node->name), say_index(d->commit));
    break_reason(b, &d->committed, "has committed index {}", say_index(d->commit));
    b->at = d->deleted;
    b->is_latent = true;
}

static void before(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    if (!fact_is_probed(f))
        return;
    struct member *d = each_of(s, state, sizeof *d);
    const bool sends_entries = f->kind == RAFT_FACT_SENT && f->message->type == RAFT_APPEND_ENTRIES;
    if (fact_is_deletion(f))
        deletion_note(s, d);
    else if ((sends_entries || (f->kind == RAFT_FACT_CONFIGURATION && f->text)) && node_leads(s->node))
        members_follow(s, state);
}

/* The node takes part again, without its state. */
static void restart(struct step *s, void *state)
{
    struct member *d = each_at(state, (size_t)(s->node - s->model->node));
    if (!is_deleted(d) || s->node->is_retired)
        return;
    check_deleted(s, state, d);
    *d = (struct member){0};
}

/* Until the run ends, the node may still be removed, or its group deleted. */
static void finish(struct raft_model *m, void *state)
{
    for (size_t i = 0; i < m->nodes; i++) {
        const struct member *d = each_at(state, i);
        if (!is_deleted(d) || d->expected.how == RAFT_HOW_NONE)
            continue;
        const struct raft_fact deletion = {.process = d->deleted.process, .sequence = d->deleted.sequence};
        check_deleted(&(struct step){m, &m->node[i], &m->cluster[m->node[i].cluster], &deletion}, state, d);
    }
}

const struct raft_rules rules_deleted = {
    .size = sizeof(struct each),
    .each = sizeof(struct member),
    .before = before,
    .restart = restart,
    .finish = finish,
};
