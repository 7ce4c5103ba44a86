/* A batch: many trials of one test in one simulated JVM. Its main class, drd.Trials, chooses the sleeps and reduces
 * the failures. Earlier trials may be to blame for a failure, so a batch only proposes plans for runs of their own.
 *
 * The JVM writes lines that begin with "DRD trials ":
 *
 *     trial FAILURE SEED SLEEP...      a trial of the search has ended; `rerun` for an experiment
 *     reduced FAILURE SEED SLEEP...    a proposal that needs each sleep; `found` for another proposal
 *     end DONE|SWEPT|WORN|UNSUITED
 *
 * FAILURE is "-", or KIND[@PLACE@PLACE]. SEED is that of a `random` step, and SLEEP is PLACE/FIRST/LAST/NS. */
#ifndef DRD_TRIALS_BATCH_H
#define DRD_TRIALS_BATCH_H

#include "runner/runner.h"
#include "simulate/plan.h"

#define BATCH_FAILURE 320 /* bytes of a failure's name */
#define BATCH_HANG "hang"
#define BATCH_EXIT "System.exit"
#define BATCH_KNOWN 16
#define BATCH_PROPOSALS 8

/* A failure that needs no further proposal, unless much shorter sleeps cause it. */
struct batch_known {
    char failure[BATCH_FAILURE];
    uint64_t ns;
};

struct batch_options {
    uint64_t seed;
    uint64_t runs;
    bool ends_if_swept;
    double slice;      /* real seconds after which no further trial of the search begins */
    double limit;      /* ... and after which the batch ends */
    uint64_t hang;     /* simulated seconds after which a trial has hung */
    uint64_t note_ns;  /* a failure that needs a long pause is wanted only if the pause is shorter; 0: any is */
    const char *check; /* the line at which a report says that the test failed; may be NULL */
    const struct batch_known *known;
    size_t knowns;
};

struct proposal {
    char failure[BATCH_FAILURE]; /* "": the trial passed */
    bool is_reduced;
    struct plan plan; /* a `random` step, and the sleeps */
};

/* The first different failures of trials. */
struct batch_failures {
    char name[BATCH_KNOWN][BATCH_FAILURE];
    size_t count;
};

struct batch {
    struct batch_failures failed;
    uint64_t trials, passes;
    bool is_unsuited;                          /* The test needs a JVM for each run. */
    bool is_swept;                             /* Many trials have found no place to try for the first time. */
    struct proposal proposal[BATCH_PROPOSALS]; /* the most important first */
    size_t proposals;
    struct proposal at_moment; /* the trial that was running then; its plan may be empty */
    bool has_moment;
};

bool batch_is_possible(const struct runner_test *test);
void batch_command(struct words *out, const struct runner_test *test, const struct batch_options *o);
/* `moment` is in ns since the run began; 0: none is wanted. False: the run cannot be read. */
bool batch_read(struct batch *b, const char *run, uint64_t moment);
/* Takes one line, without "DRD trials ". `is_moment`: no earlier trial has ended after the wanted moment. */
void batch_take(struct batch *b, char *line, bool is_moment);
void batch_fini(struct batch *b);

/* Whether the output of a run shows the exception and the lines of this failure. */
bool proposal_is_shown(const struct proposal *p, const char *output);
void batch_failures_add(struct batch_failures *all, const char *failure);
/* Such as "AssertionError" and "LogTest.java:40". The place may be "". */
void batch_failure_split(const char *failure, char kind[BATCH_FAILURE], char place[BATCH_FAILURE]);

#endif
