/* Runs of a test without DRD. */
#include "catch/job.h"

#include <stdio.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "catch/repetition.h"
#include "util/monotonic.h"
#include "util/text.h"

#define HANG_MARGIN 20 /* seconds */
#define SLICE_SECONDS 2
#define CONFIRM_SLOW_RUNS 5 /* instead of all, once they have taken CONFIRM_QUICK_SECONDS */
#define CONFIRM_QUICK_SECONDS 10

static void failure_add(struct catch_natives *to, const struct test_end *end)
{
    for (size_t i = 0; i < to->failures; i++) {
        if (text_is(to->failure[i].place, end->place))
            return;
    }
    if (to->failures < CATCH_NATIVE_ENDS)
        to->failure[to->failures++] = *end;
}

static void hang_add(struct catch_natives *to, struct test_end end, double slowest)
{
    end.is_timeout = true;
    snprintf(end.text, sizeof end.text, "it %s after %.0f s, although it passes within %.1f s",
             *end.place ? "was still here" : "had not ended", end.seconds, MAX(slowest, 0.1));
    failure_add(to, &end);
}

void natives_add(struct catch_test *t, const struct catch_natives *more)
{
    struct catch_natives *to = &t->natives;
    for (size_t i = 0; i < more->failures; i++)
        failure_add(to, &more->failure[i]);
    if (more->overruns && (!to->overruns || more->overrun.seconds < to->overrun.seconds))
        to->overrun = more->overrun;
    to->slowest = MAX(to->slowest, more->slowest);
    to->processor += more->processor;
    to->overruns += more->overruns;
    to->is_over |= more->is_over;

    /* A quick pass shows that the runs which were stopped before it had hung. */
    const double enough = (double)repetition_timeout(to->slowest, HANG_MARGIN / 2) / 1000;
    if (to->overruns && t->native.passes && to->overrun.seconds >= enough) {
        hang_add(to, to->overrun, to->slowest);
        t->native.runs += to->overruns;
        to->overruns = 0;
    }
}

static bool wants_more(const struct catch_test *t, const struct job *job, const struct job_result *r, double elapsed)
{
    if (r->tally.runs >= job->runs || elapsed >= (double)job->seconds)
        return false;
    if (job->kind == JOB_NATIVE)
        return elapsed < SLICE_SECONDS;
    return !r->tally.passes && (elapsed < CONFIRM_QUICK_SECONDS || t->native.runs + r->tally.runs < CONFIRM_SLOW_RUNS);
}

/* False: no further run is to follow. */
static bool one_run(const struct catch_test *t, double patience, const volatile int *stop, struct job_result *out)
{
    const double slowest = MAX(t->natives.slowest, out->natives.slowest);
    const bool has_passed = t->native.passes || out->tally.passes;
    const double limit = has_passed ? (double)repetition_timeout(slowest, HANG_MARGIN) / 1000 : patience;
    struct test_end end = {0};
    const bool has_started = runner_test_run(t->runner, limit, stop, &end, NULL);
    out->is_left_out = has_started && (end.ending == TEST_SKIPPED || end.ending == TEST_NOT_FOUND);
    if (!has_started || out->is_left_out) {
        out->end = end;
        out->natives.is_over = true;
        return false;
    }
    if (*stop)
        return false;
    if (end.ending == TEST_STOPPED && !has_passed) {
        out->natives.overruns++;
        out->natives.overrun = end;
        return false;
    }

    out->tally.runs++;
    if (end.ending == TEST_PASSED) {
        out->tally.passes++;
        out->natives.slowest = MAX(slowest, end.seconds);
        return true;
    }
    if (end.ending == TEST_STOPPED)
        hang_add(&out->natives, end, slowest);
    else
        failure_add(&out->natives, &end);
    return true;
}

void natives_run(const struct catch *c, const struct job *job, const volatile int *stop, struct job_result *out)
{
    const struct catch_test *t = &c->test[job->test];
    const double began = monotonic_seconds();
    double elapsed = 0;
    while (one_run(t, (double)job->seconds - elapsed, stop, out)) {
        elapsed = monotonic_seconds() - began;
        if (!wants_more(t, job, out, elapsed))
            break;
    }

    struct rusage used = {0};
    getrusage(RUSAGE_CHILDREN, &used);
    out->natives.processor = (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
                             (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
}
