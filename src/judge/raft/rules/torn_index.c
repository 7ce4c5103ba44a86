/* T23, its first step: a database is written with an index that is ahead of its changes, or behind them. The databases
 * then seem to differ. If the node runs on, nothing is lost. If it restarts there, it skips or repeats an entry. */
#include "raft/rules/database.h"

#define TORN_KEY "torn" /* in place of a peer */

static struct step step_of(const struct step *s, const struct point *p)
{
    struct step of = *s;
    of.node = &s->model->node[p->at.node];
    return of;
}

static bool has_state(const struct database *d, const struct point *p)
{
    for (size_t i = 0; i < d->points && i < POINTS_KEPT; i++) {
        if (is_same_state(&d->point[i], p))
            return true;
    }
    return false;
}

/* The point whose index does not belong to its revision. NULL: that is not known. A node applies one entry at a time,
 * so an early index lacks only one revision. Two nodes seldom make the same mistake at one index. */
static const struct point *torn_side(const struct step *s, const struct databases *all, const struct mismatch *f)
{
    size_t low = 0, high = 0;
    if (f->high.is_last && f->high.index == f->low.index)
        return &f->low;
    if (f->high.index == f->low.index && f->high.revision > f->low.revision + 1)
        return &f->high;

    for (size_t node = s->cluster->first_node; node < s->cluster->end_node; node++) {
        const struct database *d = each_at(&all->node, node);
        if (d && s->model->node[node].cluster == s->node->cluster) {
            low += has_state(d, &f->low);
            high += has_state(d, &f->high);
        }
    }
    if ((low > 1) == (high > 1))
        return NULL;
    return low > 1 ? &f->high : &f->low;
}

static void reason_point(struct raft_break *b, const struct point *p)
{
    break_reason(b, &p->at, "stores index {} with revision {}", say_index(p->index), say_number(p->revision));
}

/* Earlier releases reported a torn point as a violation. */
static const char *former_shape_of(enum tear tear)
{
    return tear == TEAR_EARLY_INDEX ? "fewer" : "more";
}

/* ---- the node has run on ---- */

/* The break is at the write after which a kill does harm. */
static void torn_report(struct step *s, struct databases *all, const struct mismatch *f, const struct point *p,
                        bool is_decided)
{
    const struct point *other = p == &f->low ? &f->high : &f->low;
    struct database *d = each_at(&all->node, p->at.node);
    for (size_t i = 0; i < d->points && i < POINTS_KEPT; i++) {
        if (!is_same_state(&d->point[i], p))
            continue;
        d->point[i].tear = p == &f->low ? TEAR_EARLY_INDEX : TEAR_LATE_INDEX;
        d->point[i].is_tear_certain = is_decided;
    }

    struct step of = step_of(s, p);
    struct raft_break *b = break_add(&of, RAFT_T23, RAFT_SPOILS_STATE, of.node->term, p->index, TORN_KEY);
    if (!b)
        return;
    if (!is_decided)
        break_text(b, "torn",
                   "{} stored index {} with revision {}, which contradicts {} index {} with revision {}: a restart at "
                   "one of these writes would skip or repeat an entry",
                   say_subject(of.node->name), say_index(p->index), say_number(p->revision),
                   say_text(other->at.node == p->at.node ? "its own" : "another node's"), say_index(other->index),
                   say_number(other->revision));
    else if (p == &f->low)
        break_text(b, "torn", "{} stored index {} in its database before that entry's change; a restart would skip it",
                   say_subject(of.node->name), say_index(p->index));
    else
        break_text(b, "torn",
                   "{} stored the change of a later entry in its database with index {}; a restart would repeat it",
                   say_subject(of.node->name), say_index(p->index));
    reason_point(b, other);
    b->at = p->at;
    b->former_shape = f->former_shape ?: former_shape_of(p == &f->low ? TEAR_EARLY_INDEX : TEAR_LATE_INDEX);
    b->healed = step_witness(s, RAFT_HOW_APPLIED, true);
    b->is_latent = true;
}

static void mismatch_end(struct step *s, struct databases *all, struct mismatch *f)
{
    const struct point *torn = torn_side(s, all, f);
    if (f->blamed_class)
        break_retract(s, f->blamed_class, &f->blamed_at);
    if (f->is_reported)
        raft_databases_agree(s->model, s->node->cluster);
    if (torn != &f->high)
        torn_report(s, all, f, &f->low, torn != NULL);
    if (torn != &f->low)
        torn_report(s, all, f, &f->high, torn != NULL);
    *f = (struct mismatch){0};
}

static bool is_of_mismatch(const struct mismatch *f, size_t node)
{
    return node == f->low.at.node || node == f->high.at.node;
}

/* Whether the new point shows the two nodes in one state again. If both points are of one node, any second node will
 * do.
 */
static bool has_caught_up(const struct step *s, const struct databases *all, const struct mismatch *f,
                          const struct point *p)
{
    if (p->revision < f->high.revision || p->index < f->low.index ||
        (f->is_reported && p->at.order == f->high.at.order))
        return false;

    for (size_t node = 0; node < s->model->nodes; node++) {
        const struct database *d = each_at(&all->node, node);
        const int involved = is_of_mismatch(f, node) + is_of_mismatch(f, p->at.node);
        if (!d || node == p->at.node || s->model->node[node].cluster != s->node->cluster ||
            involved < 1 + f->is_reported)
            continue;
        for (size_t i = 0; i < d->points && i < POINTS_KEPT; i++) {
            if (agree(p, &d->point[i]))
                return true;
        }
    }
    return false;
}

/* ---- the node has restarted there ---- */

/* The break is at the write, since the databases may be seen to differ before the restart. */
static struct raft_break *restart_report(struct step *of, const struct database *d, enum tear tear, bool is_certain)
{
    const struct point *p = &d->resumed;
    struct raft_break *b = break_add(of, RAFT_T23, RAFT_SPOILS_STATE, of->node->term, p->index, "resumed");
    if (!b)
        return NULL;
    if (tear == TEAR_EARLY_INDEX)
        break_text(b, "ahead", "{} stored index {} before that entry's change, restarted there, and skipped the entry",
                   say_subject(of->node->name), say_index(p->index));
    else
        break_text(b, "again",
                   "{} stored a later entry's change with index {}, restarted there, and repeated the entry",
                   say_subject(of->node->name), say_index(p->index));
    break_reason(b, &p->at, "opens its database at index {}", say_index(p->index));
    b->at = p->at;
    for (size_t i = 0; i < d->points && i < POINTS_KEPT; i++) {
        if (is_written(&d->point[i]) && is_same_state(&d->point[i], p))
            b->at = d->point[i].at;
    }
    if (!is_certain)
        break_likely(b, SIGHT_APPLIES,
                     "individual applies were not seen; another write may be the one with the wrong index");
    b->former_shape = former_shape_of(tear);
    return b;
}

/* A restart at one of the two points explains their mismatch better than what was inferred without it. */
static void restart_check(struct step *s, struct databases *all, struct mismatch *f, const struct point *p)
{
    const struct database *d = each_at(&all->node, p->at.node);
    const bool has_resumed = is_set(&d->resumed) && !d->is_installed && is_same_state(&d->resumed, p);
    const struct point *torn = has_resumed ? torn_side(s, all, f) : NULL, *other = p == &f->low ? &f->high : &f->low;
    if (!has_resumed || !f->is_blame_open || d->resumed.is_as_found || torn == other)
        return;

    break_retract(s, f->blamed_class, &f->blamed_at);
    f->is_blame_open = false;
    f->blamed_class = RAFT_T23;
    struct step of = step_of(s, p);
    struct raft_break *b = restart_report(&of, d, p == &f->low ? TEAR_EARLY_INDEX : TEAR_LATE_INDEX, torn != NULL);
    reason_point(b, other);
    if (!b)
        return;
    b->former_shape = f->former_shape;
    f->blamed_at = b->at;
}

/* ---- all ---- */

void torn_index_suspect(struct step *s, struct databases *all, const struct point *a, const struct point *b,
                        const struct raft_break *blamed)
{
    if (!a->revision || !b->revision || a->revision == b->revision)
        return;

    const struct point *low = a->revision < b->revision ? a : b, *high = low == a ? b : a;
    for (size_t node = 0; node < s->model->nodes; node++) { /* A leap of one node is the same mismatch. */
        struct database *d = each_at(&all->node, node);
        if (d && (node == a->at.node || node == b->at.node))
            d->mismatch = (struct mismatch){0};
    }
    struct mismatch *f = &((struct database *)each_at(&all->node, a->at.node))->mismatch;
    *f = (struct mismatch){.low = *low, .high = *high, .is_reported = true};
    if (!blamed)
        return;
    f->blamed_class = blamed->class;
    f->blamed_at = blamed->at;
    f->former_shape = blamed->class == RAFT_T23 ? blamed->shape : NULL;
    f->is_blame_open = blamed->class == RAFT_T23 && (blamed->doubts || blamed->other);
}

static bool has_mismatch(const struct step *s, const struct databases *all, size_t of)
{
    for (size_t node = 0; node < s->model->nodes; node++) {
        const struct database *d = each_at(&all->node, node);
        if (d && is_set(&d->mismatch.low) && is_of_mismatch(&d->mismatch, of))
            return true;
    }
    return false;
}

/* One process gained more revisions than entries. */
static bool is_own_leap(const struct point *from, const struct point *to)
{
    const bool is_one_life = is_written(from) && is_written(to) && from->at.process == to->at.process;
    return is_one_life && from->revision && !from->tear && is_leap(from, to);
}

void torn_index_before(struct step *s, struct databases *all, const struct point *previous, struct point *p)
{
    struct database *own = each_at(&all->node, p->at.node);
    if (previous && previous->tear && !is_written(p) && is_same_state(previous, p)) {
        p->tear = previous->tear;
        p->is_tear_certain = own->resumed.is_tear_certain = previous->is_tear_certain;
        restart_report(s, own, p->tear, p->is_tear_certain);
    }
    if (!previous || !is_own_leap(previous, p) || has_mismatch(s, all, p->at.node))
        return;

    /* If the index has moved, the node may also have repeated an entry. Then it will not catch up. */
    own->mismatch = (struct mismatch){.low = *previous, .high = *p};
    if (previous->index == p->index || node_is_alone(s->node))
        mismatch_end(s, all, &own->mismatch);
}

void torn_index_after(struct step *s, struct databases *all, const struct point *previous, const struct point *p)
{
    const bool is_replaced = !is_written(p) && previous && p->index > previous->index;
    for (size_t node = s->cluster->first_node; node < s->cluster->end_node; node++) {
        struct database *d = each_at(&all->node, node);
        if (!d || !is_set(&d->mismatch.low) || s->model->node[node].cluster != s->node->cluster)
            continue;
        struct mismatch *f = &d->mismatch;
        if (is_replaced && is_of_mismatch(f, p->at.node)) { /* A snapshot would hide a real difference. */
            *f = (struct mismatch){0};
        } else if (has_caught_up(s, all, f, p)) {
            mismatch_end(s, all, f);
        } else {
            restart_check(s, all, f, &f->low);
            restart_check(s, all, f, &f->high);
        }
    }
}
