/* Chooses which units of faults (shrink_units.h) the next trial keeps, when there is time for only a few trials.
 *
 * Removing a fault changes all that follows, so a trial that keeps every needed fault may still pass. Delta debugging
 * would take that for proof. Here each trial only changes the odds of hypotheses, each of which names the needed units
 * and how often they bring the failure back. Compare Wang et al., Probabilistic Delta Debugging, FSE 2021. */
#ifndef DRD_EXPLORE_SHRINK_ODDS_H
#define DRD_EXPLORE_SHRINK_ODDS_H

#include "explore/shrink_units.h"

struct odds {
    double suspicion[UNITS_MOST]; /* positive weights: how likely each unit is needed, before any trial */
    uint64_t kept;                /* the units of the smallest run that failed */
    struct odds_trial {
        uint64_t kept;
        bool is_prefix; /* It had the first units of a run that failed, and so began like that run. */
        bool has_failed;
    } *trial;
    size_t trials;
};

/* Sets `kept` for the trial that is expected to remove most units, and returns how many that is. */
double odds_choose(const struct odds *o, uint64_t *kept);
void odds_learn(struct odds *o, uint64_t kept, bool has_failed);
void odds_fini(struct odds *o);
unsigned odds_attempts(const struct odds *o, uint64_t kept); /* earlier trials with exactly these units */
/* The first unit of `kept` that follows a removed unit; UNITS_MOST: there is none. */
size_t odds_first_disturbed(const struct odds *o, uint64_t kept);

#endif
