#include "catch/catch.h"

#include <signal.h>

#include "catch/accepting.h"

const char *const catch_outcome_ids[CATCH_OUTCOMES] = {
    [CATCH_ALWAYS_FAILS] = "always_fails",
    [CATCH_FAILED] = "failed",
    [CATCH_KNOWN] = "known",
    [CATCH_SIMULATOR_ONLY] = "simulator_only",
    [CATCH_NOT_CHECKED] = "not_checked",
    [CATCH_NOT_RUN] = "not_run",
    [CATCH_SKIPPED] = "skipped",
    [CATCH_PASSED] = "passed",
};

uint64_t catch_runs(const struct catch_test *t)
{
    return t->simulated.runs + t->recorded.runs;
}

uint64_t catch_passes(const struct catch_test *t)
{
    return t->simulated.passes + t->recorded.passes;
}

uint64_t catch_unchecked(const struct catch_test *t)
{
    return t->searched + t->recordings - catch_runs(t);
}

bool catch_lacks_native_end(const struct catch_test *t)
{
    return catch_passes(t) && t->natives.waited > 0 && !t->native.runs;
}

static enum catch_outcome failure_outcome(const struct catch *c, const struct catch_failure *f)
{
    if (f->is_known && !accepting_is_exceeded(c, f))
        return CATCH_KNOWN;
    if (catch_reason(c, f) == REASON_ONLY_UNDER_DRD && !c->options.are_flaky)
        return CATCH_SIMULATOR_ONLY;
    return catch_is_constant(c, f) ? CATCH_ALWAYS_FAILS : CATCH_FAILED;
}

/* A test that the simulator cannot run is recorded instead, so one kind of run is enough. */
static bool is_mostly_unchecked(const struct catch_test *t)
{
    const bool is_simulated = t->simulated.runs && 2 * t->simulated.runs >= t->searched;
    const bool is_recorded = t->recorded.runs && 2 * t->recorded.runs >= t->recordings;
    return t->note && !is_simulated && !is_recorded;
}

static enum catch_outcome outcome_without_failure(const struct catch_test *t)
{
    if (t->error)
        return CATCH_NOT_CHECKED;
    if (t->is_skipped)
        return CATCH_SKIPPED;
    if (t->raft_seen.has_unfit_file || explore_watch_is_in_vain(&t->raft_seen))
        return CATCH_NOT_CHECKED;
    if (catch_passes(t) && !is_mostly_unchecked(t) && !catch_lacks_native_end(t))
        return CATCH_PASSED;
    return t->note ? CATCH_NOT_CHECKED : CATCH_NOT_RUN;
}

enum catch_outcome catch_outcome(const struct catch *c, size_t test)
{
    const struct catch_test *t = &c->test[test];
    enum catch_outcome worst = outcome_without_failure(t);
    const struct catch_failure *repeated = t->repeats ? &c->failure[t->repeats - 1] : NULL;
    if (repeated && (repeated->is_known || !catch_is_possible(repeated)))
        worst = repeated->is_known ? CATCH_KNOWN : CATCH_FAILED;
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        const bool sets_outcome = !f->is_warning || f->is_known; /* A possible violation is its test's error. */
        if (f->test == test && sets_outcome && f->stage != CATCH_DROPPED && failure_outcome(c, f) < worst)
            worst = failure_outcome(c, f);
    }
    return worst;
}

size_t catch_failed(const struct catch *c)
{
    size_t count = 0;
    for (size_t i = 0; c->failures && i < c->tests; i++)
        count += catch_outcome(c, i) <= CATCH_KNOWN;
    return count;
}

size_t catch_new(const struct catch *c)
{
    size_t count = 0;
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++)
        count += (f->stage == CATCH_DONE && catch_counts(c, f)) || accepting_is_exceeded(c, f);
    return count;
}

/* Its runs failed, but none of them became a finding, and nothing shows that the test can pass. */
static bool has_only_failed(const struct catch *c, size_t test)
{
    const struct catch_test *t = &c->test[test];
    const bool has_passed = t->native.passes || (catch_passes(t) && !is_mostly_unchecked(t));
    const bool can_pass = has_passed || t->natives.passes_in_order || catch_has_faults(c);
    return catch_runs(t) && !can_pass && catch_outcome(c, test) == CATCH_NOT_CHECKED;
}

bool catch_has_error(const struct catch *c)
{
    for (size_t i = 0; i < c->tests; i++) {
        if (c->test[i].error)
            return true;
    }
    return false;
}

int catch_exit(const struct catch *c)
{
    if (c->stopped_by == SIGINT)
        return 128 + SIGINT;
    if (catch_new(c))
        return DRD_EXIT_DIFFERS;
    if (c->stopped_by)
        return 128 + c->stopped_by;

    struct raft_seen seen = {0};
    for (size_t i = 0; i < c->tests; i++) {
        const struct catch_test *t = &c->test[i];
        raft_seen_add(&seen, &t->raft_seen);
        if (has_only_failed(c, i) || t->raft_seen.has_unfit_file || t->error)
            return DRD_EXIT_CANNOT;
    }
    if (explore_watch_is_in_vain(&seen))
        return DRD_EXIT_CANNOT;

    /* The other shards may have all the tests that can run. */
    size_t excused = 0;
    for (size_t i = 0; i < c->tests; i++) {
        if (catch_runs(&c->test[i]) && !c->test[i].is_skipped && catch_outcome(c, i) != CATCH_NOT_CHECKED)
            return DRD_EXIT_OK;
        const struct catch_test *t = &c->test[i];
        excused += c->options.shards && (t->is_skipped || t->natives.passes_in_order || t->runner->is_unsupported);
    }
    return excused < c->tests ? DRD_EXIT_CANNOT : DRD_EXIT_OK;
}
