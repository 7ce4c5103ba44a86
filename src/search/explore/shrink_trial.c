/* Plans on trial. The first in order that succeeds is taken, so the result does not depend on the number of jobs.
 * Trials that did not succeed are remembered, because the stages reach the same smaller plan in many ways. */
#include "explore/shrinker.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "explore/again.h"
#include "explore/recurrence.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/text.h"

#define SLACK 16   /* one step less may cost a run this part of its events */
#define CLEARLY 64 /* a run with fewer events has this part less, at least */

static double deadline_of(const struct shrinker *s)
{
    return s->o->seconds ? s->begun + (double)s->o->seconds : 0;
}

bool shrinker_over(const struct shrinker *s)
{
    return s->failed || *s->o->stop || (s->o->seconds && monotonic_seconds() >= deadline_of(s));
}

char **command_copy(char *const *command)
{
    size_t count = 0;
    while (command[count])
        count++;
    char **copy = xcalloc(count + 1, sizeof *copy);
    for (size_t i = 0; i < count; i++)
        copy[i] = xstrdup(command[i]);
    return copy;
}

static void trial_fini(struct trial *t)
{
    plan_fini(&t->plan);
    words_free(t->command);
    *t = (struct trial){0};
}

/* ---- one trial ---- */

static uint64_t key_of(const struct shrinker *s, const struct plan *plan, char *const *command)
{
    char *text = plan_text(plan);
    uint64_t key = XXH3_64bits(text, strlen(text));
    free(text);
    for (char *const *word = command; *word; word++)
        key = XXH3_64bits_withSeed(*word, strlen(*word) + 1, key);
    key += s->goal;
    return key ? key : 1;
}

uint64_t shrinker_size(const struct shrinker *s, const struct explore_outcome *out)
{
    return s->cut ? out->events : out->result.events;
}

static bool succeeded(const struct shrinker *s, const struct explore_outcome *out)
{
    uint64_t size = shrinker_size(s, out);
    if (!out->done || out->stopped ||
        !(s->o->only_delays || s->is_lean ? recurrence_is : shrink_is_same)(s->from, &out->result))
        return false;
    if (triage_has_violation(s->from->result.kind) && out->result.kind > s->from->result.kind)
        return false; /* the rule is broken, and nothing came of it */
    if (s->goal == GOAL_EVENTS)
        return size + s->events / CLEARLY < s->events;
    return s->goal == GOAL_SAME || s->goal == GOAL_FAILS || size <= s->events + s->events / SLACK;
}

/* ---- several ---- */

struct round {
    struct shrinker *s;
    struct trial *trial;
    size_t found; /* the first trial that succeeded, or the number of trials */
};

/* If runs are cut after the failure, a trial gets some more time, because its failure may come later. */
static bool trial_make(void *context, size_t which, struct again_job *job)
{
    const struct round *r = context;
    struct shrinker *s = r->s;
    struct trial *t = &r->trial[which];
    char *const *command = t->command ? t->command : s->command;
    t->key = key_of(s, &t->plan, command);
    if (s->goal != GOAL_SAME && map_get(&s->failed_trials, t->key)) {
        s->known++;
        return false;
    }

    const struct plan_step end = {.kind = PLAN_END, .at = s->outcome.failed + s->outcome.failed / 4 + SECOND_NS / 2};
    *job = (struct again_job){.seed = s->from->seed, .plan = plan_copy(&t->plan), .command = command};
    if (s->cut && !plan_find(&t->plan, PLAN_END))
        plan_append(&job->plan, &end);
    return true;
}

static void run_note(struct shrinker *s, const struct explore_outcome *out, const char *path)
{
    s->tries += !out->stopped;
    s->passed += explore_run_outcome(out) == RUN_PASSED;
    s->last = out;
    s->last_path = path;
}

static enum again_next trial_ended(void *context, size_t which, const struct explore_outcome *out, const char *path,
                                   struct drd_error *e)
{
    struct round *r = context;
    struct shrinker *s = r->s;
    run_note(s, out, path);
    if (!succeeded(s, out)) {
        if (!out->stopped)
            map_put(&s->failed_trials, r->trial[which].key, s);
        return AGAIN_GO_ON;
    }
    if (rename(path, s->path)) {
        error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", s->path);
        return AGAIN_ERROR;
    }
    r->found = which;
    s->outcome = *out;
    return AGAIN_FOUND;
}

static void trials_show(void *context)
{
    const struct shrinker *s = ((const struct round *)context)->s;
    if (s->o->trial)
        s->o->trial(s->o->context, s->tries, s->best.count);
}

static void batch_run(struct shrinker *s, struct again a, size_t count)
{
    a.pool = s->pool;
    a.stop = s->o->stop;
    a.deadline = deadline_of(s);
    if (!s->failed)
        s->failed = !again_run(&a, count, s->e);
}

static void trial_adopt(struct shrinker *s, struct trial *t)
{
    plan_fini(&s->best);
    s->best = t->plan;
    t->plan = (struct plan){0};
    s->events = shrinker_size(s, &s->outcome);
    if (t->command) {
        words_free(s->command);
        s->command = t->command;
        t->command = NULL;
    }
}

size_t trials_run(struct shrinker *s, struct trial *trial, size_t count)
{
    struct round r = {s, trial, count};
    const struct again a = {
        .patience = s->patience, .make = trial_make, .ended = trial_ended, .progress = trials_show, .context = &r};
    batch_run(s, a, count);
    if (r.found < count)
        trial_adopt(s, &trial[r.found]);
    for (size_t i = 0; i < count; i++)
        trial_fini(&trial[i]);
    return r.found;
}

/* ---- a run that does not become the best ---- */

struct aside {
    struct shrinker *s;
    const struct plan *plan;
};

static bool aside_make(void *context, size_t which, struct again_job *job)
{
    const struct aside *x = context;
    (void)which;
    *job = (struct again_job){.seed = x->s->from->seed, .plan = plan_copy(x->plan), .command = x->s->command};
    return true;
}

static enum again_next aside_ended(void *context, size_t which, const struct explore_outcome *out, const char *path,
                                   struct drd_error *e)
{
    (void)which;
    (void)e;
    run_note(((struct aside *)context)->s, out, path);
    return AGAIN_GO_ON;
}

bool trial_aside(struct shrinker *s, const struct plan *plan)
{
    s->last = NULL;
    batch_run(s, (struct again){.make = aside_make, .ended = aside_ended, .context = &(struct aside){s, plan}}, 1);
    return s->last != NULL;
}

/* ---- delta debugging by trials ---- */

static size_t selection_fails(void *context, const bool *kept, size_t candidates)
{
    struct selection *x = context;
    struct trial trial[DDMIN_CANDIDATES] = {0};
    for (size_t i = 0; i < candidates; i++)
        x->build(x, kept + i * x->count, &trial[i].plan);
    size_t found = trials_run(x->s, trial, candidates);
    return x->s->failed ? candidates : found;
}

static bool selection_over(void *context)
{
    return shrinker_over(((struct selection *)context)->s);
}

size_t selection_run(struct selection *x)
{
    struct shrinker *s = x->s;
    bool *kept = xcalloc(x->count + 1, sizeof *kept);
    size_t left = 0;
    struct ddmin d = {kept, x->count, selection_fails, selection_over, x};
    x->base = plan_copy(&s->best);
    memset(kept, true, x->count);
    if (!s->failed)
        ddmin_run(&d);
    for (size_t i = 0; i < x->count; i++)
        left += kept[i];
    free(kept);
    plan_fini(&x->base);
    return left;
}
