#include "conclude/choice.h"

#include <assert.h>

#include "autopsy/report.h"
#include "conclude/candidates.h"
#include "conclude/missed_exit.h"
#include "conclude/states.h"
#include "hang/hang.h"
#include "promise/exhaustion.h"
#include "promise/promise.h"
#include "stall/stall.h"

/* ---- the failure ---- */

static bool has_problem(const struct conclusion *c)
{
    return c->verdict.autopsy && c->verdict.autopsy->problems;
}

static bool has_broken_promise(const struct conclusion *c)
{
    return c->verdict.promise;
}

static bool has_difference(const struct conclusion *c)
{
    return states_are_verdict(&c->verdict);
}

static bool has_violation(const struct conclusion *c)
{
    return c->verdict.status == VERDICT_VIOLATED;
}

static bool has_exhaustion(const struct conclusion *c)
{
    return c->verdict.exhaustion;
}

static bool has_deadlock(const struct conclusion *c)
{
    return c->verdict.hangs && c->verdict.hangs->names_failure;
}

static bool has_crash(const struct conclusion *c)
{
    return c->crashed;
}

/* A test that holds its nodes has the same kind and fingerprint with probes as without them. */
static bool has_stall(const struct conclusion *c)
{
    const bool has_own_check = c->test_holds_nodes && conclusion_is_red(c);
    return stalls_failure(c->verdict.stalls) && !has_own_check;
}

/* A test was not written for faults inside its process. */
static bool has_failed_check(const struct conclusion *c)
{
    return conclusion_is_red(c) && !c->verdict.has_inside_faults;
}

static bool has_possible_violation(const struct conclusion *c)
{
    return c->verdict.finding && raft_finding_grade(c->model, c->verdict.finding) == GRADE_POSSIBLE;
}

/* The rules need messages, which data directories lack. */
static bool has_broken_rule(const struct conclusion *c)
{
    return c->verdict.cause.rule_break && !c->verdict.autopsy;
}

static void promise_name(struct conclusion *c, const struct run *run)
{
    (void)run;
    promise_fingerprint(c->verdict.promise, &c->verdict.fingerprint);
}

static void exhaustion_name(struct conclusion *c, const struct run *run)
{
    (void)run;
    exhaustion_fingerprint(c->verdict.exhaustion, &c->verdict.fingerprint);
}

/* The first row that fits is the failure. Lists of known failures depend on this order. */
static const struct failure_row {
    enum claim_kind claim;
    enum conclusion_kind kind;
    bool (*fits)(const struct conclusion *c);
    fingerprint_namer *name; /* NULL: the analysis that found the failure has named it */
} failures[] = {
    {CLAIM_AUTOPSY, CONCLUSION_VIOLATION, has_problem, NULL},
    {CLAIM_PROMISE, CONCLUSION_CHECK, has_broken_promise, promise_name},
    {CLAIM_DIFFERENCE, CONCLUSION_VIOLATION, has_difference, NULL},
    {CLAIM_VIOLATION, CONCLUSION_VIOLATION, has_violation, fingerprint_violation},
    {CLAIM_EXHAUSTION, CONCLUSION_CRASH, has_exhaustion, exhaustion_name},
    {CLAIM_DEADLOCK, CONCLUSION_HANG, has_deadlock, NULL},
    {CLAIM_CRASH, CONCLUSION_CRASH, has_crash, fingerprint_crash},
    {CLAIM_STALL, CONCLUSION_HANG, has_stall, fingerprint_stall},
    {CLAIM_CHECK, CONCLUSION_CHECK, has_failed_check, fingerprint_check},
    {CLAIM_VIOLATION, CONCLUSION_POSSIBLE, has_possible_violation, fingerprint_violation},
    {CLAIM_RULE, CONCLUSION_RULE, has_broken_rule, fingerprint_violation},
    {CLAIM_NONE, CONCLUSION_HEALTHY, NULL, NULL},
};

static const struct failure_row *failure_of(const struct conclusion *c)
{
    const struct failure_row *row = failures;
    while (row->fits && !row->fits(c))
        row++;
    return row;
}

void choose_failure(struct conclusion *c)
{
    const struct failure_row *row = failure_of(c);
    c->verdict.claims.failure = row->claim;
    c->kind = row->kind;
}

void choose_fingerprint(struct conclusion *c, const struct run *run)
{
    const struct failure_row *row = failure_of(c);
    assert(row->claim == c->verdict.claims.failure);
    if (row->name)
        fingerprint_conclude(c, run, row->name);
}

/* ---- the cause ---- */

enum cause_scope { OF_ANY_FAILURE, OF_SAFETY, OF_PROGRESS };

/* The first claim that is found gives the title. */
static const struct cause_row {
    enum claim_kind claim;
    enum cause_scope scope;
    bool (*find)(const struct verdict *v, struct claim *out);
} causes[] = {
    {CLAIM_EXHAUSTION, OF_ANY_FAILURE, exhaustion_claim},
    {CLAIM_UNCHECKED, OF_ANY_FAILURE, unchecked_claim},
    {CLAIM_LOSS, OF_ANY_FAILURE, loss_claim},
    {CLAIM_DIFFERENCE, OF_SAFETY, difference_claim},
    {CLAIM_OUTAGE, OF_SAFETY, outage_claim},
    {CLAIM_VIOLATION, OF_SAFETY, violation_claim},
    {CLAIM_RULE, OF_SAFETY, rule_claim},
    {CLAIM_DEADLOCK, OF_ANY_FAILURE, deadlock_claim},
    {CLAIM_LEAK, OF_ANY_FAILURE, leak_claim},
    {CLAIM_RACE, OF_ANY_FAILURE, race_claim},
    {CLAIM_RERUNS, OF_ANY_FAILURE, reruns_claim},
    {CLAIM_OPERATION, OF_ANY_FAILURE, operation_claim},
    {CLAIM_DEATH, OF_ANY_FAILURE, death_claim},
    {CLAIM_STALL, OF_PROGRESS, stall_claim},
    {CLAIM_CLUE, OF_PROGRESS, clue_claim},
    {CLAIM_SLOW, OF_PROGRESS, slow_claim},
    {CLAIM_EXIT, OF_PROGRESS, exit_claim},
    {CLAIM_UNCHECKED, OF_ANY_FAILURE, unchecked_last_claim},
    {CLAIM_THREAD, OF_ANY_FAILURE, thread_claim},
};

/* A workload's faults make nodes stall and bend rules all the time, which explains few of its promises. */
static bool may_explain(const struct verdict *v, enum cause_scope scope)
{
    if (!v->promise || scope == OF_ANY_FAILURE)
        return true;
    if (scope == OF_SAFETY)
        return verdict_violation(v);
    return v->promise->is_about_progress;
}

void choose_cause(struct verdict *v)
{
    assert(v->account);
    v->claims.count = 0;
    if (v->autopsy) /* Its report orders its own findings. */
        return;

    for (const struct cause_row *row = causes; row < causes + sizeof causes / sizeof *causes; row++) {
        struct claim claim = {.kind = row->claim};
        if (may_explain(v, row->scope) && row->find(v, &claim))
            claims_add(&v->claims, &claim);
    }
}
