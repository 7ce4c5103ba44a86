/* The last jobs of a failure: its screen, and its self-contained run. */
#include "catch/job.h"

#include <stdlib.h>
#include <unistd.h>

#include "account/diagnosis.h"
#include "answer/answer.h"
#include "catch/accepting.h"
#include "catch/repetition.h"
#include "conclude/conclude.h"
#include "conclude/reproduce.h"
#include "explore/recurrence.h"
#include "runner/typed.h"
#include "util/alloc.h"
#include "util/text.h"

/* A recorded hang gets another fingerprint when the simulator repeats it. */
bool failure_recurs(const struct catch_failure *f, const struct triage_result *rerun)
{
    return shrink_is_same(&(struct shrink_origin){.result = f->result, .is_recorded = catch_is_recorded(f)}, rerun);
}

/* Other tests may have failed in the run too. */
static void result_choose(const struct catch *c, const struct catch_failure *f, const struct triage_result *all,
                          size_t count, struct job_result *out)
{
    for (size_t i = 0; i < count; i++)
        if (text_is(all[i].fingerprint, f->result.fingerprint) || (count == 1 && failure_recurs(f, all)))
            out->result = all[i];
    if (count > 1)
        accepting_others_list(c, &out->result, all, count, out->other_lines);
}

/* Events and source lines are now those of the kept run. */
static void result_refresh(const struct catch *c, const struct catch_failure *f, struct job_result *out)
{
    struct triage_result *all = xcalloc(TRIAGE_FAILURES, sizeof *all);
    struct store *run = triage_open(f->run.path, all);
    result_choose(c, f, all, run ? triage_judge_each(f->run.path, run, true, all) : 0, out);
    store_close(run);
    free(all);
}

/* One conclusion gives the screen, the defect and the result. It also stores the stacks in the run. */
static void conclusion_take(const struct catch *catch, const struct catch_failure *f, const struct run *run,
                            struct job_result *out)
{
    struct conclusion c;
    struct explanation x;
    if (!explanation_read(&x, &c, run, &(struct conclusion_request){.purpose = FOR_ANSWER}, NULL))
        return;
    x.run = f->run.id;
    if (!diagnostic_make(&out->diagnostic, &x, reproduce_is_possible(&c.verdict, run->store, NULL)))
        out->diagnostic = (struct diagnostic){0};
    explanation_fini(&x);
    if (f->stage == CATCH_SHOW && !f->is_weighed)
        defect_classify(&out->defect, &c, run);

    struct triage_result *all = xcalloc(TRIAGE_FAILURES, sizeof *all);
    triage_judge_read(f->run.path, run, &c, true, all);
    result_choose(catch, f, all, triage_judge_others(run, &c, all), out);
    free(all);
    conclusion_fini(&c);
}

static void failure_explain(const struct catch *c, const struct catch_failure *f, struct job_result *out)
{
    RUN_SCOPED *run = run_open(f->run.path, NULL);
    if (run)
        conclusion_take(c, f, run, out);
}

static void command_store(const struct catch *c, const struct catch_failure *f)
{
    const struct runner_test *test = c->test[f->test].runner;
    if (c->runner && typed_write(f->run.path, c->options.command, test, NULL))
        typed_shorten(f->run.path, test->command.word, NULL);
}

/* `drd explain` compares a recording with a passing one. For `drd triage`, a pass shows that any failure is flaky. */
static void passing_keep(const struct catch *c, const struct catch_failure *f)
{
    char path[PATH_MAX];
    char kept[PATH_MAX];
    job_path(c, f->test, JOB_PASSED, path);
    if (f->has_passed || catch_has_faults(c) || access(path, F_OK))
        return;
    if (c->runner)
        typed_shorten(path, c->test[f->test].runner->command.word, NULL);
    if (catch_is_recorded(f))
        repetition_keep_passing(path, kept);
    else if (!f->is_reported)
        repetition_note_passing(path);
}

/* Experiments tell the pause more exactly than the weighing did. */
static void pause_refresh(const char *path, struct pause *pause)
{
    struct diagnosis *d = xcalloc(1, sizeof *d);
    struct store *run = store_open(path, STORE_READ, NULL);
    if (run && diagnosis_load(run, d) && d->delays == 1 && d->fails_ns) {
        const bool is_short = d->fails_ns <= PAUSE_SHORT_MOST;
        /* Their steps are too coarse to overrule a short pause that has failed. */
        if (is_short || pause->kind == PAUSE_LONG || pause->kind == PAUSE_UNKNOWN) {
            *pause = (struct pause){.kind = is_short ? PAUSE_SHORT : PAUSE_LONG, .count = 1, .ns = d->fails_ns};
            text_copy(d->delay->place, pause->place, sizeof pause->place);
        }
    }
    store_close(run);
    free(d);
}

void keeping_show(const struct catch *c, const struct job *job, struct job_result *out)
{
    const struct catch_failure *f = &c->failure[job->failure];
    out->result = f->result;
    out->defect = f->defect;
    out->pause = f->pause;
    command_store(c, f);
    passing_keep(c, f);
    failure_explain(c, f, out);
    if (!f->is_weighed && catch_is_frequent(c, f))
        pause_read(&out->pause, f->run.path);
}

void keeping_finish(const struct catch *c, const struct job *job, struct job_result *out)
{
    const struct catch_failure *f = &c->failure[job->failure];
    const bool explains = job->explains && !f->is_reported;
    if (f->is_native)
        return;
    out->result = f->result;
    out->pause = f->pause;
    if (!f->is_reported)
        command_store(c, f);
    passing_keep(c, f);
    if (explains)
        failure_explain(c, f, out);
    c->options.finish(f->run.path, explains || f->is_reported);

    pause_refresh(f->run.path, &out->pause);
    const bool is_outdated = catch_is_recorded(f) && f->is_shrunk;
    if (!explains && !f->is_reported && (is_outdated || (f->result.has_others && !f->is_known)))
        result_refresh(c, f, out);
    const bool needs_patch = explains && !f->has_passed && !catch_is_frequent(c, f);
    out->may_patch = needs_patch && patch_is_possible(c->test[f->test].runner, f->run.path);
}
