/* Variants of a case, run on one build and counted. */
#ifndef DRD_VERIFY_RERUN_H
#define DRD_VERIFY_RERUN_H

#include "explore/shrink.h"
#include "verify/verify.h"

struct variant {
    unsigned number;   /* 0: the failure's own seed */
    uint64_t delay;    /* ns for the longest delay; 0: as in the plan */
    int visits;        /* added to the visit of the longest sleep */
    int64_t clock;     /* ns added to the time of day */
    bool is_undelayed; /* without the delays, and with a generous limit */
};

/* A run that was judged. */
struct rerun {
    const struct variant *variant;
    const struct explore_outcome *outcome;
    struct case_failure failure; /* as rerun_failure gives it */
    const char *path;
    bool is_shortened; /* The plan has ended it. */
};

struct runner_test;
struct tally;

struct reruns {
    const struct verify_case *subject;
    const struct shrink_origin *origin; /* the failed run; NULL for a saved case */
    bool allows_unchecked;              /* It is no error if no run can be judged. */
    bool ignores_end;                   /* The runs are whole, although the plan has an end. */
    const struct runner_test *test;     /* of the new build; NULL for the old one */
    bool is_foreign;                    /* A run from elsewhere has chosen the command of that test. */
    char *const *needed; /* base names; a run that fails without such a file is unchecked. May be NULL. */
    const struct verify_options *options;
    struct explore_setting setting;
    const char *stage; /* for the progress bar */
    /* Sees each judged run while its file exists. May be NULL. */
    bool (*see)(void *context, const struct rerun *run, struct drd_error *e);
    void (*count)(void *context, const struct tally *t); /* is called after each run; may be NULL */
    void *context;

    unsigned made; /* runs so far */
    bool has_judged;
    unsigned spoiled;      /* runs that were cut off or damaged, or may have the failure. No passes outweigh them. */
    char why_spoiled[400]; /* the last of them */
    struct explore_pool *pool;
    struct explore_setting pooled; /* the setting with its shortcuts */
};

struct tally {
    unsigned runs;    /* that were judged */
    unsigned same;    /* failed as the case did */
    unsigned other;   /* failed in one of the case's other ways */
    unsigned unknown; /* failed in yet another way */
    unsigned reached; /* all delays, faults and overrides happened */
    unsigned blind;   /* had no failure, but could not have shown that of the case */
    unsigned unplaced, unjudged;
    char why[400]; /* the last run was not judged */
};

static inline unsigned tally_failed(const struct tally *t)
{
    return t->same + t->unknown;
}

static inline unsigned tally_ended(const struct tally *t)
{
    return t->runs + t->unplaced + t->unjudged;
}

enum rerun_end {
    RERUN_ALL,
    RERUN_UNTIL_SAME,    /* Later variants that have begun are cancelled. */
    RERUN_UNTIL_FAILURE, /* likewise */
    RERUN_UNTIL_UNKNOWN, /* They are finished. */
};

/* Ends the pool, which the next run makes again. */
void reruns_close(struct reruns *r);

/* These functions add to the tally. An interruption is an error. */
bool reruns_run(struct reruns *r, const struct variant *v, size_t count, enum rerun_end end, struct tally *t,
                struct drd_error *e);
/* Runs the variants `first` to `last` - 1 with a delay. */
bool reruns_range(struct reruns *r, unsigned first, unsigned last, uint64_t delay, enum rerun_end end, struct tally *t,
                  struct drd_error *e);
/* Narrows the interval between a delay that the first `variants` survive and one that they do not, to about 25%.
 * It begins no step once `made` has reached `until`. */
bool reruns_bisect(struct reruns *r, unsigned variants, unsigned until, uint64_t *survives, uint64_t *fails,
                   struct drd_error *e);

/* The first fault or delay of the plan that did not happen in the run, or NULL. The result is to be freed. */
char *rerun_unmet_line(const struct plan *p, const char *path);
/* Whether DRD could have seen the case's failure in a run with this result. */
bool rerun_could_show(const struct verify_case *c, const struct triage_result *result);
/* The failure of a run. Its fingerprint is "" if the run passed, or only broke a rule that is not the case's. */
struct case_failure rerun_failure(const struct verify_case *c, const struct triage_result *result);

#endif
