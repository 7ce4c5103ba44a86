/* A configuration may name a member differently than its messages do. If a voter is no recorded node, and a server that
 * no configuration names took part, the two may be the same. No count of a majority can then be trusted. Nor can a
 * count among all known servers, if the members have changed or some servers are only addresses. */

#include "raft/identity.h"
#include "raft/rules/families.h"
#include "util/map.h"
#include "util/text.h"

/* A restart empties a node's book, so the members of the whole run are kept here. */
struct named {
    struct map ids;
};

static uint64_t id_key(size_t cluster, const char *id)
{
    return map_pair_key(cluster, map_text_key(id));
}

static void named_add(struct named *named, const struct raft_node *n)
{
    char id[RAFT_NODE_NAME];
    bool votes;
    for (size_t i = 0; i <= n->book.configurations; i++) {
        const char *text = i < n->book.configurations ? n->book.members[i].text : n->book.removed.text;
        while (text && members_next(&text, id, &votes))
            map_put(&named->ids, id_key(n->cluster, id), named);
    }
}

static bool has_stranger(const struct named *named, const struct raft_model *m, size_t cluster)
{
    const struct raft_cluster *c = &m->cluster[cluster];
    for (size_t i = 0; i < c->peers; i++) {
        const bool takes_part = c->peer[i].heard || (c->peer[i].node >= 0 && m->node[c->peer[i].node].book.exchanges);
        if (takes_part && !map_get(&named->ids, id_key(cluster, c->peer[i].id)))
            return true;
    }
    return false;
}

/* Notes the voter if it is not matched. */
static bool voter_match(void *cluster, const char *id)
{
    struct raft_cluster *c = cluster;
    if (raft_identity_is_recorded(c, id))
        return true;
    text_copy(id, c->unmatched, sizeof c->unmatched);
    return false;
}

static bool rests_on_majority(const struct raft_break *b)
{
    switch (b->class) {
    case RAFT_T02:
    case RAFT_T07:
    case RAFT_T09:
    case RAFT_T19:
    case RAFT_T21: return true;
    case RAFT_T05:
    case RAFT_T12: return b->spoils == RAFT_SPOILS_COMMIT;
    case RAFT_T16: return b->other == RAFT_T02 || b->other == RAFT_T09;
    default: return false;
    }
}

static void assumption_check(struct raft_cluster *c, struct raft_break *b)
{
    b->harmless |= c->latest_change > 1;
    for (size_t i = 0; i < c->peers; i++)
        b->harmless |= !voter_match(c, c->peer[i].id);
}

static void restart(struct step *s, void *state)
{
    named_add(state, s->node);
}

static void finish(struct raft_model *m, void *state)
{
    for (size_t i = 0; i < m->nodes; i++)
        named_add(state, &m->node[i]);
    for (size_t i = 0; i < m->nodes; i++) {
        const struct raft_node *n = &m->node[i];
        if (!has_stranger(state, m, n->cluster))
            continue;
        for (size_t k = 0; k < n->book.configurations; k++)
            members_all(n->book.members[k].text, voter_match, &m->cluster[n->cluster]);
    }

    size_t kept = 0;
    for (size_t i = 0; i < m->breaks; i++) {
        const struct raft_break *b = &m->rule_break[i];
        if (!*m->cluster[b->cluster].unmatched || !rests_on_majority(b))
            m->rule_break[kept++] = *b;
    }
    m->breaks = kept;

    for (size_t i = 0; i < m->breaks; i++) {
        if (m->rule_break[i].assumes_voters)
            assumption_check(&m->cluster[m->rule_break[i].cluster], &m->rule_break[i]);
    }
}

static void fini(void *state)
{
    struct named *named = state;
    map_fini(&named->ids);
}

const struct raft_rules rules_unmatched = {
    .size = sizeof(struct named),
    .restart = restart,
    .finish = finish,
    .fini = fini,
};
