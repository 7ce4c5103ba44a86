/* The search of a JVM test: a batch of trials, and then a run of its own for what the batch proposes. */
#include "catch/job.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "catch/target.h"
#include "explore/again.h"
#include "explore/search_plan.h"
#include "runner/output.h"
#include "util/monotonic.h"
#include "util/text.h"

#define BATCH_SECONDS 100000000 /* simulated; the JVM watches each trial itself */
#define SLICE_MOST 60           /* seconds */
#define SLICE_FURTHER 10
#define SLICE_PART 0.5  /* of a test's share of the time; the rest is for starts, checks and other runs */
#define OVERTIME 5      /* seconds after the search, in which a failure may still be reduced */
#define ALONE_MOST 3    /* runs of proposals after one batch */
#define REFUTALS_MOST 2 /* batches whose proposals for one failure passed alone */
#define REFUTALS_REPORTED 6
#define LOST_MOST 2 /* batches that ended without a trial */

struct work {
    const struct catch *catch;
    const struct job *job;
    const struct catch_test *test;
    struct job_result *out;
    uint64_t seed;
    struct words command; /* of the batch */
    struct batch batch;
    const struct proposal *alone[ALONE_MOST];
    size_t alones, ended;
};

/* ---- in the worker ---- */

static bool is_always_familiar(void *context, const char *fingerprint, bool is_overdue)
{
    (void)context, (void)fingerprint, (void)is_overdue;
    return true;
}

/* Only a new JVM loads classes. If file calls took time, its threads would be late where those of a trial are not. */
static bool is_file_timing(const struct plan_step *step)
{
    return step->kind == PLAN_FILES || step->kind == PLAN_START;
}

static struct plan settings_of(uint64_t seed, uint64_t limit)
{
    struct plan all = {0};
    char *text = search_plan_text(&(struct search_plan){.limit = limit}, seed);
    plan_read(&all, text, &(struct drd_error){0});
    struct plan settings = plan_without(&all, is_file_timing);
    plan_append(&settings, &(struct plan_step){.kind = PLAN_TURNS});
    plan_fini(&all);
    free(text);
    return settings;
}

static uint64_t hang_seconds(const struct runner_test *test)
{
    return job_own_limit(test) ? job_own_limit(test) : SEARCH_LIMIT;
}

static bool batch_make(void *context, size_t index, struct again_job *out)
{
    const struct work *w = context;
    (void)index;
    *out = (struct again_job){.seed = w->seed, .plan = settings_of(w->seed, BATCH_SECONDS), .command = w->command.word};
    return true;
}

static enum again_next batch_ended(void *context, size_t index, const struct explore_outcome *outcome, const char *path,
                                   struct drd_error *e)
{
    struct work *w = context;
    const struct triage_result *result = &outcome->result;
    (void)index, (void)e;
    const bool is_of_raft = outcome->done && triage_is_of_raft(result->kind);
    const bool is_new = is_of_raft && novelty_check(w->catch, w->job->test, result, w->out);
    w->out->is_repeat_red = false;
    batch_read(&w->batch, path, is_new ? outcome->failed : 0);
    /* A trial that ends the JVM gets a run of its own, and so does a test that is unsuited. */
    const bool is_repeated = w->batch.is_unsuited || result->completion == COMPLETION_CUT_OFF;
    if (outcome->has_died || (explore_has_error(outcome) && !is_repeated))
        job_error_keep(w->test, result->note, path, w->out);
    if (w->batch.has_moment)
        text_copy(result->kind == TRIAGE_VIOLATION ? "a violation of Raft" : "", w->batch.at_moment.failure,
                  BATCH_FAILURE);
    if (outcome->done)
        w->out->raft_seen = result->raft_seen;
    w->out->world = outcome->elapsed;
    w->out->unchecked = !outcome->done && !outcome->stopped; /* The test starts a 32-bit program, for example. */
    if (w->out->unchecked)
        text_copy(outcome->why, w->out->note, sizeof w->out->note);
    return AGAIN_GO_ON;
}

static bool alone_make(void *context, size_t index, struct again_job *out)
{
    const struct work *w = context;
    const struct plan *proposed = &w->alone[index]->plan;
    *out = (struct again_job){.seed = w->seed + index, .plan = settings_of(w->seed, hang_seconds(w->test->runner))};
    for (size_t i = 0; i < proposed->count; i++)
        plan_append(&out->plan, &proposed->step[i]);
    return true;
}

static bool shows_proposed(const struct proposal *p, const struct explore_outcome *outcome, const char *path)
{
    struct run_output output = {0};
    const bool is_shown = output_read(path, &output) && proposal_is_shown(p, output.text);
    free(output.text);
    const bool has_hung = outcome->is_overdue && text_starts(p->failure, BATCH_HANG);
    return is_shown || has_hung || text_is(p->failure, BATCH_EXIT);
}

static enum again_next alone_ended(void *context, size_t index, const struct explore_outcome *outcome, const char *path,
                                   struct drd_error *e)
{
    struct work *w = context;
    struct job_result *out = w->out;
    const struct proposal *p = w->alone[index];
    const enum triage_kind kind = outcome->result.kind;
    if (explore_has_error(outcome))
        job_error_keep(w->test, outcome->result.note, path, out);
    if (!outcome->done || kind == TRIAGE_BROKEN)
        return AGAIN_GO_ON;
    w->ended++;
    out->tally.runs++;
    out->tally.passes += run_outcome_of(kind) == RUN_PASSED;
    if (kind == TRIAGE_HEALTHY)
        return AGAIN_GO_ON;

    const bool is_proposed = p == &w->batch.at_moment ? triage_is_of_raft(kind) : shows_proposed(p, outcome, path);
    out->has_failure = novelty_read(w->catch, w->job->test, path, &outcome->result, out);
    if (is_proposed) {
        struct pause pause;
        pause_read(&pause, path);
        out->trials.is_repeated = true;
        out->trials.is_reduced = p->is_reduced;
        out->trials.proposed.ns = pause.ns;
        text_copy(p->failure, out->trials.proposed.failure, BATCH_FAILURE);
    }
    if (!out->has_failure)
        return is_proposed ? AGAIN_FOUND : AGAIN_GO_ON;

    char found[PATH_MAX];
    job_path(w->catch, w->job->test, JOB_FOUND, found);
    if (!rename(path, found))
        return AGAIN_FOUND;
    out->has_failure = error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", found);
    return AGAIN_ERROR;
}

/* One failure is tried after each batch: its proposals in turn, each time with another schedule. */
static void alones_choose(struct work *w)
{
    const struct batch *b = &w->batch;
    const bool has_violation = b->has_moment && *b->at_moment.failure;
    const struct proposal *first = has_violation || !b->proposals ? &b->at_moment : b->proposal;
    if (!b->proposals && !b->has_moment)
        return;

    size_t variants = 1;
    while (first == b->proposal && variants < b->proposals && text_is(first[variants].failure, first->failure))
        variants++;
    const bool is_note = !has_violation && !target_symptom(w->test) && plan_longest_ns(&first->plan) > PAUSE_SHORT_MOST;
    const size_t count = is_note || !*first->failure ? variants : ALONE_MOST;
    for (; w->alones < MIN(count, ALONE_MOST); w->alones++)
        w->alone[w->alones] = &first[w->alones % variants];
    text_copy(first->failure, w->out->trials.proposed.failure, BATCH_FAILURE);
}

/* The test's search then only looks for a second weak check. */
static bool has_finding(const struct catch *c, size_t test)
{
    if (target_symptom(&c->test[test]))
        return target_failure(c, test) != NULL;
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++)
        if (f->test == test && catch_is_finding(c, f) && !f->has_passed && catch_rank(c, f) < CATCH_RANK_NOTE)
            return true;
    return false;
}

static struct batch_options options_of(const struct work *w)
{
    const struct catch *c = w->catch;
    const struct catch_trials *trials = &w->test->trials;
    const struct symptom *reported = target_symptom(w->test);
    const double all = (double)c->options.seconds;
    const double left = c->options.seconds ? MAX(0, all - c->seconds) : (double)w->job->seconds;
    const bool is_shared = c->tests > c->options.jobs;
    const double part = is_shared ? SLICE_PART : 1;
    const double share = c->options.seconds ? part * all * c->options.jobs / (double)c->tests : SLICE_MOST;
    const bool is_further = has_finding(c, w->job->test);
    const double slice = MIN(MIN(share, is_further ? SLICE_FURTHER : SLICE_MOST), left);
    return (struct batch_options){.seed = w->seed,
                                  .runs = w->job->runs,
                                  .ends_if_swept = is_shared && !trials->is_swept && c->options.seconds,
                                  .slice = slice,
                                  .limit = MIN(MAX((double)w->job->seconds, 2 * slice), left + OVERTIME),
                                  .hang = hang_seconds(w->test->runner),
                                  .note_ns = is_further ? PAUSE_SHORT_MOST : trials->note_ns,
                                  .check = reported ? symptom_check(reported) : NULL,
                                  .known = trials->known,
                                  .knowns = trials->knowns};
}

void batch_job_run(const struct catch *c, const struct job *job, const volatile int *stop, struct job_result *out)
{
    const struct catch_test *t = &c->test[job->test];
    struct work w = {.catch = c, .job = job, .test = t, .out = out};
    w.seed = search_first_seed(&c->options.search) + (uint64_t)t->trials.batches * ALONE_MOST;
    const struct batch_options o = options_of(&w);
    batch_command(&w.command, t->runner, &o);

    char scratch[PATH_MAX];
    struct drd_error e = {0};
    job_path(c, job->test, "", scratch);
    struct again again = {.setting = c->options.search.setting,
                          .jobs = 1,
                          .scratch = scratch,
                          .stop = stop,
                          .make = batch_make,
                          .ended = batch_ended,
                          .context = &w};
    again.setting.command = t->runner->command.word;
    again.setting.directory = t->runner->directory;
    again.setting.known = c->options.search.known;
    again.setting.is_familiar = is_always_familiar;
    again_run(&again, 1, &e);
    out->trials.is_swept = w.batch.is_swept;
    out->trials.is_unsuited = w.batch.is_unsuited;
    if (!w.batch.is_unsuited) {
        out->tally = (struct catch_tally){.runs = w.batch.trials, .passes = w.batch.passes};
        out->trials.failed = w.batch.failed;
        alones_choose(&w);
    }

    again.setting.is_familiar = NULL;
    again.make = alone_make;
    again.ended = alone_ended;
    const double began = monotonic_seconds();
    again_run(&again, w.alones, &e);
    out->trials.alone_seconds = w.ended ? (monotonic_seconds() - began) / (double)w.ended : 0;
    out->trials.was_tried = w.ended && !*stop;
    if (*e.message)
        text_copy(e.message, out->note, sizeof out->note);
    batch_fini(&w.batch);
    words_fini(&w.command);
}

/* ---- in the main process ---- */

static size_t known_index(struct catch_trials *trials, const char *failure)
{
    for (size_t i = 0; i < trials->knowns; i++)
        if (text_is(trials->known[i].failure, failure))
            return i;
    const size_t index = trials->knowns < BATCH_KNOWN ? trials->knowns++ : trials->batches % BATCH_KNOWN;
    trials->known[index] = (struct batch_known){.ns = INT64_MAX};
    trials->refutals[index] = 0;
    text_copy(failure, trials->known[index].failure, BATCH_FAILURE);
    return index;
}

void batch_job_take(struct catch_test *t, const struct job_result *r)
{
    struct catch_trials *trials = &t->trials;
    const struct batch_known *proposed = &r->trials.proposed;
    trials->batches++;
    for (size_t i = 0; i < r->trials.failed.count; i++)
        batch_failures_add(&trials->failed, r->trials.failed.name[i]);
    trials->is_swept |= r->trials.is_swept;
    trials->alone_seconds = MAX(trials->alone_seconds, r->trials.alone_seconds);
    trials->lost += !r->tally.runs;
    trials->are_possible = !r->trials.is_unsuited && (trials->lost < LOST_MOST || t->simulated.runs);
    if (r->tally.runs && t->project_lines < PROJECT_LINES_SOME)
        t->project_lines = PROJECT_LINES_SOME;
    if (!r->trials.was_tried || !*proposed->failure)
        return;

    const size_t index = known_index(trials, proposed->failure);
    if (r->trials.is_repeated) {
        trials->known[index].ns = proposed->ns;
        trials->refutals[index] = 0;
        if (proposed->ns > PAUSE_SHORT_MOST && (!trials->note_ns || proposed->ns < trials->note_ns))
            trials->note_ns = proposed->ns;
    } else if (++trials->refutals[index] >= (target_symptom(t) ? REFUTALS_REPORTED : REFUTALS_MOST)) {
        trials->known[index].ns = 0;
    }
}
