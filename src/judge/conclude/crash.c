#include "conclude/crash.h"

#include <signal.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "account/account.h"
#include "fingerprint/fingerprint.h"
#include "program/go.h"
#include "store/redact.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/ends.h"

#define STAMP_LAG (SECOND / 500) /* A script that waited for the node may have the earlier time: store/causal.h */

static int status_of(const struct conclusion *c, const struct conclusion_run *run, const struct store_process *p)
{
    return c->failure.endings.status[p - run->process];
}

/* A node that exits in the test's cleanup did not fail the test. */
static const struct store_process *first_dead(const struct conclusion *c, const struct conclusion_run *run)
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
static const struct store_process *subject_of(const struct conclusion *c, const struct conclusion_run *run)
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

void crash_conclude(struct conclusion *c, const struct conclusion_run *run)
{
    const struct store_process *p = subject_of(c, run);
    if (p)
        crash_site_load(&c->crash_site, run->store, p->number);
    if (!may_rename(c))
        return;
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
static bool is_c_or_cxx(const struct conclusion_run *run, const struct store_process *p)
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

bool crash_extend(const struct conclusion *c, const struct conclusion_run *run, unsigned wanted)
{
    struct crash_site stored;
    const bool is_needed = may_rename(c) || (wanted & CONCLUSION_SOURCE);
    const struct store_process *p = is_needed ? subject_of(c, run) : NULL;
    if (!p || !store_has(run->store, STORE_STREAMS) || crash_site_load(&stored, run->store, p->number))
        return false;
    return is_c_or_cxx(run, p) && crash_site_seek(run->store, run->process, run->processes, p, status_of(c, run, p));
}
