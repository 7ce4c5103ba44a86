/* A case: all that is needed to provoke one failure in any build. It is made from a run (verify/baseline.h), and can be
 * saved as a few lines of text (docs/dev/searching.md). */
#ifndef DRD_VERIFY_CASE_H
#define DRD_VERIFY_CASE_H

#include <stdio.h>

#include "runner/words.h"
#include "simulate/plan.h"
#include "triage/triage.h"
#include "util/version.h"
#include "verify/anchor.h"

#define CASE_SUFFIX ".verify"
#define CASE_RUNS_MOST 10000
#define CASE_DELAY_MOST UINT64_C(3600000000000) /* ns */

/* What differs between the runs of a case. The first run always has the failure's own seed. */
enum case_variation {
    VARY_SEED,
    VARY_SCHEDULE, /* the order of threads and messages; random numbers stay */
    VARIATIONS
};
extern const char *const case_variation_names[VARIATIONS];

/* A failure as triage names it. */
struct case_failure {
    enum triage_kind kind;
    char fingerprint[TRIAGE_FINGERPRINT];
    char title[256];
};

/* Why the passes of a case from another release may be due to the simulator, and not to the change. */
enum case_gap {
    CASE_GAP_NONE,
    CASE_GAP_EVENTS,    /* It names events by their numbers. */
    CASE_GAP_DRAWN,     /* A seed chooses its delays or faults. */
    CASE_GAP_SITUATION, /* It lacks the situation of its broken rule. */
    CASE_GAP_RANDOM,    /* The failure needed the random numbers of one seed. */
    CASE_GAP_TRIGGER,   /* It has no fault, delay or situation. */
    CASE_GAPS
};

struct verify_case {
    bool is_of_other_release;
    char release[VERSION_SIZE];   /* that one; "": 0.3.0 or earlier */
    char test[160];               /* as its runner calls it; "" if it has no name */
    char select[160], suite[256]; /* the only test of the failing run, as in struct runner_test; "": it had several */
    char rule_test[64];           /* as raft_seen.test. It is not saved. */
    struct case_failure failure;
    struct raft_reach need;     /* A run that reaches less could not have shown the failure, and is no pass. */
    struct case_failure *other; /* that the old build had too */
    size_t others;
    struct words command;
    char directory[PATH_MAX];
    uint64_t seed;
    uint64_t recovery; /* as explore_setting.recovery */
    char *watch;       /* the setting of --watch-state (trace/watch.h); NULL: the runs are not watched */
    struct plan plan;
    enum case_variation variation;
    bool varies_clock;     /* New seeds also start at another fraction of a second. It is not saved. */
    bool needs_clock;      /* the old build passed at another fraction of a second */
    struct anchor *anchor; /* of the plan's lines; a line has several if files share a name */
    size_t anchors;
    unsigned runs, failed; /* of the old build; 0 runs: it could not be run again */
    unsigned right;        /* those of its runs that met the situation of `need`, and decided rightly */
    uint64_t survived;     /* ns: the longest delay with which the old build passed; 0: none */
};

void case_fini(struct verify_case *c);
/* Copies the plan, with its seed, its anchors, its variation and the delay that the old build survived. */
void case_conditions_set(struct verify_case *to, const struct verify_case *from);
void case_others_set(struct verify_case *to, const struct verify_case *from);
enum case_gap case_gap_of(const struct verify_case *c);

struct case_failure case_failure_make(enum triage_kind kind, const char *fingerprint, const char *title);
bool case_failure_is_of_rule(const struct case_failure *f); /* A broken rule of Raft names it. */
/* Raft names the failure, whichever check notices it. */
bool case_failure_is_of_raft(const struct case_failure *f);
/* What DRD had to see for this failure. A test finds its own failures without that. */
struct raft_reach case_need_of(const struct triage_result *failure);
bool case_is_same(const struct verify_case *c, const struct case_failure *f);
bool case_is_other(const struct verify_case *c, const struct case_failure *f);
/* Whether a run shows only a broken rule without harm, and that in another test than the case's. */
bool case_is_beside(const struct verify_case *c, const struct triage_result *result);
/* A JVM gets fewer runs, and no experiments that the verdict does not need. */
bool case_is_of_jvm(const struct verify_case *c);
/* Whether the old build failed so often that as many passing runs are no accident. It decides where the
 * number of runs is given: by --runs, or by a saved case. */
bool case_is_reliable(const struct verify_case *c);

/* ---- case_file.c ---- */

/* The error names the line. `c` must be finished in any case. */
bool case_parse(struct verify_case *c, const char *text, struct drd_error *e);
void case_print(const struct verify_case *c, FILE *out);

/* Whether the path has the suffix or the first line of a saved case. */
bool case_is_file(const char *path);
/* Whether the user or the project has chosen the file's command: DRD saved the file here, or git has it as it is. */
bool case_is_own(const char *path);
/* The file has the case's directory relative to its own. */
bool case_load(struct verify_case *c, const char *path, struct drd_error *e);
bool case_print_for(const struct verify_case *c, const char *path, FILE *out, struct drd_error *e);

#endif
