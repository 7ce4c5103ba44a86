#include "explore/again.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "replay/allowance.h"
#include "util/monotonic.h"
#include "util/processors.h"
#include "util/temporary.h"

#define LOOK_MS 200 /* how soon a stop is noticed */

struct work {
    const struct again *again;
    struct explore_pool *pool;
    size_t next, count;       /* the jobs that are still to start */
    size_t wanted;            /* jobs from this one on are cancelled */
    size_t job[EXPLORE_JOBS]; /* by place */
    bool is_running[EXPLORE_JOBS];
};

static bool is_late(const struct again *a)
{
    return a->deadline > 0 && monotonic_seconds() >= a->deadline;
}

static bool is_over(const struct again *a)
{
    return (a->stop && *a->stop) || is_late(a);
}

static void jobs_cancel(struct work *w, size_t first)
{
    w->count = w->next;
    w->wanted = MIN(w->wanted, first);
    for (int place = 0; place < EXPLORE_JOBS; place++)
        if (w->is_running[place] && w->job[place] >= first)
            explore_pool_cancel(w->pool, place);
}

static bool job_start(struct work *w, int place, struct drd_error *e)
{
    const struct again *a = w->again;
    struct again_job job = {0};
    w->job[place] = w->next++;
    if (!a->make(a->context, w->job[place], &job))
        return true;

    char *plan = plan_text(&job.plan);
    const struct explore_try t = {.seed = job.seed,
                                  .plan = plan,
                                  .command = job.command,
                                  .from_process = job.process,
                                  .from_event = job.event,
                                  .may_ease_loops = a->may_ease_loops,
                                  .patience = a->patience};
    /* The worker inherits the deadline, so that the replays of its check end then too. */
    const double outer = allowance_deadline_set(a->deadline);
    w->is_running[place] = explore_pool_start(w->pool, place, &t, e);
    allowance_deadline_set(outer);
    free(plan);
    plan_fini(&job.plan);
    return w->is_running[place];
}

static bool job_end(struct work *w, int place, struct drd_error *e)
{
    const struct again *a = w->again;
    const size_t job = w->job[place];
    w->is_running[place] = false;
    if (job >= w->wanted || is_late(a))
        return true;

    const enum again_next next =
        a->ended(a->context, job, explore_pool_outcome(w->pool, place), explore_pool_path(w->pool, place), e);
    if (next == AGAIN_ENOUGH)
        w->count = w->next;
    if (next == AGAIN_FOUND)
        jobs_cancel(w, job + 1);
    return next != AGAIN_ERROR;
}

static bool job_await(struct work *w, struct drd_error *e)
{
    const int place = explore_pool_wait(w->pool, LOOK_MS);
    if (place >= 0 && !job_end(w, place, e))
        return false;
    if (w->again->progress)
        w->again->progress(w->again->context);
    return true;
}

static bool jobs_run(const struct again *a, struct explore_pool *pool, size_t count, struct drd_error *e)
{
    struct work w = {.again = a, .pool = pool, .count = count, .wanted = count};
    bool is_good = true;
    assert(!explore_pool_running(pool)); /* A callback must not use the pool for another batch. */
    while (w.next < w.count || explore_pool_running(pool)) {
        const int place = w.next < w.count ? explore_pool_free(pool) : -1;
        if (w.wanted && (!is_good || is_over(a)))
            jobs_cancel(&w, 0);
        else if (place >= 0)
            is_good = job_start(&w, place, e);
        else
            is_good &= job_await(&w, e);
    }
    return is_good;
}

bool again_run(const struct again *a, size_t count, struct drd_error *e)
{
    if (!count)
        return true;
    if (a->pool)
        return jobs_run(a, a->pool, count, e);

    char temporary[PATH_MAX];
    snprintf(temporary, sizeof temporary, "%.4000s/drd-again.XXXXXX", temporary_directory());
    if (!a->scratch && !mkdtemp(temporary))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot create %s", temporary);

    const unsigned jobs = a->jobs ? a->jobs : processors_usable();
    struct explore_pool *pool =
        explore_pool_create(&a->setting, (unsigned)MIN(jobs, count), a->scratch ? a->scratch : temporary, e);
    const bool is_good = pool && jobs_run(a, pool, count, e);
    explore_pool_destroy(pool);
    if (!a->scratch)
        rmdir(temporary);
    return is_good;
}
