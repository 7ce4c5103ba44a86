#include "raft/attribution.h"

#include <stdlib.h>
#include <sys/param.h>

#include "printed/state.h"
#include "raft/properties.h"
#include "raft/rule.h"
#include "sources/probed.h"
#include "util/alloc.h"

static bool has_marks(const struct raft_shared *shared, uint32_t process)
{
    static const char *const stating[] = {"mark", PROBED_PROTOCOL, STATE_PROTOCOL, NULL};
    for (size_t i = 0; i < shared->members; i++) {
        const char *protocol = shared->member[i].protocol;
        if (shared->member[i].process == process && text_is_any(protocol, stating))
            return true;
    }
    return false;
}

static size_t votes_for(const struct raft_term *t, const char *id)
{
    size_t votes = 0;
    for (size_t i = 0; i < t->votes; i++)
        votes += !strcmp(t->vote[i].candidate, id);
    return votes;
}

/* Whether the node was the cluster by itself before others were added, as one of them has heard: its own vote is the
 * majority, and nobody sees it. */
static bool began_alone(const struct raft_model *m, const struct raft_node *n)
{
    for (size_t i = m->cluster[n->cluster].first_node; i < m->cluster[n->cluster].end_node; i++) {
        const struct raft_book *b = &m->node[i].book;
        if (m->node[i].cluster == n->cluster && b->configurations && members_voters(b->members[0].text) == 1 &&
            members_has(b->members[0].text, n->id))
            return true;
    }
    return false;
}

/* Whether a cluster had leaders, and each had the votes of a majority of those of it that speak. */
static bool are_elected(const struct raft_model *m, size_t cluster)
{
    const struct raft_cluster *c = &m->cluster[cluster];
    size_t leaders = 0, nodes = 0;
    for (size_t i = c->first_node; i < c->end_node; i++)
        nodes += m->node[i].speaks && m->node[i].cluster == cluster;
    for (size_t t = 0; t < c->terms; t++) {
        const struct raft_term *term = &c->term[t];
        const bool is_first = !leaders;
        leaders += term->leaders;
        for (size_t i = 0; i < term->leaders; i++) {
            const struct raft_leader *l = &term->leader[i];
            const struct raft_node *n = &m->node[l->witness.node];
            bool is_elected = 2 * votes_for(term, *l->id ? l->id : n->id) > nodes || (is_first && began_alone(m, n));
            if (!is_elected)
                return false;
        }
    }
    return leaders > 0;
}

/* The first process that holds several nodes of a cluster without such leaders. */
static bool has_unelected(const struct raft_model *m, uint32_t *process)
{
    for (size_t i = 0; i < m->processes; i++) {
        const struct raft_process *p = &m->process[i];
        *process = p->number;
        if (*p->self && p->node >= 0 && !has_marks(&m->shared, p->number) && !are_elected(m, m->node[p->node].cluster))
            return true;
    }
    return false;
}

/* Why nothing that broke can be laid to a node of a process that holds several; NULL: it can. A test may send messages
 * of its own making, to try a transport: then nobody is elected. What states marks is a node. */
const char *raft_attribution_doubt(const struct raft_model *m, uint32_t *process)
{
    const char *why = raft_shared_doubt(&m->shared, process);
    if (why || !m->shared.processes)
        return why;
    return has_unelected(m, process) ? "no leader election was seen" : NULL;
}

/* Whether the facts are those of nodes, and say of which. A test of a storage writes, truncates and writes again, and
 * is no node. */
static bool has_nodes_apart(const struct raft_model *m)
{
    uint32_t process;
    bool any = false;
    for (size_t i = 0; i < m->nodes; i++)
        any |= m->node[i].speaks;
    return any && !m->shared.nobodys && !(m->shared.processes && has_unelected(m, &process));
}

/* If marks and messages both name the nodes of a process, the model has only the digests that marks state. Those say
 * whose they are. */
static bool only_marked_digests_differ(const struct raft_model *m)
{
    uint32_t process;
    struct raft_shared attributed = m->shared;
    attributed.nobodys = 0;
    for (size_t i = 0; i < m->findings; i++) {
        if (m->finding[i].property != RAFT_STATE_DETERMINISM)
            return false;
    }
    return m->findings && raft_shared_mixed(&m->shared, m->shared.nobodys_process) &&
           !raft_shared_doubt(&attributed, &process);
}

/* The order of the fact from which a doubtful member may be a node of the next test. Marks report each restart. Other
 * sources only show a term that has fallen, perhaps long after the next test began. */
static uint64_t doubtful_from(const struct raft_model *m, const struct raft_member *member)
{
    for (size_t i = 0; !member->is_anew && text_is(member->protocol, "mark") && i < m->incidents; i++) {
        const struct raft_witness *at = &m->incident[i].at;
        if (at->process == member->process && at->sequence == member->emptied)
            return at->order;
    }
    return 0;
}

/* The first member that started empty is not doubtful by itself, but the doubt begins with it. */
static uint64_t group_doubtful_from(const struct raft_model *m, const struct raft_member *doubtful)
{
    uint64_t from = UINT64_MAX;
    for (const struct raft_member *x = m->shared.member; x < m->shared.member + m->shared.members; x++) {
        if (x->process == doubtful->process && x->group == doubtful->group && (x->is_anew || x->starts_empty))
            from = MIN(from, doubtful_from(m, x));
    }
    return from;
}

/* Returns for each cluster the order of the first fact that cannot be attributed. The caller frees it. */
static uint64_t *limits_find(const struct raft_model *m)
{
    uint64_t *limit = xcalloc(m->clusters + 1, sizeof *limit);
    for (size_t i = 0; i < m->clusters; i++)
        limit[i] = UINT64_MAX;
    for (const struct raft_member *x = m->shared.member; x < m->shared.member + m->shared.members; x++) {
        if (!raft_shared_is_doubtful(&m->shared, x))
            continue;
        const uint64_t from = group_doubtful_from(m, x);
        for (const struct raft_process *p = m->process; p < m->process + m->processes; p++) {
            if (p->node >= 0 && p->number == x->process && p->named_group == x->group)
                limit[m->node[p->node].cluster] = MIN(limit[m->node[p->node].cluster], from);
        }
    }
    return limit;
}

/* A finding collects witnesses as long as the run goes on. */
static void witnesses_limit(struct raft_finding *f, uint64_t limit)
{
    size_t sides = 0;
    for (size_t i = 0; i < f->sides; i++) {
        struct raft_side side = f->side[i];
        side.witnesses = 0;
        for (size_t w = 0; w < f->side[i].witnesses; w++) {
            if (f->side[i].witness[w].order < limit)
                side.witness[side.witnesses++] = f->side[i].witness[w];
        }
        if (side.witnesses || !f->side[i].witnesses)
            f->side[sides++] = side;
    }
    f->sides = sides;
}

static void later_pardon(struct raft_model *m)
{
    uint64_t *limit = limits_find(m);
    size_t findings = 0, breaks = 0;
    for (size_t i = 0; i < m->findings; i++) {
        struct raft_finding *f = &m->finding[i];
        const bool is_earlier = f->order < limit[f->cluster];
        const size_t sides = f->sides;
        witnesses_limit(f, limit[f->cluster]);
        if (is_earlier && f->sides >= MIN(sides, 2))
            m->finding[findings++] = *f;
        else
            free(f->grid);
    }
    for (size_t i = 0; i < m->breaks; i++) {
        if (m->rule_break[i].at.order < limit[m->rule_break[i].cluster])
            m->rule_break[breaks++] = m->rule_break[i];
    }
    m->findings = findings;
    m->breaks = breaks;
    free(limit);
}

void raft_attribution_pardon(struct raft_model *m)
{
    uint32_t process;
    if (m->has_wrong_roles || (!has_nodes_apart(m) && !only_marked_digests_differ(m)))
        raft_model_pardon(m);
    else if (raft_shared_doubt(&m->shared, &process) && !m->shared.nobodys)
        later_pardon(m);
}
