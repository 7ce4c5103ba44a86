/* When the search ends, and when a running job is stopped. */
#include "catch/job.h"

#include <sys/param.h>

#include "catch/repetition.h"

#define CHASES_MOST 12  /* for the failures without a run of a test whose search is over */
#define BRIEF_SECONDS 3 /* A real run of this length may end by itself when nobody needs it any more. */
#define JVM_START_SECONDS 2
#define EXAMINE_LEAST 30 /* seconds after the search */
#define EXAMINE_UNLIMITED 300

bool catch_is_out_of_time(const struct catch *c)
{
    return c->stopped_by || (c->options.seconds && c->seconds >= (double)c->options.seconds);
}

double catch_simulated_length(const struct catch_test *t)
{
    return t->searched && t->simulated.passes == t->searched ? (double)t->world / 1e9 / (double)t->searched : 0;
}

double catch_real_seconds(const struct catch_test *t)
{
    if (t->native.runs)
        return t->native.passes ? t->natives.slowest : t->native.seconds / (double)t->native.runs;
    return t->simulated.runs ? (double)t->world / 1e9 / (double)t->simulated.runs : t->slowest;
}

/* A real run has the waits that the simulator skips, and the work that it does. A trial lacks the start of its JVM. */
double catch_real_limit(const struct catch_test *t, unsigned margin)
{
    if (!catch_passes(t) && !t->native.passes)
        return 0;
    const double runs = (double)t->searched;
    const double simulated = t->simulated.passes ? ((double)t->world / 1e9 + t->simulated.seconds) / runs : 0;
    const double start = t->trials.batches ? MAX(t->trials.alone_seconds, JVM_START_SECONDS) : 0;
    return (double)repetition_timeout(MAX(simulated + start, MAX(t->slowest, t->natives.slowest)), margin) / 1000;
}

/* Failures may be examined for a quarter of the time limit after the search has ended. */
double catch_seconds_after_search(const struct catch *c)
{
    return MAX((double)c->options.seconds / 4, EXAMINE_LEAST);
}

double catch_seconds_left(const struct catch *c)
{
    if (c->stopped_by)
        return 0;
    if (!c->options.seconds)
        return EXAMINE_UNLIMITED;
    return MAX(0, (double)c->options.seconds - c->seconds + catch_seconds_after_search(c));
}

bool catch_chases(const struct catch *c, const struct catch_test *t, enum catch_way way)
{
    const double end = (double)c->options.seconds + catch_seconds_after_search(c) / 2;
    const bool has_time = !c->stopped_by && (!c->options.seconds || c->seconds + catch_real_seconds(t) < end);
    return has_time && !c->is_ending && !t->is_answered && t->chases < CHASES_MOST && ways_lacking_runs(c, t, way);
}

bool catch_has_open_rank(const struct catch *c)
{
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->stage != CATCH_DROPPED && !f->is_reported && !f->is_warning && !catch_is_frequent(c, f))
            return true;
    }
    return false;
}

static bool awaits_screen(const struct catch *c, size_t test)
{
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->test == test && f->stage == CATCH_SHOW)
            return true;
    }
    return false;
}

/* The search for a failure that is already there would only make the user wait. */
bool job_is_needless(const struct catch *c, const struct job *job)
{
    const struct catch_test *t = &c->test[job->test];
    const bool is_brief = catch_real_seconds(t) < BRIEF_SECONDS;
    switch (job->kind) {
    case JOB_SHRINK: return catch_is_frequent(c, &c->failure[job->failure]) && !job->records;
    case JOB_SIMULATE: return t->is_answered || awaits_screen(c, job->test);
    case JOB_STRESS: return t->is_answered;
    case JOB_OVERLOAD: return t->is_answered || (t->is_over && !job->chases && !overload_has_failures(t));
    case JOB_RECORD: return t->is_over && !is_brief && (t->is_answered || !job->chases);
    case JOB_NATIVE: return t->is_answered && !is_brief && !catch_has_open_rank(c);
    default: return false;
    }
}

/* A run that is killed cannot remove its files. So a real run may end by itself, if its test is known to be short. */
bool job_is_late(const struct catch *c, const struct job *job)
{
    const struct catch_test *t = &c->test[job->test];
    if (c->stopped_by)
        return job->kind != JOB_KEEP && job->kind != JOB_SHOW && job->seconds;
    if (job_is_needless(c, job))
        return true;
    if (!job_is_search(job) || !catch_is_out_of_time(c))
        return false;

    const double grace = catch_seconds_after_search(c) / 2;
    if (job->kind == JOB_BATCH) /* A batch that is stopped reports nothing. */
        return c->seconds >= (double)c->options.seconds + 2 * grace;
    const double length = t->native.passes ? t->natives.slowest : catch_simulated_length(t);
    const bool is_short = length > 0 && length < grace;
    const bool has_failures = job->chases || (job->kind == JOB_OVERLOAD && overload_has_failures(t));
    const bool decides_pass = job->kind == JOB_NATIVE && catch_passes(t) && !t->native.runs;
    const bool may_end = has_failures || decides_pass || (job_needs_machine(job) && is_short);
    return !may_end || c->seconds >= (double)c->options.seconds + grace;
}
