/* drd shrink: the smallest plan found that still makes a run end with the same failure (recurrence.h). */
#ifndef DRD_EXPLORE_SHRINK_H
#define DRD_EXPLORE_SHRINK_H

#include "explore/explore.h"
#include "simulate/plan.h"

/* What a run followed from: its facts. */
struct shrink_origin {
    uint64_t seed;
    struct plan plan;
    char **command;          /* owned, closed by NULL */
    char path[PATH_MAX];     /* of the run, absolute */
    char directory[PATH_MAX];
    char environment[PATH_MAX]; /* the run that has its environment: itself; "": it does not say */
    char recording[PATH_MAX]; /* not simulated, but recorded: this run; else "" */
    char *model;             /* text, NULL: none */
    uint64_t recovery;       /* as explore_setting.recovery */
    uint64_t limit;          /* seconds of --limit, if that ended the run; else 0 */
    struct triage_result result;
    uint64_t world;          /* ns that passed in it */
    bool is_recorded;        /* It has a command, but no seed and no plan: see diagnose_reduce. */
    bool is_overdue;         /* A limit of simulated time ended it. */
    bool is_jvm;             /* Its busiest process is a JVM, so each rerun takes seconds. */
    bool has_lowered;        /* The step `settings low` met a library's settings. */
    bool is_of_other_release; /* It was simulated by another build of DRD. */
    bool is_foreign;         /* the file is a copy or a download */
};

struct shrink_stage {
    const char *name;        /* "faults" */
    const char *unit;        /* of what it counts: " ms"; "" */
    size_t before, after;
    uint64_t events_before, events_after, tries;
};

struct shrink_size {
    uint64_t events, messages, faults; /* records of all processes; messages of Raft sent before the failure; faults planned */
};

struct shrink_options {
    struct explore_setting setting;
    unsigned jobs;
    uint64_t seconds;        /* 0: no limit */
    uint64_t repeat_seconds; /* to repeat a recording in the simulator; at most `seconds`. 0: as that */
    bool only_delays;        /* Only the holds and sleeps are reduced, and nothing is found out about them. */
    bool is_fresh;           /* The origin was just made, so a JVM need not show that it fails again. */
    const char *count;       /* the word of the command before the number of requests, NULL: none */
    const char *scratch;     /* directory for runs on trial */
    const volatile int *stop;
    void (*stage)(void *context, const struct shrink_stage *s); /* one is over */
    void (*trial)(void *context, uint64_t tries, size_t steps); /* now and then */
    void (*parts)(void *context, const char *where); /* run again, the run is another, and fails as the first did; may be NULL */
    void *context;
};

/* A fault that is left of a workload's run. */
struct shrink_fault {
    uint64_t at; /* ns since the run began */
    struct fault fault;
    unsigned reruns; /* without it and its repair, in which the failure did not recur; 0: it was not tested */
    bool is_needed;  /* These reruns are enough to say so. */
};

struct shrink_result {
    uint64_t seed;
    struct plan plan;        /* owned */
    char **command;          /* owned; the origin's, with another number where `count` is asked for */
    struct shrink_size before, after;
    uint64_t steps_before, tries, known; /* `known`: trials that needed no run, since they had been tried */
    char parting[400];       /* where the run, run again as it was, parts from the first; "": it does not */
    double seconds;
    struct shrink_fault *remaining; /* owned; only for a workload */
    size_t remainings;
    bool is_spent;           /* It stopped at its budget of runs. */
    bool is_final;           /* Experiments for a flaky test would take too long, or do not apply to servers. */
    bool stopped;            /* it could have gone on */
};

bool shrink_origin_read(struct shrink_origin *o, const char *path, struct drd_error *e);
/* Does its environment have such a number? */
bool shrink_origin_counts(const struct shrink_origin *o, const char *name);
void shrink_origin_fini(struct shrink_origin *o);
/* The run that is left goes to `path`, which does not exist. False: also where the run does not come out again (125). */
bool shrink(const struct shrink_origin *from, const struct shrink_options *o, const char *path, struct shrink_result *r,
            struct drd_error *e);
/* The `limit` step after which a command has hung, if a run of it took so many ns. */
struct plan_step shrink_limit(uint64_t length);
void shrink_result_fini(struct shrink_result *r);

#endif
