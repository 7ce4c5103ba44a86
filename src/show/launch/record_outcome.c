#include "launch/record_outcome.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "catch/repetition.h"
#include "store/passed.h"
#include "util/alloc.h"
#include "util/text.h"

static void failure_take(struct record_outcome *out, const struct triage_result *r)
{
    out->status = DRD_EXIT_DIFFERS;
    text_copy(*r->shown.story ? r->shown.story : r->title, out->text, sizeof out->text);
}

static void gap_take(struct record_outcome *out, const struct triage_result *r)
{
    out->status = triage_is_unacceptable(r) ? DRD_EXIT_CANNOT : DRD_EXIT_OK;
    out->is_left_out = completion_is_left_out(r->completion);
    text_copy(r->note, out->text, sizeof out->text);
}

/* The recorder leaves these signals blocked. A check may take minutes, and the run is safe meanwhile. */
static void judge_interruptibly(const char *run, struct triage_result *out)
{
    sigset_t stops;
    sigset_t before;
    sigemptyset(&stops);
    sigaddset(&stops, SIGINT);
    sigaddset(&stops, SIGTERM);
    sigaddset(&stops, SIGHUP);
    sigprocmask(SIG_UNBLOCK, &stops, &before);
    triage_judge_apart(run, out);
    sigprocmask(SIG_SETMASK, &before, NULL);
}

void record_outcome_read(struct record_outcome *out, const char *run, int command_status)
{
    *out = (struct record_outcome){.outcome = RUN_FAILED, .status = command_status};
    if (command_status)
        return;

    struct triage_result *r = xmalloc(sizeof *r);
    judge_interruptibly(run, r);
    out->outcome = run_outcome_of(r->kind);
    if (out->outcome == RUN_FAILED)
        failure_take(out, r);
    else if (out->outcome == RUN_UNCHECKED)
        gap_take(out, r);
    free(r);
    assert(out->status || out->outcome == RUN_PASSED || out->is_left_out);
}

void record_outcome_print(const struct record_outcome *o)
{
    if (!*o->text)
        return;
    fprintf(stderr,
            "drd: the command exited with 0, but the run %s: ", o->outcome == RUN_FAILED ? "failed" : "is unchecked");
    text_plain(o->text, stderr);
    fputc('\n', stderr);
}

/* The run that had this name before gets it back. */
static void run_delete(const char *run, struct recorder_result *result)
{
    unlink(run);
    if (*result->aside && !rename(result->aside, run))
        *result->aside = '\0';
}

void record_outcome_apply(const char *run, bool is_in_store, struct recorder_result *result)
{
    struct record_outcome o;
    char passing[PATH_MAX];
    assert(result->kept);
    record_outcome_read(&o, run, result->exit_code);
    record_outcome_print(&o);
    result->exit_code = o.status;
    result->kept = o.status != DRD_EXIT_OK;
    if (result->kept)
        return;

    if (is_in_store && o.outcome == RUN_PASSED && repetition_keep_passing(run, passing)) {
        fprintf(stderr, "drd: the command passed; its run is kept as %s (%s), to compare with a later failure\n",
                passing, PASSED_NAME);
        return;
    }
    run_delete(run, result);
    fprintf(stderr, "drd: the command passed, so its run was deleted (--keep failure)\n");
}
