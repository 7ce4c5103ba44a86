/* Holds and sleeps: those that seeds chose become a list, and the list is reduced, first by place and then one by one.
 */
#include "explore/shrinker.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "account/holds.h"
#include "cause/inside.h"
#include "explore/recurrence.h"
#include "simulate/plan_holds.h"
#include "util/alloc.h"
#include "util/search.h"

#define FENCE_MOST 1024
#define FEW_HOLDS 4
#define FIRST_VISITS 4
#define LONGEST_SLEEPS 3
#define HANG_MARGIN 10           /* s */
#define FENCED_EVENTS_MOST 20000 /* A fence sets a breakpoint on every line. */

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

static struct inside_run *inside_of_run(const char *path)
{
    struct store *run = store_open(path, STORE_READ, NULL);
    struct inside_run *inside = run ? inside_read(run) : NULL;
    store_close(run);
    return inside;
}

size_t shrink_holds_count(struct shrinker *s)
{
    size_t count;
    free(holds_of_run(s->path, &count));
    struct inside_run *inside = inside_of_run(s->path);
    count += inside ? inside->faults : 0;
    inside_free(inside);
    return count;
}

static bool has_seeded_holds(const struct plan *p)
{
    for (size_t i = 0; i < p->count; i++)
        if (p->step[i].kind == PLAN_HOLDS && p->step[i].holds != SCHEDULE_ONLY_LISTED)
            return true;
    return false;
}

struct plan_step shrink_limit(uint64_t length)
{
    return (struct plan_step){.kind = PLAN_LIMIT, .value = (int64_t)(2 * length / SECOND_NS + HANG_MARGIN) * SECOND_NS};
}

/* Each trial that hangs runs up to the plan's limit. A run without delays shows how long is enough. */
static void limit_lower(struct shrinker *s)
{
    const struct plan_step *limit = plan_find(&s->best, PLAN_LIMIT);
    if (!limit || !s->outcome.is_overdue)
        return;

    struct plan plain = plan_without(&s->best, plan_is_scheduling);
    const bool has_run = trial_aside(s, &plain);
    plan_fini(&plain);
    if (!has_run || !s->last->done || s->last->is_overdue)
        return;

    const struct plan_step lower = shrink_limit(s->last->world);
    if (2 * lower.value > limit->value)
        return;
    struct trial trial = {.plan = plan_copy(&s->best)};
    plan_set(&trial.plan, &lower);
    trials_run(s, &trial, 1);
}

static int by_length(const void *left, const void *right)
{
    const struct run_hold *a = left;
    const struct run_hold *b = right;
    if (a->ns != b->ns)
        return a->ns < b->ns ? 1 : -1;
    return NUMBER_ORDER(b->time, a->time);
}

static void sleep_add(struct plan *out, const struct run_hold *hold)
{
    const struct plan_step step = plan_sleep_in(hold->hold.process, hold->place, hold->hold.visit, hold->ns);
    plan_append(out, &step);
}

/* Replaces a `delays` step. The trials have no delays at all, one of the longest sleeps, all sleeps, only the holds,
 * and both. */
static void sleeps_list(struct shrinker *s)
{
    struct trial trial[LONGEST_SLEEPS + 4] = {0};
    size_t all;
    size_t sleeps = 0;
    struct run_hold *hold = holds_of_run(s->path, &all);
    for (size_t i = 0; i < all && sleeps < SCHEDULE_SLEEPS; i++)
        if (hold[i].kind == HOLD_SLEEP)
            hold[sleeps++] = hold[i];

    const size_t singles = sleeps < LONGEST_SLEEPS ? sleeps : LONGEST_SLEEPS;
    struct trial *together = &trial[1 + singles];
    for (struct trial *t = trial; t <= together; t++)
        t->plan = plan_without(&s->best, plan_is_scheduling);
    for (const struct plan_step *step = s->best.step; step < s->best.step + s->best.count; step++)
        for (size_t i = 1; i <= 2 && step->kind != PLAN_DELAYS && step->kind != PLAN_SLEEP; i++)
            plan_append(&together[i].plan, step);
    for (size_t i = 0; i < sleeps; i++) {
        sleep_add(&together[0].plan, &hold[i]);
        sleep_add(&together[2].plan, &hold[i]);
    }

    if (sleeps)
        qsort(hold, sleeps, sizeof *hold, by_length);
    for (size_t i = 0; i < singles; i++)
        sleep_add(&trial[1 + i].plan, &hold[i]);
    free(hold);
    trials_run(s, trial, singles + 4);
}

/* Replaces the step `inside SEED`. The first trial has none of its faults, and the second lists them. */
static void inside_list(struct shrinker *s)
{
    struct trial trial[2] = {0};
    struct inside_run *inside = inside_of_run(s->path);
    inside_plan_list(&s->best, NULL, &trial[0].plan);
    inside_plan_list(&s->best, inside, &trial[1].plan);
    inside_free(inside);
    trials_run(s, trial, 2);
}

/* The first trial has no holds. The second lists those that happened; its seed still decides Go's processors. */
static void holds_list(struct shrinker *s)
{
    struct trial trial[2] = {0};
    size_t count;
    struct run_hold *hold = holds_of_run(s->path, &count);
    for (size_t i = 0; i < s->best.count; i++) {
        struct plan_step step = s->best.step[i];
        if (!plan_is_hold(&step) && step.kind != PLAN_LINES)
            plan_append(&trial[0].plan, &step);
        step.holds = step.kind == PLAN_HOLDS ? SCHEDULE_ONLY_LISTED : step.holds;
        plan_append(&trial[1].plan, &step);
    }
    for (size_t i = 0; i < count && i < SCHEDULE_LISTED; i++) {
        const struct plan_step step = plan_hold(hold[i].place, &hold[i].hold);
        if (hold[i].kind != HOLD_SLEEP)
            plan_append(&trial[1].plan, &step);
    }
    free(hold);
    trials_run(s, trial, 2);
}

/* `data` is the element of each step. */
static void holds_build(struct selection *x, const bool *kept, struct plan *out)
{
    const size_t *element = x->data;
    for (size_t i = 0; i < x->base.count; i++)
        if (!plan_is_delay(&x->base.step[i]) || kept[element[i]])
            plan_append(out, &x->base.step[i]);
}

static void holds_select(struct shrinker *s, bool by_place)
{
    const struct plan_step *step = s->best.step;
    size_t *element = xcalloc(s->best.count + 1, sizeof *element);
    struct selection x = {.s = s, .build = holds_build, .data = element};
    for (size_t i = 0; i < s->best.count; i++) {
        if (!plan_is_delay(&step[i]))
            continue;
        size_t first = by_place ? 0 : i;
        while (!plan_is_delay(&step[first]) || strcmp(step[first].words, step[i].words) != 0)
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
    const size_t holds = plan_count(&s->best, is_hold);
    size_t count = 0;
    if (holds < 2 || holds > FEW_HOLDS)
        return;

    for (size_t i = s->best.count; i--;) {
        struct plan_step alone = s->best.step[i];
        for (uint32_t visit = 1; is_hold(&alone) && visit <= FIRST_VISITS; visit++, count++) {
            trial[count].plan = plan_without(&s->best, is_hold);
            alone.hold.visit = visit;
            plan_append(&trial[count].plan, &alone);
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
        plan_append(&trial.plan, &step);
    }
    if (has_long)
        trials_run(s, &trial, 1);
    else
        plan_fini(&trial.plan);
}

/* ---- sleeps at Java lines: each rerun takes seconds ---- */

/* One range of visits for each place needs one rerun, and the search for the visits that matter needs dozens. */
static void java_sleeps_merge(struct shrinker *s)
{
    struct trial trial = {.plan = plan_without(&s->best, plan_step_is_java_sleep)};
    const size_t others = trial.plan.count;
    for (const struct plan_step *step = s->best.step; step < s->best.step + s->best.count; step++) {
        size_t i = others;
        if (!plan_step_is_java_sleep(step))
            continue;
        while (i < trial.plan.count && (trial.plan.step[i].sleep.key != step->sleep.key ||
                                        trial.plan.step[i].sleep.process != step->sleep.process))
            i++;
        if (i == trial.plan.count) {
            plan_append(&trial.plan, step);
            continue;
        }
        struct schedule_sleep *range = &trial.plan.step[i].sleep;
        range->last = MAX(schedule_last_visit(range), schedule_last_visit(&step->sleep));
        range->visit = MAX(1, MIN(range->visit, step->sleep.visit));
        range->ns = MAX(range->ns, step->sleep.ns);
    }
    if (trial.plan.count < s->best.count)
        trials_run(s, &trial, 1);
    else
        plan_fini(&trial.plan);
}

/* These reruns are also the proof that the diagnosis needs. */
static void java_sleeps_prove(struct shrinker *s)
{
    while (plan_is_few_java_sleeps(&s->best) && !shrinker_over(s)) {
        struct trial *trial = xcalloc(s->best.count, sizeof *trial);
        const size_t passed = s->passed;
        size_t count = 0;
        for (size_t i = 0; i < s->best.count; i++) {
            if (!plan_is_delay(&s->best.step[i]))
                continue;
            for (size_t k = 0; k < s->best.count; k++)
                if (k != i)
                    plan_append(&trial[count].plan, &s->best.step[k]);
            count++;
        }
        const bool are_needed = trials_run(s, trial, count) == count;
        free(trial);
        s->is_proved = are_needed && s->passed - passed == count;
        if (are_needed)
            return;
    }
}

void shrink_holds(struct shrinker *s)
{
    s->goal = GOAL_FAILS;
    if (plan_is_few_java_sleeps(&s->best)) {
        java_sleeps_prove(s);
        return;
    }
    if (plan_find(&s->best, PLAN_INSIDE))
        inside_list(s);
    if (!plan_has_inside(&s->best))
        limit_lower(s);
    if (plan_find(&s->best, PLAN_DELAYS))
        sleeps_list(s);
    if (has_seeded_holds(&s->best))
        holds_list(s);
    if (!plan_has_inside(&s->best)) /* Those faults are all at different places. */
        holds_select(s, true);
    java_sleeps_merge(s);
    if (plan_is_few_java_sleeps(&s->best))
        java_sleeps_prove(s);
    else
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
    const bool has_run = trial_aside(s, &s->best);
    step->hold.fence = 0;
    if (!has_run)
        return false;
    if (s->last->done && shrink_is_same(s->from, &s->last->result))
        return true;
    size_t count;
    struct run_hold *hold = holds_of_run(s->last_path, &count);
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
    if (!s->is_lean)
        holds_select(s, false); /* Other stages may have made a hold unnecessary. */
    for (size_t i = 0; i < s->best.count; i++)
        if (plan_is_delay(&s->best.step[i]))
            last = &s->best.step[i];
    if (!last || (shrinker_over(s) && !s->is_proved) || plan_find(&s->best, PLAN_DELAYS) ||
        plan_find(&s->best, PLAN_INSIDE))
        return;

    if (is_hold(last) && strchr(last->words, ':') && s->events <= FENCED_EVENTS_MOST)
        other_line_find(s, last, line);
    struct store *run = s->failed ? NULL : store_open(s->path, STORE_WRITE, s->e);
    s->failed = !run ||
                !store_fact_set(run, HOLDS_NEEDED_FACT, s->is_lean && s->is_proved ? HOLDS_ALL_PROVED : "yes", s->e) ||
                (*line && !store_fact_set(run, HOLDS_OTHER_FACT, line, s->e));
    store_close(run);
}
