#include "replay/allowance.h"

#include "lib/check.h"

#define SECOND UINT64_C(1000000000)

static void it_stretches_only_while_the_replay_gets_no_processor(void **state)
{
    (void)state;
    struct allowance a = allowance_begin(10);
    assert_false(allowance_is_spent(&a, a.began + 9 * SECOND, 9 * SECOND));
    assert_true(allowance_is_spent(&a, a.began + 11 * SECOND, 0)); /* A checkpoint has replaced the process. */

    a = allowance_begin(10);
    assert_false(allowance_is_spent(&a, a.began + 59 * SECOND, SECOND));
    assert_true(allowance_is_spent(&a, a.began + 61 * SECOND, SECOND));
}

static void later_replays_get_what_the_processor_time_leaves(void **state)
{
    (void)state;
    struct allowance a = allowance_begin(30);
    assert_int_equal(allowance_left(&a, a.began), 30);
    assert_int_equal(allowance_left(&a, a.began + 60 * SECOND), 20); /* The machine was busy. */
    assert_int_equal(allowance_left(&a, a.began + 180 * SECOND), 0);

    a.children -= 20 * SECOND; /* as if a replay had used that much */
    assert_int_equal(allowance_left(&a, a.began + 20 * SECOND), 10);
    assert_int_equal(allowance_left(&a, a.began + 31 * SECOND), 0);
}

static void zero_is_no_limit(void **state)
{
    (void)state;
    struct allowance a = allowance_begin(0);
    assert_false(allowance_is_spent(&a, a.began + 9999 * SECOND, 9999 * SECOND));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_stretches_only_while_the_replay_gets_no_processor),
        cmocka_unit_test(later_replays_get_what_the_processor_time_leaves),
        cmocka_unit_test(zero_is_no_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
