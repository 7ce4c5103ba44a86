/* Which runs the search of a workload makes: mostly new seeds, and faults at the moments of broken rules. */
#include "explore/search.h"

#include <stdlib.h>
#include <string.h>

#include "explore/search_plan.h"
#include "lib/check.h"
#include "protocol/protocol.h"
#include "raft/properties.h"
#include "raft/rule.h"
#include "simulate/operator_turn.h"
#include "util/units.h"

#define RUNS 120
#define READY (50 * SECOND) /* later than the model's period would end if it counted from the start */

static struct search search_of(const struct model *model)
{
    struct search s = {
        .next_seed = 1,
        .options = {
            .setting = {.faults = true, .strikes = model->until}, .model = model, .runs = RUNS, .holds = "none"}};
    search_learn_workload(&s);
    return s;
}

static void faults_check(const char *text, const struct model *model)
{
    struct plan plan;
    assert_true(plan_read(&plan, text, NULL));
    assert_non_null(plan_find(&plan, PLAN_WORKLOAD));
    for (const struct plan_step *step = plan.step; step < plan.step + plan.count; step++)
        if (step->kind == PLAN_FAULT)
            assert_in_range(step->at, READY, READY + model->until + model->kind[MODEL_CUT].lasts + SECOND);
    plan_fini(&plan);
}

static void most_runs_get_a_new_seed(void **state)
{
    struct search s = search_of(&model_default);
    struct opening opening = {READY + 2 * SECOND, OPENING_ENTRY | OPENING_CALM, {"n1", "n2", "n3"}};
    struct map uses = {0};
    (void)state;
    for (uint64_t i = 0; i < RUNS; i++) {
        struct explore_try t;
        struct search_case c = {.ready = READY, .opening = &opening};
        assert_true(search_next(&s, &t, &c.plan, &(struct sweep_try){0}));
        faults_check(c.plan, &model_default);
        c.seed = t.seed;
        c.openings = t.tactic && !strcmp(t.tactic, AIM_CALM);
        snprintf(c.tactic, sizeof c.tactic, "%s", t.tactic ? t.tactic : "");
        search_learn(&s, &c);
        free(c.plan);

        const uintptr_t before = (uintptr_t)map_get(&uses, t.seed);
        assert_true(before < 4);
        map_put(&uses, t.seed, (void *)(before + 1));
    }
    assert_int_equal(uses.count, RUNS * 5 / 6);
    assert_int_equal(s.aimed, RUNS / 4);
    map_fini(&uses);
    search_close(&s);
}

/* The model drew a pause that ends after the break, and a kill that comes after it. */
static char *harm_plan_of(const struct model *model)
{
    struct search s = search_of(model);
    struct exposure x = {.rule = 7, .time = READY + 2 * SECOND, .node = "n1", .needs_power = true};
    char played[] = "workload\nat 51 pause n2\nat 54 resume n2\nat 51.5 cut n3\nat 53 kill n3\n";
    char *plan;
    struct explore_try t;
    search_learn(&s,
                 &(struct search_case){.seed = 9, .plan = played, .played = played, .exposure = &x, .exposures = 1});
    assert_true(search_next(&s, &t, &plan, &(struct sweep_try){0}));
    assert_int_equal(t.seed, t.harm_rule ? 9 : 1);
    search_close(&s);
    return plan;
}

static void the_node_ends_at_its_break_as_the_model_allows(void **state)
{
    struct model model = model_default;
    (void)state;
    char *plan = harm_plan_of(&model);
    assert_non_null(strstr(plan, "at 52.000001000 crash n1\n"));
    assert_true(strstr(plan, "cut n3") && strstr(plan, "resume n2") && strstr(plan, "restart n1"));
    assert_true(!strstr(plan, "kill") && !strstr(plan, "at 54"));
    free(plan);

    model.kind[MODEL_CRASH].weight = 0;
    plan = harm_plan_of(&model);
    assert_true(strstr(plan, "at 52.000001000 kill n1\n") && !strstr(plan, "crash"));
    free(plan);

    model.kind[MODEL_KILL].weight = 0;
    plan = harm_plan_of(&model);
    assert_null(strstr(plan, "n1"));
    free(plan);
}

static void a_rule_that_every_run_breaks_leaves_most_runs_to_new_seeds(void **state)
{
    struct search s = search_of(&model_default);
    struct exposure x[] = {
        {7, READY + 2 * SECOND, "n1", true}, {7, READY + 3 * SECOND, "n1", true}, {7, READY + 4 * SECOND, "n2", true}};
    unsigned tries = 0;
    (void)state;
    for (uint64_t i = 0; i < RUNS; i++) {
        struct explore_try t;
        struct search_case c = {.ready = READY, .exposure = x};
        assert_true(search_next(&s, &t, &c.plan, &(struct sweep_try){0}));
        c.harm_rule = t.harm_rule;
        c.played = t.harm_rule ? NULL : c.plan;
        c.exposures = t.harm_rule ? 0 : 3;
        search_learn(&s, &c);
        free(c.plan);
        tries += t.harm_rule != 0;
        assert_true(i > 3 || tries == i);
    }
    assert_in_range(tries, RUNS / 10, RUNS / 6);
    search_close(&s);
}

/* Returns whether the search takes the next seed with a long lag, after the run `c` of the first such seed. */
static bool lags_again(struct search_case c, bool has_range)
{
    struct search s = search_of(&model_default);
    struct action_count lag = {.name = "lag", .begun = 1, .done = 1};
    char plan[] = SEARCH_WORKLOAD;
    struct explore_try t;
    char *next;
    s.options.is_service = true;
    s.options.has_range = has_range;
    s.options.to = RUNS;
    s.next_seed = 30;
    c.plan = plan;
    c.action = &lag;
    c.actions = 1;
    search_learn(&s, &c);
    assert_true(search_next(&s, &t, &next, &(struct sweep_try){0}));
    assert_in_range(t.seed, 30, 31);
    assert_int_equal(s.deeds.has_fruitless_lag, s.skips_long_lags);
    free(next);
    search_close(&s);
    return operator_lags_long(t.seed);
}

static void a_long_lag_without_a_snapshot_is_the_last(void **state)
{
    const struct search_case fruitless = {.seed = 2, .kind = TRIAGE_HEALTHY};
    (void)state;
    assert_false(lags_again(fruitless, false));
    assert_true(lags_again(fruitless, true));
    assert_true(lags_again((struct search_case){.seed = 9, .kind = TRIAGE_HEALTHY}, false));
    assert_true(lags_again((struct search_case){.seed = 2, .kind = TRIAGE_BROKEN}, false));

    struct search_case fruitful = fruitless;
    fruitful.deeds.count[DEED_COMPACTION] = 1;
    assert_true(lags_again(fruitful, false));
}

static void breaks_are_drawn_from_the_whole_period(void **state)
{
    struct exposures found;
    struct exposure_finder finder = {0};
    struct raft_break often = {.class = RAFT_T05, .shape = "answered"},
                      once = {.class = RAFT_T15, .shape = "", .at.order = 1990};
    (void)state;
    exposure_finder_begin(&finder, &found, 1000, 2000);
    for (uint64_t time = 0; time < 3000; time++) {
        often.at.sequence = often.at.order = time;
        exposure_finder_see(&finder, &(struct raft_fact){.time = time}, time >= 2500 ? &once : &often, 1);
    }
    exposure_finder_fini(&finder);

    assert_int_equal(found.count, 4);
    assert_int_equal(found.exposure[3].time, 1990);
    for (size_t i = 0; i < 3; i++)
        assert_in_range(found.exposure[i].time, 1010, 1999);
}

static void each_side_of_a_possible_violation_is_a_target(void **state)
{
    struct exposures found;
    struct exposure_finder finder = {0};
    struct raft_finding possible = {.order = 1500, .sides = 2};
    (void)state;
    for (uint32_t i = 0; i < 2; i++)
        possible.side[i] = (struct raft_side){.witness = {{.process = 1 + i}}, .witnesses = 1};
    exposure_finder_begin(&finder, &found, 1000, 2000);
    for (uint64_t time = 0; time < 3000; time++)
        exposure_finder_see(&finder, &(struct raft_fact){.time = time}, NULL, 0);
    exposure_finder_see_violation(&finder, &possible);
    possible.order = 2500; /* No fault may come so late. */
    exposure_finder_see_violation(&finder, &possible);
    exposure_finder_fini(&finder);

    assert_int_equal(found.count, 2);
    for (uint32_t i = 0; i < 2; i++)
        assert_true(found.exposure[i].time == 1500 && finder.source[i].process == 1 + i);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(most_runs_get_a_new_seed),
        cmocka_unit_test(the_node_ends_at_its_break_as_the_model_allows),
        cmocka_unit_test(a_rule_that_every_run_breaks_leaves_most_runs_to_new_seeds),
        cmocka_unit_test(a_long_lag_without_a_snapshot_is_the_last),
        cmocka_unit_test(breaks_are_drawn_from_the_whole_period),
        cmocka_unit_test(each_side_of_a_possible_violation_is_a_target),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
