#include "explore/inside.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cause/inside.h"
#include "explore/search.h"
#include "explore/search_plan.h"
#include "simulate/plan.h"
#include "util/alloc.h"

#define VAIN_MOST 2       /* A test that ends right after its election may miss the faults of a seed. */
#define START_EVENTS 5000 /* cost as much as starting and checking a run */
#define STATES_MOST 8     /* in one run that earn a discount */
#define EVENTS_FIRST 200000
#define RUNS_PER_DOUBLING 4
#define DOUBLINGS_MOST 5

void inside_search_init(struct search *s)
{
    size_t count = 0;
    while (s->options.tests && s->options.tests[count])
        count++;
    s->inside.tests = count ? count : 1;
    s->inside.test = xcalloc(s->inside.tests, sizeof *s->inside.test);
}

void inside_search_fini(struct search *s)
{
    free(s->inside.test);
    s->inside = (struct inside_search){0};
}

double inside_debt(double cost, double new_states)
{
    return cost / (1 + (new_states < STATES_MOST ? new_states : STATES_MOST));
}

static struct inside_test *test_of(const struct search *s, const struct plan *plan)
{
    const struct plan_step *step = plan_find(plan, PLAN_TEST);
    if (!s->options.tests)
        return s->inside.test;
    for (size_t i = 0; step && i < s->inside.tests; i++)
        if (!strcmp(s->options.tests[i], step->words))
            return &s->inside.test[i];
    return NULL;
}

void inside_learn(struct search *s, const struct search_case *c)
{
    struct drd_error e = {0};
    struct plan plan;
    if (!s->inside.tests || !s->options.setting.faults || !plan_read(&plan, c->plan ? c->plan : "", &e))
        return;

    struct inside_test *t = test_of(s, &plan);
    if (t) {
        t->runs++;
        t->has_workload |= plan_find(&plan, PLAN_WORKLOAD) != NULL;
        t->started = t->started > t->runs ? t->started : t->runs;
        t->vain += plan_has_inside(&plan) && c->shape != CLUSTER_STRUCK;
        t->shape = c->shape > t->shape ? c->shape : t->shape;
        t->debt += inside_debt((double)(START_EVENTS + c->events), (double)c->fresh_count);
    }
    plan_fini(&plan);
}

/* The first run of a Go test gets them on trust. Any other command must first show its nodes. */
static bool test_wants(const struct search *s, const struct inside_test *t)
{
    if (!t->runs)
        return s->options.is_go_test;
    return t->shape == CLUSTER_STRUCK || (t->shape == CLUSTER_INSIDE && t->vain < VAIN_MOST);
}

/* A run that has not ended yet is charged like the earlier ones. */
static double debt_of(const struct inside_test *t)
{
    return t->runs ? t->debt * (double)t->started / (double)t->runs : (double)t->started * START_EVENTS;
}

/* Shards begin at different tests. */
static struct inside_test *test_choose(const struct search *s)
{
    const struct search_options *o = &s->options;
    const size_t first = o->shards ? s->inside.tests * o->shard_index / o->shards : 0;
    struct inside_test *best = NULL;
    for (size_t i = 0; o->setting.faults && i < s->inside.tests; i++) {
        struct inside_test *t = &s->inside.test[(first + i) % s->inside.tests];
        if (test_wants(s, t) && (!best || debt_of(t) < debt_of(best)))
            best = t;
    }
    return best;
}

bool inside_is_wanted(const struct search *s)
{
    return !s->options.has_range && test_choose(s);
}

/* One run of a long test could take the time of the whole search. So a test's runs start short, and grow. */
static uint64_t events_allowed(const struct inside_test *t)
{
    const uint64_t doublings = t->started / RUNS_PER_DOUBLING;
    return (uint64_t)EVENTS_FIRST << (doublings < DOUBLINGS_MOST ? doublings : DOUBLINGS_MOST);
}

/* With a range of seeds, a run must not depend on the runs before it. */
char *inside_steps(struct search *s, uint64_t seed)
{
    const struct search_options *o = &s->options;
    if (o->has_range)
        return o->setting.faults && o->is_go_test ? xasprintf("inside %" PRIu64 "\n", seed) : NULL;

    struct inside_test *t = test_choose(s);
    if (!t)
        return NULL;
    t->started++;
    char *test = o->tests
                     ? xasprintf("test %s\n%s", o->tests[t - s->inside.test], t->has_workload ? SEARCH_WORKLOAD : "")
                     : xstrdup("");
    char *steps = xasprintf("inside %" PRIu64 "\nevents %" PRIu64 "\n%s", seed, events_allowed(t), test);
    free(test);
    return steps;
}

void inside_plan_list(const struct plan *plan, const struct inside_run *run, struct plan *out)
{
    for (const struct plan_step *step = plan->step; step < plan->step + plan->count; step++)
        if (step->kind != PLAN_INSIDE && !(step->kind == PLAN_SLEEP && step->sleep.fault.kind))
            *ARRAY_ADD(out->step, out->count) = *step;

    for (size_t i = 0; run && i < run->faults && i < SCHEDULE_SLEEPS; i++) {
        struct plan_step *step = ARRAY_ADD(out->step, out->count);
        *step = plan_sleep(run->fault[i].place, 0, 0);
        step->sleep = run->fault[i].step;
    }
}
