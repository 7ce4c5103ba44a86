/* The one way to rerun: plans and seeds in, outcomes out. Only the search (search.c) drives the pool itself. */
#ifndef DRD_EXPLORE_AGAIN_H
#define DRD_EXPLORE_AGAIN_H

#include "explore/shrink.h"

/* One simulated run. */
struct again_job {
    uint64_t seed;
    struct plan plan;     /* again_run frees it */
    char *const *command; /* NULL: the setting's */
    uint32_t process;     /* If the setting follows a recording, it does so up to an event of this process. */
    uint64_t event;
};

/* The rule for stopping early: what `ended` returns. */
enum again_next {
    AGAIN_ERROR,  /* `e` is set; running jobs are cancelled */
    AGAIN_GO_ON,  /* the next job may start */
    AGAIN_ENOUGH, /* no more jobs start; running jobs finish */
    AGAIN_FOUND,  /* no more jobs start; earlier jobs finish, and later jobs are cancelled */
};

struct again {
    /* A caller with many short batches keeps a pool, which remembers the digests of programs. If `pool` is NULL,
     * again_run makes one from the other three fields. */
    struct explore_pool *pool;
    struct explore_setting setting;
    unsigned jobs;       /* at a time; 0: one per processor */
    const char *scratch; /* directory for the run files; NULL: a temporary one */

    const volatile int *stop; /* if it becomes nonzero, all jobs are cancelled; may be NULL */
    double deadline;          /* in monotonic_seconds, with the same effect; 0: none */
    unsigned patience;        /* as explore_try.patience. Such a job is reported, with `stopped` in its outcome. */
    bool may_ease_loops;      /* as in struct explore_try */

    /* Fills a zeroed job just before it starts. False skips the job, and leaves `out` as it was. */
    bool (*make)(void *context, size_t job, struct again_job *out);
    /* Reports a job that was not cancelled. The outcome and the run file last until the pool starts another job or is
     * destroyed; rename the file to keep it. */
    enum again_next (*ended)(void *context, size_t job, const struct explore_outcome *outcome, const char *path,
                             struct drd_error *e);
    void (*progress)(void *context); /* after each job, and five times a second; may be NULL */
    void *context;
};

/* Runs the jobs 0 to `count` - 1. They start in this order, and end in any order. With AGAIN_FOUND, the job that is
 * found last is the lowest that succeeds, however many run at a time. No job is running on return.
 * False on an error; `stop` and `deadline` are not errors. */
bool again_run(const struct again *a, size_t count, struct drd_error *e);

/* ---- origin.c: reruns of a stored run ---- */

/* As shrink_origin_read, but a recording is followed instead of being run from its command. */
bool again_origin_read(struct shrink_origin *o, const char *path, struct drd_error *e);
/* Reads only how the run was made. The run need not have failed, and `result` and `world` stay empty. */
bool again_facts_read(struct shrink_origin *o, const char *path, struct drd_error *e);
/* The setting points into the origin. */
struct explore_setting again_setting_of(const struct shrink_origin *o);

/* How a rerun differs from its origin. */
struct again_change {
    const struct plan *plan; /* replaces the origin's plan; may be NULL */
    const struct plan *more; /* steps to add; may be NULL */
    size_t without;          /* the step to leave out, from 1; 0: none */
    uint64_t fresh;          /* a new seed; 0: none */
    uint32_t process;        /* The new seed counts from this event on, and a recording is followed up to it. */
    uint64_t event;
    uint64_t from; /* If `process` is 0, the new seed counts from this simulated time on, in ns. */
};

struct again_job again_job_of(const struct shrink_origin *o, const struct again_change *c);

/* ---- other_release.c ---- */

/* If another release simulated the origin, this repeats it once. It fails unless the rerun has the origin's failure,
 * and the same calls up to `until`, which is a time of the origin's events. */
bool again_origin_confirm(const struct shrink_origin *o, uint64_t until, struct drd_error *e);

#endif
