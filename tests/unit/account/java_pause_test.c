/* The stacks of sleeps at a Java line. */
#include "account/java_pause.h"

#include "lib/check.h"

#define APPEND "org.example.Log.append(Log.java:12)\n"
#define LEADER "org.example.Leader.send(Leader.java:7)\n"

static void drops_the_frames_of_libraries(void **state)
{
    struct diagnosis_delay d = {.place = "Log.java:12+2"};
    (void)state;
    java_pause_add(&d,
                   "sender\nLogTest.java:40+1\n" APPEND "java.util.ArrayList.forEach(ArrayList.java:1511)\n" LEADER);
    assert_int_equal(d.stack.frames, 2);
    assert_string_equal(d.stack.frame[0].function, "Log.append");
    assert_string_equal(d.stack.frame[1].path, "org/example/Leader.java");
    assert_string_equal(d.thread, "sender");
    assert_int_equal(d.test_from.line, 40);
    assert_int_equal(d.stack.test.line, 0);
}

static void keeps_only_what_all_sleeps_share(void **state)
{
    struct diagnosis_delay d = {.place = "Log.java:12"};
    (void)state;
    java_pause_add(&d, "s1\nLogTest.java:40\n" APPEND LEADER "org.example.Node.a(Node.java:1)");
    java_pause_add(&d, "s2\nLogTest.java:41\n" APPEND LEADER "org.example.Node.b(Node.java:2)");
    assert_int_equal(d.stack.frames, 2);
    assert_string_equal(d.thread, "");
    assert_int_equal(d.test_from.line, 0);

    java_pause_add(&d, "");
    assert_int_equal(d.sleeps, 3);
    assert_int_equal(d.stack.frames, 1);
    assert_string_equal(d.stack.frame[0].function, "Log.append");
}

static void tells_the_test_from_its_lambda(void **state)
{
    struct diagnosis_delay own = {.place = "Log.java:12"};
    struct diagnosis_delay other = own;
    (void)state;
    java_pause_add(&own, "Time-limited test\nLogTest.java:40\n" APPEND "org.example.LogTest.grows(LogTest.java:40)");
    java_pause_add(&other, "pool-1\nLogTest.java:40\n" APPEND "org.example.LogTest.lambda$grows$0(LogTest.java:40)");
    assert_int_equal(own.stack.test.line, 40);
    assert_int_equal(other.stack.test.line, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(drops_the_frames_of_libraries),
        cmocka_unit_test(keeps_only_what_all_sleeps_share),
        cmocka_unit_test(tells_the_test_from_its_lambda),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
