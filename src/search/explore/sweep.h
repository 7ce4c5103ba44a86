/* The sweep: sleeps at the lines after a wake-up, one place after the other, nearest to the failing check first.
 *
 * A round begins with a survey, a run without delays that logs its visits. The further runs of the round have the same
 * seed, and a group of `sleep` steps. If a group fails, its halves are tried. Only a single sleep counts as a find: the
 * sleeps of a group add up to a stall that would fail healthy tests, and one failure can hide another. */
#ifndef DRD_EXPLORE_SWEEP_H
#define DRD_EXPLORE_SWEEP_H

#include "explore/explore.h"
#include "explore/sweep_places.h"
#include "util/map.h"

enum sweep_kind {
    SWEEP_NONE, /* The try is no part of the sweep. */
    SWEEP_SURVEY,
    SWEEP_TRIAL, /* Its failure only leads to more tries. */
    SWEEP_FINAL, /* a single sleep, or a group that cannot be split any further */
};

struct sweep_try {
    enum sweep_kind kind;
    uint32_t first, count; /* of the places */
    uint64_t ns;
};

enum sweep_result {
    SWEEP_UNTRIED,
    SWEEP_RUNNING,
    SWEEP_PASSED,
    SWEEP_PARTIAL, /* It passed, but after its first sleeps the visits of others never came. */
    SWEEP_FAILED,  /* at another check than the wanted one, or with a familiar failure */
    SWEEP_NEW,     /* with a new failure, which a stall may explain */
    SWEEP_WANTED,  /* at the wanted check, or with a crash, a deadlock or a violation */
    SWEEP_RESULTS
};

struct sweep {
    uint64_t surveys;
    unsigned vain;      /* surveys since the last one that found places */
    uint64_t uncounted; /* tries that are no runs of the search */
    bool has_raft;
    /* The round: */
    uint64_t seed;
    char *plan; /* NULL: there is no round */
    struct sweep_places places;
    struct map result; /* by sweep_try_key */
    unsigned running;
};

struct search;
void sweep_open(struct search *s);
void sweep_fini(struct sweep *w);
/* Makes the search's next try, if it is the sweep's turn. The caller frees *plan. */
bool sweep_next(struct search *s, struct explore_try *t, char **plan, struct sweep_try *out);
/* With `sweeps_at_once`: no try can start until a running one has ended. */
bool sweep_is_awaited(const struct search *s);
bool sweep_counts(const struct sweep_try *t, const struct explore_outcome *o); /* as a run of the search */
/* Takes in a try that has ended. A survey has left its log at `path`. */
bool sweep_learn(struct search *s, const struct sweep_try *t, const struct explore_outcome *o, const char *path,
                 struct drd_error *e);

/* ---- sweep_file.c: the state of the sweep, beside the journal ---- */
uint64_t sweep_try_key(const struct sweep_try *t);
void sweep_file_read(struct search *s);
void sweep_file_remove(const struct search *s);
bool sweep_file_write_round(const struct search *s);                       /* begins the file again */
bool sweep_file_append(const struct search *s, const struct sweep_try *t); /* `t` may be NULL */

#endif
