/* The span of a life's kin has all related lives, and does not grow with the number of tests. */
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/check.h"
#include "probe/nodes.h"
#include "util/text.h"

enum { LIVES = 60, SEEDS = 300, NODES = 3 };

static const struct store_process process[] = {{.number = 1}, {.number = 2}};

/* `rarity` says how seldom a life is outside any test, or in a printed test. Such a life widens most spans. */
static struct test_scope scope_draw(unsigned *seed, int rarity)
{
    static const char *const name[] = {"TestA", "TestA/x", "TestA/x/y", "TestA/xy", "TestA/z", "TestAB", "TestB/x"};
    struct test_scope scope = {.run = 1 + rand_r(seed) % 3};
    if (rand_r(seed) % rarity == 0)
        return (struct test_scope){};
    scope.is_printed = rand_r(seed) % rarity == 0;
    scope.unit = scope.is_printed ? scope.run : 0;
    text_copy(name[rand_r(seed) % countof(name)], scope.name, sizeof scope.name);
    return scope;
}

static void a_span_has_all_related_lives(void **state)
{
    static struct life life[LIVES];
    (void)state;
    for (unsigned round = 0; round < SEEDS; round++) {
        [[gnu::cleanup(kin_fini)]] struct kin kin = {};
        unsigned seed = round;
        const size_t second_process = round % 2 ? LIVES / 2 : LIVES;
        for (size_t i = 0; i < LIVES; i++) {
            life[i] = (struct life){&process[i >= second_process], .test = scope_draw(&seed, 2 + (int)round)};
            life[i].cluster = rand_r(&seed) % 8 == 0;
            kin_add(&kin, &life[i], i);
        }
        for (size_t i = 0; i < LIVES; i += 7) {
            text_copy("shard", life[i].group_name, sizeof life[i].group_name);
            kin_add(&kin, &life[i], i);
        }

        for (size_t i = 0; i < LIVES; i++) {
            const struct life_span span = kin_span(&kin, &life[i]);
            for (size_t k = 0; k < LIVES; k++)
                assert_true(!lives_are_related(&life[i], &life[k]) || (span.first <= k && k < span.end));
        }
    }
}

static void spans_are_narrow(void (*scope_set)(struct life *l, uint32_t test))
{
    static struct life life[LIVES];
    [[gnu::cleanup(kin_fini)]] struct kin kin = {};
    for (size_t i = 0; i < LIVES; i++) {
        life[i] = (struct life){.process = process};
        scope_set(&life[i], 1 + i / NODES);
        kin_add(&kin, &life[i], i);
    }
    for (size_t i = 0; i < LIVES; i++) {
        const struct life_span span = kin_span(&kin, &life[i]);
        assert_int_equal(span.first, i - i % NODES);
        assert_int_equal(span.end, span.first + NODES);
    }
}

static void printed_set(struct life *l, uint32_t test)
{
    l->test = (struct test_scope){.run = test, .unit = test, .is_printed = true};
}

static void subtest_set(struct life *l, uint32_t test)
{
    l->test.run = 1;
    snprintf(l->test.name, sizeof l->test.name, "TestTable/%u", test);
}

static void repetition_set(struct life *l, uint32_t test)
{
    l->test = (struct test_scope){.run = test, .name = "TestOnly"};
}

static void cluster_set(struct life *l, uint32_t test)
{
    l->cluster = test;
}

static void a_span_leaves_out_other_tests(void **state)
{
    (void)state;
    spans_are_narrow(printed_set);
    spans_are_narrow(subtest_set);
    spans_are_narrow(repetition_set);
    spans_are_narrow(cluster_set);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_span_has_all_related_lives),
        cmocka_unit_test(a_span_leaves_out_other_tests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
