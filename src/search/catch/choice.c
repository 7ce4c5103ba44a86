/* Which job is next. Failures come first. Otherwise the test that has had the least time gets a slice. */
#include "catch/job.h"

#define SLICE_SECONDS 5
#define PATIENCE_LEAST 30  /* seconds for a run, however many tests share the time */
#define PATIENCE_SHARES 4  /* a run may take this many times its test's share */
#define PATIENCE_MOST 900  /* without a time limit */
#define SIMULATED_FIRST 24 /* runs before the first recording */
#define RECORDED_PART 4    /* recordings get a quarter of the runs and of the time */
#define WARNING_SHARES 3   /* of the time, for a test with a warning */
#define CHECK_SECONDS 60
#define CHECK_HANG_SECONDS 15
#define SHRINK_LEAST 30 /* seconds */
#define SHRINK_UNLIMITED 600
#define SHRINK_RUNS_LEAST 10
#define VIOLATION_SHRINK_PART 12 /* of the time limit */
#define FAULTS_SHRINK_PART 8     /* of the time limit, for each failure: the search goes on after it */

static double least(double a, double b)
{
    return a < b ? a : b;
}

static double most(double a, double b)
{
    return a > b ? a : b;
}

bool job_is_search(const struct job *job)
{
    return job->kind == JOB_SIMULATE || job->kind == JOB_RECORD;
}

/* A runner starts the tests of a suite one after the other, so they may all use the same port. */
bool job_needs_machine(const struct job *job)
{
    return job->kind == JOB_RECORD || job->kind == JOB_NATIVE;
}

bool catch_is_out_of_time(const struct catch *c)
{
    return c->stopped_by || (c->options.seconds && c->seconds >= (double)c->options.seconds);
}

/* ---- failures ---- */

static bool is_any_test_left(const struct catch *c)
{
    for (size_t i = 0; i < c->tests; i++)
        if (!c->test[i].is_over)
            return true;
    return false;
}

/* A failure's cause is worth half of the remaining time. Failures may be examined for a quarter of the time limit after
 * the search has ended. */
static double seconds_to_examine(const struct catch *c)
{
    if (c->stopped_by)
        return 0;
    if (!c->options.seconds)
        return SHRINK_UNLIMITED;

    const double left = (double)c->options.seconds - c->seconds;
    const double extra = most((double)c->options.seconds / 4, SHRINK_LEAST);
    if (catch_has_faults(c))
        return least(most((double)c->options.seconds / FAULTS_SHRINK_PART, SHRINK_LEAST), left + extra);
    return is_any_test_left(c) ? least(most(extra, left / 2), left + extra) : left + extra;
}

/* The run of a violation shows its cause already. So it is shrunk only if that takes little from the search. */
static double seconds_to_shrink(const struct catch *c, const struct catch_failure *f)
{
    if (f->result.kind != TRIAGE_VIOLATION || catch_has_faults(c))
        return seconds_to_examine(c);
    const double share = c->options.seconds ? (double)c->options.seconds / VIOLATION_SHRINK_PART : SHRINK_LEAST;
    const bool is_worthwhile = SHRINK_RUNS_LEAST * f->seconds / (double)f->number < share;
    return is_worthwhile ? least(share, seconds_to_examine(c)) : 0;
}

static struct job failure_job(const struct catch *c, size_t index)
{
    const struct catch_failure *f = &c->failure[index];
    const double seconds = f->stage == CATCH_SHRINK ? seconds_to_shrink(c, f) : seconds_to_examine(c);
    struct job job = {.kind = JOB_KEEP, .test = f->test, .failure = index, .seconds = PATIENCE_MOST};
    if (f->stage == CATCH_KEEP || seconds < 1)
        return job;

    job.seconds = (uint64_t)least(seconds, CHECK_SECONDS);
    if (f->stage == CATCH_SHRINK) {
        job.kind = JOB_SHRINK;
        job.seconds = (uint64_t)seconds;
    } else if (f->stage == CATCH_CONTROL) {
        job.kind = JOB_CONTROL;
        job.runs = CATCH_CONTROL_RUNS - 1;
    } else {
        job.kind = JOB_NATIVE;
        if (f->result.kind == TRIAGE_HANG)
            job.seconds = (uint64_t)least(seconds, CHECK_HANG_SECONDS);
    }
    return job;
}

/* ---- the search ---- */

static uint64_t simulated_most(const struct catch *c)
{
    const uint64_t runs = c->options.runs;
    if (catch_has_faults(c))
        return runs;
    if (runs < RECORDED_PART)
        return runs > 1 ? runs - 1 : runs;
    return runs - runs / RECORDED_PART;
}

static bool has_simulated_all(const struct catch *c, const struct catch_test *t)
{
    return t->skips_simulator || (c->options.runs && t->searched >= simulated_most(c));
}

static bool is_recording_due(const struct catch *c, const struct catch_test *t)
{
    if (catch_has_faults(c)) /* Only the simulator injects them. */
        return false;
    if (has_simulated_all(c, t))
        return true;
    if (t->overruns && !t->simulated.runs) /* The test may be too slow in the simulator. */
        return t->recorded.seconds < t->simulated.seconds;

    const bool is_behind = t->recordings * (RECORDED_PART - 1) < t->searched &&
                           t->recorded.seconds * (RECORDED_PART - 1) < t->simulated.seconds;
    if (t->searched < SIMULATED_FIRST || !is_behind)
        return false;
    /* A recording really waits where the simulator skips time, so it may cost more than all runs so far. */
    const double waits = (double)t->world / 1e9 / (double)t->searched;
    return t->recordings || waits < t->simulated.seconds;
}

static bool has_warning(const struct catch *c, const struct catch_test *t)
{
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->stage == CATCH_WARNING && &c->test[f->test] == t)
            return true;
    }
    return false;
}

/* A test in which a node broke a rule is close to a failure. Its search goes on from that moment (explore/steer.c). */
static double seconds_of(const struct catch *c, const struct catch_test *t)
{
    const double seconds = catch_has_faults(c) ? t->debt : t->simulated.seconds + t->recorded.seconds;
    return has_warning(c, t) ? seconds / WARNING_SHARES : seconds;
}

/* Slices start with one run and double, so that every test has run before any runs often. */
static uint64_t slice_runs(const struct catch *c, const struct catch_test *t, unsigned width)
{
    if (!t->searched)
        return 1;
    const double fitting = SLICE_SECONDS * (double)t->searched / most(t->simulated.seconds, 1e-3);
    double runs = most(least((double)t->searched, fitting * width), width);
    if (c->options.runs)
        runs = least(runs, (double)(simulated_most(c) - t->searched));
    return (uint64_t)runs;
}

static uint64_t patience_of(const struct catch *c, const struct catch_test *t)
{
    if (!c->options.seconds)
        return PATIENCE_MOST;
    const double share = (double)c->options.seconds * c->options.jobs / (double)c->tests;
    return (uint64_t)most(PATIENCE_LEAST, PATIENCE_SHARES * share) << (t->overruns < 16 ? t->overruns : 16);
}

static bool search_choose(const struct catch *c, const struct job_room *room, struct job *job)
{
    const struct catch_test *best = NULL;
    bool records = false;
    for (const struct catch_test *t = c->test; t < c->test + c->tests; t++) {
        if (t->is_over || t->is_busy || (best && seconds_of(c, t) >= seconds_of(c, best)))
            continue;
        if (!room->has_machine && has_simulated_all(c, t))
            continue;
        best = t;
        records = room->has_machine && is_recording_due(c, t);
    }
    if (best)
        *job = (struct job){.kind = records ? JOB_RECORD : JOB_SIMULATE,
                            .test = (size_t)(best - c->test),
                            .seconds = patience_of(c, best)};
    return best != NULL;
}

/* ---- both ---- */

static bool failure_choose(const struct catch *c, const struct job_room *room, struct job *job)
{
    for (size_t i = 0; i < c->failures; i++) {
        const struct catch_failure *f = &c->failure[i];
        const bool is_put_aside = f->stage == CATCH_SUSPECT || f->stage == CATCH_WARNING || f->stage == CATCH_DROPPED;
        if (is_put_aside || f->stage == CATCH_DONE || c->test[f->test].is_busy)
            continue;
        *job = failure_job(c, i);
        if (room->has_machine || !job_needs_machine(job))
            return true;
    }
    return false;
}

/* With fewer tests than jobs, a test gets several. */
static unsigned width_of(const struct catch *c, const struct job_room *room, const struct job *job)
{
    size_t active = 0;
    for (size_t i = 0; i < c->tests; i++)
        active += !c->test[i].is_over || c->test[i].is_busy || i == job->test;
    if (job->kind != JOB_SIMULATE && job->kind != JOB_SHRINK)
        return 1;
    return (unsigned)least(most(1, (double)c->options.jobs / (double)active), room->slots);
}

bool job_choose(const struct catch *c, const struct job_room *room, struct job *job)
{
    if (!room->slots)
        return false;
    if (!failure_choose(c, room, job) && (catch_is_out_of_time(c) || !search_choose(c, room, job)))
        return false;
    job->width = width_of(c, room, job);
    if (job->kind == JOB_SIMULATE)
        job->runs = slice_runs(c, &c->test[job->test], job->width);
    return true;
}
