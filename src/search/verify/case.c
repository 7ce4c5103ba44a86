#include "verify/case.h"

#include <stdlib.h>
#include <string.h>

#include "promise/promise.h"
#include "simulate/plan_holds.h"
#include "util/alloc.h"
#include "util/text.h"

/* If a change has no effect, the chance that all of N failures fall on the old build is about 2^-N. */
#define FAILURES_ENOUGH 8

const char *const case_variation_names[VARIATIONS] = {[VARY_SEED] = "seed", [VARY_SCHEDULE] = "schedule"};

void case_fini(struct verify_case *c)
{
    words_fini(&c->command);
    plan_fini(&c->plan);
    free(c->watch);
    free(c->other);
    free(c->anchor);
    *c = (struct verify_case){0};
}

void case_conditions_set(struct verify_case *to, const struct verify_case *from)
{
    plan_fini(&to->plan);
    to->plan = plan_copy(&from->plan);
    to->seed = from->seed;
    to->variation = from->variation;
    to->varies_clock = from->varies_clock;
    to->survived = from->survived;
    to->anchors = 0;
    for (size_t i = 0; i < from->anchors; i++)
        *ARRAY_ADD(to->anchor, to->anchors) = from->anchor[i];
}

void case_others_set(struct verify_case *to, const struct verify_case *from)
{
    to->others = 0;
    for (size_t i = 0; i < from->others; i++)
        *ARRAY_ADD(to->other, to->others) = from->other[i];
}

static bool is_trigger(const struct plan_step *s)
{
    return s->kind == PLAN_FAULT || s->kind == PLAN_HOLD || s->kind == PLAN_SLEEP;
}

enum case_gap case_gap_of(const struct verify_case *c)
{
    if (!c->is_of_other_release)
        return CASE_GAP_NONE;
    if (plan_count(&c->plan, plan_names_event))
        return CASE_GAP_EVENTS;
    if (plan_count(&c->plan, plan_draws_delays) || plan_find(&c->plan, PLAN_STRIKE))
        return CASE_GAP_DRAWN;
    if (c->need.situation.kind) /* The runs themselves show whether it comes up. */
        return CASE_GAP_NONE;
    if (case_failure_is_of_rule(&c->failure))
        return CASE_GAP_SITUATION;
    if (c->variation == VARY_SCHEDULE)
        return CASE_GAP_RANDOM;
    return plan_count(&c->plan, is_trigger) ? CASE_GAP_NONE : CASE_GAP_TRIGGER;
}

struct case_failure case_failure_make(enum triage_kind kind, const char *fingerprint, const char *title)
{
    struct case_failure f = {.kind = kind};
    text_copy(fingerprint, f.fingerprint, sizeof f.fingerprint);
    text_copy(title, f.title, sizeof f.title);
    return f;
}

bool case_failure_is_of_rule(const struct case_failure *f)
{
    return strstr(f->fingerprint, "-T") && !strstr(f->fingerprint, "-T00");
}

bool case_failure_is_of_raft(const struct case_failure *f)
{
    return case_failure_is_of_rule(f) || triage_is_of_raft(f->kind) || f->kind == TRIAGE_FAULT_RULE;
}

struct raft_reach case_need_of(const struct triage_result *failure)
{
    const struct case_failure f = case_failure_make(failure->kind, failure->fingerprint, failure->title);
    const bool is_stall = failure->kind == TRIAGE_HANG && !failure->red;
    const bool has_rule_as_cause = failure->raft_seen.need.situation.kind;
    return case_failure_is_of_raft(&f) || is_stall || has_rule_as_cause ? failure->raft_seen.need
                                                                        : (struct raft_reach){0};
}

/* A fingerprint may contain a line number, so an equal title counts too. The bugs of one class of rules share a title,
 * so `case_is_same` first asks whether the old build had this very fingerprint beside the case's. */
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
    for (size_t i = 0; i < c->others; i++)
        if (case_failure_is_of_rule(f) && text_is(f->fingerprint, c->other[i].fingerprint))
            return false;
    return are_unnamed_checks || failures_match(f, &c->failure);
}

bool case_is_beside(const struct verify_case *c, const struct triage_result *result)
{
    const char *own = *c->rule_test ? c->rule_test : c->test;
    const char *other = result->raft_seen.test;
    const size_t length = strcspn(other, "/"); /* A long name is cut. */
    const bool is_own =
        !strncmp(own, other, length) && (strcspn(own, "/") == length || length + 1 >= sizeof c->rule_test);
    const bool is_harmless = result->kind == TRIAGE_RULE || result->kind == TRIAGE_FAULT_RULE;
    return is_harmless && *own && *other && !is_own;
}

/* An event's number may name another call now, and a fault there can make any program fail. */
bool case_is_other(const struct verify_case *c, const struct case_failure *f)
{
    if (*f->fingerprint && case_gap_of(c) == CASE_GAP_EVENTS && !case_is_same(c, f))
        return true;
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
