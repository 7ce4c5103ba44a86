/* drd verify: whether a change cured a failure.
 *
 * check.c builds the new code and takes it through the stages. The first stage is compare.c, which runs the new and the
 * old build (baseline.h) until the stopping rule (stopping.h) has an answer. The result is data, and report*.c turn it
 * into words. */
#ifndef DRD_VERIFY_VERIFY_H
#define DRD_VERIFY_VERIFY_H

#include "diagnose/pause.h"
#include "store/refs.h"
#include "verify/case.h"
#include "verify/programs.h"

#define VERIFY_RUNS 26
#define VERIFY_JVM_RUNS 6 /* A run of a JVM takes seconds. */

struct baseline;
struct verify_result;

struct verify_options {
    unsigned jobs;
    unsigned runs;       /* of each build; 0: as the stopping rule or the saved case says */
    bool is_saving;      /* The old build gets all the runs that a saved case needs. */
    uint64_t delay;      /* ns; 0: chosen by experiment */
    const char *scratch; /* an empty directory; absolute */
    const volatile int *stop;
    void (*progress)(void *context, const char *stage, uint64_t done, uint64_t total);
    /* Called once, when nothing can change the verdict. Further runs may add what verify_print_rest prints. */
    void (*settled)(void *context, const struct verify_result *r);
    void *context;
};

enum verify_verdict { VERIFY_CURED, VERIFY_FAILS, VERIFY_UNKNOWN, VERIFY_ERROR, VERIFY_VERDICTS };

/* Why passing runs do not show a cure. */
enum verify_doubt {
    DOUBT_NONE,
    DOUBT_GONE,         /* a delayed line is not in the new build */
    DOUBT_UNREACHED,    /* the delays, faults or overrides did not happen */
    DOUBT_RARE,         /* the old build failed too seldom */
    DOUBT_NO_OLD_BUILD, /* the old build could not be run again */
    DOUBT_OTHER,        /* most runs ended in another failure first */
    DOUBT_UNCHECKED,    /* the unchecked runs may hide the failure */
    DOUBT_BLIND,        /* DRD could not have seen the failure in most runs */
    DOUBT_UNMET,        /* the situation of the broken rule came up too seldom */
    DOUBT_BROKEN,       /* a node may still break that rule */
    DOUBT_RELEASE,      /* the case is from another release, and has a gap (enum case_gap) */
    DOUBTS
};

/* The failure would hide in the same way from a search, and under any other plan. */
static inline bool verify_doubt_hides(enum verify_doubt doubt)
{
    return doubt == DOUBT_UNCHECKED || doubt == DOUBT_BLIND;
}

static inline bool verify_doubt_is_of_rule(enum verify_doubt doubt)
{
    return doubt == DOUBT_UNMET || doubt == DOUBT_BROKEN;
}

/* Which runs showed that the test still fails. */
enum verify_stage { STAGE_REPEAT, STAGE_VISIT, STAGE_CLOCK, STAGE_SEED, STAGE_SEARCH, STAGES };

/* The check at which a run failed. */
struct verify_site {
    char place[SCHEDULE_PLACE]; /* FILE:LINE; "": not known */
    char message[256];          /* likewise */
};

struct verify_example {
    struct case_failure failure; /* no fingerprint: there is none */
    char story[520], shown[520]; /* for JSON, and with short names */
    struct verify_site site;
    bool has_test_passed;
    char run[REFS_ID + 1]; /* in the store; "" if it was not kept */
};

/* The search for another failure of the test, after a cure. */
struct verify_remains {
    unsigned runs;              /* 0: there was no search */
    unsigned stalls, unweighed; /* as in struct weak_check */
    struct verify_example example;
    struct pause pause;
};

/* What the new build did in the situation of the broken rule. All count runs. */
struct verify_cure {
    unsigned runs;                  /* in which DRD could have seen it */
    unsigned met;                   /* It came up in a state in which the old build failed, and was decided rightly. */
    unsigned near;                  /* the same in any state */
    unsigned broken;                /* A node broke the rule in it, or may have. */
    unsigned harmless;              /* the same in a state of the failure, but without harm */
    bool has_messages;              /* DRD read the messages of some run. */
    char unchanged[SCHEDULE_PLACE]; /* the line of the wrong decision, if it is known to be unchanged; else "" */
};

struct verify_result {
    char *name;                    /* of the run or file, as it was given */
    struct verify_case subject;    /* its lines are those of the new build, unless one is gone */
    bool is_foreign;               /* A run or a case from elsewhere chose the command. */
    bool has_moved;                /* The subject's directory stands for that of the run. */
    struct words environment;      /* NAME=value of the failed run; verify_check leaves the names that have changed */
    struct words variables;        /* NAME=value, for the new build alone */
    struct baseline *baseline;     /* NULL for a saved case, which has no site and no anchor for it */
    struct verify_site site;       /* of the failure, in the old build */
    struct anchor site_anchor;     /* no place: the line has none */
    char site_now[SCHEDULE_PLACE]; /* the same line in the new build; "": not found */
    enum verify_verdict verdict;
    enum verify_verdict own; /* of the case's own failure alone */
    enum verify_doubt doubt;
    enum verify_stage stage;
    unsigned runs, failed;
    unsigned passes;         /* runs with new seeds that got past the failure's check */
    unsigned shortened;      /* those of them that the plan has ended */
    unsigned unchecked;      /* further runs of the new build, which neither passed nor failed */
    char why_unchecked[400]; /* the last of them */
    unsigned blind;          /* runs that are no passes, because DRD could not have seen the failure in them */
    char why_blind[400];     /* the last of them */
    unsigned reached;        /* runs in which all delays, faults and overrides happened */
    unsigned others;         /* runs with a failure that the old build had too; they are not in `failed` */
    unsigned nearby;         /* further runs with the delay at other visits, other times of day, or new seeds */
    unsigned searched;
    struct place_move *move; /* of each delayed line */
    size_t moves;
    uint64_t survives; /* ns: the longest delay with which the new build passed; 0: not known */
    struct verify_example failure, other;
    struct verify_example harmless; /* another broken rule, which does not count */
    struct verify_cure cure;
    struct verify_remains remains;
    struct drd_error error; /* of VERIFY_ERROR */
    double seconds;
};

/* Begins `r->subject` with the failure and the command of a run. It runs nothing. */
bool verify_baseline(struct verify_result *r, const char *run, const struct verify_options *o, struct drd_error *e);
/* Builds and runs `r->subject`, and fills the rest of `r`. */
bool verify_check(struct verify_result *r, const struct verify_options *o, struct drd_error *e);
unsigned verify_runs(const struct verify_case *c, const struct verify_options *o); /* where no rule chooses them */
struct verify_site verify_site_of(const struct triage_result *failure);
bool verify_is_old_failure(const struct verify_result *r, const struct case_failure *f, const struct verify_site *site);
void verify_result_fini(struct verify_result *r);

/* ---- report.c, report_data.c ---- */

extern const char *const verify_verdict_ids[VERIFY_VERDICTS];
size_t verify_count(const struct verify_result *r, size_t count, enum verify_verdict verdict);
int verify_exit(const struct verify_result *r, size_t count);
const char *verify_title(const struct verify_result *r);
unsigned verify_whole_passes(const struct verify_result *r);
/* The simulated ns after which the shortened passes ended; 0: there were none. */
uint64_t verify_shortened_ns(const struct verify_result *r);
/* The highest failure rate that may remain after a cure, rounded up. */
unsigned verify_remaining_percent(const struct verify_result *r);
#define VERIFY_COUNTS 128
void verify_counts(const struct verify_result *r, char out[VERIFY_COUNTS]); /* of both builds, so far */
void verify_print_interrupted(const struct verify_result *r, FILE *out);
void verify_print(const struct verify_result *r, bool color, FILE *out); /* up to the verdict */
void verify_print_rest(const struct verify_result *r, FILE *out);
void verify_print_sum(const struct verify_result *r, size_t count, FILE *out);
void verify_json(const struct verify_result *r, size_t count, FILE *out); /* docs/schemas/verify.schema.json */
void verify_junit(const struct verify_result *r, size_t count, FILE *out);

#endif
