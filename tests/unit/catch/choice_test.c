#include "catch/job.h"

#include <signal.h>

#include "lib/check.h"
#include "util/text.h"

static const struct job_room all_free = {.slots = 4, .has_machine = true};
static const struct job_room machine_taken = {.slots = 3};

static struct catch_test searched(uint64_t runs, double seconds)
{
    return (struct catch_test){.simulated = {runs, runs, seconds, seconds},
                               .searched = runs,
                               .natives.is_over = true,
                               .overload.is_over = true};
}

static struct catch_failure ranked(size_t test, enum pause_kind pause, const char *fingerprint)
{
    struct catch_failure f = {.test = test, .stage = CATCH_RANKED, .pause.kind = pause, .number = 4, .seconds = 2};
    f.result.kind = TRIAGE_CHECK;
    text_copy(fingerprint, f.result.fingerprint, sizeof f.result.fingerprint);
    return f;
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

static void every_test_gets_a_few_runs_before_one_gets_many(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(32, 1), searched(2, 20)};
    const struct catch c = catch_of(test, 2);
    struct job job;
    assert_true(job_choose(&c, &machine_taken, &job) && job.test == 1);
    test[1] = searched(3, 30);
    assert_true(job_choose(&c, &machine_taken, &job) && job.test == 0);
}

static void a_first_run_gets_only_its_share(void **state)
{
    (void)state;
    struct catch_test test[10] = {searched(0, 0)};
    struct catch c = catch_of(test, 10);
    struct job job;
    c.options.jobs = 1;
    assert_true(job_choose(&c, &machine_taken, &job) && job.seconds == 30);
    test[0].overruns = 1;
    assert_true(job_choose(&c, &machine_taken, &job) && job.test == 0 && job.seconds == 60);
}

static void only_a_native_run_that_waits_needs_no_slot(void **state)
{
    (void)state;
    const struct job_room no_slot = {.has_machine = true};
    struct catch_test test[] = {searched(4, 10)};
    const struct catch c = catch_of(test, 1);
    struct job job;
    test[0].native = (struct catch_tally){2, 2, 4, 0.1};
    test[0].natives = (struct catch_natives){0};
    assert_true(job_choose(&c, &no_slot, &job) && job.kind == JOB_NATIVE && job.width == 0);

    test[0].native.processor = 4;
    assert_false(job_choose(&c, &no_slot, &job));
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_NATIVE && job.width == 1);
    test[0].native.seconds = test[0].native.processor = 6;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SIMULATE);
}

static void a_native_run_that_waits_has_only_its_share(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(4, 10)};
    const struct catch c = catch_of(test, 1);
    struct job job;
    test[0].native = (struct catch_tally){3, 3, 48, 6};
    test[0].natives = (struct catch_natives){0};
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SIMULATE);
    test[0].simulated.processor = 13;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_NATIVE && job.width == 0);
}

static void a_slow_test_waits_for_one_that_runs_natively(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(0, 30), searched(8, 2)};
    const struct catch c = catch_of(test, 2);
    struct job job;
    test[0].overruns = 1;
    test[0].native.seconds = test[0].native.processor = 20;
    test[1].natives.is_over = false;
    assert_true(job_choose(&c, &all_free, &job) && job.test == 1 && job.kind == JOB_NATIVE);
    test[1].simulated.seconds = 40;
    assert_true(job_choose(&c, &all_free, &job) && job.test == 0 && job.kind == JOB_RECORD);
}

static void a_native_run_that_may_hang_is_soon_stopped(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(4, 1)};
    struct catch c = catch_of(test, 1);
    struct job job;
    c.options = (struct catch_options){.runs = 4, .jobs = 1};
    test[0].natives.is_over = false;
    test[0].is_over = true;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_NATIVE && job.seconds == 62);
    test[0].simulated.passes = 0; /* Now nothing tells how long a run should take. */
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_NATIVE && job.seconds == 20);
    test[0].natives.overruns = 1;
    assert_false(job_choose(&c, &all_free, &job));
}

static void a_recording_that_may_hang_does_not_delay_a_failure(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(3, 1)};
    struct catch_failure failure = ranked(0, PAUSE_SHORT, "a");
    struct catch c = catch_of(test, 1);
    struct job job;
    c.options = (struct catch_options){.runs = 4, .jobs = 1};
    c.failure = &failure;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_RECORD && job.seconds == 900);
    c.failures = 1;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_RECORD && job.seconds == 20);
}

static void experiments_wait_for_the_search_and_share_a_budget(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(4, 2), searched(4, 2), searched(4, 2)};
    struct catch_failure failure[] = {ranked(0, PAUSE_SHORT, "a"), ranked(1, PAUSE_NONE, "b")};
    struct catch c = catch_of(test, 3);
    struct job job;
    test[0].is_over = test[1].is_over = true;
    c.failure = failure;
    c.failures = 2;
    c.seconds = 20;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SIMULATE);
    test[2] = searched(32, 16);
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SHRINK && job.failure == 1 && job.seconds == 75);
    c.seconds = 351;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SHRINK && job.seconds == 10);

    c.seconds = 400;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_KEEP && job.explains);
    c.seconds = 1;
    c.stopped_by = SIGINT;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_KEEP);
}

static void a_note_gets_no_experiments(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(64, 2)};
    struct catch_failure note = ranked(0, PAUSE_LONG, "a");
    struct catch c = catch_of(test, 1);
    struct job job;
    c.failure = &note;
    c.failures = 1;
    assert_true(job_choose(&c, &machine_taken, &job) && job.kind == JOB_SIMULATE);
    c.is_ending = true;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_KEEP);
    c.options.are_flaky = true;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SHRINK);
}

static void a_violation_is_shown_before_the_search_goes_on(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(2, 2), searched(0, 0)};
    struct catch_failure failure = {.stage = CATCH_SHOW, .result.kind = TRIAGE_VIOLATION};
    struct catch c = catch_of(test, 2);
    struct job job;
    c.failure = &failure;
    c.failures = 1;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_SHOW);
    c.stopped_by = SIGINT;
    assert_false(job_is_late(&c, &job));
    failure.stage = CATCH_KEEP;
    assert_true(job_choose(&c, &all_free, &job) && job.kind == JOB_KEEP);
}

static void a_test_with_a_warning_gets_more_time(void **state)
{
    (void)state;
    struct catch_test test[] = {searched(1, 2), searched(1, 5)};
    struct catch_failure warning = {.test = 1, .stage = CATCH_RANKED, .is_warning = true};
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
        cmocka_unit_test(every_test_gets_a_few_runs_before_one_gets_many),
        cmocka_unit_test(a_first_run_gets_only_its_share),
        cmocka_unit_test(only_a_native_run_that_waits_needs_no_slot),
        cmocka_unit_test(a_native_run_that_waits_has_only_its_share),
        cmocka_unit_test(a_slow_test_waits_for_one_that_runs_natively),
        cmocka_unit_test(a_native_run_that_may_hang_is_soon_stopped),
        cmocka_unit_test(a_recording_that_may_hang_does_not_delay_a_failure),
        cmocka_unit_test(experiments_wait_for_the_search_and_share_a_budget),
        cmocka_unit_test(a_note_gets_no_experiments),
        cmocka_unit_test(a_violation_is_shown_before_the_search_goes_on),
        cmocka_unit_test(a_test_with_a_warning_gets_more_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
