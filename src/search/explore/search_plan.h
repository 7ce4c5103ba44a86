/* The steps that a search adds to the run of each new seed. They are in its plan, so that a rerun has them too. */
#ifndef DRD_EXPLORE_SEARCH_PLAN_H
#define DRD_EXPLORE_SEARCH_PLAN_H

#include <stdbool.h>
#include <stdint.h>

#include "simulate/plan.h"

#define SEARCH_LIMIT 120 /* seconds of simulated time */
#define SEARCH_BRIEF_POLLS "polls brief\n"
#define SEARCH_TIMED_POLLS SEARCH_BRIEF_POLLS "loops timed\n" /* The first step needs the second. */
#define SEARCH_WORKLOAD "workload\n"
#define SEARCH_LOW_SETTINGS "settings low\n"

struct search_plan {
    /* "mixed": holds and long delays; "delays": only the latter; "short" or "long": only such holds; "none" or NULL */
    const char *holds;
    bool has_faults;
    bool has_paths; /* `places paths` */
    bool polls_briefly;
    bool has_workload;
    bool lowers_settings;
    uint64_t limit;     /* seconds; 0: SEARCH_LIMIT */
    const char *inside; /* steps of inside_steps, which take the place of mixed holds and delays; may be NULL */
};

/* Returns the steps as text, to be freed. */
char *search_plan_text(const struct search_plan *o, uint64_t seed);
/* Returns the plan with this limit in place of its own, to be freed. */
char *search_plan_limit(const char *plan, uint64_t seconds);
bool search_plan_has(const char *plan, enum plan_kind kind); /* accepts NULL */
/* Whether a plan has more than the steps of search_plan_text. */
bool search_plan_is_continued(const char *plan);
const char *search_plan_guards(void); /* the settings that every new plan has; static storage */

#endif
