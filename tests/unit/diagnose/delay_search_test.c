/* The order in which sleeps are tried, and the search for the shortest delay that fails. */
#include "diagnose/delay_search.h"

#include <stdlib.h>

#include "lib/check.h"

struct variants {
    const char *const *expected;
    enum delay_result last;
};

static enum delay_result variant_check(void *context, struct plan plan)
{
    struct variants *v = context;
    char *text = plan_text(&plan);
    assert_non_null(*v->expected);
    assert_string_equal(text, *v->expected++);
    free(text);
    plan_fini(&plan);
    return *v->expected ? DELAY_SURVIVED : v->last;
}

static void tries(uint64_t least, const char *const *expected, enum delay_result last)
{
    struct plan sleeps;
    struct variants v = {expected, last};
    assert_true(plan_read(&sleeps, "holds listed 3\nsleep a.c:1 2 1", NULL));
    assert_int_equal(sleeps_try(&sleeps, least, variant_check, &v), last);
    assert_null(*v.expected);
    plan_fini(&sleeps);
}

#define SEED "holds listed 3\n"
#define SHORT "sleep a.c:1 2 1.000000000\n"
#define LONG "sleep a.c:1 2 2.000000000\n"

static void tries_long_sleeps_without_the_seed_first(void **state)
{
    (void)state;
    tries(2000000000, (const char *[]){LONG, SHORT, (SEED LONG), (SEED SHORT), NULL}, DELAY_SURVIVED);
    tries(0, (const char *[]){SHORT, (SEED SHORT), NULL}, DELAY_SURVIVED);
    tries(2000000000, (const char *[]){LONG, SHORT, NULL}, DELAY_FAILS);
    tries(0, (const char *[]){SHORT, NULL}, DELAY_UNKNOWN);
}

struct timer {
    uint64_t length;
    int runs, judged;
};

static enum delay_result timer_race(void *context, uint64_t ns)
{
    struct timer *t = context;
    if (t->runs++ == t->judged)
        return DELAY_UNKNOWN;
    return ns >= t->length ? DELAY_FAILS : DELAY_SURVIVED;
}

static void encloses_the_threshold(void **state)
{
    (void)state;
    const uint64_t hour = UINT64_C(3600000000000);
    for (uint64_t length = 2000; length < hour; length += length / 3) {
        struct timer timer = {length, .judged = 100};
        struct threshold t = {0, hour};
        assert_true(threshold_narrow(&t, THRESHOLD_ROUND, timer_race, &timer));
        assert_in_range(length, t.survives + 1, t.fails);
        assert_true(t.fails <= t.survives + t.survives / 4);

        timer = (struct timer){length, .judged = 8};
        t = (struct threshold){0, hour};
        assert_true(threshold_narrow(&t, THRESHOLD_FEW, timer_race, &timer));
        assert_in_range(length, t.survives + 1, t.fails);
    }
}

static void keeps_what_it_found_before_an_unknown_result(void **state)
{
    (void)state;
    struct timer timer = {50000000, .judged = 1};
    struct threshold t = {0, 100000000};
    assert_false(threshold_narrow(&t, THRESHOLD_FEW, timer_race, &timer));
    assert_int_equal(t.survives, 25000000);
    assert_int_equal(t.fails, 100000000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tries_long_sleeps_without_the_seed_first),
        cmocka_unit_test(encloses_the_threshold),
        cmocka_unit_test(keeps_what_it_found_before_an_unknown_result),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
