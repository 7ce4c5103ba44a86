#include "diff/diverged.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "util/alloc.h"

/* As in raft_finding_first, a finding that was seen precedes an inferred one. */
static const struct raft_finding *first_of(const struct raft_model *model, enum raft_property property)
{
    const struct raft_finding *first = NULL;
    for (size_t i = 0; i < model->findings; i++) {
        const struct raft_finding *f = &model->finding[i];
        if (f->property == property && (!first || raft_finding_grade(model, f) < raft_finding_grade(model, first)))
            first = f;
    }
    return first;
}

const struct raft_finding *diverged_suspect(const struct raft_model *model)
{
    return first_of(model, RAFT_STATE_MACHINE_SAFETY) ?: first_of(model, RAFT_LEADER_COMPLETENESS);
}

size_t index_watch_count(const struct index_watch *w, size_t cluster, enum holding least)
{
    size_t count = 0;
    for (size_t i = 0; i < w->entries; i++)
        count += w->entry[i].cluster == cluster && w->entry[i].best >= least;
    return count;
}

/* Each pass has its own variants, and a variant may get its content later than its term. */
static bool is_same_entry(const struct raft_variant *known, const struct raft_variant *v)
{
    if (known->term != v->term)
        return false;
    const bool term_suffices = !v->has_twin || !known->digest || !v->digest;
    return term_suffices || raft_variant_shows(v, known->digest, known->protocol);
}

static struct watched_entry *entry_find_or_add(struct index_watch *w, size_t cluster, const struct raft_variant *v)
{
    for (size_t i = 0; i < w->entries; i++) {
        if (w->entry[i].cluster == cluster && is_same_entry(&w->entry[i].variant, v))
            return &w->entry[i];
    }
    struct watched_entry *e = ARRAY_ADD(w->entry, w->entries);
    *e = (struct watched_entry){*v, cluster, .holding = xcalloc(w->model->nodes, sizeof *e->holding)};
    return e;
}

static struct watched_entry *holding_add(struct index_watch *w, size_t node, const struct raft_variant *v,
                                         enum holding holding)
{
    assert(node < w->model->nodes && v->index == w->index);
    struct watched_entry *e = entry_find_or_add(w, w->model->node[node].cluster, v);
    if (!v->revived)
        e->variant = *v;
    e->holding[node] = MAX(e->holding[node], holding);
    e->best = MAX(e->best, holding);
    return e;
}

static enum holding commit_holding(const struct raft_witness *commit)
{
    return raft_witness_seen(commit) ? HOLDING_COMMIT_SEEN : HOLDING_COMMIT_INFERRED;
}

/* A node that overwrites a committed entry does not report its commit index again, since that has not changed. */
static bool keeps_commit_index(const struct index_watch *w, const struct raft_node *n, int node)
{
    bool has_committed = false;
    for (size_t i = 0; i < w->entries; i++)
        has_committed |= w->entry[i].holding[node] == HOLDING_COMMIT_SEEN;
    return has_committed && n->stated_commit[0] >= w->index;
}

void index_watch_see(struct index_watch *w, const struct raft_observation *seen, int node, uint64_t order)
{
    struct raft_node *n = &seen->model->node[seen->node];
    const struct raft_slot *slot = w->index ? raft_node_slot(n, w->index) : NULL;
    if (!slot)
        return;
    if (!slot->witness.exact && slot->variant->has_twin) /* The term alone does not say which entry it holds. */
        return;

    enum holding holding = raft_slot_is_seen(n, slot) ? HOLDING_SEEN : HOLDING_INFERRED;
    if (slot->committed.how != RAFT_HOW_NONE)
        holding = commit_holding(&slot->committed);
    else if (holding == HOLDING_SEEN && keeps_commit_index(w, n, node))
        holding = HOLDING_COMMIT_INFERRED;
    const size_t known = w->entries;
    struct watched_entry *e = holding_add(w, (size_t)node, slot->variant, holding);
    if (w->entries > known)
        e->first = (struct raft_witness){seen->fact->sequence, order, seen->fact->process, .node = (uint16_t)node};
}

static void side_add(struct index_watch *w, const struct raft_side *side)
{
    for (const struct raft_witness *commit = side->witness; commit < side->witness + side->witnesses; commit++) {
        if (commit->exact || !side->variant->has_twin || commit == side->witness)
            holding_add(w, commit->node, side->variant, commit_holding(commit));
    }
}

void index_watch_finish(struct index_watch *w)
{
    for (size_t i = 0; w->index && i < w->model->findings; i++) {
        const struct raft_finding *f = &w->model->finding[i];
        if (f->property != RAFT_STATE_MACHINE_SAFETY || f->index != w->index)
            continue;
        for (size_t side = 0; side < f->sides; side++)
            side_add(w, &f->side[side]);
    }
}

void index_watch_fini(struct index_watch *w)
{
    for (size_t i = 0; i < w->entries; i++)
        free(w->entry[i].holding);
    free(w->entry);
    *w = (struct index_watch){0};
}
