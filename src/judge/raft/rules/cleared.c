/* T01, its first step: a node clears votedFor and stays in the term. It can then vote a second time. */

#include "raft/parts.h"
#include "raft/rule.h"
#include "util/text.h"

#define CLEARED_KEY "cleared" /* in place of a peer */

/* A node's votedFor, as one source shows it. */
struct voted_for {
    uint64_t term;
    char candidate[RAFT_NODE_NAME];
    struct raft_witness cast, cleared;
    bool is_reported;
};

/* A file may lag behind the memory, so the two are not compared. */
struct sources {
    struct voted_for stated, stored;
};

/* A record with a term and no vote gives only a term. If it has a vote, that is the next fact. */
static bool shows_no_vote(const struct raft_fact *f)
{
    if (f->kind == RAFT_FACT_VOTE)
        return !*f->peer;
    return f->kind == RAFT_FACT_TERM && f->written && raft_dialect_of(f->protocol)->stores_vote_with_term;
}

static void vote_follow(struct step *s, struct voted_for *v)
{
    const struct raft_fact *f = s->fact;
    const bool was_cleared = v->cleared.how != RAFT_HOW_NONE;
    if (f->kind == RAFT_FACT_VOTE && *f->peer) {
        if (f->term != v->term || !text_is(f->peer, v->candidate))
            v->cast = step_witness(s, RAFT_HOW_STATED, true);
        v->term = f->term;
        v->cleared.how = RAFT_HOW_NONE;
        v->is_reported = false;
        text_copy(f->peer, v->candidate, sizeof v->candidate);
    } else if (shows_no_vote(f) && *v->candidate && f->term == v->term && !was_cleared && s->node->heard <= v->term) {
        v->cleared = step_witness(s, raft_fact_is_of_file(f) ? RAFT_HOW_WRITTEN : RAFT_HOW_STATED, true);
    }
}

/* A node that adopts a term may clear its vote first. Only its further work shows that it stays in the old term. */
static bool works_in_term(const struct step *s, uint64_t term)
{
    const struct raft_fact *f = s->fact;
    if (f->kind == RAFT_FACT_SENT)
        return step_tells_term(s) && !f->message->pre_vote && f->message->term == term && s->node->term == term;
    return (f->kind == RAFT_FACT_APPEND || f->kind == RAFT_FACT_COMMIT) && s->node->heard == term;
}

static void check_cleared(struct step *s, struct voted_for *v)
{
    if (v->cleared.how == RAFT_HOW_NONE || v->is_reported || !works_in_term(s, v->term))
        return;
    v->is_reported = true;
    struct raft_break *b = break_add(s, RAFT_T01, RAFT_SPOILS_NOTHING, v->term, 0, CLEARED_KEY);
    if (!b)
        return;
    const struct said whom =
        text_is(v->candidate, s->node->id) ? say_text("itself") : say_node(step_peer(s, v->candidate));
    break_text(b, "cleared", "{} cleared its vote for {} and stayed in term {}, so it could vote again in that term",
               say_subject(s->node->name), whom, say_term(v->term));
    break_reason(b, &v->cast, "votes for {} in term {}", whom, say_term(v->term));
    b->at = v->cleared;
    b->is_latent = true;
}

/* If a second vote follows, that is the break, and the cleared vote is a step of its chain. */
static void second_vote_explain(struct step *s, const struct voted_for *v)
{
    struct raft_model *m = s->model;
    for (size_t i = m->breaks; v->cleared.how != RAFT_HOW_NONE && i-- > 0 && m->rule_break[i].at.order == m->facts;) {
        struct raft_break *b = &m->rule_break[i];
        if (b->class == RAFT_T01 && b->spoils == RAFT_SPOILS_ELECTION && b->term == v->term && !b->unrecorded)
            break_reason(b, &v->cleared, "clears its vote, and stays in term {}", say_term(v->term));
    }
}

static void before(struct step *s, void *state)
{
    if (s->fact->again)
        return;
    struct sources *own = each_of(s, state, sizeof *own);
    second_vote_explain(s, own->stated.cleared.how != RAFT_HOW_NONE ? &own->stated : &own->stored);
    check_cleared(s, &own->stated);
    check_cleared(s, &own->stored);
    vote_follow(s, raft_fact_is_of_file(s->fact) ? &own->stored : &own->stated);
}

const struct raft_rules rules_cleared = {
    .size = sizeof(struct each),
    .each = sizeof(struct sources),
    .forgets = true,
    .before = before,
};
