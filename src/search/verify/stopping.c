#include "verify/stopping.h"

#include <stddef.h>
#include <sys/param.h>

/* Shrinking costs more than the 48 runs in which such an attempt ends. The attempt may be one failure behind that rate,
 * or it would be given up for a third of the tests that fail in one run of eight. */
#define RUNS_PER_FAILURE_MOST 8
#define FAILURES_BEHIND_MOST 1
/* A rarer failure needs so many whole runs that shortened ones save little. */
#define SHORT_RUNS_PER_FAILURE_MOST 4

#define WHOLE_RUNS_LEAST 3
#define WHOLE_RUNS_MISS 0.05 /* the chance that they miss a failure which is as frequent as in the old build */

/* Further passes can outweigh an unchecked run, but each such extension is another chance to be wrong. */
#define UNCHECKED_MOST 3

static const double level[SERIES_KINDS] = {
    [SERIES_PLAIN] = 0.005, [SERIES_SEED] = 0.0025, [SERIES_SCHEDULE] = 0.0025, [SERIES_SHORT] = 0.0025};

static double level_of(const struct attempt *a)
{
    const bool is_shared = a->series == SERIES_PLAIN && a->follows_short;
    return level[a->series] - (is_shared ? level[SERIES_SHORT] : 0);
}

/* New seeds are the better test, since they do not depend on the random numbers that the build draws. But a delay or a
 * fault often hits its moment only with the random numbers of the failure. */
const struct attempt *stopping_attempt(unsigned index, bool is_provoked)
{
    static const struct attempt provoked[] = {{.series = SERIES_PLAIN},
                                              {.series = SERIES_SEED},
                                              {.series = SERIES_SCHEDULE},
                                              {.series = SERIES_SEED, .is_patient = true}};
    static const struct attempt unprovoked[] = {{.series = SERIES_PLAIN},
                                                {.series = SERIES_SEED, .is_patient = true},
                                                {.series = SERIES_SCHEDULE, .is_patient = true}};
    if (is_provoked)
        return index < sizeof provoked / sizeof *provoked ? &provoked[index] : NULL;
    return index < sizeof unprovoked / sizeof *unprovoked ? &unprovoked[index] : NULL;
}

static unsigned old_runs_most(const struct stopping *s)
{
    const unsigned per_failure =
        s->attempt.series == SERIES_SHORT ? SHORT_RUNS_PER_FAILURE_MOST : RUNS_PER_FAILURE_MOST;
    if (!s->attempt.is_patient)
        return MIN(s->old_most, per_failure * (s->old.failed + 1 + FAILURES_BEHIND_MOST));
    return s->old.failed ? s->old_most : 2 * s->old_most / STOPPING_FAILURES; /* Two failures were due by then. */
}

/* A rare failure gets larger batches than it is sure to need, so that they keep several processors busy. */
unsigned stopping_old_runs(const struct stopping *s)
{
    const unsigned most = old_runs_most(s);
    if (s->old.failed >= STOPPING_FAILURES || s->old.runs >= most)
        return 0;
    return MIN(MAX(STOPPING_FAILURES - s->old.failed, s->old.runs / 4), most - s->old.runs);
}

/* The count ended with a failure, which flatters its rate. So the rate gets one more pass. */
unsigned stopping_whole_runs(struct rate old)
{
    const double passes = 1 - (double)old.failed / (old.runs + 1);
    double miss = 1;
    unsigned runs = 0;
    for (; miss > WHOLE_RUNS_MISS && runs < STOPPING_PASSES_LEAST; runs++)
        miss *= passes;
    return MAX(runs, WHOLE_RUNS_LEAST);
}

bool stopping_has_enough_passes(unsigned passes, unsigned unchecked)
{
    if (!unchecked)
        return passes >= STOPPING_PASSES_LEAST;
    const double accepted = rate_upper_bound((struct rate){STOPPING_PASSES_LEAST, 0});
    return rate_upper_bound((struct rate){passes + unchecked, unchecked}) <= accepted;
}

static bool is_significant(const struct stopping *s, unsigned passes)
{
    const struct rates rates = {s->old, {passes + s->unchecked, s->unchecked}};
    return rates_p_value(rates) <= level_of(&s->attempt) && stopping_has_enough_passes(passes, s->unchecked);
}

bool stopping_shows_cure(const struct stopping *s)
{
    return s->old.failed >= STOPPING_FAILURES && is_significant(s, s->passes);
}

struct stopping_step stopping_next(const struct stopping *s)
{
    if (s->unchecked > UNCHECKED_MOST && !stopping_shows_cure(s))
        return (struct stopping_step){STOPPING_UNCHECKED, 0};

    /* The new build stays ahead, since one failure of it makes the old build's runs needless. */
    const unsigned old_runs = stopping_old_runs(s);
    if (old_runs && s->passes < s->old.runs + old_runs)
        return (struct stopping_step){STOPPING_RUN_NEW, s->old.runs + old_runs - s->passes};
    if (old_runs)
        return (struct stopping_step){STOPPING_RUN_OLD, old_runs};
    if (s->old.failed < STOPPING_FAILURES)
        return (struct stopping_step){STOPPING_GIVE_UP, 0};

    unsigned needed = MAX(s->passes, STOPPING_PASSES_LEAST);
    while (!is_significant(s, needed))
        needed++;
    return (struct stopping_step){needed > s->passes ? STOPPING_RUN_NEW : STOPPING_CURED, needed - s->passes};
}
