/* drd catch: shares a time limit among tests, searches each for failures, ranks them, and explains the top ones.
 *
 * The work is divided into jobs, each in a worker process (job.c). choice.c decides which job is next, and results.c
 * adds the result of each job to the data below. Ranks and outcomes follow from that data alone. */
#ifndef DRD_CATCH_CATCH_H
#define DRD_CATCH_CATCH_H

#include "conclude/defect.h"
#include "diagnose/pause.h"
#include "explore/search.h"
#include "native/stress.h"
#include "native/trial.h"
#include "order/order.h"
#include "patch/patch.h"
#include "record/schedule.h"
#include "runner/ending.h"
#include "runner/runner.h"
#include "screen/diagnostic.h"
#include "trials/batch.h"

#define CATCH_NATIVE_RUNS 10 /* that give a rate */
#define CATCH_SCREENS 3
#define CATCH_OUTPUTS 16
#define CATCH_ERROR 600 /* bytes */
#define CATCH_OTHER_LINES (TRIAGE_FAILURES * 100)

enum catch_way {
    WAY_SIMULATED,
    WAY_RECORDED,
    WAY_OVERLOADED, /* recorded, with many copies on one processor */
    WAY_NATIVE,
    CATCH_WAYS
};

/* The runs of one way. */
struct catch_tally {
    uint64_t runs, passes; /* runs that could be checked */
    double seconds;        /* real time, including that of other runs */
    double processor;      /* seconds, likewise */
};

/* What recordings under overload have shown, besides their tally. DRD checks only those that fail. */
struct catch_overload {
    unsigned rounds;
    unsigned waiting; /* failed runs that are still to be checked */
    bool is_over;     /* The test cannot run that way. */
};

/* What runs without DRD have shown, besides their tally. */
struct catch_natives {
    struct tally failed;
    double slowest;           /* seconds, of those that passed */
    uint64_t memory;          /* bytes, of the largest process */
    unsigned overruns;        /* runs that were stopped before any had passed */
    struct trial overrun;     /* the shortest of them */
    double waited;            /* seconds of the longest run that was stopped before any had passed, for any reason */
    bool is_overdue;          /* Such a run took far longer than the passing runs under DRD. */
    bool is_over;             /* The test cannot be started, skips itself, or has only hung. */
    unsigned passes_in_order; /* It always failed alone, and passed so often after the earlier tests of its process. */
};

/* The outputs of runs whose failures are known. A native run with such an output shows that failure too, even if the
 * failure is named after something that only DRD sees. */
struct catch_outputs {
    struct catch_output {
        char run[TRIAGE_FINGERPRINT], output[SYMPTOM_FINGERPRINT];
    } item[CATCH_OUTPUTS];
    size_t count;
};

/* What the batches of a JVM test have shown. Their trials count as simulated runs. */
struct catch_trials {
    bool are_possible;
    bool is_swept;
    unsigned batches;
    unsigned lost;        /* batches that ended without a trial */
    uint64_t note_ns;     /* the shortest long pause that has failed the test; 0: none has */
    double alone_seconds; /* that a run in a JVM of its own takes; 0: not known */
    struct batch_known known[BATCH_KNOWN];
    unsigned refutals[BATCH_KNOWN]; /* batches whose proposals for that failure did not fail alone */
    size_t knowns;
    struct batch_failures failed;
};

struct catch_test {
    const struct runner_test *runner;
    struct catch_tally simulated, recorded, overloaded, native;
    struct catch_overload overload;
    struct catch_natives natives;
    struct catch_outputs known_outputs;
    struct catch_trials trials;
    char unconfirmed[512];       /* the words of go_batch_unconfirmed */
    struct catch_target *target; /* NULL: the test is from no report */
    uint64_t searched;           /* simulated runs in its journal, including those that could not be checked */
    uint64_t recordings;         /* likewise */
    uint64_t world;              /* ns of simulated time */
    double slowest;              /* seconds, of the recordings that passed */
    double debt;                 /* with faults: its seconds, less a discount for new states */
    bool lacks_cluster;          /* with faults: it has no nodes that faults could strike */
    enum project_lines project_lines;
    unsigned overruns;    /* jobs that were stopped before their first run had ended */
    unsigned chases;      /* recordings and rounds of overload for a failure that had no run */
    bool skips_simulator; /* it is only recorded */
    bool is_left_out;     /* It skipped itself under DRD. */
    bool is_skipped;      /* without DRD too; `note` says why */
    bool is_excluded;     /* It cannot run; `note` says why. */
    bool is_repeat_red;   /* It failed in a run that `repeats` a violation. */
    bool is_swept;        /* as in a search */
    bool is_busy;         /* A job on the real machine does not count, unless it works on a failure. */
    bool is_over;
    bool is_answered; /* It is over, because the catch stops at its first failure. */
    double checking;  /* seconds in which its failures were confirmed and weighed */
    struct raft_seen raft_seen;
    struct deeds deeds;
    bool polls_briefly;
    char busy_loop[SCHEDULE_PLACE];
    bool is_announced; /* `seen` was called */
    size_t repeats;    /* 1 + the index of another test's violation that it showed too; 0: none */
    char *error;       /* the first reason why it cannot pass, such as a crash of DRD; NULL: there is none */
    char *note;        /* why a method does not work for it; NULL: no problem was seen */
};

/* A failure passes through these stages, and may skip some. */
enum catch_stage {
    CATCH_CONFIRM, /* Does the test always fail, even without DRD? */
    CATCH_CONTROL, /* Does the test always fail in the simulator? */
    CATCH_COMPARE, /* Does the test fail in this way without DRD too? */
    CATCH_WEIGH,   /* Is it a defect of the product, and how long a pause does it need? */
    CATCH_RANKED,  /* It waits while the search goes on, and is then shrunk. */
    CATCH_DROPPED, /* Another finding says the same, or more. */
    CATCH_SHOW,    /* It is printed at once, and never shrunk, because its screen names events of its run. */
    CATCH_KEEP,
    CATCH_PATCH, /* Does a sleep in the source fail it without DRD? */
    CATCH_DONE,
};

/* A failure, or a warning. */
struct catch_failure {
    size_t test;
    enum catch_stage stage;
    struct triage_result result;
    char found_as[TRIAGE_FINGERPRINT];   /* Shrinking may change the fingerprint of a recording. */
    char other_lines[CATCH_OTHER_LINES]; /* accepting_others_list of its run */
    struct symptom symptom;
    enum symptom_match match; /* with the failure that the report shows */
    struct patch patch;
    struct defect_found defect;
    struct pause pause;
    unsigned weighings;
    unsigned batches;   /* of its test, when it was found */
    uint64_t number;    /* of the run, among those of its test */
    double seconds;     /* that its test had been searched */
    enum catch_way way; /* of its run, when it was found */
    bool is_known, is_weighed, is_shrunk;
    bool is_reduced;               /* A batch has found that it needs each of its sleeps. */
    bool is_warning;               /* It is a harmless rule, or a possible violation. */
    bool is_in_job;                /* A job works on it, so only that job may change its stage. */
    bool is_native;                /* Only runs without DRD showed it, so it has no run, and its result only a name. */
    bool needs_others;             /* It is native, and the order of its test's target names them. */
    bool has_passed;               /* the test itself noticed nothing */
    bool is_suspect;               /* the test failed in all simulated runs, and in no other */
    bool has_screen;               /* once it has a diagnostic */
    bool is_reported;              /* `found` was called */
    struct refs_entry run;         /* in the store */
    uint64_t bytes;                /* 0 until the run is packed */
    struct diagnostic *diagnostic; /* NULL until it is shown or kept; its title is "" if the run was not explained */
};

struct catch_seen;

struct catch_options {
    char *const *command;         /* as typed */
    struct search_options search; /* what the searches of all tests share: known, holds, first, faults */
    uint64_t seconds;             /* 0: no limit */
    uint64_t runs;                /* of each test; 0: no limit */
    unsigned jobs;
    unsigned shard_index, shards; /* from 0; no shards: all tests */
    bool are_flaky;               /* the tests are known to have failed outside the simulator */
    const struct symptom *logged; /* by a server of the service (target_log.h); may be NULL */
    bool is_strict;               /* notes set the exit status too */
    bool stops_at_first;          /* The user has set no limit, so one failure of a single test is enough. */
    const volatile int *stop;     /* becomes the number of a signal */
    void (*finish)(const char *run, bool has_stacks); /* makes a run self-contained; called in a worker */
    void (*seen)(void *context, size_t test, const struct catch_seen *seen); /* a test's first failure, at once */
    void (*found)(void *context, const struct catch_failure *f);             /* once for each */
    void (*examine)(void *context, const struct catch_failure *f, uint64_t seconds); /* before its experiments */
    void (*progress)(void *context);
    void *context;
};

struct catch
{
    struct catch_options options;
    const char *runner; /* as in struct runner_tests */
    struct catch_test *test;
    size_t tests;
    struct runner_test *unselected; /* the failed tests that the command does not select; names are borrowed */
    struct catch_failure *failure;
    size_t failures;
    char scratch[PATH_MAX];
    uint64_t began;      /* ns since 1970 */
    double seconds;      /* since the search began */
    int stopped_by;      /* the signal; 0: none */
    bool lacks_overload; /* The machine forbids it, and some test could have used it. */
    bool is_ending;      /* No rank changes any more. */
};

static inline bool catch_has_faults(const struct catch *c)
{
    return c->options.search.setting.faults;
}

static inline bool catch_is_recorded(const struct catch_failure *f)
{
    return f->way != WAY_SIMULATED;
}

static inline bool catch_is_of_service(const struct catch *c)
{
    return c->options.search.is_service;
}

/* `tests` must outlive the catch. */
void catch_init(struct catch *c, const struct catch_options *o, const struct runner_tests *tests);
bool catch_run(struct catch *c, struct drd_error *e);
void catch_fini(struct catch *c);

/* ---- rank.c ---- */

/* Why a finding matters. The most important comes first. */
enum catch_reason {
    REASON_VIOLATION,
    REASON_CRASH,
    REASON_DATA_RACE,
    REASON_HANG,
    REASON_FAULTS, /* Injected faults led to it. */
    REASON_ORDER,
    REASON_NATIVE,
    REASON_TEST_DATA_RACE,
    REASON_NO_PAUSE,
    REASON_SHORT_PAUSE,
    REASON_POSSIBLE,
    REASON_RULE,
    REASON_UNWEIGHED,
    REASON_LONG_PAUSE,
    REASON_ONLY_UNDER_DRD, /* no finding, unless the test is known to be flaky */
    REASONS
};

#define CATCH_RANK_NOTE 4

struct catch_reason_row {
    const char *id;
    unsigned rank;
};
extern const struct catch_reason_row catch_reasons[REASONS];

enum catch_reason catch_reason(const struct catch *c, const struct catch_failure *f);
unsigned catch_rank(const struct catch *c, const struct catch_failure *f);
bool catch_is_constant(const struct catch *c,
                       const struct catch_failure *f); /* The test never passed, even natively. */
bool catch_is_like_native(const struct catch *c, const struct catch_failure *f, const struct tally_kind *native);
uint64_t catch_native_runs(const struct catch *c, const struct catch_failure *f); /* that failed like it */
/* Whether a long pause, or DRD itself, may be its only cause. The same check may then also fail for a better reason. */
bool catch_may_be_stall(const struct catch *c, const struct catch_failure *f);
bool catch_fails_natively(const struct catch *c, const struct catch_failure *f);
/* Whether so many failures in so many native runs show that a failure is frequent. */
bool catch_rate_is_high(uint64_t failed, uint64_t runs);
/* It often fails natively too, but not always. Its run is enough to work with, so it gets no experiments. */
bool catch_is_frequent(const struct catch *c, const struct catch_failure *f);
bool catch_is_possible(const struct catch_failure *f); /* It is a possible violation, so its test is unchecked. */
bool catch_is_finding(const struct catch *c, const struct catch_failure *f); /* It has a line in the table. */
bool catch_counts(const struct catch *c, const struct catch_failure *f);     /* It sets the exit status. */
bool catch_is_before(const struct catch *c, const struct catch_failure *a, const struct catch_failure *b);
bool catch_is_top(const struct catch *c, const struct catch_failure *f); /* It gets experiments and a screen. */
/* Lists the findings that are done, the most important first. The list ends with NULL, and is to be freed. */
const struct catch_failure **catch_findings(const struct catch *c);

/* ---- known_outputs.c ---- */

void known_outputs_add(struct catch_outputs *all, const char *run, const char *output);
/* `run` is the fingerprint of a known failure; NULL: any. */
bool known_outputs_have(const struct catch_outputs *all, const char *run, const struct symptom *native);
bool catch_lists_native(const struct catch *c, const struct symptom *native); /* in --known, by its own name */

/* ---- seen.c ---- */

struct catch_seen {
    char place[BATCH_FAILURE]; /* may be "" */
    char text[512];
    bool has_lines; /* as in catch_has_lines */
};

struct catch_seen_list {
    struct catch_seen *item; /* to be freed */
    size_t count;
};

struct catch_seen catch_seen_of(const struct catch_failure *f);
struct catch_seen catch_seen_of_symptom(const struct symptom *s);
struct catch_seen_list catch_seen_list(const struct catch *c, size_t test); /* once for each line */
void catch_seen_print(const struct catch_seen *seen, FILE *out);            /* the rest of a line */

/* ---- outcome.c ---- */

/* The worst comes first. */
enum catch_outcome {
    CATCH_ALWAYS_FAILS,
    CATCH_FAILED,
    CATCH_KNOWN,
    CATCH_SIMULATOR_ONLY,
    CATCH_NOT_CHECKED,
    CATCH_NOT_RUN,
    CATCH_SKIPPED,
    CATCH_PASSED,
    CATCH_OUTCOMES
};
extern const char *const catch_outcome_ids[CATCH_OUTCOMES];

enum catch_outcome catch_outcome(const struct catch *c, size_t test);
uint64_t catch_runs(const struct catch_test *t);         /* simulated and recorded */
uint64_t catch_passes(const struct catch_test *t);       /* of those */
uint64_t catch_unchecked(const struct catch_test *t);    /* further runs */
size_t catch_failed(const struct catch *c);              /* tests */
size_t catch_new(const struct catch *c);                 /* findings that are done and set the exit status */
bool catch_lacks_native_end(const struct catch_test *t); /* It passed under DRD; native runs began, and none ended. */
bool catch_has_error(const struct catch *c);             /* in any test */
int catch_exit(const struct catch *c);

/* ---- text.c, table.c, formats.c: these only write to `out` ---- */

struct verdict_style;
void catch_text_start(const struct catch *c, FILE *out);
void catch_text_name(const struct catch *c, size_t test, FILE *out);
void catch_text_rate(const struct catch *c, const struct catch_failure *f, FILE *out); /* It failed without DRD. */
/* Whether the failure is printed by itself. A note has only its rows at the end. */
bool catch_has_lines(const struct catch *c, const struct catch_failure *f);
void catch_text_failure(const struct catch *c, const struct catch_failure *f, bool has_screen,
                        const struct verdict_style *style, FILE *out);
/* `width` 0: lines are not wrapped. `rows`: the most tests that are named for one outcome. */
void catch_text_tests(const struct catch *c, size_t width, size_t rows, FILE *out);
void catch_text_table(const struct catch *c, size_t width, FILE *out);
void catch_text_end(const struct catch *c, size_t width, size_t rows, FILE *out); /* both */
char *catch_finding_words(const struct catch *c, const struct catch_failure *f);  /* to be freed */

void catch_json(const struct catch *c, FILE *out); /* docs/schemas/catch.schema.json */
void catch_junit(const struct catch *c, FILE *out);
void catch_markdown(const struct catch *c, FILE *out);
void catch_github(const struct catch *c, FILE *out);

#endif
