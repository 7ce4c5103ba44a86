/* Runs of a test without DRD. */
#include "catch/job.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "catch/repetition.h"
#include "catch/target.h"
#include "runner/group.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/rates.h"

#define HANG_MARGIN 20 /* seconds */
#define SLICE_SECONDS 2
#define CONFIRM_SLOW_RUNS 5 /* instead of all, once they have taken CONFIRM_QUICK_SECONDS */
#define CONFIRM_QUICK_SECONDS 10

static void hang_add(const struct catch_test *t, struct catch_natives *to, struct trial hung, double slowest)
{
    char usual[48] = "under DRD";
    if (slowest > 0)
        snprintf(usual, sizeof usual, "within %.1f s", MAX(slowest, 0.1));
    snprintf(hung.symptom.text, sizeof hung.symptom.text, "it %s after %.0f s, although it passes %s",
             *hung.symptom.place ? "was still here" : "had not ended", hung.end.seconds, usual);
    hung.symptom.is_stopped = false; /* It was not merely slow. */
    tally_count(&to->failed, &hung.symptom, target_symptom(t));
}

void natives_add(struct catch_test *t, const struct catch_natives *more)
{
    struct catch_natives *to = &t->natives;
    tally_join(&to->failed, &more->failed);
    if (more->overruns && (!to->overruns || more->overrun.end.seconds < to->overrun.end.seconds))
        to->overrun = more->overrun;
    else if (!to->overruns && more->waited > 0) /* for the name of the hang */
        to->overrun = more->overrun;
    to->waited = MAX(to->waited, more->waited);
    to->is_overdue |= more->is_overdue;
    to->slowest = MAX(to->slowest, more->slowest);
    to->memory = MAX(to->memory, more->memory);
    to->overruns += more->overruns;
    to->passes_in_order += more->passes_in_order;
    to->is_over |= more->is_over;

    /* A quick pass shows that the runs which were stopped before it had hung. */
    const double enough = (double)repetition_timeout(to->slowest, HANG_MARGIN / 2) / 1000;
    if (to->overruns && t->native.passes && to->overrun.end.seconds >= enough) {
        for (; to->overruns; to->overruns--, t->native.runs++)
            hang_add(t, to, to->overrun, to->slowest);
    }
}

/* Counts the job's runs together with the earlier ones. */
static bool has_failed_often(const struct catch *c, const struct catch_failure *f, const struct job_result *r)
{
    const struct tally *failed = &r->natives.failed;
    uint64_t alike = catch_native_runs(c, f);
    for (const struct tally_kind *k = failed->kind; k < failed->kind + failed->kinds; k++)
        alike += catch_is_like_native(c, f, k) ? k->runs : 0;
    return catch_rate_is_high(alike, c->test[f->test].native.runs + r->tally.runs);
}

static bool wants_more(const struct catch *c, const struct job *job, const struct job_result *r, double elapsed)
{
    const struct catch_test *t = &c->test[job->test];
    if (r->tally.runs >= job->runs || elapsed >= (double)job->seconds)
        return false;
    if (job->kind == JOB_NATIVE) /* The first failure is recorded at once. */
        return elapsed < SLICE_SECONDS && (t->natives.failed.kinds || !r->natives.failed.kinds);
    if (job->kind == JOB_COMPARE && c->failure[job->failure].is_known) /* for its accepted rate */
        return true;
    if (job->kind == JOB_COMPARE)
        return elapsed < CATCH_COMPARE_SECONDS && !has_failed_often(c, &c->failure[job->failure], r);
    return !r->tally.passes && (elapsed < CONFIRM_QUICK_SECONDS || t->native.runs + r->tally.runs < CONFIRM_SLOW_RUNS);
}

static bool has_exceeded(const struct catch_test *t, const struct trial *stopped, unsigned margin)
{
    return catch_passes(t) && stopped->end.seconds >= catch_real_limit(t, margin);
}

/* No native run has passed so far. `is_cut_short`: the search has ended. */
static void stopped_take(const struct catch_test *t, const struct trial *stopped, bool is_cut_short,
                         struct job_result *out)
{
    if (has_exceeded(t, stopped, CATCH_HANG_MARGIN)) {
        out->tally.runs++;
        out->natives.is_over = true; /* Each further run would take as long. */
        hang_add(t, &out->natives, *stopped, 0);
        return;
    }
    out->natives.overruns += !is_cut_short;
    out->natives.overrun = *stopped;
    out->natives.waited = stopped->end.seconds;
    out->natives.is_overdue = has_exceeded(t, stopped, CATCH_OVERDUE_MARGIN);
}

/* False: no further run is to follow. */
static bool one_run(const struct catch_test *t, double patience, const volatile int *stop, struct job_result *out)
{
    const double slowest = MAX(t->natives.slowest, out->natives.slowest);
    const bool has_passed = t->native.passes || out->tally.passes;
    const double limit = has_passed ? (double)repetition_timeout(slowest, HANG_MARGIN) / 1000 : patience;
    struct trial trial;
    const bool has_started = trial_run(t->runner, limit, stop, &trial);
    const struct test_end end = trial.end;
    out->is_left_out = has_started && (end.ending == TEST_SKIPPED || end.ending == TEST_NOT_FOUND);
    if (!has_started || out->is_left_out) {
        out->end = end;
        out->natives.is_over = true;
        return false;
    }
    if (end.ending == TEST_STOPPED && !has_passed) {
        stopped_take(t, &trial, *stop, out);
        return false;
    }
    if (*stop)
        return false;

    out->tally.runs++;
    if (end.ending == TEST_PASSED) {
        out->tally.passes++;
        out->natives.slowest = MAX(slowest, end.seconds);
        return true;
    }
    if (end.ending == TEST_STOPPED)
        hang_add(t, &out->natives, trial, slowest);
    else
        tally_count(&out->natives.failed, &trial.symptom, target_symptom(t));
    return true;
}

static bool passes_with(const struct runner_test *t, const struct group_plan *plan, const char *scratch, double seconds,
                        const volatile int *stop)
{
    struct group_command command;
    struct native_result r;
    struct group_result result = {.ending = TEST_NOT_FOUND};
    const bool is_made = group_command_make(t, plan, scratch, &command);
    const struct native_command native = {.word = command.word.word,
                                          .directory = t->directory,
                                          .environment = command.environment.word,
                                          .seconds = seconds,
                                          .is_merged = true,
                                          .stop = stop};
    if (is_made && seconds > 0 && native_run(&native, &r, NULL)) {
        group_result_read(t, plan, scratch, &r, &result);
        native_result_fini(&r);
    }
    const bool has_passed = result.ending == TEST_PASSED;
    group_result_fini(&result);
    group_command_fini(&command);
    return has_passed;
}

/* DRD runs a test alone, but its runner promises an order. Returns how many runs in that order have proved that the
 * test needs it, or 0. */
static unsigned order_prove(const struct catch *c, size_t test, unsigned failures, double deadline,
                            const volatile int *stop)
{
    const struct runner_test *t = c->test[test].runner;
    const size_t subject = t->group ? group_find(t->group, t->name) : GROUP_NONE;
    if (subject == GROUP_NONE || !subject || failures < CONFIRM_SLOW_RUNS)
        return 0;

    char scratch[PATH_MAX];
    size_t *earlier = xcalloc(subject, sizeof *earlier);
    for (size_t i = 0; i < subject; i++)
        earlier[i] = i;
    job_path(c, test, "", scratch);
    const struct group_plan plan = {.other = earlier, .others = subject, .subject = subject};
    struct rates rates = {.with = {failures, failures}};
    while (rates_compare(rates) == RATES_OPEN && passes_with(t, &plan, scratch, deadline - monotonic_seconds(), stop))
        rates.without.runs++;
    free(earlier);
    return rates_compare(rates) == RATES_PROVED ? rates.without.runs : 0;
}

void natives_run(const struct catch *c, const struct job *job, const volatile int *stop, struct job_result *out)
{
    const struct catch_test *t = &c->test[job->test];
    const double began = monotonic_seconds();
    double elapsed = 0;
    while (one_run(t, (double)job->seconds - elapsed, stop, out)) {
        elapsed = monotonic_seconds() - began;
        if (!wants_more(c, job, out, elapsed))
            break;
    }

    out->natives.memory = trial_usage().bytes;

    const bool has_passed = t->native.passes || out->tally.passes;
    if (job->kind == JOB_CONFIRM && !has_passed && !t->target)
        out->natives.passes_in_order =
            order_prove(c, job->test, (unsigned)(t->native.runs + out->tally.runs), began + (double)job->seconds, stop);
}
