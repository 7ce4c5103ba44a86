/* drd catch: shares a time limit among tests, searches each for a failure, and keeps one explained run per failure.
 *
 * The work is divided into jobs, each in a worker process (job.c). choice.c decides which job is next, and catch.c
 * adds the result of each job to the data below. */
#ifndef DRD_CATCH_CATCH_H
#define DRD_CATCH_CATCH_H

#include "explain/diagnostic.h"
#include "explore/search.h"
#include "record/schedule.h"
#include "runner/runner.h"

struct catch_tally {
    uint64_t runs, passes; /* runs that could be checked */
    double seconds;        /* real time, including that of other runs */
};

struct catch_test {
    const struct runner_test *runner;
    struct catch_tally simulated, recorded, native;
    uint64_t searched;   /* simulated runs in its journal, including those that could not be checked */
    uint64_t recordings; /* likewise */
    uint64_t world;      /* ns of simulated time */
    double slowest;      /* seconds, of the recordings that passed */
    double debt;         /* with faults: its seconds, less a discount for new states */
    bool lacks_cluster;  /* with faults: it has no nodes that faults could strike */
    enum project_lines project_lines;
    unsigned overruns;    /* jobs that were stopped before their first run had ended */
    bool skips_simulator; /* it is only recorded */
    bool is_busy, is_over;
    struct raft_seen raft_seen;
    size_t repeats; /* 1 + the index of another test's violation that it showed too; 0: none */
    char *note;     /* why a method does not work for it; NULL: no problem was seen */
};

/* A failure passes through these stages, and may skip some. */
enum catch_stage {
    CATCH_NATIVE,  /* Does the test always fail, even without DRD? */
    CATCH_CONTROL, /* Does the test always fail in the simulator? */
    CATCH_SUSPECT, /* It does, so the simulator may be the cause. The failure is put aside, and the test is recorded. */
    CATCH_WARNING, /* A broken rule did no harm. It waits while the search looks for a run in which it does. */
    CATCH_DROPPED, /* The warning is known, or has become a failure. */
    CATCH_SHRINK,
    CATCH_KEEP,
    CATCH_DONE,
};

/* A failure, or a warning. */
struct catch_failure {
    size_t test;
    enum catch_stage stage;
    struct triage_result result;
    uint64_t number; /* of the run, among those of its test */
    double seconds;  /* that its test had been searched */
    bool is_recorded, is_known, is_shrunk;
    bool is_warning;
    bool has_passed;       /* the test itself noticed nothing */
    bool is_constant;      /* the test failed in all native runs */
    bool is_suspect;       /* the test failed in all simulated runs, and in no other */
    struct refs_entry run; /* in the store from CATCH_DONE on */
    uint64_t bytes;
    struct diagnostic *diagnostic; /* NULL before CATCH_DONE; its title is "" if the run could not be read */
};

struct catch_options {
    char *const *command;         /* as typed */
    struct search_options search; /* what the searches of all tests share: known, holds, first, faults */
    uint64_t seconds;             /* 0: no limit */
    uint64_t runs;                /* of each test; 0: no limit */
    unsigned jobs;
    unsigned shard_index, shards;    /* from 0; no shards: all tests */
    bool are_flaky;                  /* the tests are known to have failed outside the simulator */
    const volatile int *stop;        /* becomes the number of a signal */
    void (*finish)(const char *run); /* makes a run self-contained; called in a worker */
    void (*found)(void *context, const struct catch_failure *f); /* at CATCH_DONE */
    void (*progress)(void *context);
    void *context;
};

struct catch
{
    struct catch_options options;
    const char *runner; /* as in struct runner_tests */
    struct catch_test *test;
    size_t tests;
    struct catch_failure *failure;
    size_t failures;
    char scratch[PATH_MAX];
    double seconds; /* since the search began */
    int stopped_by; /* the signal; 0: none */
};

static inline bool catch_has_faults(const struct catch *c)
{
    return c->options.search.setting.faults;
}

/* `tests` must outlive the catch. */
void catch_init(struct catch *c, const struct catch_options *o, const struct runner_tests *tests);
bool catch_run(struct catch *c, struct drd_error *e);
void catch_fini(struct catch *c);

/* ---- outcome.c ---- */

/* The worst comes first. */
enum catch_outcome {
    CATCH_ALWAYS_FAILS,
    CATCH_FAILED,
    CATCH_KNOWN,
    CATCH_SIMULATOR_ONLY,
    CATCH_NOT_CHECKED,
    CATCH_NOT_RUN,
    CATCH_PASSED,
    CATCH_OUTCOMES
};
extern const char *const catch_outcome_ids[CATCH_OUTCOMES];

enum catch_outcome catch_outcome(const struct catch *c, size_t test);
uint64_t catch_runs(const struct catch_test *t); /* simulated and recorded */
size_t catch_failed(const struct catch *c);      /* failures of any stage, without warnings */
size_t catch_new(const struct catch *c);         /* failures that were kept and are not known */
int catch_exit(const struct catch *c);

/* ---- text.c, formats.c: these only write to `out` ---- */

struct verdict_style;
void catch_text_start(const struct catch *c, FILE *out);
void catch_text_failure(const struct catch *c, const struct catch_failure *f, const struct verdict_style *style,
                        FILE *out);
void catch_text_end(const struct catch *c, size_t width, FILE *out);        /* `width` 0: lines are not wrapped */
char *catch_headline(const struct catch *c, const struct catch_failure *f); /* to be freed */

void catch_json(const struct catch *c, FILE *out); /* docs/schemas/catch.schema.json */
void catch_junit(const struct catch *c, FILE *out);
void catch_markdown(const struct catch *c, FILE *out);
void catch_github(const struct catch *c, FILE *out);

#endif
