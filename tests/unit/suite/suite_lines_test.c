/* The tests that one process has printed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "suite/internal.h"
#include "util/alloc.h"

#define MUNIT "Running test suite with seed 0x0badcafe...\n"
#define PYTEST "===== test session starts =====\n"

static void process_fini(struct suite_process *p)
{
    for (size_t i = 0; i < RESULTS_RUNNERS; i++)
        harness_fini(&p->harness[i]);
}

/* Returns "NAME ENDING BEGIN-END;" for each test, with the numbers of lines. An end of 0 is none. */
static const char *tests_of(const char *output)
{
    static const char endings[] = {
        [TEST_PASSED] = 'P', [TEST_FAILED] = 'F', [TEST_SKIPPED] = 'S', [TEST_NOT_FOUND] = '?', [TEST_STOPPED] = '-'};
    static char found[512];
    struct suite_process p = {.number = 1};
    char *text = xstrdup(output);
    char *rest = text;
    uint64_t number = 0;
    for (const char *line; (line = strsep(&rest, "\n")) != NULL;) {
        const struct suite_moment at = {++number, 0};
        printed_line_see(&p, line, true, at, at);
    }

    size_t used = 0;
    *found = '\0';
    for (const struct harness *h = p.harness; h < p.harness + RESULTS_RUNNERS; h++) {
        for (size_t i = 0; i < h->tests; i++) {
            const struct suite_test *t = h->test[i];
            used += (size_t)snprintf(found + used, sizeof found - used, "%s %c %d-%d;", t->name, endings[t->ending],
                                     (int)t->begin.event, t->end.event == SUITE_NO_END ? 0 : (int)t->end.event);
        }
    }
    process_fini(&p);
    free(text);
    return found;
}

static void googletest_repeats_its_failures_in_a_summary(void **state)
{
    (void)state;
    assert_string_equal(tests_of("[ RUN      ] Log.Append\nno line end[  FAILED  ] Log.Append (1 ms)\n"
                                 "[ RUN      ] Log.Vote/0\n[  SKIPPED ] Log.Vote/0 (0 ms)\n"
                                 "[  FAILED  ] 1 test, listed below:\n[  FAILED  ] Log.Append"),
                        "Log.Append F 1-2;Log.Vote/0 S 3-4;");
}

static void munit_has_parameters_long_names_and_output(void **state)
{
    (void)state;
    assert_string_equal(tests_of(MUNIT "log/sized                            \n"
                                       "  n=3, lost=0                        [ OK    ] [ 0.1 / 0.1 CPU ]\n"
                                       "                              Total: [ 0.2 / 0.2 CPU ]\n"
                                       "  n=5, lost=0[ ERROR ]\n"
                                       "log/long[ SKIP  ]\n"
                                       "log/loud                             some output\nmore\n[ FAIL  ]\n"
                                       "log/hangs"),
                        "log/sized n=3, lost=0 P 3-3;log/sized n=5, lost=0 F 5-5;log/long S 6-6;log/loud F 7-9;"
                        "log/hangs - 10-0;");
}

static void ctest_ends_its_tests_in_any_order(void **state)
{
    (void)state;
    assert_string_equal(tests_of("Test project /build\n    Start 1: log\n    Start 2: log long\n"
                                 "1/2 Test #2: log long .....***Timeout   9.00 sec\n"
                                 "2/2 Test #1: log ..........   Passed    9.01 sec"),
                        "log P 2-5;log long F 3-4;");
}

static void a_test_of_pytest_lasts_through_its_teardown(void **state)
{
    (void)state;
    assert_string_equal(tests_of(PYTEST "t.py::a PASSED [ 33%]\nt.py::a ERROR [ 33%]\nt.py::b\n--- live log call ---\n"
                                        "SKIPPED (why) [ 66%]\nt.py::c[x y] PASSED [100%]\n"
                                        "===== warnings summary =====\nt.py::b"),
                        "t.py::a F 2-4;t.py::b S 4-7;t.py::c[x y] P 7-8;");
    assert_string_equal(tests_of(PYTEST "t.py::hangs starting the cluster"), "t.py::hangs - 2-0;");
}

static void a_script_is_no_runner(void **state)
{
    (void)state;
    assert_string_equal(tests_of("Start 1: n1\nPASS: election\nFAIL: commit\nvote [ OK    ]\n[ PASS ] log"), "");
}

static void any_order_of_lines_gives_ranges(void **state)
{
    static const char *const lines[] = {"Running test suite with seed 0x1...",
                                        "a/b",
                                        "  n=1[ OK    ]",
                                        "  n=[ FAIL  ]",
                                        "[ ERROR ]",
                                        "  =",
                                        "1 of 1 (100%) tests successful, 0 (0%) test skipped.",
                                        "== test session starts ==",
                                        "t.py::a",
                                        "../x/t.py::a PASSED",
                                        "FAILED x/t.py::a - no",
                                        "=== FAILURES ===",
                                        "[ RUN      ] a",
                                        "[       OK ] a",
                                        "[ .... ] a",
                                        "[ FAIL ] a (1 ms)",
                                        "Test project /",
                                        "Start 1: a",
                                        "Test #1: a ***Failed"};
    unsigned seed = 1;
    (void)state;
    for (int round = 0; round < 2000; round++) {
        struct suite_process p = {.number = 1};
        for (uint64_t event = 1; event < 30; event++) {
            const struct suite_moment at = {event, event};
            printed_line_see(&p, lines[(size_t)rand_r(&seed) % (sizeof lines / sizeof *lines)], true, at, at);
        }
        for (const struct harness *h = p.harness; h < p.harness + RESULTS_RUNNERS; h++) {
            for (size_t i = 0; i < h->tests; i++) {
                assert_true(h->test[i]->begin.event <= h->test[i]->end.event);
                assert_true(!i || h->test[i - 1]->begin.event <= h->test[i]->begin.event);
            }
        }
        process_fini(&p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(googletest_repeats_its_failures_in_a_summary),
        cmocka_unit_test(munit_has_parameters_long_names_and_output),
        cmocka_unit_test(ctest_ends_its_tests_in_any_order),
        cmocka_unit_test(a_test_of_pytest_lasts_through_its_teardown),
        cmocka_unit_test(a_script_is_no_runner),
        cmocka_unit_test(any_order_of_lines_gives_ranges),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
