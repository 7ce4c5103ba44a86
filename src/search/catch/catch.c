/* The pool of workers of drd catch. */
#include "catch/job.h"

#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "catch/scratch.h"
#include "catch/target.h"
#include "guess/series.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/temporary.h"
#include "util/text.h"

#define WAIT_MS 200
#define GRACE_SECONDS 120 /* for a job that keeps its own time limit, and then checks a run */
#define SHARD_SEEDS 1000000

struct pool {
    struct catch *catch;
    struct workers *workers;
    struct job job[WORKERS_MOST]; /* by place */
    double started[WORKERS_MOST]; /* 0: no job runs there */
};

static void test_add(struct catch *c, const struct runner_test *test)
{
    const bool has_trials = batch_is_possible(test) && !catch_has_faults(c);
    *ARRAY_ADD(c->test, c->tests) = (struct catch_test){.runner = test,
                                                        .trials.are_possible = has_trials,
                                                        .is_skipped = test->skipped && !test->is_unsupported,
                                                        .is_excluded = test->is_unsupported,
                                                        .is_over = test->skipped != NULL,
                                                        .note = test->skipped ? xstrdup(test->skipped) : NULL};
    if (c->options.are_flaky && !catch_has_faults(c))
        c->test[c->tests - 1].target = target_create(test);
    else if (c->options.logged)
        c->test[c->tests - 1].target = target_of_symptom(c->options.logged);
}

static void unselected_add(struct catch *c, const struct failed_tests *failed)
{
    c->unselected = xcalloc(failed->count + 1, sizeof *c->unselected);
    for (size_t i = 0; i < failed->count; i++) {
        const struct failed_test *f = &failed->test[i];
        c->unselected[i] = (struct runner_test){.name = *f->name ? f->name : f->suite, .suite = f->suite};
        *ARRAY_ADD(c->test, c->tests) =
            (struct catch_test){.runner = &c->unselected[i],
                                .is_excluded = true,
                                .is_over = true,
                                .note = xstrdup("the command does not select it; give the one that wrote the report")};
    }
}

/* Shards take tests in turns. If there are more shards than tests, the others search with other seeds. */
void catch_init(struct catch *c, const struct catch_options *o, const struct runner_tests *tests)
{
    *c = (struct catch){.options = *o, .runner = tests->runner};
    c->options.search.setting.excuses_no_nodes = true;
    if (!tests->count)
        return;
    const size_t stride = o->shards ? o->shards : 1;
    c->options.search.first = 1 + o->shard_index / tests->count * SHARD_SEEDS;
    for (size_t i = o->shard_index % tests->count; i < tests->count; i += stride)
        test_add(c, &tests->test[i]);
    if (!o->shard_index)
        unselected_add(c, &tests->unselected);
    c->options.stops_at_first &= tests->count == 1 && !catch_is_of_service(c);
}

void catch_fini(struct catch *c)
{
    for (size_t i = 0; i < c->tests; i++) {
        free(c->test[i].note);
        free(c->test[i].error);
        free(c->test[i].target);
    }
    for (size_t i = 0; i < c->failures; i++)
        free(c->failure[i].diagnostic);
    free(c->test);
    free(c->unselected);
    free(c->failure);
    *c = (struct catch){0};
}

static void work(void *context, int place, void *result)
{
    const struct pool *p = context;
    job_run(p->catch, &p->job[place], result);
}

static bool job_start(struct pool *p, struct job job, uint64_t taken, struct drd_error *e)
{
    struct catch *c = p->catch;
    const int place = workers_place(p->workers);
    for (unsigned slot = 0; (unsigned)__builtin_popcountll(job.slots) < job.width; slot++)
        job.slots |= ~taken & (uint64_t)1 << slot;

    const uint64_t seconds = job.seconds + (job.kind == JOB_RECORD ? 0 : GRACE_SECONDS);
    p->job[place] = job;
    p->started[place] = monotonic_seconds();
    c->test[job.test].is_busy |= !job_is_real_search(&job);
    if (!job_is_search(&job))
        c->failure[job.failure].is_in_job = true;
    if (job.kind == JOB_SHRINK && c->options.examine)
        c->options.examine(c->options.context, &c->failure[job.failure], job.seconds);
    return workers_start(p->workers, place, seconds < INT_MAX ? (unsigned)seconds : INT_MAX, work, p, e);
}

static bool jobs_start(struct pool *p, struct drd_error *e)
{
    for (;;) {
        struct job_room room = {.slots = p->catch->options.jobs, .has_machine = true};
        uint64_t taken = 0;
        for (int place = 0; place < WORKERS_MOST; place++) {
            if (!p->started[place])
                continue;
            const struct job_result *so_far = workers_result(p->workers, place);
            taken |= so_far->is_idle ? 0 : p->job[place].slots;
            room.has_machine = room.has_machine && !job_needs_machine(&p->job[place]);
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
    for (int place = 0; place < WORKERS_MOST; place++) {
        if (p->started[place] && job_is_late(p->catch, &p->job[place]))
            workers_stop(p->workers, place);
    }
}

static bool job_end(struct pool *p, int place, const struct worker_end *end, struct drd_error *e)
{
    const struct job job = p->job[place];
    struct job_result *r = workers_result(p->workers, place);
    /* A recording that was stopped has failed for that reason. */
    if (!r->is_done || (end->is_stopped && job.kind == JOB_RECORD)) {
        char error[CATCH_ERROR];
        text_copy(r->error, error, sizeof error);
        *r = (struct job_result){0};
        text_copy(error, r->error, sizeof r->error);
        if (!end->is_stopped)
            job_crash_note(p->catch, &job, end, r);
    }
    r->tally.seconds = (monotonic_seconds() - p->started[place]) * (job.width ? job.width : 1);
    if (!r->is_done)
        r->tally.processor = r->tally.seconds;
    p->started[place] = 0;
    if (!job_is_real_search(&job))
        p->catch->test[job.test].is_busy = false;
    return results_take(p->catch, &job, r, e);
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
        if (!workers_running(p->workers) && c->is_ending)
            return true;
        if (!workers_running(p->workers))
            results_close(c);

        struct worker_end end;
        const int place = workers_wait(p->workers, WAIT_MS, &end);
        if (place >= 0 && !job_end(p, place, &end, e))
            return false;
        if (c->options.progress)
            c->options.progress(c->options.context);
    }
}

bool catch_run(struct catch *c, struct drd_error *e)
{
    const int lock = catch_scratch_create(c->scratch, e);
    if (lock < 0)
        return false;

    /* Tests often share a directory. A simulated run must not see what a native one is writing there, or has left. */
    c->began = clock_ns(CLOCK_REALTIME);
    explore_newest_file_set(c->began);

    const unsigned workers = c->options.jobs + 1; /* for a job that takes no slot */
    struct pool p = {.catch = c, .workers = workers_create(workers, sizeof(struct job_result), e)};
    guess_series_begin(c->scratch);
    const bool is_good = p.workers && jobs_run(&p, e);
    workers_destroy(p.workers);
    results_tidy_store(c);
    guess_series_end();
    close(lock);
    temporary_tree_remove(c->scratch);
    return is_good;
}
