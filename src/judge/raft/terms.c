#include "raft/parts.h"

#include <stdio.h>
#include <string.h>

#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define TERM_LEADERS 16 /* Two are already a violation. */

static size_t term_place(const struct raft_cluster *c, uint64_t term)
{
    if (c->terms && c->term[c->terms - 1].term < term)
        return c->terms;
    return COUNT_BEFORE(i, c->terms, c->term[i].term < term);
}

struct raft_term *raft_cluster_term(struct raft_cluster *c, uint64_t term)
{
    size_t place = term_place(c, term);
    return place < c->terms && c->term[place].term == term ? &c->term[place] : NULL;
}

static struct raft_term *term_make(struct raft_cluster *c, uint64_t term)
{
    size_t place = term_place(c, term);
    if (place < c->terms && c->term[place].term == term)
        return &c->term[place];
    (void)ARRAY_ADD(c->term, c->terms);
    memmove(&c->term[place + 1], &c->term[place], (c->terms - 1 - place) * sizeof *c->term);
    c->term[place] = (struct raft_term){.term = term};
    return &c->term[place];
}

static struct raft_leader *term_leader_add(struct raft_term *t)
{
    if (t->leaders == TERM_LEADERS)
        return NULL;
    struct raft_leader *leader = ARRAY_ADD(t->leader, t->leaders);
    *leader = (struct raft_leader){0};
    return leader;
}

static void node_led(struct step *s, uint64_t term)
{
    if (term <= s->node->leading)
        return;
    s->node->leading = term;
    s->node->leading_since = s->model->facts;
}

void term_led(struct step *s, uint64_t term, enum raft_how how)
{
    uint16_t node = (uint16_t)(s->node - s->model->node);
    struct raft_term *t = term ? term_make(s->cluster, term) : NULL;
    if (!t)
        return;
    node_led(s, term);
    for (size_t i = 0; i < t->leaders; i++) {
        if (!t->leader[i].id[0] && t->leader[i].witness.node == node && t->leader[i].incarnation == s->node->incarnation)
            return;
    }
    struct raft_leader *leader = term_leader_add(t);
    if (!leader)
        return;
    leader->witness = step_witness(s, how, true);
    leader->incarnation = s->node->incarnation;
    raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_LEADER, .cluster = s->node->cluster,
                                                          .witness = leader->witness, .term = t, .now = term});
}

const struct raft_vote *raft_leader_own_vote(const struct raft_term *t, const struct raft_leader *l, const char *id)
{
    for (size_t i = 0; i < t->votes; i++) {
        const struct raft_vote *v = &t->vote[i];
        if (!l->id[0] && v->witness.node == l->witness.node && strcmp(v->candidate, id) == 0 &&
            (!l->incarnation || v->incarnation == l->incarnation))
            return v;
    }
    return NULL;
}

/* Who forgets its term may be elected in it once more: a vote belongs to the last candidacy before it. */
bool raft_vote_elected(const struct raft_term *t, const struct raft_vote *v, const struct raft_leader *l, const char *id)
{
    const struct raft_vote *own = raft_leader_own_vote(t, l, id);
    if (strcmp(v->candidate, id) != 0 || v->witness.node == l->witness.node)
        return false;
    for (size_t i = 0; own && i < t->leaders; i++) {
        const struct raft_vote *other = raft_leader_own_vote(t, &t->leader[i], id);
        if (other && other != own &&
            (other->witness.order > own->witness.order ? v->witness.order > other->witness.order
                                                       : v->witness.order < own->witness.order))
            return false;
    }
    return true;
}

struct raft_peer *raft_cluster_peer(const struct raft_cluster *c, const char *id)
{
    for (size_t i = 0; i < c->peers; i++) {
        if (text_is(c->peer[i].id, id))
            return &c->peer[i];
    }
    return NULL;
}

int raft_cluster_peer_node(const struct raft_cluster *c, const char *id)
{
    const struct raft_peer *peer = raft_cluster_peer(c, id);
    return peer ? peer->node : -1;
}

static struct raft_peer *peer_make(struct step *s, const char *id)
{
    struct raft_cluster *c = s->cluster;
    struct raft_peer *peer = raft_cluster_peer(c, id);
    if (peer)
        return peer;
    peer = model_element_add(s->model, (void **)&c->peer, &c->peers, sizeof *peer);
    if (!peer)
        return NULL;
    peer->node = -1;
    snprintf(peer->id, sizeof peer->id, "%s", id);
    return peer;
}

void term_heard(struct step *s, uint64_t term, const char *id)
{
    const struct raft_peer *peer = term && id[0] ? peer_make(s, id) : NULL;
    struct raft_term *t = peer && peer->node < 0 ? term_make(s->cluster, term) : NULL; /* a recorded node shows it itself */
    for (size_t i = 0; t && i < t->leaders; i++) {
        if (text_is(t->leader[i].id, id))
            return;
    }
    struct raft_leader *leader = t ? term_leader_add(t) : NULL;
    if (!leader)
        return;
    leader->witness = step_witness(s, RAFT_HOW_HEARD, false);
    memcpy(leader->id, id, sizeof leader->id);
    leader->id[sizeof leader->id - 1] = 0;
}

/* Told before. One that the voter sends again is another if its candidate stands again, having forgotten the term. */
static bool vote_known(const struct step *s, const struct raft_term *t, const char *candidate)
{
    uint16_t node = (uint16_t)(s->node - s->model->node);
    bool known = false, own = strcmp(s->node->id, candidate) == 0;
    for (size_t i = 0; i < t->votes; i++) {
        const struct raft_vote *v = &t->vote[i];
        if (strcmp(v->candidate, candidate) != 0)
            continue;
        if (v->witness.node == node)
            known = s->fact->kind != RAFT_FACT_SENT || !own || v->incarnation == s->node->incarnation;
        else if (!own && strcmp(s->model->node[v->witness.node].id, candidate) == 0)
            known = false;
    }
    return known;
}

void term_vote(struct step *s, uint64_t term, const char *candidate)
{
    struct raft_term *t = term ? term_make(s->cluster, term) : NULL;
    if (!t || vote_known(s, t, candidate))
        return;
    struct raft_vote *vote = model_element_add(s->model, (void **)&t->vote, &t->votes, sizeof *vote);
    if (!vote)
        return;
    vote->witness = step_witness(s, s->fact->kind == RAFT_FACT_SENT ? RAFT_HOW_SENT : RAFT_HOW_STATED, true);
    vote->incarnation = s->node->incarnation;
    vote->is_transfer = s->node->book.transferred == term;
    snprintf(vote->candidate, sizeof vote->candidate, "%s", candidate);
    /* A candidate may sync its new term before it votes. */
    const uint64_t began = term == s->node->book.timed_term ? s->node->book.term_time : s->fact->time;
    const uint64_t heard = s->node->book.leader_time;
    vote->silence = heard && began > heard ? began - heard : 0;
    if (term >= s->node->vote_term) {
        s->node->vote_term = term;
        snprintf(s->node->vote, sizeof s->node->vote, "%s", candidate);
    }
}

bool term_is_idle(struct step *s, uint64_t term)
{
    const struct raft_term *t = raft_cluster_term(s->cluster, term);
    uint16_t node = (uint16_t)(s->node - s->model->node);
    for (size_t i = 0; t && i < t->votes; i++) {
        if (t->vote[i].witness.node == node && strcmp(t->vote[i].candidate, s->node->id) != 0)
            return false;
    }
    return !t || !t->leaders;
}

bool term_was_led(const struct step *s, uint64_t term)
{
    const struct raft_term *t = raft_cluster_term(s->cluster, term);
    for (size_t i = 0; t && i < t->leaders; i++) {
        if (!t->leader[i].id[0] && &s->model->node[t->leader[i].witness.node] == s->node)
            return true;
    }
    return false;
}

bool term_led_by(const struct step *s, uint64_t term, const char *id)
{
    const struct raft_term *t = raft_cluster_term(s->cluster, term);
    for (size_t i = 0; t && i < t->leaders; i++) {
        const struct raft_leader *l = &t->leader[i];
        if (strcmp(l->id[0] ? l->id : s->model->node[l->witness.node].id, id) == 0)
            return true;
    }
    return false;
}

bool term_is_given_up(struct step *s, uint64_t term)
{
    const struct raft_letter *heard = &s->node->book.heard;
    return heard->at.how != RAFT_HOW_NONE && heard->term == s->fact->term && term_is_idle(s, term);
}

const struct raft_dialect *step_dialect(const struct step *s)
{
    const struct raft_dialect *stated = &s->cluster->stated_dialect;
    return stated->protocol ? stated : raft_dialect_of(s->cluster->protocol);
}

struct raft_node *step_node(const struct step *s, const char *id)
{
    const int node = raft_cluster_peer_node(s->cluster, id);
    return node >= 0 ? &s->model->node[node] : NULL;
}

const char *step_peer(const struct step *s, const char *id)
{
    const struct raft_node *n = step_node(s, id);
    return n ? n->name : id;
}

struct sentence step_members(const struct step *s, const char *text)
{
    struct sentence names = {0};
    char id[RAFT_NODE_NAME];
    bool votes;
    while (members_next(&text, id, &votes)) {
        const bool parts_old_and_new = strcmp(id, "|") == 0;
        sentence_say(&names, sentence_is_empty(&names) ? "" : " ");
        sentence_say(&names, "{}", parts_old_and_new ? say_text(id) : say_node(step_peer(s, id)));
        sentence_say(&names, votes || parts_old_and_new ? "" : "*");
    }
    if (sentence_is_empty(&names))
        sentence_say(&names, "none");
    return names;
}

bool step_tells_term(const struct step *s)
{
    const struct raft_fact *f = s->fact;
    if (f->again)
        return false;
    if (f->kind == RAFT_FACT_SENT || f->kind == RAFT_FACT_RECEIVED)
        return f->message->type != RAFT_NONE && f->message->type < RAFT_OTHER;
    return f->kind == RAFT_FACT_VOTE || f->kind == RAFT_FACT_ROLE || f->kind == RAFT_FACT_TERM;
}

bool step_candidacy(const struct step *s)
{
    const struct raft_fact *f = s->fact;
    return f->kind == RAFT_FACT_VOTE ? strcmp(f->peer, s->node->id) == 0 : f->kind == RAFT_FACT_ROLE && f->role == 1;
}

void peer_heard(struct step *s, const char *id, bool received)
{
    struct raft_peer *peer = id[0] ? peer_make(s, id) : NULL;
    if (peer)
        peer->heard |= received;
}

static const struct raft_process *node_process(const struct raft_model *m, const struct raft_node *n)
{
    for (size_t i = 0; i < m->processes; i++) {
        if (m->process[i].number == n->process)
            return &m->process[i];
    }
    return NULL;
}

/* Two nodes with one id: the later may be the earlier one started again under another name. If both lived at a time,
 * somebody runs two clusters, or a clone; then no comparison between nodes can be trusted. */
static void peer_contested(struct step *s, const struct raft_peer *peer)
{
    const struct raft_node *other = &s->model->node[peer->node];
    const struct raft_process *before = node_process(s->model, other), *now = node_process(s->model, s->node);
    bool apart = before && now && before->end && before->end <= now->start;
    if (!apart && !s->cluster->doubt[0])
        snprintf(s->cluster->doubt, sizeof s->cluster->doubt, "%s and %s both use the id \"%.40s\" at the same time",
                 other->name, s->node->name, peer->id);
}

void peer_self(struct step *s, const char *id)
{
    int node = (int)(s->node - s->model->node);
    if (*s->fact->self && raft_shared_is(&s->model->shared, s->fact->process)) /* a message may name another node of the process */
        id = s->fact->self;
    if (!id[0] || strcmp(s->node->id, id) == 0)
        return;
    struct raft_peer *peer = peer_make(s, id);
    if (!peer)
        return;
    snprintf(s->node->id, sizeof s->node->id, "%s", id);
    if (peer->node >= 0 && peer->node != node)
        peer_contested(s, peer);
    peer->node = node;
}
