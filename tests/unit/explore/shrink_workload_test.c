/* The parts with which drd shrink reduces a workload's run: units of faults, the choice of trials, and their variation.
 */
#include <stdlib.h>

#include "explore/shrink_odds.h"
#include "explore/shrink_vary.h"
#include "lib/check.h"
#include "simulate/chance.h"
#include "util/units.h"

static void units_of(struct units *u, const char *text, uint64_t end)
{
    struct plan plan;
    assert_true(plan_read(&plan, text, &(struct drd_error){0}));
    units_init(u, &plan, end);
    plan_fini(&plan);
}

static void selects(const struct units *u, const struct plan *steps, uint64_t kept, const char *wanted)
{
    struct plan expected;
    struct plan plan = units_select(u, steps, kept);
    assert_true(plan_read(&expected, wanted, &(struct drd_error){0}));
    char *a = plan_text(&plan);
    char *b = plan_text(&expected);
    assert_string_equal(a, b);
    free(a);
    free(b);
    plan_fini(&plan);
    plan_fini(&expected);
}

static void a_fault_keeps_its_repair(void **state)
{
    (void)state;
    struct units u;
    units_of(&u,
             "at 1 cut n1 n2\nat 4 heal\nat 2 cut n3\nfiles 7\n"
             "at 5 kill n1\nat 5.1 damage n1 flip 3\nat 6 crash n2\nat 7 restart n1 n2\n"
             "at 8 lose 20\nat 12 lose 0\nat 11 pause n1\nat 13 resume n1\n",
             10 * SECOND);
    assert_int_equal(u.count, 5);
    selects(&u, &u.plan, 0, "files 7");
    selects(&u, &u.plan, 1, "files 7\nat 1 cut n1 n2\nat 4 heal");
    selects(&u, &u.plan, 2, "files 7\nat 2 cut n3\nat 4 heal");
    selects(&u, &u.plan, 4, "files 7\nat 5 kill n1\nat 5.1 damage n1 flip 3\nat 7 restart n1");
    selects(&u, &u.plan, 8, "files 7\nat 6 crash n2\nat 7 restart n2");
    selects(&u, &u.plan, 16, "files 7\nat 8 lose 20\nat 12 lose 0");
    units_damage_drop(&u, 2);
    selects(&u, &u.plan, 4, "files 7\nat 5 kill n1\nat 7 restart n1");
    units_fini(&u);

    units_of(&u, "delays 3\nat 1 crash n1 n2\nat 2 restart n2\nat 3 restart n1\n", 10 * SECOND);
    selects(&u, &u.plan, 1, "delays 3");
    selects(&u, &u.plan, 2, "at 1 crash n1 n2\nat 2 restart n2\nat 3 restart n1");
    units_fini(&u);
}

static void early_faults_of_a_long_plan_share_a_unit(void **state)
{
    (void)state;
    char text[4000] = "";
    for (int i = 1, used = 0; i <= 100; i++)
        used += snprintf(text + used, sizeof text - (size_t)used, "at %d reset n1 n2\n", i);
    struct units u;
    units_of(&u, text, 200 * SECOND);
    assert_int_equal(u.count, UNITS_MOST);
    selects(&u, &u.plan, unit_bit(UNITS_MOST - 1), "at 100 reset n1 n2");
    struct plan all = units_select(&u, &u.plan, units_before(u.count));
    assert_int_equal(all.count, 100);
    plan_fini(&all);
    units_fini(&u);
}

/* Returns what is left of 12 units after 20 trials, if a disturbed run with the needed ones fails so often. */
static uint64_t reduced(uint64_t needed, unsigned percent, uint64_t seed)
{
    struct odds o = {.kept = units_before(12)};
    struct chance c;
    chance_init(&c, seed, 1);
    for (size_t i = 0; i < 12; i++)
        o.suspicion[i] = 1;
    for (uint64_t kept; o.trials < 20 && odds_choose(&o, &kept) > 0;) {
        assert_true(kept != o.kept && !(kept & ~o.kept));
        const bool is_same = odds_first_disturbed(&o, kept) == UNITS_MOST;
        odds_learn(&o, kept, !(needed & ~kept) && (is_same || chance_below(&c, 100) < percent));
    }
    odds_fini(&o);
    return o.kept;
}

static void few_trials_suffice_even_if_half_of_them_miss(void **state)
{
    (void)state;
    const uint64_t needed = unit_bit(3) | unit_bit(8);
    assert_int_equal(reduced(needed, 100, 0), needed);
    int left = 0;
    for (uint64_t seed = 0; seed < 5; seed++)
        left += __builtin_popcountll(reduced(needed, 50, seed));
    assert_in_range(left, 5 * 2, 5 * 4);
}

static void faults_follow_their_action(void **state)
{
    (void)state;
    struct units u;
    units_of(&u, "at 1 pause n3\nat 2 resume n3\nat 5.01 crash n1\nat 6 restart n1\n", 10 * SECOND);
    struct landmark then[] = {{7, 5 * SECOND, "n1"}};
    struct landmark now[] = {{7, 3 * SECOND, "n2"}, {8, 5 * SECOND, "n1"}, {7, 5 * SECOND + 900 * MILLISECOND, "n3"}};
    char node[][FAULT_NAME] = {"n1", "n2", "n3"};
    struct variation v = {.then = &(struct landmarks){then, 1},
                          .now = &(struct landmarks){now, 3},
                          .aimed = unit_from(&u, 1),
                          .victim = "n1",
                          .from = unit_from(&u, 1),
                          .last_fault = unit_from(&u, 1),
                          .last_repair = unit_until(&u, 1),
                          .node = node,
                          .nodes = 3};

    /* The nearest such action is later than any fault that the workload has seen. */
    struct plan steps = plan_copy(&u.plan);
    assert_false(variation_apply(&v, &u, 2, &steps).has_other_victim);
    selects(&u, &steps, 2, "at 3.01 crash n2\nat 4 restart n2");
    plan_fini(&steps);

    v.attempt = 1;
    steps = plan_copy(&u.plan);
    const struct moved moved = variation_apply(&v, &u, 2, &steps);
    assert_true(moved.has_other_victim && moved.shift <= 0);
    assert_string_equal(steps.step[3].fault.names, "n2");
    assert_int_equal(steps.step[3].at - steps.step[2].at, 990 * MILLISECOND);
    plan_fini(&steps);
    units_fini(&u);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fault_keeps_its_repair),
        cmocka_unit_test(early_faults_of_a_long_plan_share_a_unit),
        cmocka_unit_test(few_trials_suffice_even_if_half_of_them_miss),
        cmocka_unit_test(faults_follow_their_action),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
