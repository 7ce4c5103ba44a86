/* When drd verify has made enough runs.
 *
 * The old build runs until it has failed five times. The new build must then pass so often that Fisher's exact test
 * shows a difference, and its first failure ends the comparison. So the test is made once, in whatever order the runs
 * are made. If the old build fails too seldom, another series of runs begins under other conditions. Each series is
 * another chance to be wrong, so the levels of their tests add up to 1%.
 *
 * The unchecked runs of the new build may be exactly those that would fail, so the test counts them as failures.
 *
 * All counts here leave out the failure's own seed, which was chosen because it failed. */
#ifndef DRD_VERIFY_STOPPING_H
#define DRD_VERIFY_STOPPING_H

#include <stdbool.h>

#include "util/rates.h"

#define STOPPING_FAILURES 5
/* A test that still fails one run in five passes so many runs in less than 1% of cases. */
#define STOPPING_PASSES_LEAST 21

enum series {
    SERIES_PLAIN,    /* the run's plan without delays, with new seeds and times of day */
    SERIES_SEED,     /* the shrunk plan, and new seeds */
    SERIES_SCHEDULE, /* the shrunk plan, and new schedules */
    SERIES_SHORT,    /* as SERIES_PLAIN, but each run ends soon after the time of the failure */
    SERIES_KINDS
};

/* One attempt to count enough failures of the old build. A later attempt may continue the same series. */
struct attempt {
    enum series series;
    bool is_patient;    /* Otherwise it is given up if clearly fewer than one run in eight fails. */
    bool follows_short; /* An attempt with SERIES_SHORT came first, and has spent half of the level of SERIES_PLAIN. */
};

/* The attempts in their order; NULL after the last. `is_provoked`: the shrunk plan has delays or faults. The first
 * attempt does not depend on that. */
const struct attempt *stopping_attempt(unsigned index, bool is_provoked);

struct stopping {
    struct attempt attempt;
    unsigned old_most; /* runs of a patient attempt */
    struct rate old;
    unsigned passes;    /* of the new build, which has not failed */
    unsigned unchecked; /* of the new build */
};

enum stopping_action { STOPPING_RUN_NEW, STOPPING_RUN_OLD, STOPPING_CURED, STOPPING_GIVE_UP, STOPPING_UNCHECKED };

struct stopping_step {
    enum stopping_action action;
    unsigned runs; /* to be made before the next question; they can run in parallel */
};

struct stopping_step stopping_next(const struct stopping *s);
/* The next runs of the old build. 0: it has failed often enough, or the attempt is given up. */
unsigned stopping_old_runs(const struct stopping *s);
/* Whether the passes show a cure, however the runs were stopped. */
bool stopping_shows_cure(const struct stopping *s);
/* The whole runs that must pass after shortened ones, because a change may only make the failure later. */
unsigned stopping_whole_runs(struct rate old);
/* Whether the passes say as much, in spite of the unchecked runs, as STOPPING_PASSES_LEAST say alone. */
bool stopping_has_enough_passes(unsigned passes, unsigned unchecked);

#endif
