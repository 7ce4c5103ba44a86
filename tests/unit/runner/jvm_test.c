/* Maven and Gradle without a JDK: their logs, their names of tests, and their patterns. */
#include "runner/jvm.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/check.h"

#define TRACE "java.lang.AssertionError: no leader\n\tat shop.LogTest.append(LogTest.java:9)\n"

/* The failed tests as "suite:name suite:name", or the error. `output` receives the text of the first. */
static const char *failed_in(const char *report, char output[256])
{
    static char text[1024];
    struct failed_tests f = {0};
    struct drd_error e = {0};
    const bool is_read = failed_parse(&f, report, strlen(report), &e);
    size_t used = (size_t)snprintf(text, sizeof text, "%s", e.message);
    for (size_t i = 0; is_read && i < f.count; i++)
        used +=
            (size_t)snprintf(text + used, sizeof text - used, "%s%s:%s", i ? " " : "", f.test[i].suite, f.test[i].name);
    if (output)
        snprintf(output, 256, "%s", f.count && f.test->output ? f.test->output : "");
    failed_fini(&f);
    return text;
}

static void logs_name_their_failed_tests(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"[ERROR] shop.LogTest.append(int)[2] -- Time elapsed: 0.1 s <<< FAILURE!", "shop.LogTest:append(int)[2]"},
        {"[ERROR] shop.LogTest.append[a.b](1)  Time elapsed: 0.1 s  <<< ERROR!", "shop.LogTest:append[a.b](1)"},
        {"append[2](shop.LogTest)  Time elapsed: 0.1 sec  <<< FAILURE!", "shop.LogTest:append[2]"},
        {"[ERROR] shop.LogTest -- Time elapsed: 0.1 s <<< ERROR!", "shop.LogTest:"},
        {"[ERROR] Tests run: 2, Failures: 1, Time elapsed: 1 s <<< FAILURE! - in shop.LogTest\n"
         "[ERROR] append(String)  Time elapsed: 0.1 s  <<< FAILURE!",
         "shop.LogTest:append(String)"},
        {"LogTest > append() FAILED\n> Task :log:test FAILED", "LogTest:append()"},
        {"Gradle Test Run :raft:test > Gradle Test Executor 3 > LogTest > append(String) > [1] a > b FAILED",
         "LogTest:append(String)"},
        {"AllTests > LogTest > [n=1] > append[n=1] FAILED", "LogTest:append[n=1]"},
        {"Gradle suite > Gradle test > shop.LogTest.append FAILED", "shop.LogTest:append"},
        {"build\tTest\t2026-01-02T10:00:00.1Z LogTest > Full > is rejected FAILED", "Full:is rejected"},
        {"LogTest > append() PASSED\nBUILD SUCCESSFUL in 3s", ""},
        {"[INFO] Tests run: 2, Failures: 0, Time elapsed: 1 s -- in shop.LogTest\n[INFO] BUILD SUCCESS", ""},
        {"<testng-results><class name='shop.LogTest'><test-method name='open' status='PASS'/>"
         "<test-method name='append' status='FAIL'/></class></testng-results>",
         "shop.LogTest:append"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_string_equal(failed_in(rows[i][0], NULL), rows[i][1]);
    assert_non_null(strstr(failed_in("[INFO] BUILD SUCCESS\n[INFO] BUILD FAILURE\n", NULL), "names no failed test"));
    assert_non_null(strstr(failed_in("LogTest > append() PASSED\n", NULL), "not a test report"));
}

static void a_failure_has_its_exception(void **state)
{
    (void)state;
    char output[256];
    failed_in("10:00:01 [ERROR] shop.LogTest.append -- Time elapsed: 1 s <<< FAILURE!\n"
              "10:00:01 java.lang.AssertionError: no leader\n10:00:02 \tat shop.LogTest.append(LogTest.java:9)\n"
              "10:00:02 [INFO] Running shop.VoteTest\n10:00:02 voted\n",
              output);
    assert_string_equal(output, TRACE);
    failed_in("LogTest > append() FAILED\n    java.lang.AssertionError at LogTest.java:9\n2 tests completed\n", output);
    assert_string_equal(output, "    java.lang.AssertionError at LogTest.java:9\n");
    failed_in("<testng-results><class name='shop.LogTest'><test-method name='append' status='FAIL'><exception>"
              "<message>no leader</message><full-stacktrace>" TRACE "</full-stacktrace></exception></test-method>"
              "</class></testng-results>",
              output);
    assert_string_equal(output, TRACE "\n");
}

static enum jvm_naming naming(const char *suite, const char *name, const char *class, const char *method)
{
    const struct jvm_fork fork = {.framework = JVM_PLATFORM};
    const struct failed_test failure = {.suite = (char *)suite, .name = (char *)name, .output = TRACE};
    const struct jvm_test t = {&fork, (char *)class, (char *)method, {(char *[]){"adds one", "The log", NULL}, 2, 3}};
    return jvm_failure_names(&failure, &t);
}

static void failures_name_tests(void **state)
{
    (void)state;
    assert_int_equal(naming("shop.LogTest", "open(int)[2]", "shop.LogTest", "open"), JVM_NAMED);
    assert_int_equal(naming("shop.LogTest", "LogTest.open", "shop.LogTest", "open"), JVM_NAMED); /* drd verify */
    assert_int_equal(naming("", "shop.LogTest.open", "shop.LogTest", "open"), JVM_NAMED);
    assert_int_equal(naming("LogTest", "initializationError", "shop.LogTest", "open"), JVM_NAMED);
    assert_int_equal(naming("shop.LogTest", "open", "shop.LogTest$Full", "open"), JVM_NAMED_LOOSELY);
    assert_int_equal(naming("The log", "adds one", "shop.LogTest", "open"), JVM_NAMED_LOOSELY);
    assert_int_equal(naming("shop.LogTest", "quorum=3", "shop.LogTest", "append"), JVM_NAMED_IN_STACK);
    assert_int_equal(naming("shop.LogTest", "quorum=3", "shop.LogTest", "open"), JVM_NOT_NAMED);
    assert_int_equal(naming("shop.LogTest", "opens", "shop.LogTest", "open"), JVM_NOT_NAMED);
    assert_int_equal(naming("shop.BigLogTest", "open", "shop.LogTest", "open"), JVM_NOT_NAMED);
}

static bool selects(char *setting, char *other, const char *class, const char *method)
{
    const struct words settings = {(char *[]){setting, other, NULL}, other ? 2 : 1, 3};
    const bool is_selected = gradle_selects(&settings, class, method);
    assert_true(!is_selected || gradle_selects(&settings, class, NULL));
    return is_selected;
}

static void gradle_patterns_select(void **state)
{
    (void)state;
    assert_true(selects("requested=LogTest", NULL, "shop.LogTest$Full", "open"));
    assert_true(selects("requested=shop.LogTest.open[2]", NULL, "shop.LogTest", "open"));
    assert_true(selects("requested=*Log*.op*", NULL, "shop.LogTest", "open"));
    assert_true(selects("requested=VoteTest", "requested=shop.*", "shop.LogTest", "open"));
    assert_true(selects("excluded=*.open[2]", NULL, "shop.LogTest", "open"));
    assert_false(selects("requested=LogTest", NULL, "shop.BigLogTest", "open"));
    assert_false(selects("requested=LogTest.open", NULL, "shop.LogTest", "opens"));
    assert_false(selects("requested=LogTest", "included=*IT", "shop.LogTest", "open"));
    assert_false(selects("requested=LogTest", "excluded=*.open", "shop.LogTest", "open"));
    assert_false(selects("requested=VoteTest.*", NULL, "shop.LogTest", NULL));
}

static void gradle_is_recognized_by_its_tasks(void **state)
{
    (void)state;
    assert_ptr_equal(runner_of((char *[]){"./gradlew", "clean", ":raft:unitTest", NULL}), &runner_gradle);
    assert_null(runner_of((char *[]){"gradle", "-x", "test", ":server:run", NULL}));
    assert_null(runner_of((char *[]){"gradle", "--version", NULL}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(logs_name_their_failed_tests),
        cmocka_unit_test(a_failure_has_its_exception),
        cmocka_unit_test(failures_name_tests),
        cmocka_unit_test(gradle_patterns_select),
        cmocka_unit_test(gradle_is_recognized_by_its_tasks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
