#include "catch/job.h"

#include "lib/check.h"

/* Each run takes a second. */
static struct catch_test passed(uint64_t runs, uint64_t probed, uint64_t unprobed)
{
    return (struct catch_test){.simulated = {runs, runs, (double)runs, (double)runs}, .probing = {probed, unprobed}};
}

static bool samples(struct catch_options options, struct catch_test t)
{
    options.jobs = 1;
    return sampling_is_due(&(struct catch){.options = options, .test = &t, .tests = 1}, &t);
}

static void the_first_two_passes_are_probed(void **state)
{
    (void)state;
    const struct catch_options timed = {.seconds = 60};
    assert_false(samples(timed, passed(0, 0, 0)));
    assert_false(samples(timed, passed(1, 1, 0)));
    assert_true(samples(timed, passed(2, 2, 0)));
    assert_true(samples(timed, passed(50, 9, 41)));
}

static void a_test_that_seldom_needs_probes_is_not_sampled(void **state)
{
    (void)state;
    const struct catch_options timed = {.seconds = 60};
    assert_false(samples(timed, passed(50, 0, 0)));
    assert_false(samples(timed, passed(50, 7, 0)));
}

static void only_a_lack_of_time_leaves_runs_unprobed(void **state)
{
    (void)state;
    const struct catch_test t = passed(4, 4, 0);
    assert_false(samples((struct catch_options){.runs = 1000}, t));
    assert_false(samples((struct catch_options){.runs = 50, .seconds = 60}, t));
    assert_true(samples((struct catch_options){.runs = 70, .seconds = 60}, t));
    assert_false(samples((struct catch_options){.seconds = 60, .search.setting.faults = true}, t));
}

static void a_new_bug_that_a_test_missed_ends_the_sampling_of_all_tests(void **state)
{
    (void)state;
    struct catch_test test[] = {passed(4, 4, 0), passed(4, 4, 0)};
    struct catch_failure f = {.test = 1, .result.kind = TRIAGE_VIOLATION};
    const struct catch c = {.options.seconds = 60, .test = test, .tests = 2, .failure = &f, .failures = 1};
    assert_true(sampling_is_due(&c, test));
    f.result.needs_probes = true;
    assert_false(sampling_is_due(&c, test));
    f.is_known = true;
    assert_true(sampling_is_due(&c, test));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_two_passes_are_probed),
        cmocka_unit_test(a_test_that_seldom_needs_probes_is_not_sampled),
        cmocka_unit_test(only_a_lack_of_time_leaves_runs_unprobed),
        cmocka_unit_test(a_new_bug_that_a_test_missed_ends_the_sampling_of_all_tests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
