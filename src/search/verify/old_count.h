/* What the old build did in each of its runs. It is stored in the failed run, so that the next drd verify of that run
 * makes none of these runs again. */
#ifndef DRD_VERIFY_OLD_COUNT_H
#define DRD_VERIFY_OLD_COUNT_H

#include "verify/case.h"
#include "verify/stopping.h"

/* The letters are stored. */
enum old_outcome {
    OLD_PASSED = '.',
    OLD_RIGHT = 'r',    /* It met the situation of the broken rule, and decided rightly. */
    OLD_FAILED = 'F',   /* at the check of the failed run */
    OLD_ALIKE = 'f',    /* with the same fingerprint, at another check */
    OLD_OTHER = 'o',    /* in another way */
    OLD_UNJUDGED = '?', /* or not run */
};

enum old_clock { OLD_CLOCK_UNTRIED, OLD_CLOCK_NEEDED, OLD_CLOCK_NEEDLESS, OLD_CLOCKS };

struct old_series {
    char outcome[CASE_RUNS_MOST + 1]; /* by the number of the variant; a string */
    enum old_clock clock;
    uint64_t failed_ns; /* the shortest run with OLD_FAILED; 0: there is none */
};

struct old_count {
    struct old_series series[SERIES_KINDS];
    bool is_shrunk;          /* and its delay is chosen, and the old build failed with it */
    struct verify_case base; /* the other failures; with `is_shrunk`, also the plan, its seed and its anchors */
};

unsigned old_series_length(const struct old_series *s);
unsigned old_series_count(const struct old_series *s, unsigned variants, enum old_outcome outcome);
/* Of the variants `first` to `last` - 1, as far as they were run. */
struct rate old_series_rate(const struct old_series *s, unsigned first, unsigned last, bool counts_alike);

/* `delay` is that of --delay, or 0. `c` is zeroed, and stays so if the run has no count that this DRD made. */
void old_count_load(struct old_count *c, const char *run, uint64_t delay);
/* A run that cannot be written stays as it is. */
void old_count_store(const struct old_count *c, const char *run, uint64_t delay);

#endif
