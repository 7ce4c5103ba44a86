/* Many runs at a time, each judged by a process of its own: whatever a run does to DRD, the others are judged. */
#include "triage/triage.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "guess/series.h"
#include "store/result_cache.h"
#include "store/store.h"
#include "util/alloc.h"
#include "util/basis.h"
#include "util/large_pages.h"
#include "util/temporary.h"
#include "util/text.h"
#include "util/workers.h"

#define SECONDS 600 /* for one run */

/* What a worker finds. */
struct judged {
    bool done, cached;
    size_t count;
    struct triage_result result[TRIAGE_FAILURES];
};

struct pool {
    struct workers *workers;
    struct triage_run **item;
    size_t items, next, done;
    struct triage_run *run[WORKERS_MOST]; /* that each is at */
    char path[PATH_MAX];                  /* of the run whose worker starts, which may not read `run` */
    const char *cache;
    bool locate;

    /* Runs with several results get them when all workers have ended, so that one array can be withheld from those. */
    struct deferred {
        struct triage_run *run;
        size_t results;
    } *deferred;
    size_t deferreds;
    struct triage_result *result;
    size_t results;
};

static void work(void *context, int place, void *result)
{
    const struct pool *p = context;
    const char *path = p->path;
    (void)place;
    struct judged *judged = result;
    [[gnu::cleanup(basis_end)]] const struct basis basis = basis_begin();
    large_pages_use();
    struct store *s = triage_open(path, judged->result);
    judged->count = s && !p->locate ? triage_cache_get(p->cache, s, judged->result) : 0; /* An earlier run may be a copy. */
    judged->cached = judged->count > 0;
    if (!judged->cached)
        judged->count = s ? triage_judge_each(path, s, p->locate, judged->result) : 1;
    if (s && !judged->cached)
        triage_cache_put(p->cache, s, basis, judged->result, judged->count);
    store_close(s);
    judged->done = true;
}

void triage_run_set(struct triage_run *run, const struct triage_result *result, size_t count)
{
    struct triage_run *other = count > 1 ? xcalloc(count - 1, sizeof *other) : NULL;
    for (size_t i = 1; i < count; i++) {
        memcpy(other[i - 1].path, run->path, sizeof run->path);
        memcpy(other[i - 1].name, run->name, sizeof run->name);
        other[i - 1].result = result[i];
    }
    run->result = *result;
    run->other = other;
    run->others = count - 1;
}

void triage_result_died(struct triage_result *r, const struct worker_end *end)
{
    memset(r, 0, sizeof *r);
    r->kind = TRIAGE_BROKEN;
    r->has_error = true;
    snprintf(r->title, sizeof r->title, "%s", triage_kinds[TRIAGE_BROKEN].title);
    if (end->is_stopped)
        snprintf(r->note, sizeof r->note, "checking it took too long");
    else if (WIFSIGNALED(end->status))
        snprintf(r->note, sizeof r->note, "DRD crashed with signal %d while checking it: please report this bug",
                 WTERMSIG(end->status));
    else if (WEXITSTATUS(end->status) == DRD_EXIT_FATAL) /* util/alloc.h */
        snprintf(r->note, sizeof r->note, "out of memory while checking it");
    else
        snprintf(r->note, sizeof r->note, "DRD failed while checking it: please report this bug");
}

static bool start_all(struct pool *p, struct drd_error *e)
{
    for (int place; p->next < p->items && (place = workers_place(p->workers)) >= 0; p->next++) {
        p->run[place] = p->item[p->next];
        text_copy(p->run[place]->path, p->path, sizeof p->path);
        if (!workers_start(p->workers, place, SECONDS, work, p, e))
            return false;
    }
    return true;
}

static void results_defer(struct pool *p, struct triage_run *run, const struct judged *judged)
{
    *ARRAY_ADD(p->deferred, p->deferreds) = (struct deferred){run, judged->count};
    workers_withhold(p->result, p->results * sizeof *p->result, false); /* The array may move. */
    for (size_t i = 0; i < judged->count; i++)
        *ARRAY_ADD(p->result, p->results) = judged->result[i];
    workers_withhold(p->result, p->results * sizeof *p->result, true);
}

static void deferred_results_set(struct pool *p)
{
    workers_withhold(p->result, p->results * sizeof *p->result, false);
    for (size_t i = 0, first = 0; i < p->deferreds; first += p->deferred[i++].results)
        triage_run_set(p->deferred[i].run, &p->result[first], p->deferred[i].results);
    free(p->deferred);
    free(p->result);
}

static void take_next(struct pool *p)
{
    struct worker_end end;
    int place = workers_wait(p->workers, 1000, &end);
    if (place < 0)
        return;
    struct triage_run *run = p->run[place];
    const struct judged *judged = workers_result(p->workers, place);
    if (judged->done && p->locate) { /* Groups already point to its other results. */
        if (judged->result->kind != TRIAGE_BROKEN)
            run->result = *judged->result;
        run->cached = false;
    } else if (judged->done) {
        run->cached = judged->cached;
        if (judged->count > 1)
            results_defer(p, run, judged);
        else
            triage_run_set(run, judged->result, judged->count);
    } else if (!p->locate) { /* to look for a place may fail: the verdict stays */
        triage_result_died(&run->result, &end);
    }
    p->done++;
}

static bool run_pool(struct pool *p, unsigned jobs, triage_progress progress, void *context, struct drd_error *e)
{
    p->workers = workers_create(jobs, sizeof(struct judged), e);
    bool good = p->workers != NULL;
    while (good && (p->next < p->items || workers_running(p->workers))) {
        good = start_all(p, e);
        if (good)
            take_next(p);
        if (progress)
            progress(context, p->done, p->items);
    }
    workers_destroy(p->workers);
    deferred_results_set(p);
    return good;
}

bool triage_judge_all(struct triage *t, unsigned jobs, const char *cache, triage_progress progress, void *context,
                      struct drd_error *e)
{
    struct pool p = {.cache = cache, .item = xcalloc(t->runs, sizeof *p.item)};
    struct triage_result *result = xcalloc(TRIAGE_FAILURES, sizeof *result);
    for (size_t i = 0; i < t->runs; i++) {
        struct store *s = cache ? store_open(t->run[i].path, STORE_READ, &(struct drd_error){}) : NULL;
        const size_t count = s ? triage_cache_get(cache, s, result) : 0;
        store_close(s);
        t->run[i].cached = count > 0;
        if (count)
            triage_run_set(&t->run[i], result, count);
        else
            p.item[p.items++] = &t->run[i];
    }
    free(result);
    guess_series_begin(temporary_directory());
    workers_withhold(t->run, t->runs * sizeof *t->run, true);
    bool good = run_pool(&p, jobs, progress, context, e);
    workers_withhold(t->run, t->runs * sizeof *t->run, false);
    guess_series_end();
    free(p.item);
    return good;
}

void triage_judge_apart(const char *path, struct triage_result *out)
{
    struct drd_error e = {0};
    struct triage_run *run = xcalloc(1, sizeof *run);
    struct pool p = {.item = &run, .items = 1};
    text_copy(path, run->path, sizeof run->path);
    if (!run_pool(&p, 1, NULL, NULL, &e)) {
        run->result = (struct triage_result){.kind = TRIAGE_BROKEN, .has_error = true};
        text_copy(e.message, run->result.note, sizeof run->result.note);
    }
    *out = run->result;
    free(run->other);
    free(run);
}

void triage_cache_fill(char **path, size_t paths)
{
    const char *cache = result_cache_directory();
    struct triage t = {0};
    struct drd_error ignored = {0};
    if (cache && triage_collect(&t, path, paths, &ignored))
        triage_judge_all(&t, 1, cache, NULL, NULL, &ignored);
    triage_fini(&t);
}

bool triage_locate(struct triage *t, unsigned jobs, const char *cache, struct drd_error *e)
{
    struct pool p = {.cache = cache, .locate = true, .item = xcalloc(t->groups, sizeof *p.item)};
    for (size_t i = 0; i < t->groups; i++)
        if (!t->group[i].least->result.located && *t->group[i].least->result.cause)
            p.item[p.items++] = t->group[i].least;
    bool good = run_pool(&p, jobs, NULL, NULL, e);
    free(p.item);
    return good;
}
