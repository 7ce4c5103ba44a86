/* Holds: the seed's holds become a list, and the list is reduced, first by place and then one by one. */
#include "explore/shrinker.h"

#include <stdlib.h>
#include <string.h>

#include "explain/holds.h"
#include "util/alloc.h"

#define FENCE_MOST 1024
#define FEW_HOLDS 4
#define FIRST_VISITS 4

static bool is_hold(const struct plan_step *step)
{
    return step->kind == PLAN_HOLD;
}

static struct run_hold *holds_of_run(const char *path, size_t *count)
{
    struct store *run = store_open(path, STORE_READ, NULL);
    *count = 0;
    struct run_hold *hold = run ? holds_read(run, count) : NULL;
    store_close(run);
    return hold;
}

size_t shrink_holds_count(struct shrinker *s)
{
    size_t count;
    free(holds_of_run(s->path, &count));
    return count;
}

static bool has_seeded_holds(const struct plan *p)
{
    for (size_t i = 0; i < p->count; i++)
        if (p->step[i].kind == PLAN_HOLDS && p->step[i].holds != SCHEDULE_ONLY_LISTED)
            return true;
    return false;
}

/* The first trial has no holds. The second lists those that happened; its seed still decides Go's processors. */
static void holds_list(struct shrinker *s)
{
    struct trial trial[2] = {0};
    size_t count;
    struct run_hold *hold = holds_of_run(s->path, &count);
    for (size_t i = 0; i < s->best.count; i++) {
        struct plan_step step = s->best.step[i];
        if (!plan_is_hold(&step))
            shrinker_add(s, &trial[0].plan, &step);
        step.holds = step.kind == PLAN_HOLDS ? SCHEDULE_ONLY_LISTED : step.holds;
        shrinker_add(s, &trial[1].plan, &step);
    }
    for (size_t i = 0; i < count && i < SCHEDULE_LISTED; i++) {
        struct plan_step step = {.kind = PLAN_HOLD, .hold = hold[i].hold};
        memcpy(step.words, hold[i].place, sizeof hold[i].place);
        shrinker_add(s, &trial[1].plan, &step);
    }
    free(hold);
    trials_run(s, trial, 2);
}

/* `data` is the element of each step. */
static void holds_build(struct selection *x, const bool *kept, struct plan *out)
{
    const size_t *element = x->data;
    for (size_t i = 0; i < x->base.count; i++)
        if (!is_hold(&x->base.step[i]) || kept[element[i]])
            shrinker_add(x->s, out, &x->base.step[i]);
}

static void holds_select(struct shrinker *s, bool by_place)
{
    const struct plan_step *step = s->best.step;
    size_t *element = xcalloc(s->best.count + 1, sizeof *element);
    struct selection x = {.s = s, .build = holds_build, .data = element};
    for (size_t i = 0; i < s->best.count; i++) {
        if (!is_hold(&step[i]))
            continue;
        size_t first = by_place ? 0 : i;
        while (!is_hold(&step[first]) || step[first].hold.key != step[i].hold.key)
            first++;
        element[i] = first < i ? element[first] : x.count++;
    }
    if (x.count)
        selection_run(&x);
    free(element);
}

/* A hold may be needed only to shift the visit at which another one strikes. So each of a few holds is tried alone, at
 * each of the first visits. */
static void holds_try_singly(struct shrinker *s)
{
    struct trial trial[FEW_HOLDS * FIRST_VISITS] = {0};
    size_t holds = 0;
    size_t count = 0;
    for (size_t i = 0; i < s->best.count; i++)
        holds += is_hold(&s->best.step[i]);
    if (holds < 2 || holds > FEW_HOLDS)
        return;

    for (size_t i = s->best.count; i--;) {
        struct plan_step alone = s->best.step[i];
        for (uint32_t visit = 1; is_hold(&alone) && visit <= FIRST_VISITS; visit++, count++) {
            for (size_t k = 0; k < s->best.count; k++)
                if (!is_hold(&s->best.step[k]))
                    shrinker_add(s, &trial[count].plan, &s->best.step[k]);
            alone.hold.visit = visit;
            shrinker_add(s, &trial[count].plan, &alone);
        }
    }
    trials_run(s, trial, count);
}

/* If the failure remains with short holds, it is not a missed deadline. */
static void holds_shorten(struct shrinker *s)
{
    struct trial trial = {0};
    bool has_long = false;
    for (size_t i = 0; i < s->best.count; i++) {
        struct plan_step step = s->best.step[i];
        if (is_hold(&step) && step.hold.ns > SCHEDULE_SHORT_MOST) {
            step.hold.ns = SCHEDULE_SHORT_MOST / 4;
            has_long = true;
        }
        shrinker_add(s, &trial.plan, &step);
    }
    if (has_long)
        trials_run(s, &trial, 1);
    else
        plan_fini(&trial.plan);
}

void shrink_holds(struct shrinker *s)
{
    s->goal = GOAL_FAILS;
    if (has_seeded_holds(&s->best))
        holds_list(s);
    holds_select(s, true);
    holds_select(s, false);
    holds_try_singly(s);
    holds_shorten(s);
}

/* ---- what another thread does meanwhile ---- */

/* Runs the best plan with a fence on one hold. If the run passes, `stopped` receives the first line that the fence kept
 * a thread from running. */
static bool fails_with_fence(struct shrinker *s, struct plan_step *step, uint32_t fence, char stopped[SCHEDULE_PLACE])
{
    step->hold.fence = fence;
    char *text = plan_text(&s->best);
    step->hold.fence = 0;
    const struct explore_try next = {.seed = s->from->seed, .plan = text, .command = s->command};
    const int place = explore_pool_free(s->pool);
    const bool has_started = place >= 0 && explore_pool_start(s->pool, place, &next, s->e);
    while (has_started && explore_pool_running(s->pool))
        if (explore_pool_wait(s->pool, 500) < 0 && shrinker_over(s))
            explore_pool_stop(s->pool, place);
    free(text);
    s->failed |= !has_started;
    if (!has_started)
        return false;

    const struct explore_outcome *out = explore_pool_outcome(s->pool, place);
    s->tries++;
    if (out->done && !strcmp(out->result.fingerprint, s->outcome.result.fingerprint))
        return true;
    size_t count;
    struct run_hold *hold = holds_of_run(explore_pool_path(s->pool, place), &count);
    *stopped = 0;
    for (size_t i = 0; i < count && !*stopped; i++)
        if (hold[i].kind == HOLD_FENCED)
            memcpy(stopped, hold[i].place, SCHEDULE_PLACE);
    free(hold);
    return false;
}

/* Finds a line such that the run fails if other threads may run it during the hold, and does not if they stop there. */
static void other_line_find(struct shrinker *s, struct plan_step *step, char line[SCHEDULE_PLACE])
{
    uint32_t passes = 0;
    uint32_t fails = 1;
    while (fails <= FENCE_MOST && !shrinker_over(s) && !fails_with_fence(s, step, fails, line)) {
        passes = fails;
        fails *= 2;
    }
    while (fails <= FENCE_MOST && fails - passes > 1 && !shrinker_over(s)) {
        const uint32_t middle = passes + (fails - passes) / 2;
        if (fails_with_fence(s, step, middle, line))
            fails = middle;
        else
            passes = middle;
    }
    if (fails > FENCE_MOST || shrinker_over(s) || !strchr(line, ':'))
        *line = 0;
}

void shrink_holds_conclude(struct shrinker *s)
{
    struct plan_step *last = NULL;
    char line[SCHEDULE_PLACE] = "";
    s->goal = GOAL_FAILS;
    holds_select(s, false); /* Other stages may have made a hold unnecessary. */
    for (size_t i = 0; i < s->best.count; i++)
        if (is_hold(&s->best.step[i]))
            last = &s->best.step[i];
    if (!last || shrinker_over(s))
        return;

    if (strchr(last->words, ':'))
        other_line_find(s, last, line);
    struct store *run = s->failed ? NULL : store_open(s->path, STORE_WRITE, s->e);
    s->failed = !run || !store_fact_set(run, HOLDS_NEEDED_FACT, "yes", s->e) ||
                (*line && !store_fact_set(run, HOLDS_OTHER_FACT, line, s->e));
    store_close(run);
}
