#include "verify/case.h"

#include <stdlib.h>
#include <string.h>

#include "promise/promise.h"
#include "simulate/plan_holds.h"
#include "util/text.h"

/* If a change has no effect, the chance that all of N failures fall on the old build is about 2^-N. */
#define FAILURES_ENOUGH 8

const char *const case_variation_names[VARIATIONS] = {[VARY_SEED] = "seed", [VARY_SCHEDULE] = "schedule"};

void case_fini(struct verify_case *c)
{
    words_fini(&c->command);
    plan_fini(&c->plan);
    free(c->other);
    free(c->anchor);
    *c = (struct verify_case){0};
}

struct case_failure case_failure_make(enum triage_kind kind, const char *fingerprint, const char *title)
{
    struct case_failure f = {.kind = kind};
    text_copy(fingerprint, f.fingerprint, sizeof f.fingerprint);
    text_copy(title, f.title, sizeof f.title);
    return f;
}

/* A fingerprint may contain a line number, so an equal title counts too. */
static bool failures_match(const struct case_failure *a, const struct case_failure *b)
{
    return *a->fingerprint && (!strcmp(a->fingerprint, b->fingerprint) || !strcmp(a->title, b->title));
}

/* A saved case has only the fingerprint to tell a broken promise, which has a name, from another check. */
static bool is_unnamed_check(const struct case_failure *f)
{
    return f->kind == TRIAGE_CHECK && !text_ends(f->fingerprint, "-" PROMISE_CLASS);
}

/* Without a test's name, fingerprint and title contain the program's name, which the new build may not have. */
bool case_is_same(const struct verify_case *c, const struct case_failure *f)
{
    const bool are_unnamed_checks = !*c->test && is_unnamed_check(&c->failure) && is_unnamed_check(f);
    return are_unnamed_checks || failures_match(f, &c->failure);
}

bool case_is_other(const struct verify_case *c, const struct case_failure *f)
{
    for (size_t i = 0; i < c->others; i++)
        if (failures_match(f, &c->other[i]))
            return true;
    return false;
}

bool case_is_of_jvm(const struct verify_case *c)
{
    return plan_count(&c->plan, plan_step_is_java_sleep) > 0;
}

bool case_is_reliable(const struct verify_case *c)
{
    return c->failed >= FAILURES_ENOUGH || (c->failed > 1 && 2 * c->failed > c->runs);
}
