#include "raft/likeness.h"

#include <assert.h>
#include <stdlib.h>

#include "drd/drd.h"
#include "generic/generic.h"
#include "printed/state.h"
#include "raft/properties.h"
#include "sources/probed.h"
#include "sources/source_join.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/search.h"
#include "util/text.h"

#define NEVER UINT64_MAX

/* What one node did in one term. Moments are numbers of facts, or NEVER. */
struct stance {
    size_t cluster, node;
    uint64_t term;
    uint64_t joined, stood, voted, led;
    uint64_t waited;        /* It showed a role in the term, and did not lead yet. */
    uint64_t gained;        /* the latest moment of its campaign at which it got an entry of an earlier term; 0: none */
    uint64_t led_turn;      /* raft_conduct.turn when it began to lead */
    uint64_t candidate;     /* a key of the id for which it voted first */
    uint32_t incarnation;   /* in which it joined the term */
    bool was_leader;        /* when it joined the term */
    bool has_stood_earlier; /* It went straight from its candidacy in an earlier term to leading this one. */
    bool has_entry;         /* of this term */
    bool may_hide_terms;    /* It may have had the previous term without showing it. */
};

struct conduct_node {
    bool is_candidate, is_leader;
    uint64_t term;                /* the latest that it showed, even if a bug has lowered it */
    uint32_t incarnation;         /* in which it last showed a term */
    uint64_t end_index, end_term; /* of its log */
};

struct conduct_cluster {
    bool is_declared;
    bool has_takeover;
};

struct raft_conduct {
    bool is_guessed, are_lines_guessed;
    bool has_continued_log;
    bool shows_candidates, shows_leaders;

    struct stance *stance;
    size_t stances;
    struct map places; /* by node and term: 1 + the index of the stance */
    struct conduct_node *node;
    size_t nodes;
    struct conduct_cluster *cluster;
    size_t clusters;

    uint64_t turn; /* rises whenever a fact is of another node than the previous fact */
    int latest_node;
};

struct raft_conduct *raft_conduct_create(bool is_guessed, bool are_lines_guessed)
{
    const struct raft_conduct all = {.is_guessed = is_guessed, .are_lines_guessed = are_lines_guessed};
    return xmemdup(&all, sizeof all);
}

void raft_conduct_destroy(struct raft_conduct *all)
{
    if (!all)
        return;
    map_fini(&all->places);
    free(all->stance);
    free(all->node);
    free(all->cluster);
    free(all);
}

/* ---- the facts ---- */

static struct conduct_cluster *cluster_of(struct raft_conduct *all, size_t cluster)
{
    while (all->clusters <= cluster)
        *ARRAY_ADD(all->cluster, all->clusters) = (struct conduct_cluster){0};
    return &all->cluster[cluster];
}

static struct conduct_node *node_of(struct raft_conduct *all, const struct raft_observation *seen)
{
    while (all->nodes <= (size_t)seen->node)
        *ARRAY_ADD(all->node, all->nodes) = (struct conduct_node){0};
    return &all->node[seen->node];
}

/* The result is valid until the next call. */
static struct stance *stance_of(struct raft_conduct *all, const struct raft_observation *seen, uint64_t term)
{
    const uint64_t key = map_pair_key((uint64_t)seen->node, term);
    const uintptr_t place = (uintptr_t)map_get(&all->places, key);
    if (place)
        return &all->stance[place - 1];

    struct stance *s = ARRAY_ADD(all->stance, all->stances);
    *s = (struct stance){seen->cluster,  (size_t)seen->node, term,         .joined = NEVER,
                         .stood = NEVER, .voted = NEVER,     .led = NEVER, .waited = NEVER};
    map_put(&all->places, key, (void *)(uintptr_t)all->stances);
    return s;
}

static void moment_keep_first(uint64_t *moment, const struct raft_observation *seen)
{
    if (*moment == NEVER)
        *moment = seen->model->facts;
}

static struct stance *term_join(struct raft_conduct *all, const struct raft_observation *seen, uint64_t term)
{
    struct conduct_node *n = node_of(all, seen);
    struct stance *s = stance_of(all, seen, term);
    const uint32_t incarnation = seen->model->node[seen->node].incarnation;
    if (s->joined == NEVER) { /* A candidate without a connection sends nothing. */
        s->may_hide_terms = n->incarnation != incarnation || seen->fact->message;
        s->was_leader = n->is_leader && !s->may_hide_terms;
        s->incarnation = incarnation;
    }
    moment_keep_first(&s->joined, seen);
    n->incarnation = incarnation;
    n->term = term;
    return s;
}

static bool has_stood(const struct stance *s)
{
    return s->stood != NEVER;
}

static void candidacy_see(struct raft_conduct *all, const struct raft_observation *seen, struct stance *s)
{
    moment_keep_first(&s->stood, seen);
    all->shows_candidates = true;
}

static void role_see(struct raft_conduct *all, const struct raft_observation *seen, struct stance *s, int role)
{
    struct conduct_node *n = node_of(all, seen);
    const bool was_candidate = n->is_candidate;
    n->is_candidate = role == DRD_CANDIDATE;
    n->is_leader = role == DRD_LEADER;
    if (role == DRD_CANDIDATE)
        candidacy_see(all, seen, s);
    if (s->led != NEVER)
        return;
    if (role != DRD_LEADER) {
        moment_keep_first(&s->waited, seen);
        return;
    }
    s->led = seen->model->facts;
    s->led_turn = all->turn;
    s->has_stood_earlier = was_candidate && s->waited == NEVER;
    all->shows_leaders = true;
}

static void vote_see(struct raft_conduct *all, const struct raft_observation *seen, struct stance *s, const char *id)
{
    if (!*id || s->voted != NEVER)
        return;
    s->voted = seen->model->facts;
    s->candidate = map_text_key(id);
    if (text_is(id, seen->model->node[seen->node].id))
        candidacy_see(all, seen, s);
}

static void log_end_set(struct conduct_node *n, const struct raft_entry *last)
{
    n->end_index = last->index;
    n->end_term = last->term;
}

static void message_see(struct raft_conduct *all, const struct raft_observation *seen)
{
    const struct raft_message *m = seen->fact->message;
    struct conduct_node *n = node_of(all, seen);
    if (m->type == RAFT_APPEND_ENTRIES) {
        all->has_continued_log |= m->prev_term && m->prev_term == n->end_term && m->prev_index == n->end_index;
        if (m->entries && m->entry && m->entry[m->entries - 1].term)
            log_end_set(n, &m->entry[m->entries - 1]);
    }

    /* A guess has the nodes' state, and a test may make up its messages. */
    if (seen->fact->kind != RAFT_FACT_SENT || fact_is_probed(seen->fact) || m->pre_vote)
        return;
    if (m->type == RAFT_REQUEST_VOTE)
        role_see(all, seen, term_join(all, seen, m->term), DRD_CANDIDATE);
    else if (m->type == RAFT_APPEND_ENTRIES)
        role_see(all, seen, term_join(all, seen, m->term), DRD_LEADER);
    else if (m->type == RAFT_REQUEST_VOTE_RESULT && m->success)
        vote_see(all, seen, term_join(all, seen, m->term), *m->vote ? m->vote : m->to);
}

/* The entries of an index, as the model's other readers get them. */
static const struct raft_variant *entries_at(const struct raft_model *m, size_t cluster, uint64_t index)
{
    return raft_cluster_entries(&m->cluster[cluster], index);
}

/* Whether the node has replaced an entry of its log by one of its new term that may have an old command. */
static bool is_renewal(const struct raft_observation *seen, const struct stance *s)
{
    const struct raft_entry *e = &seen->fact->entry;
    bool has_replaced = false, may_be_old = false;
    for (const struct raft_variant *v = entries_at(seen->model, seen->cluster, e->index); v; v = v->next) {
        if (v->term >= e->term)
            continue;
        has_replaced |= v->replaced.how && v->replaced.node == s->node && v->replaced.order > s->joined;
        may_be_old |= e->type == '?' || !e->digest || raft_variant_shows(v, e->digest, seen->fact->protocol);
    }
    return has_replaced && may_be_old;
}

static void append_see(struct raft_conduct *all, const struct raft_observation *seen)
{
    const struct raft_entry *e = &seen->fact->entry;
    const uint64_t term = node_of(all, seen)->term;
    log_end_set(node_of(all, seen), e);
    stance_of(all, seen, e->term)->has_entry = true;

    struct stance *s = stance_of(all, seen, term);
    const bool is_own_term = has_stood(s) || s->led != NEVER;
    if (e->term == term && is_own_term && is_renewal(seen, s))
        cluster_of(all, seen->cluster)->has_takeover = true;

    /* The sample that shows a new leader has its role before its log. */
    const bool is_campaigning = s->waited != NEVER && (s->led == NEVER || s->led_turn == all->turn);
    const bool is_reloaded = s->incarnation != seen->model->node[seen->node].incarnation;
    if (e->term < term && is_campaigning && !is_reloaded &&
        !seen->model->cluster[seen->cluster].stated_dialect.shows_late)
        s->gained = seen->model->facts;
}

static bool is_declaration(const struct raft_conduct *all, const struct raft_fact *f)
{
    if (fact_is_probed(f))
        return !all->is_guessed;
    if (fact_is_printed(f) && all->are_lines_guessed)
        return false;
    if (f->message ? !fact_is_raft_message(f) : f->kind >= RAFT_FACT_START && f->kind <= RAFT_FACT_TEXT)
        return false;
    return !protocol_is_generic(f->protocol);
}

void raft_conduct_see(struct raft_conduct *all, const struct raft_observation *seen)
{
    const struct raft_fact *f = seen->fact;
    if (seen->node < 0 || cluster_of(all, seen->cluster)->is_declared)
        return;
    all->cluster[seen->cluster].is_declared = is_declaration(all, f);
    if (all->has_continued_log || f->again)
        return;

    all->turn += seen->node != all->latest_node;
    all->latest_node = seen->node;
    switch (f->kind) {
    case RAFT_FACT_TERM: term_join(all, seen, f->term); break;
    case RAFT_FACT_ROLE: role_see(all, seen, term_join(all, seen, f->term), f->role); break;
    case RAFT_FACT_VOTE: vote_see(all, seen, term_join(all, seen, f->term), f->peer); break;
    case RAFT_FACT_APPEND: append_see(all, seen); break;
    case RAFT_FACT_SENT:
    case RAFT_FACT_RECEIVED: message_see(all, seen); break;
    default: break;
    }
}

/* ---- the terms ---- */

/* The stances of one term of one cluster, in the order in which the nodes joined it. */
struct election {
    const struct stance *first, *end;
    bool follows_a_term; /* A node had the previous term. */
};

/* What the other nodes did for one candidate. */
struct support {
    bool has_follower;   /* before it led */
    bool has_early_vote; /* before it led */
    bool has_vote;
    bool has_entry;
    bool has_given_entries; /* It got older entries after a node had followed it. */
    bool is_unasked;        /* A node followed it, or voted for it, before it stood. */
};

struct tally {
    size_t campaigns, appointments;
    bool has_waited; /* A winner had support before it led. */
    bool has_early_vote, has_vote, has_replicated;
};

static struct support support_of(const struct raft_model *m, const struct election *e, const struct stance *candidate)
{
    const uint64_t id = map_text_key(m->node[candidate->node].id);
    struct support found = {0};
    for (const struct stance *s = e->first; s < e->end; s++) {
        if (s == candidate)
            continue;
        const bool has_voted = has_stood(candidate) && s->voted != NEVER && s->candidate == id;
        const bool is_follower = !has_stood(s) && s->led == NEVER;
        const bool has_followed = is_follower && candidate->joined < s->joined;
        found.has_follower |= has_followed && s->joined < candidate->led;
        found.is_unasked |= has_stood(candidate) && has_followed && s->joined < candidate->stood;
        found.is_unasked |= has_voted && s->voted < candidate->stood;
        found.has_vote |= has_voted;
        found.has_early_vote |= has_voted && s->voted < candidate->led;
        found.has_entry |= s->has_entry && s->led == NEVER;
        found.has_given_entries |= candidate->waited < s->joined && s->joined < candidate->gained;
    }
    return found;
}

/* In Paxos a node skips the ballots of the others. In Viewstamped Replication any node may begin the view of another.
 */
static bool is_reserved(const struct raft_conduct *all, const struct election *e, const struct stance *winner)
{
    if (!e->follows_a_term && !winner->may_hide_terms)
        return true;
    return all->shows_candidates && !has_stood(e->first) && e->first->led == NEVER;
}

static void winner_count(struct raft_conduct *all, const struct raft_model *m, const struct election *e,
                         const struct stance *winner, struct tally *t)
{
    const struct support s = support_of(m, e, winner);
    const bool is_its_own = has_stood(winner) || (winner == e->first && winner->voted == NEVER);
    const bool is_alone = e->end == e->first + 1;
    cluster_of(all, winner->cluster)->has_takeover |= s.has_given_entries;
    t->has_replicated |= s.has_entry;
    const bool is_elected_earlier = winner->has_stood_earlier && !s.has_follower && !s.has_early_vote; /* as in Zab */
    if (is_reserved(all, e, winner) || is_elected_earlier || s.is_unasked) {
        t->appointments++;
    } else if (is_its_own && (s.has_follower || s.has_vote)) {
        t->campaigns++;
        t->has_waited |= s.has_follower || s.has_early_vote;
        t->has_vote |= s.has_vote;
        t->has_early_vote |= s.has_early_vote;
    } else if (!has_stood(winner) && !is_alone) {
        t->appointments++;
    }
}

/* In Zab the elected leader begins the next term, and the others follow it there. */
static bool is_begun_by_leader(const struct election *e)
{
    const struct stance *second = e->first + 1;
    return e->first->was_leader && second < e->end && second->joined < e->first->stood &&
           second->waited < second->stood;
}

/* A node began the term by standing, and another node came to the term to vote for it. The vote may have been lost. */
static bool is_unfinished_campaign(const struct raft_model *m, const struct election *e)
{
    for (const struct stance *s = e->first; s < e->end; s++) {
        if (s->led != NEVER || (s > e->first && s->joined < e->first->voted))
            return false;
    }
    return e->follows_a_term && e->first->term > 1 && support_of(m, e, e->first).has_vote;
}

/* If a run shows no leader at all, a vote is all that a campaign can show. */
static void election_count(struct raft_conduct *all, const struct raft_model *m, const struct election *e,
                           struct tally *t)
{
    if (is_begun_by_leader(e)) {
        t->appointments++;
        return;
    }
    if (all->shows_leaders && is_unfinished_campaign(m, e))
        winner_count(all, m, e, e->first, t);
    for (const struct stance *s = e->first; s < e->end; s++) {
        if (all->shows_leaders ? s->led != NEVER : support_of(m, e, s).has_vote)
            winner_count(all, m, e, s, t);
    }
}

static int by_term_and_moment(const void *one, const void *other)
{
    const struct stance *a = one, *b = other;
    if (a->cluster != b->cluster)
        return a->cluster < b->cluster ? -1 : 1;
    if (a->term != b->term)
        return a->term < b->term ? -1 : 1;
    return NUMBER_ORDER(a->joined, b->joined);
}

static struct tally elections_count(struct raft_conduct *all, const struct raft_model *m)
{
    struct tally t = {0};
    if (!all->stances)
        return t;
    qsort(all->stance, all->stances, sizeof *all->stance, by_term_and_moment);

    const struct stance *end = all->stance + all->stances;
    for (const struct stance *s = all->stance; s < end;) {
        struct election e = {s, s, s->term <= 1};
        e.follows_a_term |= s > all->stance && s[-1].cluster == s->cluster && s[-1].term + 1 == s->term;
        while (e.end < end && e.end->cluster == s->cluster && e.end->term == s->term)
            e.end++;
        election_count(all, m, &e, &t);
        s = e.end;
    }
    return t;
}

/* ---- the findings ---- */

/* Equal commands are no sign of anything if each leader begins with a no-op, or if all commands are the same. */
static bool is_distinctive(const struct raft_model *m, size_t cluster, const struct raft_variant *v)
{
    for (const struct raft_variant *before = entries_at(m, cluster, v->index - 1); before; before = before->next) {
        if (before->term == v->term && before->digest != v->digest)
            return true;
    }
    return false;
}

/* Paxos chooses a value again under a later ballot, and never chooses another value. A Raft with a bug can look the
 * same, if a follower stores a wrong term. So with votes, a leader must have proposed the command again. */
static bool only_chooses_again(const struct raft_model *m, size_t cluster, bool has_vote)
{
    bool has_repeated = false;
    for (const struct raft_finding *f = m->finding; f < m->finding + m->findings; f++) {
        const bool is_of_commits = f->property == RAFT_STATE_MACHINE_SAFETY || f->property == RAFT_LEADER_COMPLETENESS;
        if (f->cluster != cluster || !is_of_commits || f->sides < 2 || f->is_past_end)
            continue;
        const struct raft_variant *a = f->side[0].variant, *b = f->side[1].variant;
        assert(a && b);
        const struct raft_variant *earlier = a->term < b->term ? a : b, *later = a->term < b->term ? b : a;
        const bool are_read = a->digest && b->digest;
        if (are_read && a->digest != b->digest && f->property == RAFT_STATE_MACHINE_SAFETY)
            return false;
        if (are_read && a->digest == b->digest)
            has_repeated |= !has_vote || (later->led.how && is_distinctive(m, cluster, earlier));
    }
    return has_repeated;
}

void raft_likeness_set(struct raft_conduct *all, struct raft_model *m)
{
    const struct tally t = elections_count(all, m);
    /* A test may appoint its first leader, and a bug may make a single term look wrong. */
    const bool has_campaigns = t.has_waited ? t.campaigns >= t.appointments : t.campaigns && !t.appointments;
    const bool elects = has_campaigns && (t.has_early_vote || t.has_replicated);

    for (size_t i = 0; i < m->clusters; i++) {
        const struct conduct_cluster *c = cluster_of(all, i);
        enum raft_likeness *likeness = &m->cluster[i].basis.likeness;
        if (c->is_declared)
            *likeness = LIKENESS_DECLARED;
        else if (all->has_continued_log || (elects && !c->has_takeover && !only_chooses_again(m, i, t.has_vote)))
            *likeness = LIKENESS_CONFIRMED;
        else
            *likeness = LIKENESS_UNCONFIRMED;
    }
}
