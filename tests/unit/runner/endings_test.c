#include "runner/ending.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "runner/internal.h"

static const struct runner_test go = {.is_go = true};
static const struct runner_test script = {0};
static const struct runner_test cargo = {.runner = &runner_cargo};
static const struct runner_test ctest = {.runner = &runner_ctest};
static const struct runner_test pytest = {.runner = &runner_pytest};

/* "ENDING|PLACE|TEXT" */
static const char *ending_of(const struct runner_test *t, int status, const char *output)
{
    static const char *const names[] = {"passed", "failed", "skipped", "not found", "stopped"};
    static char text[1024];
    struct test_end end;
    snprintf(text, sizeof text, "%s", output);
    runner_ending_read(t, status, text, &end);
    snprintf(text, sizeof text, "%s|%s|%s", names[end.ending], end.place, end.text);
    return text;
}

static void go_skips_if_no_test_passed(void **state)
{
    (void)state;
    assert_string_equal(ending_of(&go, 0, "    a_test.go:4: no server\n--- SKIP: A (0.00s)\nPASS\n"),
                        "skipped|a_test.go:4|no server");
    assert_string_equal(ending_of(&go, 0, "--- PASS: A (0.00s)\n    --- SKIP: A/b (0.00s)\nPASS\n"), "passed||");
    assert_string_equal(ending_of(&go, 0, "--- PASS: A (0s)\n    --- PASS: A/b (0s)\n    --- SKIP: A/bc (0s)\nPASS\n"),
                        "passed||");
    assert_string_equal(ending_of(&go, 0, "no newlinePASS\nbye\n"), "passed||");
    assert_string_equal(ending_of(&go, 0, "needs root\n"),
                        "skipped||the program exited without running the test: needs root");
    assert_non_null(strstr(ending_of(&go, 0, "testing: warning: no tests to run\nPASS\n"), "not found"));
}

static void other_runners_skip(void **state)
{
    (void)state;
    assert_string_equal(
        ending_of(&cargo, 0, "test a ... ignored, slow\ntest result: ok. 0 passed; 0 failed; 1 ignored;\n"),
        "skipped||ignored, slow");
    assert_string_equal(ending_of(&cargo, 0, "test a ... ignored\ntest result: ok. 10 passed; 0 failed; 1 ignored;\n"),
                        "passed||");
    assert_string_equal(ending_of(&pytest, 0, "SKIPPED [1] t.py:3: no server\n\033[33m1 skipped\033[0m in 0.01s\n"),
                        "skipped|t.py:3|no server");
    assert_string_equal(ending_of(&pytest, 0, "1 passed, 1 skipped in 0.01s\n"), "passed||");
    assert_non_null(strstr(ending_of(&pytest, 4, "ERROR: not found: t.py::a[1]\n"), "not found|"));
    assert_non_null(strstr(ending_of(&pytest, 4, "ERROR: usage: pytest\n"), "failed|"));
    assert_string_equal(
        ending_of(&ctest, 0, "a.cc:7: Skipped\nno card\n[  SKIPPED ] A.b (0 ms)\n[  PASSED  ] 0 tests.\n"),
        "skipped|a.cc:7|no card");
}

static void a_script_may_check_more(void **state)
{
    (void)state;
    assert_string_equal(ending_of(&script, 0, "1 skipped in 0.01s\n"), "skipped||");
    assert_string_equal(ending_of(&script, 0, "1 skipped in 0.01s\nthe cluster is well\n"), "passed||");
    assert_string_equal(ending_of(&script, 0, ""), "passed||");
}

static void the_runner_has_its_own_limit(void **state)
{
    (void)state;
    struct runner_test t = {.seconds = 0.1};
    struct test_end end;
    words_add_all(&t.command, (char *[]){"sleep", "60", NULL});
    assert_true(runner_test_run(&t, 30, NULL, &end, NULL));
    assert_true(end.ending == TEST_FAILED && end.is_timeout);

    t.seconds = 30;
    assert_true(runner_test_run(&t, 0.1, NULL, &end, NULL));
    assert_int_equal(end.ending, TEST_STOPPED);
    words_fini(&t.command);
}

static void a_native_run_has_no_flag_of_drd(void **state)
{
    (void)state;
    struct runner_test t = {0};
    struct test_end end;
    words_add_all(&t.own_flags, (char *[]){"-ours", "-too", NULL});
    words_add_all(&t.command, (char *[]){"sh", "-c", "echo \"$@\"; exit 1", "sh", "-ours", "-yours", "-too", NULL});
    char *output = NULL;
    assert_true(runner_test_run(&t, 0, NULL, &end, &output));
    assert_string_equal(output, "-yours\n");
    free(output);

    words_add(&t.skip_patterns, "y.urs");
    assert_true(runner_test_run(&t, 0, NULL, &end, NULL));
    assert_int_equal(end.ending, TEST_SKIPPED);
    words_fini(&t.command);
    words_fini(&t.own_flags);
    words_fini(&t.skip_patterns);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(go_skips_if_no_test_passed),      cmocka_unit_test(other_runners_skip),
        cmocka_unit_test(a_script_may_check_more),         cmocka_unit_test(the_runner_has_its_own_limit),
        cmocka_unit_test(a_native_run_has_no_flag_of_drd),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
