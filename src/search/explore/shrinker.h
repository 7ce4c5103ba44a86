/* What the stages of drd shrink share: the smallest plan so far, and trials of others. Only for shrink*.c. */
#ifndef DRD_EXPLORE_SHRINKER_H
#define DRD_EXPLORE_SHRINKER_H

#include "explore/ddmin.h"
#include "explore/shrink.h"
#include "util/map.h"
#include "util/rates.h"

#define MILLISECOND_NS 1000000u
#define SECOND_NS 1000000000u
#define SHRINK_LATE 32 /* parts of the time before the failure */

/* What makes a run that ends with the same fingerprint a success. */
enum shrink_goal {
    GOAL_SAME,  /* nothing else */
    GOAL_FAILS, /* nothing else either, and a trial that passed is not repeated */
    GOAL_STEPS, /* its plan is the smaller one: it may have a little more events, since chance falls otherwise */
    GOAL_EVENTS /* clearly fewer events */
};

/* A plan on trial. */
struct trial {
    struct plan plan;
    char **command; /* NULL: as before; owned */
    uint64_t key;   /* of plan and command */
};

struct shrinker {
    const struct shrink_origin *from;
    const struct shrink_options *o;
    struct explore_setting setting; /* the one given, with a limit */
    const char *path;               /* of the best run so far */
    struct explore_pool *pool;
    struct plan best;               /* without an end: see `cut` */
    char **command;
    struct explore_outcome outcome; /* of the best */
    uint64_t events;                /* of the best, as `size_of` has it */
    bool cut;                       /* what comes after the failure is left out: every trial ends some time after it */
    enum shrink_goal goal;
    uint64_t tries, known;          /* runs; trials that need none, since they were tried before */
    struct map failed_trials;  /* by their keys */
    size_t late;                    /* parts of the time in which messages are late as chance will have it */
    double begun;
    unsigned patience;              /* seconds for a trial: a simulation can be busy for ever at one moment of its time */
    const struct explore_outcome *last; /* of the run that ended last; valid until the next one starts */
    const char *last_path;
    bool is_lean;                   /* It is a JVM without faults, so only its delays are reduced. */
    bool has_workload;              /* shrink_workload reduces its faults */
    bool is_spent;                  /* ... and has run out of trials */
    struct shrink_fault *remaining;
    size_t remainings;
    struct rate remaining_rate;
    struct drd_error *e;
    bool failed;
    size_t passed; /* trials in which nothing failed */
    bool is_proved; /* The run passed without each delay of the best plan. */
};

/* ---- shrink_trial.c ---- */
/* The index of the first that succeeds; it becomes the best. `count`: none. All are freed. */
size_t trials_run(struct shrinker *s, struct trial *trial, size_t count);
/* Runs a plan that does not become the best, and sets `last` and `last_path`. False: it did not run to its end. */
bool trial_aside(struct shrinker *s, const struct plan *plan);
bool shrinker_over(const struct shrinker *s);
uint64_t shrinker_size(const struct shrinker *s, const struct explore_outcome *out);
char **command_copy(char *const *command);

/* Delta debugging over whatever a plan can be made of. The base is the best plan when it begins. */
struct selection {
    struct shrinker *s;
    struct plan base;
    size_t count; /* elements */
    /* The plan with these elements, into an empty one. */
    void (*build)(struct selection *x, const bool *kept, struct plan *out);
    void *data;
};
size_t selection_run(struct selection *x); /* how many elements are left */

/* ---- stages; each leaves the best as small as it can ---- */
void shrink_faults(struct shrinker *s);     /* shrink_steps.c: each with what undoes it */
bool step_is_fault(const struct plan_step *step);
bool shrink_undoes(const struct fault *end, const struct fault *begin);
void shrink_singly(struct shrinker *s);     /* each by itself, then the nodes it names */
void shrink_steps(struct shrinker *s, bool (*of)(const struct plan_step *));
void shrink_terms(struct shrinker *s);      /* shrink_time.c */
void shrink_gaps(struct shrinker *s);
size_t shrink_late(struct shrinker *s);     /* in how many parts of the time messages have to be late */
bool shrink_tail(struct shrinker *s);       /* end the run soon after the failure; false: it does not fail so */
bool step_has_moment(const struct plan_step *step);
bool count_is_there(char **command, const char *name); /* shrink_requests.c */
void shrink_count(struct shrinker *s);
size_t shrink_rests(struct shrinker *s);    /* clients that do nothing now and then; how many runs have clients at all */
void shrink_rest_times(struct shrinker *s);  /* ... and not so long */
size_t shrink_holds_count(struct shrinker *s); /* shrink_holds.c */
void shrink_holds(struct shrinker *s);
void shrink_holds_conclude(struct shrinker *s); /* notes in the best run what its holds are needed for */
void shrink_delays(struct shrinker *s, bool (*of)(const struct plan_step *));

/* ---- shrink_workload.c: in place of those stages, for a run with the lines of docs/service.md ---- */
bool shrink_has_workload(const struct shrink_origin *from);
bool shrink_is_costly(const struct shrink_origin *from); /* too much so for further stages */
void shrink_workload_prepare(struct shrinker *s);        /* switches off the checks that trials do not need */
void shrink_workload(struct shrinker *s);
void shrink_workload_conclude(struct shrinker *s); /* notes in the best run which faults it needs */

#endif
