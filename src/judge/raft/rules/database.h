/* What the two files of the family "database" share: the states that each node's database went through. */
#ifndef DRD_RAFT_RULES_DATABASE_H
#define DRD_RAFT_RULES_DATABASE_H

#include "raft/rules/families.h"

#define POINTS_KEPT 64 /* for each node */

/* How the index of a point fails to belong to its revision. */
enum tear { TEAR_NONE, TEAR_EARLY_INDEX, TEAR_LATE_INDEX };

/* The state of a database after one transaction, or when it was opened. */
struct point {
    uint64_t index, revision, digest;
    struct raft_witness at;
    uint64_t log_end; /* if no log had `index` yet: where the longest ended. Otherwise 0 */
    bool is_as_found; /* it has not changed since it was first opened in this run */
    enum tear tear;   /* A torn point is compared with nothing. */
    bool is_tear_certain;
    bool is_last; /* The node had no later entry, so the revision cannot be that of a later index. */
};

/* Two points whose revisions do not fit their indexes: of two nodes, or one after the other on one node. */
struct mismatch {
    struct point low, high; /* by revision */
    bool is_reported;       /* They are the cluster's finding. */

    /* The break that is the cause of that finding. */
    enum raft_class blamed_class;
    struct raft_witness blamed_at;
    const char *former_shape;
    bool is_blame_open; /* It was inferred, and a restart at one of the points would explain more. */
};

struct database {
    struct point point[POINTS_KEPT]; /* a ring */
    size_t points;
    struct point ahead; /* the latest point whose index was in no log */

    /* The point from which the node last resumed, until a later state agrees with that of another node. */
    struct point resumed;
    bool is_installed;                    /* it came from a snapshot, not from a restart */
    struct point before_leap, after_leap; /* since then, it gained more revisions than entries between these two */

    struct mismatch mismatch;

    /* The latest snapshot that it received, until it opens a database. */
    uint64_t snapshot;
    struct raft_witness snapshot_at;
};

struct databases {
    struct each node; /* struct database */
};

static inline const struct point *latest(const struct database *d)
{
    return d->points ? &d->point[(d->points - 1) % POINTS_KEPT] : NULL;
}

static inline bool is_set(const struct point *p)
{
    return p->at.how != RAFT_HOW_NONE;
}

/* An entry makes at most one revision. */
static inline bool is_leap(const struct point *from, const struct point *to)
{
    uint64_t entries = to->index > from->index ? to->index - from->index : 0;
    return to->revision > from->revision && to->revision - from->revision > entries;
}

/* Redacted runs of an older version have no revisions. */
static inline bool contradict(const struct point *a, const struct point *b)
{
    bool digests_differ = a->digest && b->digest && a->digest != b->digest;
    if (!a->revision || !b->revision)
        return a->index == b->index && digests_differ;
    if (a->revision == b->revision)
        return digests_differ;
    return a->revision < b->revision ? a->index >= b->index : b->index >= a->index;
}

static inline bool agree(const struct point *a, const struct point *b)
{
    return a->index == b->index && !contradict(a, b);
}

static inline bool is_same_state(const struct point *a, const struct point *b)
{
    return a->index == b->index && a->revision == b->revision;
}

static inline bool is_written(const struct point *p)
{
    return p->at.how != RAFT_HOW_LOADED;
}

/* rules/torn_index.c */

/* The two points are reported as a violation. `blamed` is its cause, or NULL. */
void torn_index_suspect(struct step *s, struct databases *all, const struct point *a, const struct point *b,
                        const struct raft_break *blamed);
/* `p` is the latest point of the node at hand, before and after it is compared with those of other nodes. */
void torn_index_before(struct step *s, struct databases *all, const struct point *previous, struct point *p);
void torn_index_after(struct step *s, struct databases *all, const struct point *previous, const struct point *p);

#endif
