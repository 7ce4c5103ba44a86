#include "catch/job.h"

#include <stdlib.h>

#include "lib/check.h"
#include "util/alloc.h"
#include "util/text.h"

static struct catch catch_of_one_test(void)
{
    struct catch c = {0};
    static const struct runner_test test = {.name = "TestA"};
    *ARRAY_ADD(c.test, c.tests) = (struct catch_test){&test, .simulated = {8, 7, 1, 1}, .native = {10, 10, 1, 1}};
    return c;
}

static struct catch_failure *failure_add(struct catch *c, enum pause_kind pause, const char *place)
{
    struct catch_failure *f = ARRAY_ADD(c->failure, c->failures);
    *f = (struct catch_failure){.stage = CATCH_RANKED, .pause.kind = pause, .result.kind = TRIAGE_CHECK};
    f->result.red = true;
    text_copy(place, f->result.place, sizeof f->result.place);
    text_copy(place, f->symptom.place, sizeof f->symptom.place);
    text_copy(place, f->result.fingerprint, sizeof f->result.fingerprint);
    return f;
}

static void native_failure_add(struct catch *c, const char *place)
{
    struct catch_natives more = {0};
    struct symptom seen = {0};
    text_copy(place, seen.place, sizeof seen.place);
    tally_count(&more.failed, &seen, NULL);
    natives_add(c->test, &more);
    c->test->native.passes--;
}

static void a_missed_deadline_rises_only_by_its_own_line(void **state)
{
    (void)state;
    struct catch c = catch_of_one_test();
    const struct catch_failure *f = failure_add(&c, PAUSE_LONG, "a_test.go:7");
    assert_false(catch_counts(&c, f));
    native_failure_add(&c, "a_test.go:20");
    native_failure_add(&c, "");
    assert_int_equal(catch_rank(&c, f), CATCH_RANK_NOTE);
    native_failure_add(&c, "store/a_test.go:7");
    assert_int_equal(catch_rank(&c, f), 2);
    assert_true(catch_counts(&c, f));
    catch_fini(&c);
}

static void only_counts_show_that_a_failure_is_frequent(void **state)
{
    (void)state;
    static const struct {
        uint64_t failed, runs;
        bool is_frequent;
    } cases[] = {{1, 27, false}, {1, 1, false}, {2, 2, true},  {2, 7, true},
                 {2, 8, false},  {3, 16, true}, {3, 17, false}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct catch c = catch_of_one_test();
        const struct catch_failure *f = failure_add(&c, PAUSE_SHORT, "a_test.go:7");
        c.test->native.runs = c.test->native.passes = cases[i].runs;
        for (uint64_t k = 0; k < cases[i].failed; k++)
            native_failure_add(&c, "a_test.go:7");
        assert_int_equal(catch_is_frequent(&c, f), cases[i].is_frequent);
        assert_int_equal(catch_rank(&c, f), 2);
        catch_fini(&c);
    }
}

static void another_native_failure_is_a_finding_of_its_own(void **state)
{
    (void)state;
    struct catch c = catch_of_one_test();
    failure_add(&c, PAUSE_LONG, "a_test.go:7");
    native_failure_add(&c, "a_test.go:20");
    results_close(&c);
    assert_int_equal(c.failures, 2);
    assert_true(c.failure[1].is_native && catch_is_before(&c, &c.failure[1], &c.failure[0]));
    catch_fini(&c);
}

static void native_output_add(struct catch *c, const char *fingerprint)
{
    struct symptom seen = {.place = "a_test.go:7"};
    text_copy(fingerprint, seen.fingerprint, sizeof seen.fingerprint);
    tally_count(&c->test->natives.failed, &seen, NULL);
    c->test->native.passes--;
}

static void a_known_failure_covers_only_the_outputs_of_its_runs(void **state)
{
    (void)state;
    struct catch c = catch_of_one_test();
    struct catch_failure *f = failure_add(&c, PAUSE_SHORT, "a_test.go:7");
    f->is_known = true;
    known_outputs_add(&c.test->known_outputs, f->result.fingerprint, "4:000001-CHECK");
    native_output_add(&c, "4:000001-CHECK");
    native_output_add(&c, "4:000002-CHECK");
    results_close(&c);
    assert_int_equal(c.failures, 2);
    assert_string_equal(c.failure[1].result.fingerprint, "4:000002-CHECK");
    assert_true(catch_counts(&c, &c.failure[1]));
    catch_fini(&c);
}

static void a_native_run_that_was_cut_short_is_no_pass_and_no_error(void **state)
{
    (void)state;
    for (int is_overdue = 0; is_overdue < 2; is_overdue++) {
        struct catch c = {0};
        *ARRAY_ADD(c.test, c.tests) =
            (struct catch_test){.simulated = {.runs = 8, .passes = 8}, .native = {.runs = 1, .passes = 1}};
        *ARRAY_ADD(c.test, c.tests) = (struct catch_test){.simulated = {.runs = 8, .passes = 8}};
        natives_add(&c.test[1], &(struct catch_natives){.waited = 4, .is_overdue = is_overdue});
        results_close(&c);
        assert_int_equal(catch_outcome(&c, 1), CATCH_NOT_CHECKED);
        assert_int_equal(catch_exit(&c), is_overdue ? DRD_EXIT_CANNOT : DRD_EXIT_OK);
        catch_fini(&c);
    }
}

static void a_crash_that_only_drd_shows_is_no_finding(void **state)
{
    (void)state;
    struct catch c = catch_of_one_test();
    struct catch_failure *f = failure_add(&c, PAUSE_NONE, "a.go:7");
    f->defect.kind = DEFECT_CRASH;
    assert_int_equal(catch_rank(&c, f), 1);
    c.test->simulated.passes = 0;
    assert_false(catch_is_finding(&c, f));
    assert_int_equal(catch_outcome(&c, 0), CATCH_SIMULATOR_ONLY);

    f->defect.kind = DEFECT_DATA_RACE;
    assert_int_equal(catch_rank(&c, f), 1);
    f->defect.kind = DEFECT_CRASH;
    native_failure_add(&c, "a.go:7");
    assert_int_equal(catch_rank(&c, f), 1);
    catch_fini(&c);
}

static void a_stopped_native_run_has_hung_if_a_later_one_is_quick(void **state)
{
    (void)state;
    const struct catch_natives stopped = {
        .overruns = 1, .overrun = {.end = {.ending = TEST_STOPPED, .seconds = 20}, .symptom.is_timeout = true}};
    struct catch_test quick = {0};
    natives_add(&quick, &stopped);
    assert_int_equal(quick.natives.failed.kinds, 0);
    quick.native = (struct catch_tally){1, 1, 21, 1};

    struct catch_test slow = quick;
    natives_add(&slow, &(struct catch_natives){.slowest = 15});
    natives_add(&quick, &(struct catch_natives){.slowest = 0.2});
    assert_int_equal(slow.natives.failed.kinds, 0);
    assert_true(quick.natives.failed.kinds == 1 && quick.natives.failed.kind->symptom.is_timeout &&
                quick.native.runs == 2);
}

static void a_deadline_that_the_cost_of_work_outlasts_is_no_finding(void **state)
{
    (void)state;
    for (int is_overcharged = 0; is_overcharged < 2; is_overcharged++) {
        struct catch c = catch_of_one_test();
        struct catch_failure *f = failure_add(&c, PAUSE_UNKNOWN, "a_test.go:7");
        struct job_result *weighed = xcalloc(1, sizeof *weighed);
        f->result.is_overcharged = is_overcharged;
        weighed->pause.kind = PAUSE_NONE;
        assert_true(results_take(&c, &(struct job){.kind = JOB_WEIGH}, weighed, NULL));
        assert_int_equal(catch_is_finding(&c, f), !is_overcharged);
        assert_int_equal(c.test->skips_simulator, is_overcharged);
        free(weighed);
        catch_fini(&c);
    }
}

static void a_test_keeps_one_note(void **state)
{
    (void)state;
    struct catch c = catch_of_one_test();
    failure_add(&c, PAUSE_LONG, "a_test.go:7")->pause.ns = 300;
    failure_add(&c, PAUSE_LONG, "a_test.go:8")->pause.ns = 100;
    failure_add(&c, PAUSE_LONG, "a_test.go:9")->pause.ns = 50;
    failure_add(&c, PAUSE_SHORT, "a_test.go:9");
    results_close(&c);
    assert_true(c.failure[0].stage == CATCH_DROPPED && c.failure[2].stage == CATCH_DROPPED);
    assert_true(c.failure[1].stage == CATCH_RANKED && c.failure[3].stage == CATCH_RANKED);
    catch_fini(&c);
}

static void three_fingerprints_get_a_screen(void **state)
{
    (void)state;
    static const char *const place[] = {"a.go:1", "a.go:1", "a.go:2", "a.go:3", "a.go:4"};
    static const bool is_top[] = {true, false, true, false, true};
    struct catch c = catch_of_one_test();
    for (size_t i = 0; i < sizeof place / sizeof *place; i++)
        failure_add(&c, PAUSE_SHORT, place[i]);
    c.failure[4].defect.kind = DEFECT_HANG;
    for (size_t i = 0; i < c.failures; i++)
        assert_int_equal(catch_is_top(&c, &c.failure[i]), is_top[i]);
    catch_fini(&c);
}

static void a_test_without_a_passing_run_has_not_passed(void **state)
{
    (void)state;
    static const struct runner_test runner = {0};
    struct catch c = catch_of_one_test();
    *ARRAY_ADD(c.test, c.tests) = (struct catch_test){.runner = &runner, .simulated = {1, 0, 30, 30}};
    results_close(&c);
    assert_int_equal(catch_outcome(&c, 0), CATCH_PASSED);
    assert_int_equal(catch_outcome(&c, 1), CATCH_NOT_CHECKED);
    assert_int_equal(catch_exit(&c), DRD_EXIT_CANNOT);
    catch_fini(&c);
}

static void each_failed_line_is_listed_once(void **state)
{
    (void)state;
    static const char *const place[] = {"A.java:7", "A.java:9", "A.java:20", "A.java:31"};
    struct catch c = catch_of_one_test();
    failure_add(&c, PAUSE_LONG, place[0]);
    failure_add(&c, PAUSE_LONG, place[1]);
    native_failure_add(&c, place[2]);
    batch_failures_add(&c.test->trials.failed, "java.lang.AssertionError@A.java:7");
    batch_failures_add(&c.test->trials.failed, "java.io.IOException@A.java:31");
    results_close(&c);
    const struct catch_seen_list all = catch_seen_list(&c, 0);
    assert_int_equal(all.count, 4);
    for (size_t i = 0; i < 4; i++)
        assert_string_equal(all.item[i].place, place[i]);
    assert_string_equal(all.item[3].text, "IOException");
    free(all.item);
    catch_fini(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_missed_deadline_rises_only_by_its_own_line),
        cmocka_unit_test(only_counts_show_that_a_failure_is_frequent),
        cmocka_unit_test(another_native_failure_is_a_finding_of_its_own),
        cmocka_unit_test(a_known_failure_covers_only_the_outputs_of_its_runs),
        cmocka_unit_test(a_native_run_that_was_cut_short_is_no_pass_and_no_error),
        cmocka_unit_test(a_crash_that_only_drd_shows_is_no_finding),
        cmocka_unit_test(a_stopped_native_run_has_hung_if_a_later_one_is_quick),
        cmocka_unit_test(a_deadline_that_the_cost_of_work_outlasts_is_no_finding),
        cmocka_unit_test(a_test_keeps_one_note),
        cmocka_unit_test(three_fingerprints_get_a_screen),
        cmocka_unit_test(a_test_without_a_passing_run_has_not_passed),
        cmocka_unit_test(each_failed_line_is_listed_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
