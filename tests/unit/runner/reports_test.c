#include "runner/failed.h"

#include <stdio.h>
#include <string.h>

#include "lib/check.h"

/* The failed tests as "suite:name suite:name", or the error. */
static const char *failed_in(const char *report)
{
    static char text[1024];
    struct failed_tests f = {0};
    struct drd_error e = {0};
    const bool is_read = failed_parse(&f, report, strlen(report), &e);
    size_t used = (size_t)snprintf(text, sizeof text, "%s", e.message);
    for (size_t i = 0; is_read && i < f.count; i++)
        used +=
            (size_t)snprintf(text + used, sizeof text - used, "%s%s:%s", i ? " " : "", f.test[i].suite, f.test[i].name);
    failed_fini(&f);
    return text;
}

#define TEST(action, test) "{\"Action\":\"" action "\",\"Package\":\"p\",\"Test\":\"" test "\"}\n"
#define PACKAGE(action) "{\"Action\":\"" action "\",\"Package\":\"p\"}\n"

static void go_failure_stands_after_a_retry(void **state)
{
    (void)state;
    assert_string_equal(failed_in("go: downloading\n" TEST("run", "A") TEST("fail", "A") PACKAGE("fail")
                                      TEST("run", "A") TEST("pass", "A") PACKAGE("pass")),
                        "p:A");
}

static void go_timeout_fails_the_running_tests(void **state)
{
    (void)state;
    assert_string_equal(failed_in(TEST("run", "A") TEST("pause", "A") TEST("run", "B") PACKAGE("fail")), "p:B");
    assert_string_equal(failed_in(TEST("run", "A") TEST("pass", "A") PACKAGE("fail")), "p:");
}

static void a_cut_report_is_no_success(void **state)
{
    (void)state;
    assert_non_null(strstr(failed_in(TEST("run", "A") TEST("pass", "A")), "cut off"));
    assert_non_null(strstr(failed_in(TEST("run", "A") "{\"Action\":\"pa"), "line 2 is damaged"));
    assert_non_null(strstr(failed_in(" \r\n"), "empty"));
    assert_non_null(strstr(failed_in("<html></html>"), "not a JUnit report"));
}

static void go_text_names_tests_and_packages(void **state)
{
    (void)state;
    assert_string_equal(
        failed_in("--- FAIL: A (0.1s)\r\n    --- FAIL: A/b (0s)\r\nFAIL\r\nFAIL\tp\t0.1s\r\nok  \tq\t1s\r\n"),
        "p:A p:A/b");
    assert_string_equal(failed_in("10:00Z panic: test timed out\n10:00Z \trunning tests:\n10:00Z \t\tB (1s)\n10:00Z \n"
                                  "10:00Z \t\tmain.go:3\n10:00Z FAIL\tp\t1s\n10:00Z FAIL\tq [build failed]\n"),
                        "p:B q:");
    assert_string_equal(failed_in("--- FAIL: A (2.00s)\nFAIL"), ":A");
    assert_string_equal(failed_in("ok  \tp\t1s\n"), "");
    assert_non_null(strstr(failed_in("=== RUN   A\n"), "not a test report"));
}

static void junit_shows_retries(void **state)
{
    (void)state;
    assert_string_equal(failed_in("\xef\xbb\xbf<testsuite><testcase classname='c' name='a'><flakyFailure/></testcase>"
                                  "<testcase classname='c' name='b'><skipped/></testcase>"
                                  "<testcase classname='c' name='d'><error/></testcase></testsuite>"),
                        "c:a c:d");
}

static void suites_may_be_abbreviated(void **state)
{
    (void)state;
    struct failed_tests f = {0};
    failed_add(&f, "raft", "TestA");
    assert_true(failed_has(&f, "example.com/raft", "TestA"));
    assert_false(failed_has(&f, "example.com/draft", "TestA"));
    assert_false(failed_has(&f, "example.com/raft", "TestAB"));
    failed_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(go_failure_stands_after_a_retry), cmocka_unit_test(go_timeout_fails_the_running_tests),
        cmocka_unit_test(a_cut_report_is_no_success),      cmocka_unit_test(junit_shows_retries),
        cmocka_unit_test(suites_may_be_abbreviated),       cmocka_unit_test(go_text_names_tests_and_packages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
