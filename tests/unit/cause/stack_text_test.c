/* Stacks as their runtimes print them. */
#include <stdlib.h>

#include "cause/stack_text.h"
#include "lib/check.h"
#include "util/alloc.h"

static void stack_check(const char *text, const char *expected)
{
    struct replay_frame frame[4];
    char *printed;
    size_t size;
    FILE *out = xopen_memstream(&printed, &size);
    const size_t count = stack_text_read(text, frame, sizeof frame / sizeof *frame);
    for (size_t i = 0; i < count; i++)
        fprintf(out, "[%s %s:%u]", frame[i].function, frame[i].file, frame[i].line);
    fclose(out);
    assert_string_equal(printed, expected);
    free(printed);
}

static void python(void **state)
{
    (void)state;
    stack_check("  File \"/my raft/n.py\", line 9, in <module>\n    run()\n    ~~~^^\n"
                "  File \"/my raft/n.py\", line 4, in run\r\n    self.log(other.py:3)\n",
                "[run /my raft/n.py:4][<module> /my raft/n.py:9]");
}

static void javascript(void **state)
{
    (void)state;
    stack_check("Error\n    at Node.vote [as handler] (/a/n.js:11:5)\n    at async step (file:///a/m.mjs:3:1)\n"
                "    at Array.forEach (<anonymous>)\n    at /a/n.js:20:9",
                "[Node.vote [as handler] /a/n.js:11][async step /a/m.mjs:3][<anonymous> /a/n.js:20]");
}

static void java(void **state)
{
    (void)state;
    stack_check("java.lang.Throwable\n\tat app//org.kv.Node$Timer.run(Node.java:12)\n\tat Main.main(Main.java:3)\n"
                "\tat java.base/java.lang.Thread.run(Native Method)\n",
                "[Node$Timer.run org/kv/Node.java:12][Main.main Main.java:3]");
    stack_check("org.kv.Node.<init>(Node.java:7)\n", "[Node.<init> org/kv/Node.java:7]");
    stack_check("[org.kv.Node.vote(Node.java:7), Main.main(Main.java:3)]",
                "[Node.vote org/kv/Node.java:7][Main.main Main.java:3]");
}

static void go_and_rust(void **state)
{
    (void)state;
    stack_check("goroutine 1 [running]:\nmain.(*Node).vote(0x1)\n\t/a/n.go:5 +0x1d\n", "[main.(*Node).vote /a/n.go:5]");
    stack_check("   0: kv::Node::vote\n             at ./src/n.rs:5:9\n", "[kv::Node::vote ./src/n.rs:5]");
}

static void other_texts(void **state)
{
    (void)state;
    stack_check("", "");
    stack_check("2027-01-04 12:00:01\nFile \"n.py\", line 0, in f\n", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(python),      cmocka_unit_test(javascript),  cmocka_unit_test(java),
        cmocka_unit_test(go_and_rust), cmocka_unit_test(other_texts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
