#include "raft/grade.h"

#include <assert.h>

#include "raft/properties.h"
#include "raft/rule.h"
#include "util/alloc.h"
#include "util/text.h"

enum raft_grade raft_grade(unsigned doubts)
{
    if (doubts & (DOUBT_RAFT | DOUBT_CLUSTER | DOUBT_NAME))
        return GRADE_UNFOUNDED;
    return doubts ? GRADE_POSSIBLE : GRADE_SEEN;
}

/* ---- the doubts ---- */

static unsigned cluster_doubts(const struct raft_model *m, size_t cluster)
{
    assert(cluster < m->clusters);
    const struct raft_cluster *c = &m->cluster[cluster];
    const unsigned raft = c->basis.likeness == LIKENESS_UNCONFIRMED ? DOUBT_RAFT : 0;
    return raft | (*c->doubt ? DOUBT_CLUSTER : 0) | (*m->shared_name ? DOUBT_NAME : 0);
}

static unsigned witness_doubts(const struct raft_witness *w)
{
    assert(w->how != RAFT_HOW_NONE);
    if (raft_witness_seen(w))
        return 0;
    if (w->how == RAFT_HOW_HEARD)
        return DOUBT_NODE;
    if (w->how == RAFT_HOW_FOLLOWED)
        return SIGHT_COMMITS | (w->inferred ? SIGHT_LOG : 0);
    return SIGHT_LOG;
}

/* One witness that was seen is enough for a side. */
static unsigned side_doubts(const struct raft_side *side)
{
    unsigned doubts = 0;
    for (const struct raft_witness *w = side->witness; w < side->witness + side->witnesses; w++) {
        if (!witness_doubts(w))
            return 0;
        doubts |= witness_doubts(w);
    }
    return doubts;
}

/* A definition needs two sides that contradict each other, or the only side. Further sides add nothing. */
static unsigned sides_doubts(const struct raft_finding *f)
{
    unsigned doubts = 0;
    size_t seen = 0;
    for (const struct raft_side *side = f->side; side < f->side + f->sides; side++) {
        doubts |= side_doubts(side);
        seen += !side_doubts(side);
    }
    return seen >= 2 ? 0 : doubts;
}

unsigned raft_finding_doubts(const struct raft_model *m, const struct raft_finding *f)
{
    return cluster_doubts(m, f->cluster) | sides_doubts(f);
}

unsigned raft_break_doubts(const struct raft_model *m, const struct raft_break *b)
{
    unsigned doubts = cluster_doubts(m, b->cluster) | b->doubts;
    for (const struct raft_reason *r = b->reason; r < b->reason + b->reasons; r++) {
        if (r->at.how != RAFT_HOW_HEARD) /* As a reason, the receipt of a message is a fact about its receiver. */
            doubts |= witness_doubts(&r->at);
    }
    return doubts;
}

enum raft_grade raft_finding_grade(const struct raft_model *m, const struct raft_finding *f)
{
    return raft_grade(raft_finding_doubts(m, f));
}

enum raft_grade raft_break_grade(const struct raft_model *m, const struct raft_break *b)
{
    return raft_grade(raft_break_doubts(m, b));
}

/* ---- the finished model ---- */

void raft_names_check(struct raft_model *m)
{
    const struct raft_process *end = m->process + m->processes;
    if (!m->late) /* The earlier of two such nodes goes on after its "restart". */
        return;

    for (const struct raft_process *a = m->process; a < end; a++) {
        for (const struct raft_process *b = m->process; a->node >= 0 && b < end; b++) {
            const bool is_later_life = b->node == a->node && b->incarnation > a->incarnation;
            if (is_later_life && b->start && b->start < a->end) {
                text_copy(m->node[a->node].name, m->shared_name, sizeof m->shared_name);
                return;
            }
        }
    }
}

void raft_unfounded_drop(struct raft_model *m)
{
    size_t kept = 0;
    for (const struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        if (raft_break_grade(m, b) != GRADE_UNFOUNDED)
            m->rule_break[kept++] = *b;
        else
            *ARRAY_ADD(m->unfounded, m->unfoundeds) = *b;
    }
    m->breaks = kept;
}
