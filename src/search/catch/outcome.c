#include "catch/catch.h"

#include <signal.h>

const char *const catch_outcome_ids[CATCH_OUTCOMES] = {
    [CATCH_ALWAYS_FAILS] = "always_fails",
    [CATCH_FAILED] = "failed",
    [CATCH_KNOWN] = "known",
    [CATCH_SIMULATOR_ONLY] = "simulator_only",
    [CATCH_NOT_CHECKED] = "not_checked",
    [CATCH_NOT_RUN] = "not_run",
    [CATCH_PASSED] = "passed",
};

uint64_t catch_runs(const struct catch_test *t)
{
    return t->simulated.runs + t->recorded.runs;
}

static enum catch_outcome failure_outcome(const struct catch_failure *f)
{
    if (f->stage == CATCH_SUSPECT)
        return CATCH_SIMULATOR_ONLY;
    if (f->is_known)
        return CATCH_KNOWN;
    return f->is_constant ? CATCH_ALWAYS_FAILS : CATCH_FAILED;
}

enum catch_outcome catch_outcome(const struct catch *c, size_t test)
{
    const struct catch_test *t = &c->test[test];
    enum catch_outcome worst = CATCH_PASSED;
    if (!catch_runs(t))
        worst = t->note ? CATCH_NOT_CHECKED : CATCH_NOT_RUN;
    if (t->repeats)
        worst = c->failure[t->repeats - 1].is_known ? CATCH_KNOWN : CATCH_FAILED;
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++)
        if (f->test == test && !f->is_warning && failure_outcome(f) < worst)
            worst = failure_outcome(f);
    return worst;
}

size_t catch_failed(const struct catch *c)
{
    size_t count = 0;
    for (size_t i = 0; i < c->failures; i++)
        count += !c->failure[i].is_warning;
    return count;
}

size_t catch_new(const struct catch *c)
{
    size_t count = 0;
    for (size_t i = 0; i < c->failures; i++)
        count += c->failure[i].stage == CATCH_DONE && !c->failure[i].is_known && !c->failure[i].is_warning;
    return count;
}

int catch_exit(const struct catch *c)
{
    if (c->stopped_by == SIGINT)
        return 128 + SIGINT;
    if (catch_new(c))
        return DRD_EXIT_DIFFERS;
    for (size_t i = 0; i < c->tests; i++)
        if (catch_runs(&c->test[i]))
            return DRD_EXIT_OK;
    return c->tests ? DRD_EXIT_CANNOT : DRD_EXIT_OK;
}
