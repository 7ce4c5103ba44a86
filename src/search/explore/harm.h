/* Runs that show the harm of a broken rule. A node often repairs its own damage a moment later: it syncs the write that
 * it has answered, or its data catches up with its stored index. So a later run repeats the run of a workload up to
 * that moment, and kills the node there or cuts its power.
 *
 * A possible violation gets the same runs. A node that restarts reads its log back, and a node whose leader is killed
 * may lead and send its log. Both show what DRD had only inferred. */
#ifndef DRD_EXPLORE_HARM_H
#define DRD_EXPLORE_HARM_H

#include "explore/aim.h"
#include "util/map.h"

#define HARM_TACTIC "harm" /* in place of a tactic's name */
#define EXPOSURES_MOST 16  /* of one run */

/* A moment at which a node has just broken a rule, or has a part in a possible violation. */
struct exposure {
    uint64_t rule; /* the same in all runs and for all nodes; never 0 */
    uint64_t time; /* ns since the run began */
    char node[FAULT_NAME];
    bool needs_power; /* The node relies on a write that is not synced, so only a power failure can do harm. */
};

struct exposures {
    struct exposure exposure[EXPOSURES_MOST];
    size_t count;
};

/* ---- in one run ---- */

struct raft_break;
struct raft_fact;
struct raft_finding;
struct store;

/* Keeps a few breaks of each rule, drawn evenly from a period. */
struct exposure_finder {
    struct exposures *out;
    uint64_t from, until; /* on the clock of events */
    struct chance chance;
    uint64_t *time; /* of each fact */
    size_t facts;
    struct map known; /* by break: 1 + its count */
    uint64_t digest;  /* of the breaks after the latest fact; most facts change none */
    struct exposure_source {
        uint64_t sequence, seen; /* `seen` counts the breaks of its rule */
        uint32_t process;
    } source[EXPOSURES_MOST];
};

/* `f` is all zeros, or has been used before. */
void exposure_finder_begin(struct exposure_finder *f, struct exposures *out, uint64_t from, uint64_t until);
/* Takes each fact, and the model's breaks after it. Its final breaks are only a few of those that repeat.
 */
void exposure_finder_see(struct exposure_finder *f, const struct raft_fact *fact, const struct raft_break *all,
                         size_t count);
/* Takes a possible violation, after the last fact. */
void exposure_finder_see_violation(struct exposure_finder *f, const struct raft_finding *possible);
/* Fills in the nodes and the exact times. */
void exposure_finder_end(struct exposure_finder *f, struct store *s);
void exposure_finder_fini(struct exposure_finder *f);

/* ---- in a search ---- */

struct harm_rule {
    uint64_t rule;
    uint64_t runs;           /* that broke it */
    uint64_t started, ended; /* runs that were aimed at it */
    uint64_t seed;           /* of the latest run that broke it, */
    char *plan;              /* the steps that repeat this run without a model, */
    struct exposures left;   /* and its moments that were not tried yet */
};

struct harms {
    struct harm_rule *rule;
    size_t rules;
};

void harms_learn(struct harms *h, uint64_t seed, const char *plan, const struct exposure *exposure, size_t count);
void harms_note_ended(struct harms *h, uint64_t rule);
/* Decides whether run `number` of the search, counted from 1, is such a run. */
bool harms_next(struct harms *h, const struct model *model, uint64_t number, struct chance *chance,
                struct aim_run *run);
void harms_fini(struct harms *h);

#endif
