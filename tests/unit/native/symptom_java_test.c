#include "native/symptom.h"

#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "util/alloc.h"

#define LOGGED "java.io.IOException: reset\n\tat shop.LogTest.open(LogTest.java:5)\n"
#define HEADING LOGGED "shop.LogTest.append -- Time elapsed: 3 ms <<< FAILURE!\n"
#define IN_PRODUCT "\tat shop.Log.add(Log.java:70)\n"
#define IN_TEST "\tat shop.LogTest.check(LogTest.java:40)\n\tat shop.LogTest.append(LogTest.java:20)\n"
#define FULL "java.lang.IllegalStateException: the log is full\n"
#define SEEN HEADING FULL IN_PRODUCT IN_TEST "\tat DrdMain.start(DrdMain.java:9)\n"

static char *command[] = {"java", "DrdJUnit5", "shop.LogTest", "append", NULL};

static enum symptom_match match(const char *report, const char *output, const char *check)
{
    const struct failed_test failure = {.suite = "shop.LogTest", .name = "append", .output = (char *)report};
    const struct runner_test t = {.name = "LogTest.append",
                                  .suite = "shop.LogTest",
                                  .directory = "/",
                                  .command = {command, 4, 5},
                                  .is_jvm = true,
                                  .report = (const struct failed_test *[]){&failure},
                                  .reports = 1};
    struct symptom *s = xcalloc(2, sizeof *s);
    const bool is_read = symptom_of_report(&t, &s[0]);
    symptom_read(&t, 1, output, &s[1]);
    if (check)
        assert_string_equal(s[0].check, check);
    const enum symptom_match result = is_read ? symptom_match(&s[0], &s[1]) : MATCH_NONE;
    free(s);
    return result;
}

static void cut_and_indented_stacks_match(void **state)
{
    (void)state;
    assert_int_equal(match(FULL IN_PRODUCT IN_TEST LOGGED, SEEN, "LogTest.java:40"), MATCH_SAME);
    assert_int_equal(match("\n  java.lang.IllegalStateException: \nthe log is full\n" IN_TEST, SEEN, NULL), MATCH_SAME);
    assert_int_equal(
        match("    " FULL "        at app//shop.LogTest.check(LogTest.java:40)\n", SEEN, "LogTest.java:40"),
        MATCH_SAME);
}

static void mockito_leaves_its_class_out(void **state)
{
    (void)state;
    static const char seen[] = HEADING
        "Summary: org.mockito.exceptions.verification.WantedButNotInvoked: Wanted but not invoked: disk.sync(); "
        "Actually, there were zero interactions with this mock.\nWanted but not invoked:\ndisk.sync();\n\n" IN_TEST;
    assert_int_equal(match("\nWanted but not invoked:\ndisk.sync();\n-> at shop.Disk.sync(Disk.java:3)\n"
                           "Actually, there were zero interactions with this mock.\n\n" IN_TEST,
                           seen, "LogTest.java:40"),
                     MATCH_SAME);
}

static void other_failures_do_not_match(void **state)
{
    (void)state;
    assert_int_equal(match("java.io.IOException: the log is full\n" IN_TEST, SEEN, NULL), MATCH_NONE);
    assert_int_equal(match("java.lang.IllegalStateException: no leader was elected\n" IN_TEST, SEEN, NULL), MATCH_NONE);
    assert_int_not_equal(match(FULL "\tat shop.LogTest.append(LogTest.java:21)\n", SEEN, NULL), MATCH_SAME);
}

static void the_short_format_lacks_the_message(void **state)
{
    (void)state;
    assert_int_equal(match("    java.lang.IllegalStateException at LogTest.java:40\n", SEEN, "LogTest.java:40"),
                     MATCH_UNSURE);
    assert_int_equal(match("    java.lang.AssertionError at LogTest.java:40\n", SEEN, NULL), MATCH_NONE);
    assert_int_equal(match("    java.lang.IllegalStateException at Assert.java:89\n", SEEN, ""), MATCH_UNSURE);
}

static void the_line_may_be_inherited_or_in_a_cause(void **state)
{
    (void)state;
    match(FULL IN_PRODUCT "\tat shop.Base.lambda$append$0(Base.java:8)\n\tat shop.Base.append(Base.java:7)\n", SEEN,
          "Base.java:8");
    match("shop.Failed: x\n" IN_PRODUCT "Caused by: " FULL "two lines\n" IN_TEST, SEEN, "LogTest.java:40");
}

static void damaged_stacks_are_read(void **state)
{
    (void)state;
    static const char whole[] = FULL IN_PRODUCT "Caused by: a.B at C.java:1\n\t... 3 more\n" IN_TEST;
    uint64_t seed = 1;
    for (int i = 0; i < 2000; i++) {
        char *text = xstrndup(whole, sizeof whole);
        for (int k = 0; k < 4; k++) {
            seed = seed * 6364136223846793005u + 1442695040888963407u;
            text[(seed >> 33) % (sizeof whole - 1)] = "\n($./: "[(seed >> 20) % 8];
        }
        match(text, SEEN, NULL);
        free(text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cut_and_indented_stacks_match),
        cmocka_unit_test(mockito_leaves_its_class_out),
        cmocka_unit_test(other_failures_do_not_match),
        cmocka_unit_test(the_short_format_lacks_the_message),
        cmocka_unit_test(the_line_may_be_inherited_or_in_a_cause),
        cmocka_unit_test(damaged_stacks_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
