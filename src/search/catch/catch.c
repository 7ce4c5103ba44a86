#include "catch/job.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "guess/series.h"
#include "store/tags.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/temporary.h"
#include "util/text.h"

#define WAIT_MS 200
#define GRACE_SECONDS 120 /* for a job that keeps its own time limit, and then checks a run */
#define SHARD_SEEDS 1000000
#define CONSTANT_LEAST 3 /* runs that must fail before "always" is said */
#define HOPELESS 3       /* recordings that cannot be checked */

struct pool {
    struct catch *catch;
    struct workers *workers;
    struct job job[WORKERS_MOST]; /* by place; `slots` is 0 if none runs there */
    double started[WORKERS_MOST];
};

/* Shards take tests in turns. If there are more shards than tests, the others search with other seeds. */
void catch_init(struct catch *c, const struct catch_options *o, const struct runner_tests *tests)
{
    *c = (struct catch){.options = *o, .runner = tests->runner};
    if (!tests->count)
        return;
    const size_t stride = o->shards ? o->shards : 1;
    c->options.search.first = 1 + o->shard_index / tests->count * SHARD_SEEDS;
    for (size_t i = o->shard_index % tests->count; i < tests->count; i += stride)
        *ARRAY_ADD(c->test, c->tests) = (struct catch_test){
            .runner = &tests->test[i], .skips_simulator = tests->prefers_recording && !catch_has_faults(c)};
}

void catch_fini(struct catch *c)
{
    for (size_t i = 0; i < c->tests; i++)
        free(c->test[i].note);
    for (size_t i = 0; i < c->failures; i++)
        free(c->failure[i].diagnostic);
    free(c->test);
    free(c->failure);
    *c = (struct catch){0};
}

/* ---- the result of a search ---- */

static void note_set(struct catch_test *t, const char *note)
{
    free(t->note);
    t->note = xstrdup(note);
}

static void tally_add(struct catch_tally *to, const struct catch_tally *more)
{
    to->runs += more->runs;
    to->passes += more->passes;
    to->seconds += more->seconds;
}

static void simulations_take(struct catch_test *t, const struct job_result *r)
{
    tally_add(&t->simulated, &r->tally);
    t->searched += r->tally.runs + r->unchecked;
    t->world += r->world;
    t->debt += inside_debt(r->tally.seconds, (double)r->new_states / (double)(r->tally.runs ? r->tally.runs : 1));
    if (r->project_lines > t->project_lines)
        t->project_lines = r->project_lines;
    t->lacks_cluster = r->lacks_cluster;
    if (r->lacks_cluster)
        note_set(t, "it got no faults: DRD found no cluster that it can strike");
    if (r->unchecked && t->searched > 2 * t->simulated.runs) {
        t->skips_simulator = true;
        note_set(t, r->note);
    }
}

static void recording_take(struct catch_test *t, const struct job_result *r)
{
    tally_add(&t->recorded, &r->tally);
    t->recordings += r->tally.runs + r->unchecked;
    if (r->tally.passes && r->tally.seconds > t->slowest)
        t->slowest = r->tally.seconds;
    if (r->unchecked)
        note_set(t, r->note);
}

static bool has_had_enough(const struct catch *c, const struct catch_test *t)
{
    const uint64_t tried = t->recordings + (t->skips_simulator ? t->simulated.passes : t->searched);
    const bool is_hopeless = t->skips_simulator && !t->recorded.runs && t->recordings >= HOPELESS;
    const bool is_unfit = t->lacks_cluster || (t->skips_simulator && catch_has_faults(c));
    const bool never_ends = !c->options.seconds && t->overruns > 1;
    return (c->options.runs && tried >= c->options.runs) || is_hopeless || never_ends || is_unfit;
}

/* The stage that follows from what is known about the test so far. */
static void failure_advance(struct catch *c, struct catch_failure *f, enum catch_stage from)
{
    const struct catch_test *t = &c->test[f->test];
    const bool passes_outside = t->native.passes || t->recorded.passes;
    const bool is_simulator_only = !f->is_recorded && f->result.red && passes_outside && !t->simulated.passes;
    const bool blames_simulator = is_simulator_only && f->result.kind != TRIAGE_VIOLATION;
    f->is_constant = f->result.red && !passes_outside && t->native.runs >= CONSTANT_LEAST;
    if (f->is_warning)
        f->stage = f->is_known ? CATCH_DROPPED : CATCH_WARNING;
    else if (from <= CATCH_NATIVE && f->result.red && !passes_outside)
        f->stage = CATCH_NATIVE;
    else if (from <= CATCH_CONTROL && blames_simulator)
        f->stage = CATCH_CONTROL;
    else if (from <= CATCH_SUSPECT && blames_simulator && t->simulated.runs >= CONSTANT_LEAST)
        f->stage = CATCH_SUSPECT;
    else if ((f->is_recorded && t->skips_simulator) || f->is_known || f->is_constant)
        f->stage = CATCH_KEEP;
    else
        f->stage = CATCH_SHRINK;
}

static bool failure_add(struct catch *c, const struct job *job, const struct triage_result *result, struct drd_error *e)
{
    const struct known *known = c->options.search.known;
    const struct catch_test *t = &c->test[job->test];
    for (struct catch_failure *w = c->failure; w < c->failure + c->failures; w++) {
        if (w->stage == CATCH_WARNING && text_is(w->result.fingerprint, result->fingerprint))
            w->stage = CATCH_DROPPED;
    }

    struct catch_failure *f = ARRAY_ADD(c->failure, c->failures);
    *f = (struct catch_failure){
        .test = job->test,
        .result = *result,
        .number = catch_runs(t),
        .seconds = t->simulated.seconds + t->recorded.seconds,
        .is_recorded = job->kind == JOB_RECORD,
        .is_warning = result->kind == TRIAGE_RULE,
        .has_passed =
            result->kind == TRIAGE_RULE || (result->kind == TRIAGE_VIOLATION && !result->red && !catch_has_faults(c)),
        .is_known = known && (known_has(known, result->fingerprint) || known_has_alias(known, result->aliases))};
    failure_advance(c, f, CATCH_NATIVE);

    char found[PATH_MAX];
    job_path(c, job->test, JOB_FOUND, found);
    snprintf(f->run.path, sizeof f->run.path, "%.4000s/%zu.run", c->scratch, c->failures);
    return !rename(found, f->run.path) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", f->run.path);
}

static bool search_take_job(struct catch *c, const struct job *job, struct job_result *r, struct drd_error *e)
{
    struct catch_test *t = &c->test[job->test];
    raft_seen_add(&t->raft_seen, &r->raft_seen);
    if (job->kind == JOB_SIMULATE)
        simulations_take(t, r);
    else
        recording_take(t, r);
    if (!r->tally.runs && !r->unchecked) {
        t->overruns++;
        if (!t->note && !c->stopped_by)
            note_set(t, "no run ended within the time limit");
    }
    /* Another test may have found the same bug of the library meanwhile. */
    const bool is_new = r->has_failure && job_is_new_failure(c, job->test, &r->result, r);
    t->repeats = t->repeats ? t->repeats : r->repeats;
    t->is_over = (is_new && r->result.kind != TRIAGE_RULE) || r->is_repeat_red || has_had_enough(c, t);
    return !is_new || failure_add(c, job, &r->result, e);
}

/* ---- the stages of a failure ---- */

static void failure_done(struct catch *c, struct catch_failure *f, const struct job_result *r)
{
    struct catch_test *t = &c->test[f->test];
    struct stat st;
    if (r->is_done && (triage_kinds[r->result.kind].failure || f->is_warning))
        f->result = r->result;
    f->diagnostic = xmemdup(&r->diagnostic, sizeof r->diagnostic);
    f->bytes = stat(f->run.path, &st) ? 0 : (uint64_t)st.st_size;
    f->stage = CATCH_DONE;
    /* A known failure must not hide a new one, nor must a bug that the test does not notice. */
    const bool may_hide = f->is_known || f->has_passed || catch_has_faults(c);
    if (!f->is_warning)
        t->is_over = !may_hide || f->is_constant || f->is_suspect || has_had_enough(c, t);

    char tag[TAGS_NAME];
    const char *value = strchr(f->result.fingerprint, ':');
    snprintf(tag, sizeof tag, "catch-%s", value ? value + 1 : f->run.id);
    if (!f->is_known)
        tags_set(tag, f->run.path, true, NULL);
    if (c->options.found)
        c->options.found(c->options.context, f);
}

static void failure_take_job(struct catch *c, const struct job *job, const struct job_result *r)
{
    struct catch_failure *f = &c->failure[job->failure];
    struct catch_test *t = &c->test[job->test];
    if (job->kind == JOB_NATIVE) {
        tally_add(&t->native, &r->tally);
        failure_advance(c, f, CATCH_CONTROL);
    } else if (job->kind == JOB_CONTROL) {
        simulations_take(t, r);
        failure_advance(c, f, CATCH_SUSPECT);
    } else if (job->kind == JOB_SHRINK) {
        f->is_shrunk = r->is_shrunk;
        f->stage = CATCH_KEEP;
    } else {
        failure_done(c, f, r);
    }
    if (f->stage == CATCH_SUSPECT) {
        f->is_suspect = t->skips_simulator = true;
        t->is_over = catch_has_faults(c);
    }
}

/* After the search, warnings are kept. And if a test is known to be flaky and no recording has failed, its failure in
 * the simulator is the best lead. */
static bool leftovers_take(struct catch *c)
{
    bool has_any = false;
    for (struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        const bool is_lead = c->options.are_flaky && f->stage == CATCH_SUSPECT;
        if (f->stage == CATCH_WARNING || (is_lead && catch_outcome(c, f->test) == CATCH_SIMULATOR_ONLY)) {
            f->stage = CATCH_KEEP;
            has_any = true;
        }
    }
    return has_any;
}

/* ---- the pool ---- */

static void work(void *context, int place, void *result)
{
    const struct pool *p = context;
    job_run(p->catch, &p->job[place], result);
}

static bool run_move_to_store(struct catch_failure *f, struct drd_error *e)
{
    struct refs_entry kept;
    if (!refs_new(&kept, e))
        return false;
    if (rename(f->run.path, kept.path))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot keep a run as %s", kept.path);
    f->run = kept;
    return true;
}

static bool job_start(struct pool *p, struct job job, uint64_t taken, struct drd_error *e)
{
    struct catch *c = p->catch;
    const int place = workers_place(p->workers);
    for (unsigned slot = 0; (unsigned)__builtin_popcountll(job.slots) < job.width; slot++)
        job.slots |= ~taken & (uint64_t)1 << slot;
    if (job.kind == JOB_KEEP && !run_move_to_store(&c->failure[job.failure], e))
        return false;

    const uint64_t seconds = job.seconds + (job.kind == JOB_RECORD ? 0 : GRACE_SECONDS);
    p->job[place] = job;
    p->started[place] = monotonic_seconds();
    c->test[job.test].is_busy = true;
    return workers_start(p->workers, place, seconds < INT_MAX ? (unsigned)seconds : INT_MAX, work, p, e);
}

static bool jobs_start(struct pool *p, struct drd_error *e)
{
    for (;;) {
        struct job_room room = {.slots = p->catch->options.jobs, .has_machine = true};
        uint64_t taken = 0;
        for (const struct job *running = p->job; running < p->job + WORKERS_MOST; running++) {
            taken |= running->slots;
            room.has_machine = room.has_machine && !(running->slots && job_needs_machine(running));
        }
        room.slots -= (unsigned)__builtin_popcountll(taken);

        struct job job;
        if (!job_choose(p->catch, &room, &job))
            return true;
        if (!job_start(p, job, taken, e))
            return false;
    }
}

static void jobs_stop_late(struct pool *p)
{
    for (int place = 0; place < WORKERS_MOST && catch_is_out_of_time(p->catch); place++) {
        const struct job *job = &p->job[place];
        if (job->slots && (job_is_search(job) || (p->catch->stopped_by && job->kind != JOB_KEEP)))
            workers_stop(p->workers, place);
    }
}

static bool job_end(struct pool *p, int place, const struct worker_end *end, struct drd_error *e)
{
    const struct job job = p->job[place];
    struct job_result *r = workers_result(p->workers, place);
    /* A recording that was stopped has failed for that reason. */
    if (end->is_stopped && (job.kind == JOB_RECORD || !r->is_done)) {
        *r = (struct job_result){0};
    } else if (!r->is_done) {
        *r = (struct job_result){.unchecked = 1};
        text_copy("drd crashed while it ran the test: please report this bug", r->note, sizeof r->note);
    }
    r->tally.seconds = (monotonic_seconds() - p->started[place]) * job.width;
    p->job[place].slots = 0;
    p->catch->test[job.test].is_busy = false;
    if (job_is_search(&job))
        return search_take_job(p->catch, &job, r, e);
    failure_take_job(p->catch, &job, r);
    return true;
}

static bool jobs_run(struct pool *p, struct drd_error *e)
{
    struct catch *c = p->catch;
    const double began = monotonic_seconds();
    for (;;) {
        c->seconds = monotonic_seconds() - began;
        c->stopped_by = *c->options.stop;
        jobs_stop_late(p);
        if (!jobs_start(p, e))
            return false;
        if (!workers_running(p->workers) && !leftovers_take(c))
            return true;

        struct worker_end end;
        const int place = workers_wait(p->workers, WAIT_MS, &end);
        if (place >= 0 && !job_end(p, place, &end, e))
            return false;
        if (c->options.progress)
            c->options.progress(c->options.context);
    }
}

/* The directory is in the store, so that its runs can be renamed. */
static bool scratch_make(struct catch *c, struct drd_error *e)
{
    char store[PATH_MAX];
    char path[PATH_MAX];
    struct refs_entry any;
    if (!refs_new(&any, e) || refs_directory(store, e) < 1) /* refs_new makes the store. */
        return false;
    snprintf(path, sizeof path, "%.4000s/catch", store);
    return temporary_tree_create(path, c->scratch, e);
}

bool catch_run(struct catch *c, struct drd_error *e)
{
    if (!scratch_make(c, e))
        return false;
    struct pool p = {.catch = c, .workers = workers_create(c->options.jobs, sizeof(struct job_result), e)};
    guess_series_begin(c->scratch);
    const bool is_good = p.workers && jobs_run(&p, e);
    workers_destroy(p.workers);
    guess_series_end();
    temporary_tree_remove(c->scratch);
    return is_good;
}
