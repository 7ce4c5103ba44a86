/* One piece of work on one test. */
#ifndef DRD_CATCH_JOB_H
#define DRD_CATCH_JOB_H

#include "catch/catch.h"

#define CATCH_CONTROL_RUNS 8
#define CATCH_COMPARE_SECONDS 10 /* after which no further native run delays the weighing of a failure */
/* Margins for catch_real_limit, before a native run has passed. It may do work that DRD refuses, or wait for a disk. */
#define CATCH_OVERDUE_MARGIN 3
#define CATCH_HANG_MARGIN 60
#define CATCH_SWEEP_RUNS 96 /* simulated runs within which the random delays and the sweep make most of their finds */

/* The kinds from JOB_CONFIRM on work on a failure. */
enum job_kind {
    JOB_SIMULATE,
    JOB_BATCH,
    JOB_RECORD,
    JOB_OVERLOAD,
    JOB_NATIVE,
    JOB_STRESS,
    JOB_ORDER,
    JOB_CONFIRM,
    JOB_CONTROL,
    JOB_COMPARE,
    JOB_WEIGH,
    JOB_SHRINK,
    JOB_SHOW,
    JOB_KEEP,
    JOB_PATCH,
};

struct job {
    enum job_kind kind;
    size_t test;
    size_t failure;
    uint64_t runs;     /* to simulate, or to run natively */
    uint64_t seconds;  /* time limit */
    unsigned patience; /* seconds for one simulated run; 0: only the time limit applies */
    unsigned width;    /* runs at a time; 0: one that mostly waits, and so runs beside the --jobs */
    uint64_t slots;    /* a bit for each of the --jobs that it takes up */
    bool chases;       /* It records the test for a failure that has no run. */
    bool records;      /* JOB_SHRINK: it may really run the test */
    bool explains;     /* JOB_KEEP */
};

/* The result of the failure that a batch proposed. */
struct batch_result {
    bool is_unsuited, is_swept;
    struct batch_known proposed;
    struct batch_failures failed;
    double alone_seconds;
    bool was_tried, is_repeated, is_reduced;
};

/* Plain data in shared memory. */
struct job_result {
    bool is_done;
    volatile bool is_idle; /* The job only waits from now on, and needs no slot. */
    struct catch_tally tally;
    uint64_t unchecked;      /* runs */
    char error[CATCH_ERROR]; /* as in a test; may be "" */
    uint64_t world;
    uint64_t new_states;
    bool lacks_cluster;
    enum project_lines project_lines;
    struct raft_seen raft_seen;
    struct deeds deeds;
    bool polls_briefly;
    char busy_loop[SCHEDULE_PLACE];
    char unfinished[400]; /* as in struct search */
    size_t repeats;       /* as in a test */
    bool is_repeat_red;   /* the test failed in such a run */
    bool has_failure;     /* a new one or a new warning, whose run is at job_found_path */
    unsigned waiting;     /* as in struct catch_overload */
    uint64_t longest;     /* ns: the longest pause of that run; UINT64_MAX: not known */
    struct symptom symptom;
    enum symptom_match match;
    bool is_swept;
    bool may_patch;
    bool is_shrunk;
    bool is_left_out; /* The test skipped itself or was not found, as `end` says. */
    struct test_end end;
    struct catch_natives natives;
    struct catch_outputs known_outputs;
    struct batch_result trials;
    char unconfirmed[512];
    struct stress stress;
    struct order order;
    struct patch patch;
    struct defect_found defect;
    struct pause pause;
    struct triage_result result;
    char other_lines[CATCH_OTHER_LINES];
    char note[512]; /* why a run was not checked, or the job failed */
    struct diagnostic diagnostic;
};

/* The files of a test in the scratch directory. */
#define JOB_FOUND "found.run"
#define JOB_PASSED "passed.run"
void job_path(const struct catch *c, size_t test, const char *name, char out[PATH_MAX]);
void job_found_path(const struct catch *c, const struct job *job, char out[PATH_MAX]);

/* Notes the test's first error, and moves its run to the store. The run need not exist. */
void job_error_keep(const struct catch_test *t, const char *why, const char *run, struct job_result *out);
/* Fills the result of a job whose worker has crashed. */
void job_crash_note(const struct catch *c, const struct job *job, const struct worker_end *end, struct job_result *out);

void job_judge(const struct catch *c, const char *run, struct triage_result *out);
bool job_has_run_tests(const struct catch *c, const char *run, struct drd_error *e);

/* Runs in a worker. SIGTERM makes it end soon. */
void job_run(const struct catch *c, const struct job *job, struct job_result *out);

/* Seconds after which the runner would stop the test, if that is before DRD does; otherwise 0. */
uint64_t job_own_limit(const struct runner_test *test);

/* ---- batches.c ---- */

void batch_job_run(const struct catch *c, const struct job *job, const volatile int *stop, struct job_result *out);
void batch_job_take(struct catch_test *t, const struct job_result *r);

/* ---- novelty.c ---- */

/* Whether a run shows a new failure, or a new warning. The first function reads what tells that from the run into
 * `out`, and the second takes it from there. Both note in `out` that the run repeats another test's violation. */
bool novelty_read(const struct catch *c, size_t test, const char *path, const struct triage_result *run,
                  struct job_result *out);
bool novelty_check(const struct catch *c, size_t test, const struct triage_result *run, struct job_result *out);

/* ---- keeping.c ---- */

void keeping_show(const struct catch *c, const struct job *job, struct job_result *out);
void keeping_finish(const struct catch *c, const struct job *job, struct job_result *out);
bool failure_recurs(const struct catch_failure *f, const struct triage_result *rerun);

/* ---- natives.c ---- */

void natives_run(const struct catch *c, const struct job *job, const volatile int *stop, struct job_result *out);
void natives_add(struct catch_test *to, const struct catch_natives *more); /* after its tally */

/* ---- recordings.c ---- */

/* A run with an error stays at job_found_path. Only the caller knows whether it stopped the recording itself. */
void recording_run(const struct catch *c, const struct job *job, struct job_result *out);
void overload_run(const struct catch *c, const struct job *job, const volatile int *stop, struct job_result *out);

/* ---- ways.c ---- */

bool catch_has_run_like(const struct catch *c, size_t test, const struct tally_kind *native);
/* How many failures the test has shown without DRD, of which this way may still get a run. */
unsigned ways_lacking_runs(const struct catch *c, const struct catch_test *t, enum catch_way way);
/* Whether the way is still within its share halfway through a job of `cost` processor-seconds. */
bool way_is_due(const struct catch *c, const struct catch_test *t, enum catch_way way, double cost);
/* The real machine takes one job at a time. The way with the least use goes next. */
double way_machine_use(const struct catch *c, const struct catch_test *t, enum catch_way way);

/* ---- stages.c ---- */

/* `has_rival`: a recording or a native run of the test is due too. */
bool stress_is_due(const struct catch *c, size_t test, bool has_rival);
bool stress_mostly_waits(const struct catch_test *t);
struct stress_options stress_options_of(const struct catch *c, size_t test);
void stress_take(struct catch_target *target, const struct stress *round, double seconds);
bool overload_is_due(const struct catch *c, size_t test);
bool overload_has_failures(const struct catch_test *t); /* that its next job is to check */
bool overload_mostly_waits(const struct catch_test *t);
struct stress_options overload_options_of(const struct catch *c, size_t test);
bool order_is_due(const struct catch *c, size_t test);
uint64_t order_seconds(const struct catch *c, size_t test);

/* ---- results.c ---- */

bool results_take(struct catch *c, const struct job *job, struct job_result *r, struct drd_error *e);
/* Ends the search: adds the failures that only native runs showed, and drops the notes that add nothing. */
void results_close(struct catch *c);
/* Deletes the runs of dropped failures, and makes `@` name the top finding's run. */
void results_tidy_store(struct catch *c);

/* ---- choice.c ---- */

struct job_room {
    unsigned slots;   /* that are free */
    bool has_machine; /* no job uses the machine's real ports and files */
};

/* False: no job can start now. */
bool job_choose(const struct catch *c, const struct job_room *room, struct job *job);
bool job_is_search(const struct job *job);
bool job_is_real_search(const struct job *job); /* Simulations of its test may go on meanwhile. */
bool job_needs_machine(const struct job *job);
uint64_t catch_simulated_most(const struct catch *c, const struct catch_test *t); /* of --runs */

/* ---- ending.c ---- */

bool catch_is_out_of_time(const struct catch *c); /* or stopped */
double catch_seconds_after_search(const struct catch *c);
double catch_seconds_left(const struct catch *c);          /* with those after the search */
double catch_simulated_length(const struct catch_test *t); /* seconds; 0 unless all simulated runs have passed */
double catch_real_seconds(const struct catch_test *t);     /* of a run outside the simulator; 0: not known */
/* Seconds after which a real run has taken far longer than the runs that passed, plus `margin`. 0: none has passed. */
double catch_real_limit(const struct catch_test *t, unsigned margin);
/* Whether a failure that has no run is still worth a job of this way, even if the search is over. */
bool catch_chases(const struct catch *c, const struct catch_test *t, enum catch_way way);
bool catch_has_open_rank(const struct catch *c); /* Native runs may still show that a failure is frequent. */
bool job_is_needless(const struct catch *c, const struct job *job);
bool job_is_late(const struct catch *c, const struct job *job); /* It is to be stopped. */

#endif
