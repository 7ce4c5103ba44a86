/* What the output of several tests in one process says about one of them, and the patterns that select them. */
#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "runner/go_pattern.h"
#include "runner/group.h"

enum { OPEN, CLOSE, SUBJECT };

static struct group_result result_of(const char *output, bool is_stopped)
{
    struct runner_tests tests = {0};
    struct group_result result;
    struct group *g = group_make(&tests, strstr(output, " ... ") ? &group_cargo : &group_go);
    group_add(g, "TestOpen", "", NULL);
    group_add(g, "TestClose", "", NULL);
    group_add(g, "TestRead", "", NULL);
    const struct native_result run = {.output = (char *)output, .is_stopped = is_stopped};
    group_result_read(&(struct runner_test){.group = g}, &(struct group_plan){.subject = SUBJECT}, "", &run, &result);
    runner_tests_fini(&tests);
    return result;
}

static void output_of_parallel_tests_is_kept_apart(void **state)
{
    (void)state;
    struct group_result r = result_of("=== RUN   TestRead\n=== PAUSE TestRead\n"
                                      "=== RUN   TestOpen\n--- PASS: TestOpen (0.50s)\n"
                                      "=== RUN   TestClose\n=== PAUSE TestClose\n"
                                      "=== CONT  TestRead\n=== CONT  TestClose\n    a_test.go:5: of close\n"
                                      "=== NAME  TestRead\n    a_test.go:9: of read\n--- FAIL: TestRead (0.00s)\n"
                                      "--- FAIL: TestClose (0.00s)\nFAIL\n",
                                      false);
    assert_int_equal(r.ending, TEST_FAILED);
    assert_non_null(strstr(r.output, "of read"));
    assert_null(strstr(r.output, "of close"));
    assert_int_equal(r.test[OPEN].relation, GROUP_BEFORE);
    assert_int_equal(r.test[CLOSE].relation, GROUP_BESIDE);
    group_result_fini(&r);
}

static void a_panic_belongs_to_the_test_that_reports_it(void **state)
{
    (void)state;
    struct group_result r = result_of("=== RUN   TestClose\n=== PAUSE TestClose\n=== RUN   TestRead\n"
                                      "=== PAUSE TestRead\n=== CONT  TestClose\n=== CONT  TestRead\n"
                                      "--- FAIL: TestClose (0.00s)\npanic: closed twice [recovered]\n",
                                      false);
    assert_int_equal(r.ending, TEST_NOT_FOUND);
    assert_int_equal(r.blocker, CLOSE);
    group_result_fini(&r);
}

static void a_goroutine_that_was_left_behind_fails_the_running_test(void **state)
{
    (void)state;
    struct group_result r =
        result_of("=== RUN   TestOpen\n--- PASS: TestOpen (0.00s)\n=== RUN   TestRead\npanic: closed\n", false);
    assert_int_equal(r.ending, TEST_FAILED);
    assert_non_null(strstr(r.output, "panic: closed"));
    group_result_fini(&r);
}

static void a_test_that_hangs_blocks_only_later_ones(void **state)
{
    (void)state;
    struct group_result r = result_of("=== RUN   TestOpen\nSIGQUIT: quit\n", true);
    assert_int_equal(r.ending, TEST_NOT_FOUND);
    assert_int_equal(r.blocker, OPEN);
    group_result_fini(&r);

    r = result_of("=== RUN   TestRead\n--- PASS: TestRead (0.00s)\n=== RUN   TestOpen\nSIGQUIT: quit\n", true);
    assert_int_equal(r.ending, TEST_PASSED);
    assert_int_equal(r.test[OPEN].relation, GROUP_UNRELATED);
    group_result_fini(&r);
}

static void names_become_a_pattern(void **state)
{
    (void)state;
    struct words names = {0};
    words_add_all(&names, (char *[]){"TestA", "TestB", "Test/a.b/x(1)", "Test/a.b/y", "Test/c", NULL});
    char *pattern = go_pattern_of_names(&names);
    assert_string_equal(pattern, "^(TestA|TestB)$|^Test$/^a\\.b$/^(x\\(1\\)|y)$|^Test$/^c$");
    free(pattern);
    words_fini(&names);
}

static void a_data_race_reaches_each_test_that_it_fails(void **state)
{
    (void)state;
    struct group_result r =
        result_of("=== RUN   TestRead\n=== RUN   TestClose\nWARNING: DATA RACE\n  a.go:7\n==========\n"
                  "of close\nok  \tchild\t1s\n=== NAME  TestRead\n"
                  "    testing.go:1: race detected during execution of test\n--- FAIL: TestRead (0s)\n",
                  false);
    assert_int_equal(r.ending, TEST_FAILED);
    assert_non_null(strstr(r.output, "a.go:7"));
    assert_null(strstr(r.output, "of close"));
    group_result_fini(&r);
}

static void output_may_precede_the_result_of_a_rust_test(void **state)
{
    (void)state;
    struct group_result r = result_of("test TestOpen ... opened\nok\ntest TestRead ... read\nFAILED\n\nfailures:\n\n"
                                      "---- TestRead stdout ----\nlost\n\nfailures:\n    TestRead\n",
                                      false);
    assert_int_equal(r.ending, TEST_FAILED);
    assert_int_equal(r.test[OPEN].relation, GROUP_BEFORE);
    assert_string_equal(r.output, "---- TestRead stdout ----\nlost\n");
    group_result_fini(&r);

    r = result_of("test TestOpen ... ok\ntest TestClose ... ", true);
    assert_int_equal(r.ending, TEST_NOT_FOUND);
    assert_int_equal(r.blocker, CLOSE);
    group_result_fini(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(output_of_parallel_tests_is_kept_apart),
        cmocka_unit_test(a_panic_belongs_to_the_test_that_reports_it),
        cmocka_unit_test(a_goroutine_that_was_left_behind_fails_the_running_test),
        cmocka_unit_test(a_test_that_hangs_blocks_only_later_ones),
        cmocka_unit_test(names_become_a_pattern),
        cmocka_unit_test(a_data_race_reaches_each_test_that_it_fails),
        cmocka_unit_test(output_may_precede_the_result_of_a_rust_test),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
