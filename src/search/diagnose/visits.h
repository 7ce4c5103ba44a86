/* Counts the visits of some lines in a replay, as shim/hold_sleep.c counts them for a plan's `sleep` steps. */
#ifndef DRD_DIAGNOSE_VISITS_H
#define DRD_DIAGNOSE_VISITS_H

#include "diagnose/review.h"

struct visit {
    const struct line *line;
    uint32_t number; /* from 1 */
    uint64_t task;
};

struct visits {
    struct review *review;
    struct visits_counter *counter; /* by key */
    size_t counters;
    size_t hold; /* the next of the review's holds */
    bool is_armed;
};

/* The inspector must be at the beginning of the process. Add the lines before the first visits_next. */
void visits_init(struct visits *v, struct review *review);
void visits_add(struct visits *v, uint32_t key);
/* Runs to the next visit before the event `until`. A line that runs very often is no longer counted. */
bool visits_next(struct visits *v, uint64_t until, struct visit *out);
bool visits_are_exact(const struct visits *v, uint32_t key); /* False if the line was given up. */
void visits_fini(struct visits *v);

/* The number of the last visit of a line before an event, by the task that runs at that event; 0 if it is not known. */
uint32_t visits_before(struct review *review, uint32_t key, uint64_t event);

#endif
