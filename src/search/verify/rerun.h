/* Variants of a case, run on one build and counted. */
#ifndef DRD_VERIFY_RERUN_H
#define DRD_VERIFY_RERUN_H

#include "explore/explore.h"
#include "verify/verify.h"

struct reruns {
    const struct verify_case *subject;
    const struct verify_options *options;
    struct explore_setting setting;
    struct explore_pool *pool;
    const char *stage; /* for the progress bar */
    /* Sees each judged run while its file exists. May be NULL. */
    bool (*see)(void *context, const struct explore_outcome *outcome, const char *path, struct drd_error *e);
    void *context;
};

struct variant {
    unsigned number;   /* 0: the failure's own seed */
    uint64_t delay;    /* ns for the longest delay; 0: as in the plan */
    int visits;        /* added to the visit of the longest sleep */
    int64_t clock;     /* ns added to the time of day */
    bool is_undelayed; /* without the delays, and with a generous limit */
};

struct tally {
    unsigned runs;    /* that were judged */
    unsigned same;    /* failed as the case did */
    unsigned other;   /* failed in one of the case's other ways */
    unsigned unknown; /* failed in yet another way */
    unsigned reached; /* all delays, faults and overrides happened */
    unsigned unplaced, unjudged;
    char why[400]; /* the last run was not judged */
};

static inline unsigned tally_failed(const struct tally *t)
{
    return t->same + t->unknown;
}

enum rerun_end { RERUN_ALL, RERUN_UNTIL_SAME, RERUN_UNTIL_FAILURE };

/* The caller has set the subject, the options and the setting. */
bool reruns_open(struct reruns *r, struct drd_error *e);
void reruns_close(struct reruns *r);

/* These functions add to the tally. An interruption is an error. */
bool reruns_run(struct reruns *r, const struct variant *v, size_t count, enum rerun_end end, struct tally *t,
                struct drd_error *e);
/* Runs the variants `first` to `last` - 1 with a delay. */
bool reruns_range(struct reruns *r, unsigned first, unsigned last, uint64_t delay, enum rerun_end end, struct tally *t,
                  struct drd_error *e);
/* Narrows the interval between a delay that the first `variants` survive and one that they do not, to about 25%. */
bool reruns_bisect(struct reruns *r, unsigned variants, uint64_t *survives, uint64_t *fails, struct drd_error *e);

/* The failure of a run. Its fingerprint is "" if the run passed, or only broke a rule that is not the case's. */
struct case_failure rerun_failure(const struct verify_case *c, const struct triage_result *result);

#endif
