#include "conclude/crash.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "account/account.h"
#include "conclude/failed_tests.h"
#include "fingerprint/fingerprint.h"
#include "moment/ends.h"
#include "program/go.h"
#include "promise/promise.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define ALIKE_MOST 3
#define STAMP_LAG (SECOND / 500) /* A script that waited for the node may have the earlier time: store/causal.h */

static int status_of(const struct conclusion *c, const struct run *run, const struct store_process *p)
{
    return c->failure.endings.status[p - run->process];
}

/* Words that name the failure by themselves: not only the last that was said. */
static bool is_telling(const struct failure_item *item)
{
    return item->kind != FAILURE_NONE && item->kind != FAILURE_LAST_LINE && item->kind != FAILURE_LOG;
}

static const struct failure_item *item_of(const struct conclusion *c, const struct run *run,
                                          const struct store_process *process)
{
    for (size_t i = 0; i < c->failure.items; i++) {
        const struct failure_item *item = &c->failure.item[i];
        for (size_t p = 0; p < run->processes && is_telling(item); p++) { /* a node may be a script and what it runs */
            const struct store_process *q = &run->process[p];
            if (q->number == item->process && !strcmp(q->node, process->node) && q->incarnation == process->incarnation)
                return item;
        }
    }
    return NULL;
}

/* A node that crashes in the test's cleanup did not fail the test. A node may be slow to exit after its last words. */
bool crash_is_after_moment(const struct conclusion *c, const struct run *run, const struct store_process *p)
{
    const struct failure_item *words = item_of(c, run, p);
    const struct failure_endings *endings = &c->failure.endings;
    const uint64_t stopped = endings->excuses_any_signal ? 0 : endings->conduct[p - run->process].stopped;
    if (c->moment.source == MOMENT_MESSAGE && stopped >= c->moment.at.time && !words)
        return true;
    if (c->moment.source != MOMENT_CALL || p->number == c->moment.at.process || !p->events)
        return false;
    return words ? moment_precedes(&c->moment, run->store, words->process, words->event)
                 : moment_precedes(&c->moment, run->store, p->number, p->events - 1);
}

void crash_take(struct conclusion *c, const struct run *run, const struct store_process *p)
{
    c->crashed = p;
    c->crash_status = status_of(c, run, p);
    c->item = NULL;
    *c->said = '\0';
    if (c->failure.endings.conduct && c->failure.endings.conduct[p - run->process].death.is_unsent)
        return; /* Its last words are any line of its log, and must not get into the fingerprint. */
    c->item = item_of(c, run, p);
    ends_words(run->store, p, c->said, sizeof c->said);
}

/* A node that exits in the test's cleanup did not fail the test. */
static const struct store_process *first_dead(const struct conclusion *c, const struct run *run)
{
    if (c->crashed)
        return c->crashed;
    if (!conclusion_is_red(c) || c->has_late_crash)
        return NULL;
    if (c->failure.crash.process)
        return store_process_find(run->process, run->processes, c->failure.crash.process);
    const uint64_t until = MIN(c->progress.until, c->end) + STAMP_LAG;
    const long left = ends_left(&c->failure.endings, run->process, run->processes, until);
    return left < 0 ? NULL : &run->process[left];
}

/* libc's assert(), a sanitizer and the runtimes of other languages print the place themselves. */
static bool has_printed_place(const struct conclusion *c, const struct store_process *p)
{
    for (size_t i = 0; i < c->failure.items; i++) {
        const struct failure_item *item = &c->failure.item[i];
        const bool is_by_runtime = item->kind == FAILURE_PANIC || item->kind == FAILURE_SANITIZER;
        const bool is_log = item->kind == FAILURE_LOG || item->kind == FAILURE_LAST_LINE;
        if (item->process == p->number && (is_by_runtime || (item->line && !is_log)))
            return true;
    }
    return false;
}

/* NULL if no process needs a site. */
static const struct store_process *subject_of(const struct conclusion *c, const struct run *run)
{
    const struct store_process *p = c->verdict.exhaustion ? NULL : first_dead(c, run);
    if (!p || !p->events || has_printed_place(c, p))
        return NULL;

    /* A replay has no full disk, and runs past the access that got SIGBUS. */
    const int status = status_of(c, run, p);
    return WIFEXITED(status) || (trace_is_crash(status) && WTERMSIG(status) != SIGBUS) ? p : NULL;
}

/* A failed test keeps the name that it has among other failed tests. */
static bool may_rename(const struct conclusion *c)
{
    const enum claim_kind failure = c->verdict.claims.failure;
    const bool is_of_test = c->item && *c->item->test;
    return failure == CLAIM_CRASH || (failure == CLAIM_CHECK && !is_of_test);
}

static void site_conclude(struct conclusion *c, const struct run *run)
{
    if (!may_rename(c))
        return;
    const struct store_process *p = subject_of(c, run);
    if (p)
        crash_site_load(&c->crash_site, run->store, p->number);
    if (!c->crash_site.process) {
        if (c->item && c->item->process == c->failure.crash.process)
            fingerprint_libc_assertion(c, run);
        return;
    }

    /* malloc() finds a corrupted heap at any later call. */
    const bool is_by_libc = c->item && c->item->kind == FAILURE_ABORT && !*c->crash_site.message;
    if (!is_by_libc || c->crash_site.is_fault)
        fingerprint_crash_site(c, run);
}

/* The stack of an interpreter says nothing about its program, and its replay is expensive. */
static bool is_c_or_cxx(const struct run *run, const struct store_process *p)
{
    char name[64];
    static const char *const interpreters[] = {"java", "pythonN", "python", "perl", "beam.smp", NULL};
    fingerprint_program(p->exe ? p->exe : "", name, sizeof name);
    if (!p->exe || text_is_any(name, interpreters) || account_is_by_shell(run, p->number))
        return false;

    struct go_program *go = go_open(p->exe, 0);
    const bool is_go = go;
    go_close(go);
    return !is_go;
}

static bool site_extend(const struct conclusion *c, const struct run *run)
{
    const struct store_process *p = subject_of(c, run);
    if (!p || !store_has(run->store, STORE_STREAMS) || !crash_site_is_due(run->store, p->number))
        return false;
    return is_c_or_cxx(run, p) && crash_site_seek(run, p, status_of(c, run, p));
}

/* ---- crashes beside the failure ---- */

/* A node aborts or panics on purpose if it notices broken data, and then it may never recover. So a broken promise
 * stands for those deaths. A violation stands for none, because nothing shows that it caused them. */
static bool is_part_of_failure(const struct conclusion *c, const struct run *run, const struct store_process *p)
{
    const struct verdict *v = &c->verdict;
    const int status = status_of(c, run, p);
    if (p == c->crashed || (c->crashed && c->failure.endings.conduct[c->crashed - run->process].death.reaper == p))
        return true;
    const bool may_be_failpoint = status == SIGKILL && !v->is_service; /* A test need not restart that node. */
    if (WIFSIGNALED(status) && WTERMSIG(status) != SIGABRT && !may_be_failpoint)
        return false;
    return v->promise && (!v->is_service || v->promise->is_about_progress);
}

/* A node may crash at each of its starts, and each site costs a replay. */
static bool is_repetition(const struct conclusion *c, const struct run *run, const struct crashes *all,
                          const struct store_process *p)
{
    size_t alike = 0;
    for (size_t i = 0; i < all->count; i++)
        alike += status_of(c, run, all->process[i]) == status_of(c, run, p);
    return alike >= ALIKE_MOST;
}

long crash_find_quit(const struct conclusion *c, const struct run *run)
{
    const struct failure *f = &c->failure;
    const struct store_process *workload = store_process_find(run->process, run->processes, f->command.process);
    if (!c->verdict.is_service || !f->workload.ready || !workload)
        return -1;
    const uint64_t until = f->workload.broken ? f->workload.broken->time : workload->end;
    return ends_quit(&f->endings, run->process, run->processes, f->workload.ready->time, until);
}

struct crashes crash_others(const struct conclusion *c, const struct run *run)
{
    struct crashes all = {0};
    if (c->kind >= CONCLUSION_RULE || c->verdict.has_inside_faults || c->verdict.exhaustion)
        return all;

    const enum ends_exits exits = c->verdict.is_service ? EXITS_OF_PANICS : EXITS_NONE;
    /* This exit alone would leave the run unchecked, so a known broken promise must not make the run acceptable. */
    const long quit = c->verdict.promise ? crash_find_quit(c, run) : -1;
    bool *member = conclusion_members(c, run->process, run->processes);
    for (size_t i = 0; i < run->processes && all.count < CRASHES_MOST; i++) {
        const struct store_process *p = &run->process[i];
        if ((long)i != quit && !ends_is_crash(&c->failure.endings, run->process, run->processes, member, i, exits))
            continue;
        if (!is_part_of_failure(c, run, p) && !is_repetition(c, run, &all, p) && !crash_is_after_moment(c, run, p))
            all.process[all.count++] = p;
    }
    free(member);
    return all;
}

/* The conclusion as if this crash were the run's only failure. It borrows from `c`, and is to be freed with free(). */
static struct conclusion *alone_make(const struct conclusion *c, const struct run *run, const struct store_process *p)
{
    struct conclusion *alone = xmemdup(c, sizeof *c);
    alone->kind = CONCLUSION_CRASH;
    alone->verdict.claims.failure = CLAIM_CRASH;
    alone->verdict.fingerprint = (struct verdict_fingerprint){0};
    alone->crash_site = (struct crash_site){0};
    *alone->aliases = *alone->weak_aliases = '\0';
    crash_take(alone, run, p);
    alone->failure.crash.process = trace_is_crash(alone->crash_status) ? p->number : 0;
    if (WIFEXITED(alone->crash_status) && !alone->item)
        *alone->said = '\0'; /* Its last words may be any line of its log. */
    if (!alone->item && c->failure.outranked && c->failure.outranked->process == p->number)
        alone->item = c->failure.outranked;
    return alone;
}

/* Without a site, last words are all that tells two crashes apart, and they differ between repetitions of one crash. */
static bool is_like_first(const struct conclusion *c, const struct conclusion *alone)
{
    const bool has_place = alone->crash_site.process || alone->item;
    return c->crashed && c->crash_status == alone->crash_status && !has_place;
}

bool crash_name(const struct conclusion *c, const struct run *run, const struct store_process *p,
                struct failed_test *out)
{
    char how[TEXT_MAX];
    struct conclusion *alone = alone_make(c, run, p);
    fingerprint_conclude(alone, run, fingerprint_crash);
    site_conclude(alone, run);
    *out = (struct failed_test){.fingerprint = alone->verdict.fingerprint};
    text_copy(alone->aliases, out->aliases, sizeof out->aliases);
    text_copy(alone->weak_aliases, out->weak_aliases, sizeof out->weak_aliases);
    ends_status(alone->crash_status, how, sizeof how);
    snprintf(out->crash, sizeof out->crash, "%.60s crashed (%.30s)", p->node, how);
    conclusion_name_event(run, p->number, p->events ? p->events - 1 : 0, out->event, sizeof out->event);
    const bool is_new = !is_like_first(c, alone);
    free(alone);
    return is_new;
}

/* ---- failpoints ---- */

/* The failpoint, or the member of a killed group, that an earlier release took for the run's crash; NULL if it found
 * another crash first, or none. */
static const struct store_process *former_crash_find(const struct conclusion *c, const struct run *run)
{
    struct failure_endings former = c->failure.endings;
    former.conduct = xmemdup(former.conduct, (run->processes + 1) * sizeof *former.conduct);
    for (size_t i = 0; i < run->processes; i++)
        former.conduct[i].death.is_unplanned = former.conduct[i].death.is_unsent;

    bool *member = conclusion_members(c, run->process, run->processes);
    const long first = ends_crash(&former, run->process, run->processes, member, false);
    free(member);
    free(former.conduct);
    if (first < 0)
        return NULL;

    const struct death *d = &c->failure.endings.conduct[first].death;
    const bool is_failpoint = d->is_unsent && !d->is_unplanned;
    return is_failpoint && !crash_is_after_moment(c, run, &run->process[first]) ? &run->process[first] : NULL;
}

/* A crash takes the place of these failures. Any other failure got a fingerprint of its own beside the crash. */
static bool yields_to_crash(const struct conclusion *c)
{
    switch (c->verdict.claims.failure) {
    case CLAIM_CRASH: return WIFEXITED(c->crash_status);
    case CLAIM_STALL:
    case CLAIM_CHECK:
    case CLAIM_RULE: return true;
    default: return false;
    }
}

/* Lists of known failures may have the failpoint's fingerprint for this run. It fits any failure of the test, so it is
 * a weak alias. Any member of a killed group may have seemed to die first. */
static void failpoint_name_keep(struct conclusion *c, const struct run *run)
{
    const struct failure_conduct *conduct = c->failure.endings.conduct;
    const struct store_process *first = conduct && yields_to_crash(c) ? former_crash_find(c, run) : NULL;
    for (size_t i = 0; first && i < run->processes; i++) {
        const bool has_died_with_group = conduct[i].death.is_unsent && conduct[i].death.is_in_killed_group;
        if (&run->process[i] != first && !has_died_with_group)
            continue;

        struct conclusion *alone = alone_make(c, run, &run->process[i]);
        fingerprint_conclude(alone, run, fingerprint_crash);
        fingerprint_alias_add(c, &alone->verdict.fingerprint);
        fingerprint_aliases_join(&c->verdict.fingerprint, c->weak_aliases, &alone->verdict.fingerprint, "");
        free(alone);
    }
}

/* ---- deaths that version 0.2.0 missed ---- */

bool crash_may_be_new(const struct conclusion *c, const struct run *run)
{
    const struct failure_endings *endings = &c->failure.endings;
    if (!c->verdict.fingerprint.algorithm)
        return false;
    for (size_t i = 0; i < run->processes; i++) {
        const struct store_process *p = &run->process[i];
        const struct death *d = &endings->conduct[i].death;
        const bool may_matter = !d->hidden_status || (p->has_ended_early && !store_process_is_helper(p));
        const bool is_judged_by_order = d->is_unplanned && p->has_ended_early;
        if ((p->is_unwaited && may_matter) || is_judged_by_order || d->is_late || d->has_given_up)
            return true;
    }
    return endings->begins_with_node;
}

void crash_aliases_weaken(struct conclusion *c, const struct conclusion *old)
{
    struct verdict *v = &c->verdict;
    const struct verdict_fingerprint *was = &old->verdict.fingerprint;
    const bool is_named_by_death = v->claims.failure == CLAIM_CRASH || (c->crash_site.process && may_rename(c));
    if (!is_named_by_death || !was->algorithm || text_is(was->value, v->fingerprint.value))
        return;
    if (old->crashed && c->crashed && old->crashed->number == c->crashed->number)
        return;

    text_copy(c->aliases, c->weak_aliases, sizeof c->weak_aliases);
    for (struct failed_test *t = v->other; !old->crashed && t < v->other + v->others; t++) {
        if (!*t->crash)
            continue;
        fingerprint_aliases_join(&t->fingerprint, t->aliases, was, "");
        fingerprint_aliases_join(&t->fingerprint, t->weak_aliases, was, "");
    }
}

void crash_conclude(struct conclusion *c, const struct run *run)
{
    site_conclude(c, run);
    failpoint_name_keep(c, run);
}

bool crash_extend(const struct conclusion *c, const struct run *run)
{
    const bool has_site = may_rename(c) && site_extend(c, run);
    const struct crashes others = crash_others(c, run);
    for (size_t i = 0; i < others.count; i++) {
        struct conclusion *alone = alone_make(c, run, others.process[i]);
        site_extend(alone, run);
        free(alone);
    }
    return has_site;
}

void crash_explain(struct conclusion *c, const struct run *run)
{
    const struct store_process *p = subject_of(c, run);
    if (!p || c->crash_site.process)
        return;
    site_extend(c, run);
    crash_site_load(&c->crash_site, run->store, p->number);
}
