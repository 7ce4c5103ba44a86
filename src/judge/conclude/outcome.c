/* The first judgement of a run: it looks for a crash, and names the failure. */
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "cause/inside.h"
#include "cause/library.h"
#include "conclude/aliases.h"
#include "conclude/choice.h"
#include "conclude/crash.h"
#include "conclude/reading.h"
#include "conclude/subject.h"
#include "fingerprint/fingerprint.h"
#include "moment/ends.h"
#include "promise/exhaustion.h"
#include "promise/promise.h"
#include "promise/refusal.h"
#include "promise/unchecked.h"
#include "stall/stall.h"

/* --- crash --- */

/* A test program that holds nodes exits with an error if a check fails, or if a test hangs. */
static bool reports_failed_check(const struct conclusion *c, const struct store_process *p, int status)
{
    for (size_t i = 0; i < c->failure.items; i++) {
        const struct failure_item *item = &c->failure.item[i];
        const bool is_check = *item->test && (item->kind == FAILURE_ASSERTION || item->kind == FAILURE_RUNNER);
        const bool is_caught = failure_is_caught_by_runner(item, status);
        if (item->process == p->number && (is_check || is_caught || failure_is_go_timeout(item)))
            return true;
    }
    return false;
}

bool conclusion_find_crash(struct conclusion *c, const struct run *run, const bool *member)
{
    const struct failure_endings *endings = &c->failure.endings;
    long which = -1;
    if (workload_is_present(&c->failure.workload))
        which = ends_panic(endings, run->process, run->processes, member);
    if (which < 0)
        which =
            ends_crash(endings, run->process, run->processes, member, conclusion_is_red(c) || conclusion_is_live(c));
    if (which >= 0 && crash_is_after_moment(c, run, &run->process[which])) {
        c->has_late_crash = true;
        return false;
    }
    if (which >= 0)
        crash_take(c, run, &run->process[which]);
    return which >= 0;
}

/* A test program that reports a failed check has not crashed, although it holds nodes and exits with an error. */
static void node_crash_find(struct conclusion *c, const struct run *run)
{
    bool *member = conclusion_members(c, run->process, run->processes);
    for (size_t i = 0; i < run->processes; i++) {
        if (!member[i] || !reports_failed_check(c, &run->process[i], c->failure.endings.status[i]))
            continue;
        if (!c->test_holds_nodes)
            aliases_add_crash(c, run, member);
        c->test_holds_nodes = true;
        member[i] = false;
    }
    conclusion_find_crash(c, run, member);
    free(member);
}

/* Under faults inside a process, only a panic of the library counts. */
static void library_crash_find(struct conclusion *c, const struct run *run)
{
    const struct failure_item *panic = inside_panic_find(run->store, &c->failure);
    if (!panic)
        return;

    bool *member = conclusion_members(c, run->process, run->processes);
    if (conclusion_find_crash(c, run, member))
        c->item = panic;
    free(member);
}

/* Sets c->crashed, unless the failure that is chosen so far outranks a crash. */
static void crash_find(struct conclusion *c, const struct run *run)
{
    switch (c->verdict.claims.failure) {
    case CLAIM_PROMISE: break;
    case CLAIM_VIOLATION: aliases_add_split_cluster(c, run); break;
    case CLAIM_EXHAUSTION:
        c->item = &c->failure.item[0];
        c->crashed = store_process_find(run->process, run->processes, c->item->process);
        c->crash_status = SIGKILL;
        break;
    default:
        if (c->verdict.has_inside_faults)
            library_crash_find(c, run);
        else
            node_crash_find(c, run);
    }
}

/* --- all --- */

void conclusion_name(struct conclusion *c, const struct run *run)
{
    choose_failure(c);
    crash_find(c, run);
    choose_failure(c);
    if (!c->item && c->kind != CONCLUSION_CRASH && c->failure.items && (c->failure.failed || c->failure.crash.process))
        c->item = &c->failure.item[0];
    choose_fingerprint(c, run);
}

/* A stall changes nothing for a broken promise, so only a reader needs it. A failed set-up is not judged,
 * and the memory limit ends a run at any moment. */
static bool needs_stalls(const struct conclusion *c, bool is_explained)
{
    const struct verdict *v = &c->verdict;
    const bool has_other_subject = v->finding || v->has_inside_faults || verdict_is_unplanned(v) || v->exhaustion;
    return !has_other_subject && (!v->promise || is_explained);
}

/* A server may exit on purpose, so that its supervisor restarts it. That is no crash, but DRD has not planned it. */
static void quit_conclude(struct conclusion *c, const struct run *run)
{
    struct verdict *v = &c->verdict;
    const struct failure *f = &c->failure;
    const bool has_failed = c->kind < CONCLUSION_RULE || (c->kind == CONCLUSION_RULE && verdict_rule_fails(v));
    const long which = has_failed || verdict_is_unplanned(v) ? -1 : crash_find_quit(c, run);
    if (which < 0)
        return;

    verdict_gap_add(v, GAP_QUIT, "%s exited with status %d while it was serving, although nobody had stopped it",
                    run->process[which].node, WEXITSTATUS(f->endings.status[which]));
}

void conclusion_judge(struct conclusion *c, const struct run *run, bool is_explained)
{
    c->verdict.promise = promise_read(c, run);
    c->verdict.exhaustion = exhaustion_read(c, run);
    unchecked_conclude(c, run);
    c->verdict.is_after_failure = !c->former.has_late_moment && subject_precedes(c, run, &c->verdict);
    const bool wants_past = is_explained && !c->verdict.promise; /* A workload injects faults all the time. */
    c->verdict.stalls = needs_stalls(c, is_explained) ? stalls_find(c, run, wants_past) : NULL;
    refusals_conclude(c, run);
    aliases_add_endings(c, run);
    conclusion_name(c, run);
    link_crash(c);
    crash_conclude(c, run);
    quit_conclude(c, run);
    fingerprint_restore(c, run->store);
}
