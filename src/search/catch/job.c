#include "catch/job.h"

#include <assert.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "catch/target.h"
#include "explore/search_plan.h"
#include "runner/native.h"
#include "runner/output.h"
#include "util/processor_claim.h"
#include "util/processors.h"
#include "util/secret.h"
#include "util/text.h"

#define TEST_SEEDS 1000 /* A seed chooses lines of the library, so tests with equal seeds would get like faults. */

static volatile int stop;

void job_path(const struct catch *c, size_t test, const char *name, char out[PATH_MAX])
{
    snprintf(out, PATH_MAX, "%.3900s/%zu/%.100s", c->scratch, test, name);
}

/* A real run and a simulation of one test may end at the same time. */
void job_found_path(const struct catch *c, const struct job *job, char out[PATH_MAX])
{
    job_path(c, job->test, job_is_real_search(job) ? "recorded.run" : JOB_FOUND, out);
}

static void error_name(const char *why, const char *id, struct job_result *out)
{
    snprintf(out->error, sizeof out->error, "%.500s%s%s", why, *id ? "; its run is " : "", id);
}

void job_error_keep(const struct catch_test *t, const char *why, const char *run, struct job_result *out)
{
    struct refs_entry kept;
    if (t->error || *out->error)
        return;
    const bool is_kept = !access(run, F_OK) && refs_new(&kept, NULL) && !rename(run, kept.path);
    error_name(why, is_kept ? kept.id : "", out);
}

void job_crash_note(const struct catch *c, const struct job *job, const struct worker_end *end, struct job_result *out)
{
    struct triage_result died;
    char path[PATH_MAX];
    assert(!end->is_stopped);
    triage_result_died(&died, end);
    job_found_path(c, job, path);
    out->unchecked = 1;
    text_copy(died.note, out->note, sizeof out->note);
    if (job_is_search(job))
        job_error_keep(&c->test[job->test], died.note, path, out);
    else
        error_name(died.note, c->failure[job->failure].run.id, out);
}

void job_judge(const struct catch *c, const char *run, struct triage_result *out)
{
    triage_judge_watch(run, &(struct triage_watch){.known = c->options.search.known}, out);
}

/* The tests of a runner were listed, but any other command may turn out to have none. */
bool job_has_run_tests(const struct catch *c, const char *run, struct drd_error *e)
{
    return c->runner || output_check_tests_ran(run, c->options.command, e);
}

/* The processes of a simulation hand over to each other all the time, which is fastest on one processor. */
static void processors_take(const struct catch *c, const struct job *job)
{
    if (c->options.jobs > 1 && job->width)
        processors_claim(PROCESSORS_DIRECTORY, job->width);
}

/* ---- simulated runs ---- */

struct slice {
    const struct catch *catch;
    const struct job *job;
    struct job_result *out;
    struct search search;
    size_t passes, unchecked; /* of the search, before the run in which the test was left out */
};

static size_t passes_of(const struct search *s)
{
    return run_outcome_count(s->count, RUN_PASSED);
}

static bool slice_note(void *context, const char *run, struct drd_error *e)
{
    struct slice *s = context;
    s->passes = passes_of(&s->search);
    s->unchecked = s->search.count[TRIAGE_BROKEN];
    s->out->is_left_out = runner_test_was_left_out(s->catch->test[s->job->test].runner, run, &s->out->end);
    return s->search.done || s->out->is_left_out || job_has_run_tests(s->catch, run, e);
}

static bool slice_keep(void *context, const char *run, struct search_case *found, struct drd_error *e)
{
    struct slice *s = context;
    if (found->has_error) {
        job_error_keep(&s->catch->test[s->job->test], found->note, run, s->out);
        unlink(run);
        return true;
    }

    struct triage_result result = {.kind = found->kind, .red = found->is_red};
    text_copy(found->fingerprint, result.fingerprint, sizeof result.fingerprint);
    text_copy(found->aliases, result.aliases, sizeof result.aliases);
    const bool is_wanted = s->job->kind != JOB_CONTROL && !s->out->is_left_out;
    if (!is_wanted || !novelty_read(s->catch, s->job->test, run, &result, s->out)) {
        unlink(run);
        return true;
    }
    char path[PATH_MAX];
    job_path(s->catch, s->job->test, JOB_FOUND, path);
    s->out->has_failure = !rename(run, path);
    s->out->result = *s->search.judged;
    return s->out->has_failure || error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", path);
}

static bool slice_is_over(void *context)
{
    const struct slice *s = context;
    const bool has_control_passed = s->job->kind == JOB_CONTROL && passes_of(&s->search);
    return s->out->has_failure || s->out->is_repeat_red || s->out->is_left_out || has_control_passed;
}

/* A Go test stops itself. */
uint64_t job_own_limit(const struct runner_test *test)
{
    return !test->is_go && test->seconds > 0 && test->seconds < SEARCH_LIMIT ? (uint64_t)(test->seconds + 0.999) : 0;
}

static void sweep_aim(const struct catch *c, size_t test, struct search_options *o)
{
    const struct symptom *reported = target_symptom(&c->test[test]);
    const struct catch_failure *best = target_failure(c, test);
    if (!reported || target_is_settled(c, test))
        return;
    o->check = symptom_check(reported);
    o->shorter_than = best && best->pause.kind == PAUSE_LONG ? best->pause.ns : 0;
}

/* Each slice resumes the search from its journal, and so goes on from the states that it has seen. */
static void simulate(const struct catch *c, const struct job *job, struct job_result *out)
{
    const struct catch_test *t = &c->test[job->test];
    struct slice s = {.catch = c, .job = job, .out = out};
    char path[PATH_MAX];
    job_path(c, job->test, "", path);
    const struct search_share share = {
        .directory = path, .context = &s, .note = slice_note, .keep = slice_keep, .is_needless = slice_is_over};
    struct search_options o = c->options.search;
    o.setting.command = t->runner->command.word;
    o.setting.directory = t->runner->directory;
    o.setting.test = t->runner;
    o.is_go_test = o.setting.faults && runner_is_go_test(o.setting.command);
    o.first += o.setting.faults ? job->test * TEST_SEEDS : 0;
    o.runs = t->searched + job->runs;
    o.seconds = job->seconds;
    o.limit = job_own_limit(t->runner);
    o.jobs = job->width;
    o.until = TRIAGE_HEALTHY;
    o.share = &share;
    o.resume = true;
    o.batches_until = c->options.runs ? catch_simulated_most(c, t) : UINT64_MAX; /* A batch may exceed the slice. */
    o.omits_causes = o.keeps_passing = true;
    o.setting.patience = job->patience;
    o.stop = &stop;
    sweep_aim(c, job->test, &o);

    struct drd_error e = {0};
    processors_take(c, job);
    native_enter(NULL, t->runner->environment.word);
    const bool is_open = search_open(&s.search, &o, &e);
    const size_t passes_before = passes_of(&s.search);
    const size_t unchecked_before = s.search.count[TRIAGE_BROKEN];
    const uint64_t world_before = s.search.world;
    const size_t states_before = s.search.seen.count;
    s.search.deeds = (struct deeds){0};
    const bool is_good = is_open && search_run(&s.search, &e);
    const uint64_t done = s.search.done - s.search.resumed;
    const size_t hidden_skips = out->is_left_out && s.search.count[TRIAGE_BROKEN] == s.unchecked;
    out->unchecked = MIN(done, s.search.count[TRIAGE_BROKEN] - unchecked_before + hidden_skips);
    out->tally.runs = done - out->unchecked;
    out->tally.passes = (out->is_left_out ? s.passes : passes_of(&s.search)) - passes_before;
    out->world = s.search.world - world_before;
    out->new_states = s.search.seen.count - states_before;
    out->lacks_cluster = is_good && out->tally.runs && o.setting.faults && !inside_is_wanted(&s.search) &&
                         s.search.inside.test->shape != CLUSTER_SEPARATE;
    out->project_lines = s.search.project_lines;
    out->raft_seen = s.search.raft_seen;
    out->deeds = s.search.deeds;
    out->polls_briefly = s.search.polls_briefly;
    text_copy(s.search.busy_loop, out->busy_loop, sizeof out->busy_loop);
    text_copy(s.search.unfinished, out->unfinished, sizeof out->unfinished);
    go_batch_unconfirmed(&s.search, out->unconfirmed, sizeof out->unconfirmed);
    if (s.search.has_error && !*out->error) /* The simulation has left no run. */
        error_name(s.search.note, "", out);
    out->is_swept = s.search.is_swept;
    out->unchecked += !is_good;
    text_copy(is_good || (o.is_service && *s.search.note) ? s.search.note : e.message, out->note, sizeof out->note);
    search_close(&s.search);

    job_path(c, job->test, JOB_FOUND, path);
    if (!out->has_failure)
        return;
    if (out->result.is_familiar) /* The search has skipped its replays. */
        job_judge(c, path, &out->result);
    out->has_failure = novelty_check(c, job->test, &out->result, out);
}

static void search_in_batch(const struct catch *c, const struct job *job, struct job_result *out)
{
    char path[PATH_MAX];
    processors_take(c, job);
    native_enter(NULL, c->test[job->test].runner->environment.word);
    batch_job_run(c, job, &stop, out);
    if (!out->has_failure)
        return;
    job_path(c, job->test, JOB_FOUND, path);
    job_judge(c, path, &out->result);
    out->has_failure = novelty_check(c, job->test, &out->result, out);
}

/* ---- real runs ---- */

static void overload(const struct catch *c, const struct job *job, struct job_result *out)
{
    processors_take(c, job);
    overload_run(c, job, &stop, out);
}

static void run_natively(const struct catch *c, const struct job *job, struct job_result *out)
{
    natives_run(c, job, &stop, out);
}

static void stress(const struct catch *c, const struct job *job, struct job_result *out)
{
    struct stress_options o = stress_options_of(c, job->test);
    o.stop = &stop;
    o.is_idle = &out->is_idle;
    processors_take(c, job);
    stress_run(c->test[job->test].runner, &o, &out->stress);
}

static void run_with_others(const struct catch *c, const struct job *job, struct job_result *out)
{
    const struct catch_test *t = &c->test[job->test];
    char scratch[PATH_MAX];
    job_path(c, job->test, "", scratch);
    const struct order_options o = {
        .target = target_symptom(t), .seconds = job->seconds, .scratch = scratch, .stop = &stop};
    order_search(t->runner, &o, &out->order);
}

/* ---- failures ---- */

/* Reruns compare fingerprints and lines, which may be less strict than the comparison with the report. */
static bool still_matches(const struct catch *c, const struct catch_failure *f, const char *path)
{
    const struct catch_test *t = &c->test[f->test];
    struct symptom seen;
    if (!target_symptom(t))
        return true;
    const bool has_failed = target_run_read(t, path, &seen);
    return match_is_sure(f->match) == (has_failed && match_is_sure(target_match(t, &seen)));
}

static void weigh(const struct catch *c, const struct job *job, struct job_result *out)
{
    const struct catch_failure *f = &c->failure[job->failure];
    const struct catch_test *t = &c->test[job->test];
    char scratch[PATH_MAX];
    job_path(c, job->test, "", scratch);
    processors_take(c, job);
    native_enter(NULL, t->runner->environment.word);
    defect_read(&out->defect, f->run.path);

    const bool needs_reruns =
        out->defect.kind == DEFECT_NONE && !catch_is_constant(c, f) && !catch_is_frequent(c, f) && !f->is_reduced;
    const struct pause_options o = {.scratch = scratch,
                                    .jobs = job->width,
                                    .seconds = job->seconds,
                                    .may_simulate = needs_reruns && !t->skips_simulator,
                                    .stop = &stop};
    char whole[PATH_MAX];
    job_path(c, job->test, "whole.run", whole);
    const bool can_undo = !link(f->run.path, whole);
    out->is_shrunk = pause_find(&out->pause, f->run.path, &o);
    if (out->is_shrunk && can_undo && !still_matches(c, f, f->run.path) && !rename(whole, f->run.path)) {
        out->is_shrunk = false;
        pause_read(&out->pause, f->run.path);
    }
    if (f->is_reduced && out->pause.kind == PAUSE_UNKNOWN)
        out->pause.kind = PAUSE_LONG;
    if (f->way == WAY_OVERLOADED && !out->is_shrunk && !f->is_shrunk) /* Overload pauses a process for any time. */
        out->pause.kind = PAUSE_UNKNOWN;
    unlink(whole);
}

static bool shrink_call(struct words *arguments, struct native_result *r)
{
    char self[PATH_MAX];
    words_insert(arguments, 0, "shrink");
    words_insert(arguments, 0, realpath("/proc/self/exe", self) ? self : "/proc/self/exe");
    return native_run(&(struct native_command){.word = arguments->word, .stop = &stop}, r, NULL);
}

static void shrink_run(const struct catch *c, const struct job *job, struct job_result *out)
{
    struct catch_failure f = c->failure[job->failure];
    char shrunk[PATH_MAX];
    char seconds[TEXT_MAX];
    char jobs[TEXT_MAX];
    char began[TEXT_MAX];
    char simulated[TEXT_MAX];
    struct native_result r;
    job_path(c, job->test, "shrunk.run", shrunk);
    text_number(job->seconds, seconds, sizeof seconds);
    text_number(c->began, began, sizeof began);
    text_number(job->width, jobs, sizeof jobs);
    processors_take(c, job);
    /* A run has only the names of secret variables, and takes their values from the environment. */
    secrets_export();
    native_enter(NULL, c->test[job->test].runner->environment.word);
    struct words command = {0};
    words_add_all(&command, (char *[]){"--one-check", "--for", seconds, "--jobs", jobs, "--newest-file", began, NULL});
    text_number(c->test[job->test].skips_simulator ? 0 : job->seconds / 2, simulated, sizeof simulated);
    if (job->records)
        words_add_all(&command, (char *[]){"--record-after", simulated, NULL});
    words_add_all(&command, (char *[]){"--output", shrunk, f.run.path, NULL});
    const bool has_run = shrink_call(&command, &r);
    words_fini(&command);
    if (!has_run)
        return;
    native_result_fini(&r);

    /* If a node broke a rule, shrink may end the run there, before the test has failed. */
    job_judge(c, shrunk, &out->result);
    const bool needs_no_fault = f.result.kind == TRIAGE_FAULT_RULE && out->result.kind == TRIAGE_RULE;
    const bool is_failure = triage_kinds[out->result.kind].failure || needs_no_fault;
    const bool is_same = is_failure && failure_recurs(&f, &out->result);
    out->is_shrunk = is_same && still_matches(c, &f, shrunk) && !rename(shrunk, f.run.path);
    unlink(shrunk);
}

static void patch(const struct catch *c, const struct job *job, struct job_result *out)
{
    const struct catch_failure *f = &c->failure[job->failure];
    char scratch[PATH_MAX];
    job_path(c, job->test, "", scratch);
    const struct patch_options o = {.command = c->options.command,
                                    .run = f->run.path,
                                    .id = f->run.id,
                                    .seconds = job->seconds,
                                    .scratch = scratch,
                                    .stop = &stop};
    if (job->seconds)
        patch_make(c->test[job->test].runner, &o, &out->patch);
}

/* ---- all ---- */

static void stop_now(int signal)
{
    (void)signal;
    stop = 1;
}

void job_run(const struct catch *c, const struct job *job, struct job_result *out)
{
    static void (*const work[])(const struct catch *, const struct job *, struct job_result *) = {
        [JOB_SIMULATE] = simulate,     [JOB_RECORD] = recording_run, [JOB_NATIVE] = run_natively,
        [JOB_CONFIRM] = run_natively,  [JOB_WEIGH] = weigh,          [JOB_CONTROL] = simulate,
        [JOB_SHRINK] = shrink_run,     [JOB_KEEP] = keeping_finish,  [JOB_STRESS] = stress,
        [JOB_ORDER] = run_with_others, [JOB_PATCH] = patch,          [JOB_BATCH] = search_in_batch,
        [JOB_SHOW] = keeping_show,     [JOB_OVERLOAD] = overload,    [JOB_COMPARE] = run_natively,
    };
    char directory[PATH_MAX];
    job_path(c, job->test, "", directory);
    mkdir(directory, 0700);
    char found[PATH_MAX];
    job_found_path(c, job, found);
    unlink(found); /* After a crash, the run there is that of this job. */
    if (job->kind != JOB_KEEP && job->kind != JOB_SHOW)
        sigaction(SIGTERM, &(struct sigaction){.sa_handler = stop_now}, NULL);
    work[job->kind](c, job, out);
    out->tally.processor = processor_seconds();
    out->is_done = true;
}
