#include "launch/record_series.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catch/repetition.h"
#include "cli/cmd.h"
#include "guess/series.h"
#include "launch/keep_failure.h"
#include "launch/record_outcome.h"
#include "runner/gradle_whole.h"
#include "runner/output.h"
#include "store/fruitless.h"
#include "store/refs.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/temporary.h"
#include "util/term.h"
#include "util/text.h"
#include "util/workers.h"
#include "views/next.h"
#include "views/run_view.h"

#define HANG_MARGIN 10 /* seconds; it applies without --timeout */
#define WORKER_SECONDS (7 * 24 * 3600)

/* What a worker reports. */
struct outcome {
    bool is_checked;
    struct record_outcome run;
    double seconds;
    struct drd_error error;
};

struct job {
    uint64_t number;  /* from 0 */
    uint64_t timeout; /* ms */
    char run[PATH_MAX + 32], output[PATH_MAX + 32];
};

struct state {
    const struct record_series *series;
    struct workers *workers;
    struct job job[WORKERS_MOST];
    char scratch[PATH_MAX];
    uint64_t started, done, failures;
    uint64_t unchecked, left_out; /* The first includes the second. */
    char why_unchecked[sizeof((struct record_outcome *)NULL)->text];
    double slowest; /* seconds, of the runs that passed */
    bool has_passing;
    struct job first;              /* The run that becomes @: the first that failed, or else the first unchecked one. */
    struct record_outcome outcome; /* of that run; RUN_PASSED: there is none */
    struct progress bar;
    char progress[80];
};

/* ---- one run ---- */

static bool has_holds(const struct record_series *series, const struct job *job)
{
    return series->has_chaos && (job->number || series->is_seed_given);
}

/* Runs in a worker process. */
static void job_run(void *context, int place, void *result)
{
    const struct state *s = context;
    const struct job *job = &s->job[place];
    struct outcome *out = result;
    struct recorder_options o = s->series->recorder;
    struct recorder_result recorded = {0};
    o.output = job->run;
    o.timeout = job->timeout;
    o.keep_failures_only = false;
    if (has_holds(s->series, job))
        o.holds = repetition_holds(s->series->seed + job->number);
    const double began = monotonic_seconds();
    if (!repetition_record(&o, job->output, &recorded, &out->error))
        return;
    out->seconds = monotonic_seconds() - began;
    record_outcome_read(&out->run, job->run, recorded.exit_code);
    out->is_checked = true;
}

/* The first run goes alone: it tells how long the command takes, and builds what the others reuse. */
static bool jobs_start(struct state *s, struct drd_error *e)
{
    const struct record_series *series = s->series;
    while (s->started < series->runs && (s->done || !s->started) && workers_place(s->workers) >= 0) {
        const int place = workers_place(s->workers);
        struct job *job = &s->job[place];
        job->number = s->started++;
        job->timeout = series->recorder.timeout;
        if (!job->timeout && s->slowest > 0)
            job->timeout = repetition_timeout(s->slowest, HANG_MARGIN);
        snprintf(job->run, sizeof job->run, "%s/%d.run", s->scratch, place);
        snprintf(job->output, sizeof job->output, "%s/%d.output", s->scratch, place);
        unlink(job->run);
        if (!workers_start(s->workers, place, WORKER_SECONDS, job_run, s, e))
            return false;
    }
    return true;
}

static void output_print(const char *path)
{
    char buffer[8192];
    FILE *in = fopen(path, "re");
    for (size_t n; in && (n = fread(buffer, 1, sizeof buffer, in));)
        fwrite(buffer, 1, n, stdout);
    if (in)
        fclose(in);
    fflush(stdout);
}

/* Moves a run out of the scratch directory. It becomes the latest in the store, or gets the name that -o gave. */
static bool run_keep(const struct record_series *series, const char *run, struct drd_error *e)
{
    char kept[PATH_MAX];
    struct refs_entry entry;
    if (series->is_in_store && !refs_new(&entry, e))
        return false;
    text_copy(series->is_in_store ? entry.path : series->recorder.output, kept, PATH_MAX);
    if (!store_step_aside(kept, (char[PATH_MAX]){0}, e))
        return false;
    if (rename(run, kept))
        return error_set_errno(e, DRD_EXIT_FATAL, "cannot write %s", kept);
    run_view_finish(kept);
    if (series->packs)
        keep_self_contained(kept);
    return true;
}

/* The first failure stays in the scratch directory until the end, so that it is kept last. */
static bool failure_keep(struct state *s, const struct job *job, const struct record_outcome *o, struct drd_error *e)
{
    const bool has_first = s->outcome.outcome != RUN_PASSED;
    const bool is_first_failure = o->outcome == RUN_FAILED && s->outcome.outcome != RUN_FAILED;
    if (has_first && !is_first_failure)
        return run_keep(s->series, job->run, e);
    if (has_first && !run_keep(s->series, s->first.run, e))
        return false;

    s->first = *job;
    s->outcome = *o;
    snprintf(s->first.run, sizeof s->first.run, "%s/first.run", s->scratch);
    if (is_first_failure) {
        progress_finish(&s->bar);
        output_print(job->output);
        record_outcome_print(o);
    }
    return !rename(job->run, s->first.run) || error_set_errno(e, DRD_EXIT_FATAL, "cannot write %s", s->first.run);
}

static bool job_end(struct state *s, int place, struct drd_error *e)
{
    const struct job *job = &s->job[place];
    const struct outcome *out = workers_result(s->workers, place);
    if (!out->is_checked) {
        *e = out->error;
        return !e->exit_code && error_set(e, DRD_EXIT_CANNOT, "the recorder of run %" PRIu64 " died", job->number + 1);
    }

    const bool may_be_empty = !s->done || gradle_may_run(s->series->recorder.command); /* Gradle remembers a success. */
    if (may_be_empty && !output_check_tests_ran(job->run, s->series->recorder.command, e))
        return false;

    s->done++;
    s->failures += out->run.outcome == RUN_FAILED;
    if (out->run.outcome == RUN_UNCHECKED) {
        s->unchecked++;
        s->left_out += out->run.is_left_out;
        if (!out->run.is_left_out || !*s->why_unchecked)
            text_copy(out->run.text, s->why_unchecked, sizeof s->why_unchecked);
    }
    if (out->run.outcome != RUN_FAILED && out->seconds > s->slowest)
        s->slowest = out->seconds;
    if (out->run.outcome == RUN_PASSED && !s->has_passing && s->series->is_in_store)
        s->has_passing = repetition_keep_passing(job->run, (char[PATH_MAX]){0});
    return out->run.status == DRD_EXIT_OK || failure_keep(s, job, &out->run, e);
}

/* ---- all runs ---- */

static bool jobs_run(struct state *s, const volatile int *stop, struct drd_error *e)
{
    const struct record_series *series = s->series;
    while (s->done < series->runs && !(series->until_failure && s->failures) && !*stop) {
        struct worker_end end;
        if (!jobs_start(s, e))
            return false;
        const int place = workers_wait(s->workers, 200, &end);
        if (place >= 0 && !*stop && !job_end(s, place, e))
            return false;
        snprintf(s->progress, sizeof s->progress, "%" PRIu64 " run%s, %" PRIu64 " failed", s->done,
                 text_plural(s->done), s->failures);
        s->bar.what = s->progress;
        progress_step(&s->bar, s->done, series->runs);
    }
    return true;
}

static void repeat_print(const struct state *s)
{
    const struct record_series *series = s->series;
    if (!has_holds(series, &s->first))
        return;
    const uint64_t seed = series->seed + s->first.number;
    fprintf(stderr,
            "drd: run %" PRIu64 " delayed threads (%s holds); repeat the same delays with --chaos --seed %" PRIu64 "\n",
            s->first.number + 1, schedule_kind_name(schedule_kind_of(seed)), seed);
}

static void result_print(const struct state *s)
{
    const struct record_series *series = s->series;
    const char *plural = text_plural(s->done);
    char id[REFS_ID + 1];
    const char *name = series->is_in_store ? "@" : refs_name(series->recorder.output, id);
    if (s->unchecked) {
        fprintf(stderr, "drd: %" PRIu64 " of %" PRIu64 " run%s unchecked: ", s->unchecked, s->done, plural);
        text_plain(s->why_unchecked, stderr);
        fputc('\n', stderr);
    }
    if (s->outcome.outcome == RUN_PASSED) {
        fprintf(stderr, "drd: no failure in %" PRIu64 " run%s\n", s->done, plural);
        return;
    }
    if (s->outcome.outcome == RUN_UNCHECKED) {
        fputs("drd: DRD kept the unchecked runs; ", stderr);
        next_print(name, stderr);
        return;
    }
    if (s->outcome.status == DRD_EXIT_TIMEOUT && s->first.timeout && !series->recorder.timeout)
        fprintf(stderr,
                "drd: run %" PRIu64 " was stopped after %" PRIu64
                " s and counts as a hang; --timeout sets this limit\n",
                s->first.number + 1, s->first.timeout / 1000);
    repeat_print(s);
    fprintf(stderr, "drd: failed in %" PRIu64 " of %" PRIu64 " run%s; ", s->failures, s->done, plural);
    next_print(name, stderr);
}

static void scratch_remove(const struct state *s)
{
    for (size_t i = 0; i < WORKERS_MOST && *s->job[i].run; i++) {
        char journal[sizeof s->job[i].run + 16];
        snprintf(journal, sizeof journal, "%s-journal", s->job[i].run);
        unlink(journal);
        unlink(s->job[i].run);
        unlink(s->job[i].output);
    }
    unlink(s->first.run);
    rmdir(s->scratch);
}

/* The same rule as that of drd triage. */
static int series_exit(const struct state *s, bool is_interrupted)
{
    if (s->failures)
        return DRD_EXIT_DIFFERS;
    if (is_interrupted)
        return 128 + SIGINT;
    return s->unchecked > s->left_out ? DRD_EXIT_CANNOT : DRD_EXIT_OK;
}

int record_series_run(const struct record_series *series, struct drd_error *e)
{
    const char *output = series->recorder.output;
    const volatile int *stop = cmd_catch_stop();
    struct state *s = xcalloc(1, sizeof *s);
    s->series = series;
    s->outcome.outcome = RUN_PASSED;
    /* The directory is beside the run, for rename(2). */
    bool ok = temporary_tree_create_locked(output, s->scratch, NULL) ||
              error_set_errno(e, DRD_EXIT_FATAL, "cannot create a file in the directory of %s", output);
    guess_series_begin(temporary_directory());
    s->workers = ok ? workers_create(series->jobs, sizeof(struct outcome), e) : NULL;
    ok = s->workers && jobs_run(s, stop, e);
    progress_finish(&s->bar);
    workers_destroy(s->workers);
    guess_series_end();

    if (s->outcome.outcome != RUN_PASSED)
        ok = run_keep(series, s->first.run, ok ? e : NULL) && ok;
    else if (ok && series->is_in_store)
        fruitless_note();
    scratch_remove(s);
    if (ok)
        result_print(s);
    const int status = series_exit(s, *stop);
    free(s);
    return status;
}
