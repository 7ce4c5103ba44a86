/* A search that is one step of a longer job. It leaves nothing in the store: the caller sees each run that failed. */
#ifndef DRD_DIAGNOSE_HUNT_H
#define DRD_DIAGNOSE_HUNT_H

#include "explore/explore.h"

struct hunt {
    struct explore_setting setting;
    unsigned jobs;
    uint64_t sweep_runs;   /* at most; they come first */
    uint64_t random_runs;  /* with new seeds and random delays */
    const char *check;     /* as in struct search_options */
    uint64_t shorter_than; /* likewise */
    uint64_t limit;        /* likewise */
    const char *scratch;
    double deadline; /* in monotonic_seconds; 0: none */
    const volatile int *stop;

    /* It may rename the run's file. True ends the hunt. */
    bool (*see)(void *context, const char *run, const struct triage_result *failure);
    void (*progress)(void *context, unsigned runs); /* may be NULL */
    void *context;
};

/* Adds the runs that could be checked to `*runs`. The deadline and `stop` are no errors. */
bool hunt_run(const struct hunt *h, unsigned *runs, struct drd_error *e);

#endif
