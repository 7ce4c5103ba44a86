/* What failed is told alike, whatever collector of logs or CI system has put something in front of each line, and in
 * whatever encoding. */
#include "fuzz/failure_input.h"

#include <stdio.h>
#include <string.h>

#include "lib/check.h"

static const char *const prefixes[] = {
    "Dec 24 10:00:01 node-1 kv[4112]: ",
    "2026-12-24T10:00:01+0000 node-1 kv-server[4112]: ",
    "Thu 2026-12-24 10:00:01 UTC node-1 kv[4112]: ",
    "[ 1234.567890] node-1 kv[4112]: ",
    "[pod/kv-0/kv] ",
    "[pod/kv-0/kv] 2026-12-24T10:00:01.123456789Z ",
    "kv-1  | ",
    "kv-1  | 2026-12-24T10:00:01.123456789Z ",
    "2026-12-24T10:00:01.1234567Z kv-1  | ",
    "10:00:01 web.1  | ",
    "[server] ",
    "[n1] 2026-12-24T10:00:01.123Z ",
    "<3>",
    "<11>Dec 24 10:00:01 node-1 kv[4112]: ",
    "<11>1 2026-12-24T10:00:01.123Z node-1 kv 4112 - - ",
    "2026-12-24T10:00:01.1234567Z ",
    "2026-12-24T10:00:01.123456789Z stderr F ",
    "2026-12-24T10:00:01.123456Z 01O ",
    "[2026-12-24T10:00:01.123Z] ",
    "10:00:01  ",
    "Dec 24 10:00:01 ",
    "\x1b_bk;t=1766570401123\x07",
    "\xef\xbb\xbf",
    "\x1b[31m",
};

static const struct {
    const char *text, *test, *message, *place;
} outputs[] = {
    {"=== RUN   TestMoves\n    moves_test.go:22: owner is n1, want n3\n--- FAIL: TestMoves (0.30s)\nFAIL\n",
     "TestMoves", "owner is n1, want n3", "moves_test.go:22"},
    {"fatal error: all goroutines are asleep - deadlock!\n\ngoroutine 1 "
     "[semacquire]:\nmain.main()\n\t/src/kv/main.go:14 "
     "+0x1d\nexit status 2\n",
     "", "fatal error: all goroutines are asleep - deadlock!", "/src/kv/main.go:14"},
    {"Traceback (most recent call last):\n  File \"/src/kv.py\", line 9, in <module>\n    apply()\n  File "
     "\"/src/log.py\", line 4, in apply\n    raise ValueError(\"term 3 after 4\")\nValueError: term 3 after 4\n",
     "", "ValueError: term 3 after 4", "/src/log.py:4"},
    {"thread 'main' panicked at src/main.rs:7:5:\nlease of n2 is over\nnote: run with `RUST_BACKTRACE=1` environment "
     "variable to display a backtrace\n",
     "", "lease of n2 is over", "src/main.rs:7"},
    {"kv: src/wal.c:31: append: Assertion `size > 0' failed.\n", "", "Assertion `size > 0' failed.", "src/wal.c:31"},
    {"Exception in thread \"main\" java.lang.IllegalStateException: two leaders\n\tat kv.Raft.lead(Raft.java:40)\n\tat "
     "kv.Main.main(Main.java:7)\n",
     "", "java.lang.IllegalStateException: two leaders", "Raft.java:40"},
    {"==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x602000000010 at pc 0x1 bp 0x2 sp 0x3\n    #0 "
     "0x401 in drop src/peer.c:12\n\n",
     "", "AddressSanitizer: heap-use-after-free", "src/peer.c:12"},
    {"n1: applied 4 entries\nn2 never joined\n", "", "n2 never joined", ""},
};

static void check(const char *text, size_t length, size_t which)
{
    struct failure f;
    char place[300] = "";
    failure_input((const uint8_t *)text, length, 1 << 8, &f);
    assert_true(f.items > 0);
    if (f.item->line)
        snprintf(place, sizeof place, "%s:%u", f.item->file, f.item->line);
    assert_string_equal(f.item->test, outputs[which].test);
    assert_string_equal(f.item->message, outputs[which].message);
    assert_string_equal(place, outputs[which].place);
    failure_fini(&f);
}

static void collected(void **state)
{
    (void)state;
    for (size_t p = 0; p < sizeof prefixes / sizeof *prefixes; p++) {
        for (size_t i = 0; i < sizeof outputs / sizeof *outputs; i++) {
            char text[8192] = "";
            size_t used = 0;
            for (const char *line = outputs[i].text; *line; line += strcspn(line, "\n") + 1)
                used += (size_t)snprintf(text + used, sizeof text - used, "%s%.*s\r\n", prefixes[p],
                                         (int)strcspn(line, "\n"), line);
            print_message("%s%.40s\n", prefixes[p], outputs[i].text);
            check(text, used, i);
        }
    }
}

/* A test whose words begin as a collector's do. */
static void no_prefix(void **state)
{
    (void)state;
    static const char text[] =
        "Failure: test_expiry(TestLease)\nlease.rb:3:in `test_expiry'\n<3> expected but was\n<4>\n";
    struct failure f;
    failure_input((const uint8_t *)text, sizeof text - 1, 1 << 8, &f);
    assert_string_equal(f.item->message, "<3> expected but was, <4>");
    failure_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(collected),
        cmocka_unit_test(no_prefix),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
