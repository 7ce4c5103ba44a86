/* The first judgement of a run: it looks for a crash, names the failure, and keeps the names of earlier releases. */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "cause/inside.h"
#include "cause/library.h"
#include "conclude/choice.h"
#include "conclude/conclude.h"
#include "conclude/crash.h"
#include "conclude/subject.h"
#include "fingerprint/fingerprint.h"
#include "promise/exhaustion.h"
#include "promise/promise.h"
#include "promise/refusal.h"
#include "promise/unchecked.h"
#include "protocol/probed.h"
#include "stall/stall.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/ends.h"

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

static bool crash_find_among(struct conclusion *c, const struct conclusion_run *run, const bool *member)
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

/* Earlier releases took that exit for a crash, and lists of known failures may hold the fingerprint that they gave. */
static void former_crash_name_keep(struct conclusion *c, const struct conclusion_run *run, const bool *member)
{
    if (!crash_find_among(c, run, member))
        return;
    fingerprint_conclude(c, run, fingerprint_crash);
    fingerprint_alias_add(c, &c->verdict.fingerprint);
    if (c->item && failure_is_caught_by_runner(c->item, c->crash_status)) /* A crash's name lacks the test. */
        text_copy(c->aliases, c->weak_aliases, sizeof c->weak_aliases);
    memset(&c->verdict.fingerprint, 0, sizeof c->verdict.fingerprint);
    c->crashed = NULL;
    c->item = NULL;
    c->crash_status = 0;
    *c->said = 0;
}

/* Earlier releases could split a probed cluster at a restart. They then saw only the exit, and no violation. */
static void split_cluster_name_keep(struct conclusion *c, const struct conclusion_run *run)
{
    bool has_restart = false;
    for (size_t i = 0; i < c->model->nodes; i++)
        has_restart |= c->model->node[i].incarnation > 1;
    if (!has_restart || !conclusion_is_red(c) || !store_fact(run->store, PROBED_FACT, NULL, 0))
        return;

    bool *member = conclusion_members(c, run->process, run->processes);
    former_crash_name_keep(c, run, member);
    free(member);
}

/* A test program that reports a failed check has not crashed, although it holds nodes and exits with an error. */
static void node_crash_find(struct conclusion *c, const struct conclusion_run *run)
{
    bool *member = conclusion_members(c, run->process, run->processes);
    for (size_t i = 0; i < run->processes; i++) {
        if (!member[i] || !reports_failed_check(c, &run->process[i], c->failure.endings.status[i]))
            continue;
        if (!c->test_holds_nodes)
            former_crash_name_keep(c, run, member);
        c->test_holds_nodes = true;
        member[i] = false;
    }
    crash_find_among(c, run, member);
    free(member);
}

/* Under faults inside a process, only a panic of the library counts. */
static void library_crash_find(struct conclusion *c, const struct conclusion_run *run)
{
    const struct failure_item *panic = inside_panic_find(run->store, &c->failure);
    if (!panic)
        return;

    bool *member = conclusion_members(c, run->process, run->processes);
    if (crash_find_among(c, run, member))
        c->item = panic;
    free(member);
}

/* Sets c->crashed, unless the failure that is chosen so far outranks a crash. */
static void crash_find(struct conclusion *c, const struct conclusion_run *run)
{
    switch (c->verdict.claims.failure) {
    case CLAIM_PROMISE: break;
    case CLAIM_VIOLATION: split_cluster_name_keep(c, run); break;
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

static void name_give(struct conclusion *c, const struct conclusion_run *run)
{
    choose_failure(c);
    crash_find(c, run);
    choose_failure(c);
    if (!c->item && c->kind != CONCLUSION_CRASH && c->failure.items && (c->failure.failed || c->failure.crash.process))
        c->item = &c->failure.item[0];
    choose_fingerprint(c, run);
}

/* Adds the fingerprints that the run would have with these endings, if they show another crash. */
static void former_name_keep(struct conclusion *c, const struct conclusion_run *run, struct failure_endings endings)
{
    bool *member = conclusion_members(c, run->process, run->processes);
    const bool is_red = conclusion_is_red(c);
    if (ends_crash(&endings, run->process, run->processes, member, is_red) !=
        ends_crash(&c->failure.endings, run->process, run->processes, member, is_red)) {
        struct conclusion former = *c;
        former.failure.endings = endings;
        name_give(&former, run);
        fingerprint_alias_add(c, &former.verdict.fingerprint);
        fingerprint_aliases_add(c, former.aliases);
    }
    free(member);
}

static bool is_noted_death(const struct conclusion *c, const struct store_process *p)
{
    return p->status != -1 && WIFSIGNALED(p->status) && p->number != c->failure.command.process;
}

/* Earlier releases did not see the signals that simulated processes sent or died of. Lists of known failures may hold
 * the fingerprint that they gave. */
static void former_simulated_name_keep(struct conclusion *c, const struct conclusion_run *run)
{
    struct failure_endings unseen = {xcalloc(run->processes + 1, sizeof *unseen.status),
                                     xcalloc(run->processes + 1, sizeof *unseen.sent), NULL, true, false};
    for (size_t i = 0; i < run->processes; i++) {
        unseen.status[i] = run->process[i].is_unwaited ? -1 : run->process[i].status;
        unseen.sent[i] = c->failure.endings.sent[i] & (UINT64_C(1) << (SIGKILL - 1)); /* Faults were seen. */
    }

    former_name_keep(c, run, unseen);
    free(unseen.status);
    free(unseen.sent);
}

/* Earlier releases missed such a crash. Their fingerprint is that of the test's failure, which must not excuse it. */
static bool has_missed_crash(const struct conclusion *c, const struct conclusion_run *run)
{
    bool *member = conclusion_members(c, run->process, run->processes);
    const long first = ends_crash(&c->failure.endings, run->process, run->processes, member, false);
    free(member);
    if (first < 0)
        return false;
    const struct death *d = &c->failure.endings.conduct[first].death;
    const bool is_unwaited = !d->reaper && is_noted_death(c, &run->process[first]);
    return d->is_unplanned || (is_unwaited && store_fact(run->store, "seed", NULL, 0));
}

static void former_names_keep(struct conclusion *c, const struct conclusion_run *run)
{
    const struct failure_endings *endings = &c->failure.endings;
    if (c->verdict.status == VERDICT_VIOLATED || c->verdict.exhaustion || c->verdict.promise)
        return;
    if (has_missed_crash(c, run))
        return;
    /* Earlier releases took any signal for a request to end, and so missed the exits of Go programs. */
    former_name_keep(c, run, (struct failure_endings){endings->status, endings->sent, endings->conduct, true, false});
    if (workload_is_present(&c->failure.workload))
        return;
    if (store_fact(run->store, "seed", NULL, 0))
        former_simulated_name_keep(c, run);
    /* Earlier releases knew no excuses. */
    former_name_keep(c, run, (struct failure_endings){endings->status, endings->sent, NULL, true, false});
}

/* A stall changes nothing for a broken promise, so only a reader needs it. A failed set-up is not judged,
 * and the memory limit ends a run at any moment. */
static bool needs_stalls(const struct conclusion *c, unsigned wanted)
{
    const struct verdict *v = &c->verdict;
    const bool has_other_subject = v->finding || v->has_inside_faults || verdict_is_unplanned(v) || v->exhaustion;
    return !has_other_subject && (!v->promise || (wanted & CONCLUSION_ACCOUNT));
}

/* A server may exit on purpose, so that its supervisor restarts it. That is no crash, but DRD has not planned it. */
static void quit_conclude(struct conclusion *c, const struct conclusion_run *run)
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

void conclusion_judge(struct conclusion *c, const struct conclusion_run *run, unsigned wanted)
{
    c->verdict.promise = promise_read(c, run);
    c->verdict.exhaustion = exhaustion_read(c, run);
    unchecked_conclude(c, run);
    c->verdict.is_after_failure = !c->is_of_old_release && subject_precedes(c, run, &c->verdict);
    const bool wants_past =
        (wanted & CONCLUSION_ACCOUNT) && !c->verdict.promise; /* A workload injects faults all the time. */
    c->verdict.stalls = needs_stalls(c, wanted) ? stalls_find(c, run, wants_past) : NULL;
    refusals_conclude(c, run);
    former_names_keep(c, run);
    name_give(c, run);
    link_crash(c);
    crash_conclude(c, run);
    quit_conclude(c, run);
    fingerprint_restore(c, run->store);
}
