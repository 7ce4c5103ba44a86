#include "raft/bonds.h"

#include <stdlib.h>

#include "drd/drd.h"
#include "sources/source_join.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define ENTRIES_KEPT 64 /* of a node and a term, so that memory does not grow with the log */

enum deed_kind { DEED_STAND, DEED_LEAD, DEED_VOTE, DEED_HOLD };

struct deed {
    enum deed_kind kind;
    size_t node;
    uint64_t term;
    uint64_t index;   /* of an entry */
    uint64_t subject; /* the entry's digest, or a key of the candidate's id */
};

struct bonded_node {
    struct raft_activity activity;
    uint64_t entry_term; /* of its latest entry */
    size_t entries;      /* of that term, in a row */
};

struct raft_bonds {
    struct deed *deed;
    size_t deeds;
    struct map known; /* by deed_key */
    struct bonded_node *node;
    size_t nodes;
    enum raft_unity *given; /* by cluster */
    size_t clusters;
};

struct raft_bonds *raft_bonds_create(void)
{
    return xcalloc(1, sizeof(struct raft_bonds));
}

void raft_bonds_destroy(struct raft_bonds *all)
{
    if (!all)
        return;
    map_fini(&all->known);
    free(all->deed);
    free(all->node);
    free(all->given);
    free(all);
}

enum raft_unity raft_bonds_given(const struct raft_bonds *all, size_t cluster)
{
    return cluster < all->clusters ? all->given[cluster] : UNITY_ASSUMED;
}

struct raft_activity raft_bonds_activity(const struct raft_bonds *all, size_t node)
{
    return node < all->nodes ? all->node[node].activity : (struct raft_activity){0};
}

/* ---- the facts ---- */

static uint64_t key_of(uint64_t a, uint64_t b, uint64_t c, uint64_t d)
{
    return map_key((uint64_t[]){a, b, c, d}, 4 * sizeof(uint64_t));
}

static uint64_t deed_key(const struct deed *d)
{
    return map_pair_key(d->kind, key_of(d->node, d->term, d->index, d->subject));
}

static void deed_add(struct raft_bonds *all, struct deed d)
{
    if (map_get(&all->known, deed_key(&d)))
        return;
    map_put(&all->known, deed_key(&d), all);
    *ARRAY_ADD(all->deed, all->deeds) = d;
}

static void entry_see(struct raft_bonds *all, size_t node, const struct raft_entry *e)
{
    struct bonded_node *n = &all->node[node];
    n->activity.has_entries = true;
    n->entries = e->term == n->entry_term ? n->entries + 1 : 1;
    n->entry_term = e->term;
    if (n->entries <= ENTRIES_KEPT)
        deed_add(all, (struct deed){DEED_HOLD, node, e->term, e->index, .subject = e->digest});
}

static enum raft_unity unity_given(const struct raft_fact *f)
{
    if (f->group && source_of(f) == SOURCE_MARKS)
        return UNITY_DECLARED;
    return fact_is_raft_message(f) ? UNITY_MESSAGES : UNITY_ASSUMED;
}

void raft_bonds_see(struct raft_bonds *all, const struct raft_observation *seen)
{
    if (seen->node < 0 || raft_bonds_given(all, seen->cluster) != UNITY_ASSUMED)
        return;
    const struct raft_fact *f = seen->fact;
    const size_t node = (size_t)seen->node;
    while (all->clusters <= seen->cluster)
        *ARRAY_ADD(all->given, all->clusters) = UNITY_ASSUMED;
    while (all->nodes <= node)
        *ARRAY_ADD(all->node, all->nodes) = (struct bonded_node){0};
    all->given[seen->cluster] = unity_given(f);

    const bool is_vote = f->kind == RAFT_FACT_VOTE && *f->peer;
    const bool leads = f->kind == RAFT_FACT_ROLE && f->role == DRD_LEADER;
    const bool is_candidate = f->kind == RAFT_FACT_ROLE && f->role == DRD_CANDIDATE;
    if (leads || is_candidate || (is_vote && text_is(f->peer, seen->model->node[node].id)))
        deed_add(all, (struct deed){DEED_STAND, node, .term = f->term});
    else if (is_vote)
        deed_add(all, (struct deed){DEED_VOTE, node, f->term, .subject = map_text_key(f->peer)});
    else if (f->kind == RAFT_FACT_APPEND)
        entry_see(all, node, &f->entry);

    if (leads) {
        all->node[node].activity.has_led = true;
        deed_add(all, (struct deed){DEED_LEAD, node, .term = f->term});
    }
}

/* ---- the bonds ---- */

struct nodes {
    size_t *node;
    size_t count;
};

/* Each key begins with the cluster, and each value is a struct nodes. */
struct lookup {
    const struct raft_bonds *all;
    const struct raft_model *model;
    struct map by_id;
    struct map candidates; /* by term and id */
    struct map leaders;    /* by term; term 0 has all leaders */
    struct map holders;    /* by term, index and digest */
    struct map positions;  /* by term, index and node: the node holds an entry there */

    struct raft_bond *bond;
    size_t bonds;
};

static void nodes_add(struct map *map, uint64_t key, size_t node)
{
    struct nodes *list = map_get(map, key);
    if (!list) {
        list = xcalloc(1, sizeof *list);
        map_put(map, key, list);
    }
    *ARRAY_ADD(list->node, list->count) = node;
}

static struct nodes nodes_get(const struct map *map, uint64_t key)
{
    const struct nodes *list = map_get(map, key);
    return list ? *list : (struct nodes){0};
}

static void nodes_free(struct map *map)
{
    for (size_t i = 0; i < map->capacity; i++) {
        if (map->slot[i].value)
            free(((struct nodes *)map->slot[i].value)->node);
    }
    map_free(map);
}

static void bond_add(struct lookup *l, size_t node, size_t other, enum raft_unity kind)
{
    if (node != other)
        *ARRAY_ADD(l->bond, l->bonds) = (struct raft_bond){node, other, kind};
}

static void deed_index(struct lookup *l, const struct deed *d)
{
    const struct raft_node *n = &l->model->node[d->node];
    switch (d->kind) {
    case DEED_STAND: nodes_add(&l->candidates, key_of(n->cluster, d->term, map_text_key(n->id), 0), d->node); break;
    case DEED_LEAD:
        nodes_add(&l->leaders, key_of(n->cluster, d->term, 0, 0), d->node);
        if (d->term)
            nodes_add(&l->leaders, key_of(n->cluster, 0, 0, 0), d->node);
        break;
    case DEED_HOLD:
        nodes_add(&l->holders, key_of(n->cluster, d->term, d->index, d->subject), d->node);
        nodes_add(&l->positions, key_of(n->cluster, d->term, d->index, d->node), d->node);
        break;
    case DEED_VOTE: break;
    }
}

static void vote_bind(struct lookup *l, size_t cluster, const struct deed *vote)
{
    const struct nodes candidates = nodes_get(&l->candidates, key_of(cluster, vote->term, vote->subject, 0));
    if (candidates.count == 1)
        bond_add(l, vote->node, candidates.node[0], UNITY_BEHAVIOUR);
}

/* A leader may have made the entry unless it was seen to hold another one at that index. */
static void maker_bind(struct lookup *l, size_t cluster, const struct deed *entry)
{
    const struct nodes leaders = nodes_get(&l->leaders, key_of(cluster, entry->term, 0, 0));
    size_t possible = 0, maker = entry->node;
    for (size_t i = 0; i < leaders.count && possible < 2; i++) {
        struct deed same = *entry;
        same.node = leaders.node[i];
        const bool holds_it = map_get(&l->all->known, deed_key(&same));
        possible += holds_it || !map_get(&l->positions, key_of(cluster, entry->term, entry->index, same.node));
        maker = holds_it ? same.node : maker;
    }
    if (possible == 1)
        bond_add(l, entry->node, maker, UNITY_BEHAVIOUR);
}

/* Without roles, an entry has no known maker. Its holders are then one cluster if they are too few for two. */
static void entry_bind(struct lookup *l, size_t cluster, const struct deed *entry)
{
    const struct nodes holders = nodes_get(&l->holders, key_of(cluster, entry->term, entry->index, entry->subject));
    if (map_get(&l->leaders, key_of(cluster, 0, 0, 0)))
        maker_bind(l, cluster, entry);
    else if (holders.count / 2 < RAFT_SMALLEST_CLUSTER)
        bond_add(l, entry->node, holders.node[0], UNITY_BEHAVIOUR);
}

static void members_bind(struct lookup *l, size_t node)
{
    const struct raft_node *n = &l->model->node[node];
    char id[RAFT_NODE_NAME];
    bool votes;
    bond_add(l, node, n->member, UNITY_DECLARED);
    for (size_t i = 0; i < n->book.configurations; i++) {
        for (const char *at = n->book.members[i].text; members_next(&at, id, &votes);) {
            const struct nodes named = nodes_get(&l->by_id, map_pair_key(n->cluster, map_text_key(id)));
            if (named.count == 1)
                bond_add(l, node, named.node[0], UNITY_DECLARED);
        }
    }
}

static bool is_open(const struct lookup *l, size_t node)
{
    return raft_bonds_given(l->all, l->model->node[node].cluster) == UNITY_ASSUMED;
}

struct raft_bond *raft_bonds_list(const struct raft_bonds *all, const struct raft_model *m, size_t *count)
{
    struct lookup l = {all, .model = m};
    for (size_t i = 0; i < m->nodes; i++) {
        if (is_open(&l, i) && m->node[i].member == i)
            nodes_add(&l.by_id, map_pair_key(m->node[i].cluster, map_text_key(m->node[i].id)), i);
    }
    for (size_t i = 0; i < all->deeds; i++) {
        if (is_open(&l, all->deed[i].node))
            deed_index(&l, &all->deed[i]);
    }

    for (size_t i = 0; i < m->nodes; i++) {
        if (is_open(&l, i))
            members_bind(&l, i);
    }
    for (size_t i = 0; i < all->deeds; i++) {
        const struct deed *d = &all->deed[i];
        if (is_open(&l, d->node) && d->kind == DEED_VOTE)
            vote_bind(&l, m->node[d->node].cluster, d);
        else if (is_open(&l, d->node) && d->kind == DEED_HOLD)
            entry_bind(&l, m->node[d->node].cluster, d);
    }

    nodes_free(&l.by_id);
    nodes_free(&l.candidates);
    nodes_free(&l.leaders);
    nodes_free(&l.holders);
    nodes_free(&l.positions);
    *count = l.bonds;
    return l.bond;
}
