#include "catch/job.h"

#include <signal.h>

#include "lib/check.h"

static const struct job_room all_free = {.slots = 4, .has_machine = true};
static const struct job_room machine_taken = {.slots = 3};

static struct catch_test searched(uint64_t runs, double seconds)
{
    return (struct catch_test){.simulated = {runs, runs, seconds}, .searched = runs};
}

static struct catch catch_of(struct catch_test *test, size_t tests)
{
    return (struct catch){.options = {.seconds = 300, .jobs = 4}, .test = test, .tests = tests};
}

static void the_test_with_least_time_is_next(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(1, 9), searched(8, 2), searched(1, 1), searched(1, 3), searched(0, 0)};
    struct catch c = catch_of(test, 5);
    struct job job;
    test[2].is_busy = true;
    assert_true(job_choose(&c, &all_free, &job));
    assert_true(job.kind == JOB_SIMULATE && job.test == 4 && job.runs == 1 && job.width == 1);

    test[4].is_over = true;
    assert_true(job_choose(&c, &all_free, &job));
    assert_true(job.test == 1 && job.runs == 8);

    c.seconds = 300;
    assert_false(job_choose(&c, &all_free, &job));
}

static void one_recording_runs_at_a_time(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(32, 4)};
    const struct catch c = catch_of(test, 1);
    struct job job;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_RECORD);
    assert_true(job_choose(&c, &machine_taken, &job) && job.kind == JOB_SIMULATE && job.width == 3);

    test[0].skips_simulator = true;
    assert_false(job_choose(&c, &machine_taken, &job));
}

static void a_test_that_waits_long_is_simulated_first(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(32, 4)};
    const struct catch c = catch_of(test, 1);
    struct job job;
    test[0].world = 32 * UINT64_C(60000000000);
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SIMULATE);
}

static void a_late_failure_is_still_kept(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(3, 1), searched(0, 0)};
    struct catch_failure failure = {.stage = CATCH_SHRINK, .result.kind = TRIAGE_CHECK};
    struct catch c = catch_of(test, 2);
    struct job job;
    c.failure = &failure;
    c.failures = 1;
    c.seconds = 20;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SHRINK && job.seconds == 140);
    c.seconds = 365;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SHRINK && job.seconds == 10);

    c.seconds = 400;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_KEEP);
    c.seconds = 1;
    c.stopped_by = SIGINT;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_KEEP);
}

static void a_violation_is_shrunk_only_if_its_runs_are_short(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(4, 2)};
    struct catch_failure failure = {.stage = CATCH_SHRINK, .result.kind = TRIAGE_VIOLATION, .number = 4, .seconds = 2};
    struct catch c = catch_of(test, 1);
    struct job job;
    c.failure = &failure;
    c.failures = 1;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SHRINK && job.seconds == 25);
    failure.seconds = 20;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_KEEP);
}

static void a_test_with_a_warning_gets_more_time(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(1, 2), searched(1, 5)};
    struct catch_failure warning = {.test = 1, .stage = CATCH_WARNING, .is_warning = true};
    struct catch c = catch_of(test, 2);
    struct job job;
    c.failure = &warning;
    c.failures = 1;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SIMULATE && job.test == 1);
    warning.stage = CATCH_DROPPED;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SIMULATE && job.test == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_test_with_least_time_is_next),
        cmocka_unit_test(one_recording_runs_at_a_time),
        cmocka_unit_test(a_test_that_waits_long_is_simulated_first),
        cmocka_unit_test(a_late_failure_is_still_kept),
        cmocka_unit_test(a_violation_is_shrunk_only_if_its_runs_are_short),
        cmocka_unit_test(a_test_with_a_warning_gets_more_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
