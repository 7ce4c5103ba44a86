#include "conclude/pass.h"

#include <stdlib.h>

#include "cause/library.h"
#include "conclude/failed_tests.h"
#include "store/process_ends.h"
#include "suite/suite.h"
#include "util/alloc.h"
#include "util/text.h"

/* A test of a suite may forget to stop a server. All tests have ended then, unlike after a script that only starts a
 * cluster. */
bool pass_has_only_leftovers(const struct conclusion *c, const struct run *run)
{
    if (!text_is(c->state, "incomplete") || c->failure.failed || c->failure.command.end != FAILURE_END_EXIT)
        return false;

    size_t leftovers = 0;
    size_t others = 0;
    for (const struct store_process *p = run->process; p < run->process + run->processes; p++) {
        if (p->complete)
            continue;
        const struct suite_test *test = suite_test_at(suite_of(run->store), p->number, 0);
        const bool has_outlived = p->incomplete_reason && text_is(p->incomplete_reason, OUTLIVED_REASON);
        const bool is_leftover = has_outlived && test && !suite_test_is_red(test);
        leftovers += is_leftover;
        others += !is_leftover;
    }
    return leftovers && !others;
}

/* In a run that counts as complete. */
static void leftovers_note(struct verdict *v)
{
    for (const struct store_process *p = v->process; p < v->process + v->processes; p++) {
        if (!p->complete && p->incomplete_reason && text_is(p->incomplete_reason, OUTLIVED_REASON))
            verdict_gap_add(v, GAP_LEFT_RUNNING, "%s after the last test: its own test left it running", p->node);
    }
}

void pass_end_note(struct conclusion *c, struct store *s)
{
    struct verdict *v = &c->verdict;
    char why[256];
    if (verdict_gap(v, GAP_INCOMPLETE) && store_fact(s, "incomplete", why, sizeof why) && *why) {
        char *reason = xasprintf("incomplete: %s", why);
        verdict_gap_set(v, GAP_INCOMPLETE, reason);
        free(reason);
    }

    if (conclusion_is_complete(c) && c->failure.stop != STOP_SERVERS)
        leftovers_note(v);

    /* A repaired run has all that its nodes did, but nobody saw how its test ended. */
    if (conclusion_is_complete(c) && c->exit_status < 0 && store_fact(s, "repaired", NULL, 0))
        verdict_gap_add(v, GAP_UNFINISHED, "its recorder was killed: the exit status of its command is unknown");
}

static enum run_outcome outcome_of(const struct conclusion *c)
{
    const struct verdict *v = &c->verdict;
    if (c->kind == CONCLUSION_VIOLATION)
        return RUN_FAILED;

    /* A service that never worked has a mistake in its set-up. Its stalls and exits follow from that. */
    if (v->is_service && verdict_gap(v, GAP_WORKLOAD) && !c->failure.workload.ready)
        return RUN_UNCHECKED;
    if (c->kind < CONCLUSION_RULE)
        return RUN_FAILED;
    if (verdict_unchecked(v))
        return RUN_UNCHECKED;
    return c->kind == CONCLUSION_RULE && verdict_rule_fails(v) ? RUN_FAILED : RUN_PASSED;
}

void pass_decide(struct conclusion *c)
{
    c->verdict.outcome = outcome_of(c);
}

void pass_conclude(struct conclusion *c, const struct run *run, const struct completion_query *q)
{
    struct verdict *v = &c->verdict;
    pass_decide(c);
    const bool may_be_known = v->outcome == RUN_FAILED || c->kind == CONCLUSION_POSSIBLE;
    if (c->exit_status) /* Under faults inside its process, a test may fail in a pass. */
        return;
    if (may_be_known) { /* A known failure must not make the missing checks acceptable. */
        const struct completion_query printed = {"", SKIPS_PRINTED};
        if (!conclusion_is_red(c) && completion_read(c, run, &printed) == COMPLETION_CUT_OFF)
            failed_tests_add_cut_off(v);
        return;
    }
    if (v->outcome == RUN_UNCHECKED)
        return;

    v->record.completion = completion_read(c, run, q);
    if (completion_doubt(v->record.completion))
        verdict_gap_add(v, GAP_TEST, "%s", completion_doubt(v->record.completion));
    pass_decide(c);
}
