#include "native/symptom.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/check.h"
#include "util/alloc.h"
#include "util/temporary.h"

/* clang-format off */
static const char go_source[] =
    /*  1 */ "package kv; import (\"example.com/kv/aid\")\n"
    /*  2 */ "func must(t *testing.T, err error) {\n"
    /*  3 */ "\tt.Helper()\n"
    /*  4 */ "\tif err != nil { t.Fatalf(\"unwanted error: %v\", err) }\n"
    /*  5 */ "}\n"
    /*  6 */ "func settled(t *testing.T, what string) {\n"
    /*  7 */ "\trequire.True(t, ready(what))\n"
    /*  8 */ "\tt.Errorf(\"%q is missing\", what)\n"
    /*  9 */ "}\n"
    /* 10 */ "func TestA(t *testing.T) {\n"
    /* 11 */ "\tt.Logf(\"attempt %d failed, trying again\", i)\n"
    /* 12 */ "\tt.Errorf(\"applied %d entries, want 40\", n) // t.Log(\n"
    /* 13 */ "\tt.Fatal(err)\n"
    /* 14 */ "\tt.Fatal(err)\n"
    /* 15 */ "\tt.Fatal(\"no leader\")\n"
    /* 16 */ "\tt.Fatal(\"no leader\")\n"
    /* 17 */ "\tmust(t, open())\n"
    /* 18 */ "\tsettled(t, \"alpha\")\n"
    /* 19 */ "\tsettled(t, \"bravo\")\n"
    /* 20 */ "\trequire.NoError(t, err)\n"
    /* 21 */ "\trequire.Equal(t, 3, term, \"term after the restart\")\n"
    /* 22 */ "\trequire.Equal(t, a, b)\n"
    /* 23 */ "\tt.Fatalf(\"got %v, want %v\", got, want)\n"
    /* 24 */ "\tt.Errorf(\"state differs (-want +got):\\n%s\", diff(Term, Role))\n"
    /* 25 */ "\twait.Until(t, func() error {\n"
    /* 26 */ "\t\treturn fmt.Errorf(\"only %d peers joined\", n)\n"
    /* 27 */ "\t})\n"
    /* 28 */ "\twg.Wait()\n"
    /* 29 */ "\t<-done\n"
    /* 30 */ "\tt.Log(\"cleanup failed\")\n"
    /* 31 */ "\tExpect(n).To(Equal(4))\n"
    /* 32 */ "}\n"
    /* 33 */ "func TestB(t *testing.T) {\n"
    /* 34 */ "\tt.Errorf(\"applied %d entries, want 40\", n)\n"
    /* 35 */ "}\n"
    /* 36 */ "func TestC(t *testing.T) {\n"
    /* 37 */ "\tt.Run(\"one way\", func(t *testing.T) { t.Fatal(\"no leader\") })\n"
    /* 38 */ "\tt.Run(\"other way\", func(t *testing.T) { t.Fatal(\"no leader\") })\n"
    /* 39 */ "}\n"
    /* 40 */ "func healthy(t *testing.T) {\n"
    /* 41 */ "\tt.Helper()\n"
    /* 42 */ "\trequire.True(t, up)\n"
    /* 43 */ "\trequire.True(t, led)\n"
    /* 44 */ "}\n"
    /* 45 */ "func TestD(t *testing.T) { healthy(t) }\n"
    /* 46 */ "func TestE(t *testing.T) {\n"
    /* 47 */ "\taid.Start(ctx, t)\n"
    /* 48 */ "\taid.Await(ctx, t)\n"
    /* 49 */ "}\n"
    /* 50 */ "func TestF(t *testing.T) {\n"
    /* 51 */ "\tt.Log(state)\n"
    /* 52 */ "\tt.Error(state)\n"
    /* 53 */ "\tt.Error(\"no leader\")\n"
    /* 54 */ "}\n";

static const char helper_source[] =
    "package aid; import \"testing\"\n"
    "func Start(ctx C, t *testing.T) { t.Helper(); t.Log(\"cannot use the cache\") }\n"
    "func Await(ctx C, t *testing.T) { t.Helper(); t.Fatalf(\"still in state %d\", s) }\n";

static const char python_source[] =
    "def test_a():\n"
    "    assert len(peers) == 3\n"
    "    start()\n"
    "    assert term == 3\n";

static const char rust_source[] =
    "fn a() {\n"
    "    assert!(ok, \"lost {} writes in all\", n);\n"
    "    start();\n"
    "    x.unwrap();\n"
    "    y.unwrap();\n"
    "}\n";

#define FAIL(lines) "--- FAIL: TestA (0.01s)\n" lines "FAIL\n"
#define VERBOSE(lines) "=== RUN   TestA\n" lines "--- FAIL: TestA (0.01s)\nFAIL\n"
#define AT(line, text) "    a_test.go:" #line ": " text "\n"
#define MORE(text) "        " text "\n"
#define SUBTEST(name, line, text) "    --- FAIL: TestA/" name " (0s)\n    " AT(line, text)
#define TRACE(line) MORE("\tError Trace:\t/ci/kv/a_test.go:" #line)
#define CALLER(line) MORE("\t            \t\t\t\t/ci/kv/a_test.go:" #line)
#define TESTIFY(line, error) AT(line, "") TRACE(line) MORE("\tError:      \t" error)
#define IN_HELPER(caller) AT(7, "") TRACE(7) CALLER(caller) MORE("\tError:      \tShould be true")
#define IN_MARKED_HELPER(line) "--- FAIL: TestD (0s)\n" AT(45, "") TRACE(line) CALLER(45) MORE("\tError: \tShould be true")
#define RECOVERED(function) FAIL("    suite.go:87: test panicked: nil map\n" MORE("goroutine 7 [running]:") \
    MORE("kv." function "()") MORE("\t/ci/kv/log.go:5 +0x1"))
#define FRAME(function, place) function "(0xc000012345)\n\t" place " +0x1d\n"
#define RUNNER(root) FRAME("testing.tRunner", root "/src/testing/testing.go:1690")
#define PANIC(root, text, line) "--- FAIL: TestA (0s)\npanic: " text " [recovered]\n\ngoroutine 7 [running]:\n" \
    FRAME("testing.tRunner.func1", root "/src/testing/testing.go:1632") FRAME("panic", root "/src/runtime/panic.go:7") \
    FRAME("kv.(*Log).At", "/ci/kv/log.go:" #line) FRAME("kv.TestA", "/ci/kv/a_test.go:13") RUNNER(root)
#define WAITS(test, line) "\ngoroutine 7 [semacquire]:\n" FRAME("sync.(*WaitGroup).Wait", "/go/src/sync/waitgroup.go:1") \
    FRAME("kv." test, "/ci/kv/a_test.go:" #line) RUNNER("/go")
#define TIMEOUT "panic: test timed out after 10m0s\n\trunning tests:\n\t\tTestA (10m0s)\n"
#define DEADLOCK "fatal error: all goroutines are asleep - deadlock!\n"
#define ACCESS(what, function, line) what " at 0x00c0 by goroutine 8:\n  kv." function "()\n      /ci/kv/log.go:" #line " +0x1\n\n"
#define RACE(one, other) "==================\nWARNING: DATA RACE\n" one other "==================\n" \
    FAIL("    testing.go:1399: race detected during execution of test\n")
#define LEAK(function) FAIL(AT(40, "found unexpected goroutines:") MORE("[Goroutine 9 in state select, with x on top:") \
    MORE("created by kv." function " in goroutine 7"))
#define PYTEST(code, error, line) "=== FAILURES ===\n____ test_a ____\n\n    def test_a():\n>       " code "\nE       " error \
    "\n\ntest_a.py:" #line ": AssertionError\n=== short test summary info ===\nFAILED test_a.py::test_a - x\n"
#define RUST(line, text) "test a ... FAILED\n\nfailures:\n\n---- a stdout ----\nthread 'a' panicked at src/../a.rs:" #line \
    ":5:\n" text "\n\nfailures:\n    a\n"
#define JUNIT(text) "<testsuite><testcase name='a'><failure message='Failed'>" text "</failure></testcase></testsuite>"
#define JAVA(text, line) "java.lang.AssertionError: " text "\n\tat org.junit.Assert.fail(Assert.java:89)\n" \
    "\tat kv.LogTest.a(LogTest.java:" #line ")\n"
#define GTEST(line, value) "[ RUN      ] Log.A\n/b/log_test.cc:" #line ": Failure\nValue of: " value \
    "\n  Actual: false\nExpected: true\n[  FAILED  ] Log.A (1 ms)\n"

static const struct pair {
    enum symptom_match match;
    const char *report, *seen;
} pairs[] = {
    /* lines of libraries */
    {MATCH_SAME, FAIL("    assertion_compare.go:211: \n" TRACE(22) MORE("\tError:      \tNot equal")), FAIL(TESTIFY(22, "Not equal"))},
    {MATCH_NONE, FAIL("    assertion_compare.go:211: \n" TRACE(22) MORE("\tError:      \tNot equal")),
                 FAIL("    assertion_compare.go:211: \n" TRACE(21) MORE("\tError:      \tNot equal"))},
    {MATCH_NONE, FAIL("    log.go:5: Unexpected call to *kv.MockDisk.Sync([])\n" AT(15, "no leader")), FAIL(AT(15, "no leader"))},
    /* values */
    {MATCH_SAME, FAIL(AT(12, "applied 39 entries, want 40")), FAIL(AT(12, "applied 7 entries, want 40"))},
    {MATCH_SAME, FAIL(AT(13, "dial 127.0.0.1:4711: open /tmp/TestA12/wal: timeout after 1.5s (id 7f3a9c1e-88ab, 0xc0001)")),
                 FAIL(AT(13, "dial 127.0.0.1:80: open /var/x/TestA9/wal: timeout after 20ms (id deadbeef-01cd, 0xc9)"))},
    {MATCH_SAME, FAIL(AT(13, "stream _INBOX.aKxQzPwT of \"qoweiu\" is gone")), FAIL(AT(13, "stream _INBOX.Zk3mPa of \"enarut\" is gone"))},
    {MATCH_SAME, FAIL(AT(23, "got [{Id:1 Name:abe} {Id:2 Name:ugo}], want map[a:1]")), FAIL(AT(23, "got [], want map[]"))},
    {MATCH_NONE, FAIL(AT(13, "context deadline exceeded")), FAIL(AT(13, "connection refused"))},
    {MATCH_NONE, FAIL(AT(13, "read: EOF")), FAIL(AT(13, "read: timeout"))},
    {MATCH_NONE, FAIL(AT(13, "got \"leadership lost\"")), FAIL(AT(13, "got \"not the leader\""))},
    {MATCH_UNSURE, FAIL(AT(13, "node is Follower")), FAIL(AT(13, "node is Candidate"))},
    {MATCH_UNSURE, FAIL(AT(13, "door is open, not shut")), FAIL(AT(13, "door is shut, not open"))},
    {MATCH_UNSURE, FAIL(AT(13, "from open to shut: is open, not shut")), FAIL(AT(13, "from open to shut: is shut, not open"))},
    {MATCH_UNSURE, FAIL(AT(8, "\"alpha\" replaced \"bravo\"")), FAIL(AT(8, "\"bravo\" replaced \"alpha\""))},
    {MATCH_UNSURE, FAIL(AT(8, "\"alpha\" is missing")), FAIL(AT(8, "\"bravo\" is missing"))},
    {MATCH_SAME, FAIL(AT(24, "state differs (-want +got):") MORE("  Role: 1") MORE("- Term: 3") MORE("+ Term: 4")),
                 FAIL(AT(24, "state differs (-want +got):") MORE("- Term: 5") MORE("+ Term: 9") MORE("  Other: 2"))},
    {MATCH_UNSURE, FAIL(AT(24, "state differs (-want +got):") MORE("- Term: 3")), FAIL(AT(24, "state differs (-want +got):") MORE("- Role: 3"))},
    {MATCH_SAME, FAIL(AT(31, "") MORE("Expected") MORE("    <int>: 3") MORE("to equal")), FAIL(AT(31, "") MORE("Expected") MORE("    <int>: 1") MORE("to equal"))},

    /* which line is the failure */
    {MATCH_SAME, "--- FAIL: TestF (0s)\n" AT(51, "no leader") AT(52, "idle") AT(53, "no leader"), "--- FAIL: TestF (0s)\n" AT(52, "idle")},
    {MATCH_SAME, VERBOSE(AT(11, "attempt 1 failed, trying again") AT(13, "no space") AT(30, "cleanup failed")), FAIL(AT(13, "no space"))},
    {MATCH_NONE, VERBOSE(AT(11, "attempt 1 failed, trying again") AT(13, "no space")), FAIL(AT(11, "attempt 1 failed, trying again") AT(15, "no leader"))},
    {MATCH_SAME, FAIL("    tlogger.go:1: INFO a.go:1 failed to dial\n    logger.go:9: 2026-01-02T10:00:00.000Z\tERROR\tlost\n" AT(15, "no leader")),
                 FAIL(AT(15, "no leader") "    logger.go:9: 2026-01-02T10:00:00.000Z\tWARN\tnot stopped\n")},
    {MATCH_NONE, FAIL(AT(15, "no leader")), FAIL(AT(12, "applied 3 entries, want 40") AT(15, "no leader"))},
    {MATCH_SAME, FAIL(AT(12, "applied 3 entries, want 40") AT(15, "no leader")), FAIL(AT(12, "applied 4 entries, want 40"))},
    {MATCH_UNSURE, FAIL("    c_test.go:1: dial failed\n    c_test.go:2: want a leader\n"), FAIL("    c_test.go:1: dial failed\n    c_test.go:3: wrong term\n")},
    {MATCH_UNSURE, FAIL("    b.go:2: want a leader\n    b.go:1: stop failed\n"), FAIL("    b.go:3: wrong term\n    b.go:1: stop failed\n")},
    {MATCH_UNSURE, FAIL("    tlogger.go:1: ERROR a.go:1 cannot dial\n"), FAIL(AT(15, "no leader"))},
    {MATCH_SAME, "--- FAIL: TestA (1s)\na_test.go:15: no leader\n", FAIL(AT(15, "no leader"))},
    {MATCH_SAME, "1Z --- FAIL: TestA (1s)\n2Z ##[error]    a_test.go:15: no leader\n", FAIL(AT(15, "no leader"))},
    {MATCH_SAME, FAIL("    a_test.go:[1](https://ci.example/7#step:4:1)5: no leader\n"), FAIL(AT(15, "no leader"))},
    {MATCH_SAME, FAIL(AT(23, "got \"ab \\x01cd\", want \"\"")), FAIL(AT(23, "got \"\\xff ho\\\"he ha\", want \"\""))},
    {MATCH_NONE, FAIL(AT(25, "made a cache") AT(13, "no space")), FAIL(AT(25, "made a cache") AT(15, "no leader"))},
    {MATCH_SAME, FAIL(AT(13, "no space")), FAIL(AT(25, "made a cache") AT(13, "no space"))},
    {MATCH_MOVED, FAIL(AT(14, "made a cache") AT(1, "applied 1 entries, want 40")), FAIL(AT(12, "applied 2 entries, want 40"))},
    {MATCH_SAME, FAIL(AT(15, "no leader")), FAIL(AT(31, "made a cache") AT(25, "dial failed") AT(15, "no leader"))},
    {MATCH_SAME, FAIL("    c_test.go:2: want a leader\n"), FAIL("    c_test.go:1: dial failed\n    c_test.go:2: want a leader\n")},

    /* lines */
    {MATCH_NONE, FAIL(AT(15, "no leader")), FAIL(AT(16, "no leader"))},
    {MATCH_NONE, FAIL(AT(13, "no space")), FAIL(AT(14, "no space"))},
    {MATCH_MOVED, FAIL(AT(14, "applied 39 entries, want 40")), FAIL(AT(12, "applied 38 entries, want 40"))},
    {MATCH_MOVED, FAIL(AT(34, "applied 39 entries, want 40")), FAIL(AT(12, "applied 38 entries, want 40"))},
    {MATCH_MOVED, FAIL(AT(12, "attempt 1 failed, trying again") AT(99, "unwanted error: EOF")), FAIL(AT(17, "unwanted error: EOF"))},
    {MATCH_MOVED, FAIL(AT(13, "only 2 peers joined")), FAIL(AT(25, "only 1 peers joined"))},
    {MATCH_UNSURE, FAIL(AT(29, "no leader")), FAIL(AT(15, "no leader"))},
    {MATCH_UNSURE, FAIL(AT(29, "no space")), FAIL(AT(13, "no space"))},
    {MATCH_UNSURE, FAIL("    b_test.go:15: no leader\n"), FAIL(AT(15, "no leader"))},
    {MATCH_UNSURE, FAIL("    old_test.go:15: no leader\n"), FAIL(AT(15, "no leader"))},
    {MATCH_SAME, FAIL("    testing.go:1232: TempDir RemoveAll cleanup: unlinkat /tmp/TestA1/001: directory not empty\n"),
                 FAIL("    testing.go:1369: TempDir RemoveAll cleanup: unlinkat /tmp/x/TestA7/002: directory not empty\n")},
    {MATCH_SAME, FAIL("    asm_arm64.s:1223: want a leader\n"), FAIL("    asm_amd64.s:1700: want a leader\n")},
    {MATCH_MOVED, "--- FAIL: TestE (0s)\n" AT(46, "cannot use the cache") AT(47, "still in state 2"),
                  "--- FAIL: TestE (0s)\n" AT(48, "still in state 1")},

    /* testify */
    {MATCH_SAME, FAIL(TESTIFY(22, "Not equal: ") MORE("\t  \texpected: []int{1}") MORE("\t  \tDiff:") MORE("\t  \t-x")),
                 FAIL(TESTIFY(22, "Not equal: ") MORE("\t  \texpected: []int{1, 2}") MORE("\tTest: \tTestA"))},
    {MATCH_NONE, FAIL(TESTIFY(20, "Received unexpected error:") MORE("\t \tEOF")), FAIL(TESTIFY(20, "Received unexpected error:") MORE("\t \tno leader"))},
    {MATCH_MOVED, FAIL(TESTIFY(22, "Received unexpected error:")), FAIL(TESTIFY(20, "Received unexpected error:"))},
    {MATCH_MOVED, FAIL(TESTIFY(22, "Not equal:") MORE("\tMessages: \tterm after the restart")), FAIL(TESTIFY(21, "Not equal:") MORE("\tMessages: \tterm after the restart"))},
    {MATCH_SAME, FAIL(TRACE(20) "    Error: Received unexpected error: EOF\n"), FAIL(TESTIFY(20, "Received unexpected error: EOF"))},
    {MATCH_SAME, FAIL(IN_HELPER(18)), FAIL(IN_HELPER(18))},
    {MATCH_NONE, FAIL(IN_HELPER(18)), FAIL(IN_HELPER(19))},
    {MATCH_UNSURE, FAIL(IN_HELPER(29)), FAIL(IN_HELPER(19))},
    {MATCH_NONE, IN_MARKED_HELPER(42), IN_MARKED_HELPER(43)},
    {MATCH_SAME, IN_MARKED_HELPER(44), IN_MARKED_HELPER(43)},
    {MATCH_SAME, RECOVERED("Put"), RECOVERED("Put")},
    {MATCH_NONE, RECOVERED("Put"), RECOVERED("Get")},

    /* subtests */
    {MATCH_SAME, FAIL(SUBTEST("n=3", 15, "no leader")), FAIL(SUBTEST("n=5", 15, "no leader"))},
    {MATCH_UNSURE, FAIL(SUBTEST("tcp", 15, "no leader")), FAIL(SUBTEST("udp", 15, "no leader"))},
    {MATCH_SAME, FAIL(SUBTEST("tcp", 15, "no leader")), FAIL(SUBTEST("ipv", 13, "no route") SUBTEST("tcp", 15, "no leader"))},
    {MATCH_SAME, FAIL(AT(13, "no space")) FAIL(AT(15, "no leader")), FAIL(AT(15, "no leader"))},
    {MATCH_MOVED, "--- FAIL: TestC/other_way (0s)\n" AT(37, "no leader"), "--- FAIL: TestC/other_way (0s)\n" AT(38, "no leader")},

    /* panics, hangs, races and leaks */
    {MATCH_SAME, PANIC("/opt/go", "runtime error: index out of range [3]", 5), PANIC("/usr/local/go", "runtime error: index out of range [1]", 5)},
    {MATCH_NONE, PANIC("/go", "runtime error: index out of range [3]", 5), PANIC("/go", "send on closed channel", 5)},
    {MATCH_UNSURE, PANIC("/go", "runtime error: index out of range [3]", 5), PANIC("/go", "runtime error: index out of range [3]", 6)},
    {MATCH_SAME, JUNIT("SIGSEGV: segmentation violation\n" WAITS("TestA", 28)),
                 "=== RUN   TestA\n" AT(30, "cleanup failed") "SIGSEGV: segmentation violation\n" WAITS("TestA", 28)},
    {MATCH_SAME, TIMEOUT WAITS("TestA", 28) WAITS("TestB", 34), DEADLOCK WAITS("TestA", 28)},
    {MATCH_UNSURE, "=== RUN   TestA\n" AT(15, "no leader") TIMEOUT WAITS("TestA", 28), DEADLOCK WAITS("TestA", 28)},
    {MATCH_NONE, VERBOSE(AT(15, "no leader")), DEADLOCK WAITS("TestA", 28)},
    {MATCH_MOVED, TIMEOUT WAITS("TestA", 26), DEADLOCK WAITS("TestA", 28)},
    {MATCH_NONE, TIMEOUT WAITS("TestA", 28), DEADLOCK WAITS("TestA", 29)},
    {MATCH_UNSURE, TIMEOUT WAITS("TestA", 28), "SIGQUIT: quit\n" WAITS("TestA", 28)},
    {MATCH_UNSURE, TIMEOUT, TIMEOUT},
    {MATCH_NONE, TIMEOUT WAITS("TestA", 28), FAIL(AT(28, "timed out"))},
    {MATCH_SAME, RACE(ACCESS("Write", "f", 1), ACCESS("Previous read", "g", 2)), RACE(ACCESS("Read", "g", 2), ACCESS("Previous write", "f", 1))},
    {MATCH_UNSURE, RACE(ACCESS("Write", "f", 1), ACCESS("Previous read", "g", 2)), RACE(ACCESS("Write", "f", 1), ACCESS("Previous read", "h", 3))},
    {MATCH_NONE, RACE(ACCESS("Write", "f", 1), ACCESS("Previous read", "g", 2)), RACE(ACCESS("Write", "e", 4), ACCESS("Previous read", "h", 3))},
    {MATCH_SAME, LEAK("(*Node).Start"), LEAK("(*Node).Start")},
    {MATCH_NONE, LEAK("(*Node).Start"), LEAK("Dial")},

    /* other languages */
    {MATCH_SAME, PYTEST("assert term == 3", "assert 2 == 3", 4), PYTEST("assert term == 3", "assert 1 == 3", 4)},
    {MATCH_NONE, PYTEST("assert term == 3", "assert 2 == 3", 4), PYTEST("assert len(peers) == 3", "assert 2 == 3", 2)},
    {MATCH_MOVED, PYTEST("assert term == 3", "assert 2 == 3", 2), PYTEST("assert term == 3", "assert 2 == 3", 4)},
    {MATCH_SAME, JUNIT("def test_a():\n>       assert term == 3\nE       assert 2 == 3\n\ntest_a.py:4: AssertionError"), PYTEST("assert term == 3", "assert 1 == 3", 4)},
    {MATCH_MOVED, RUST(4, "lost 2 writes in all"), RUST(2, "lost 1 writes in all")},
    {MATCH_NONE, RUST(4, "called `Option::unwrap()` on a `None` value"), RUST(5, "called `Option::unwrap()` on a `None` value")},
    {MATCH_SAME, JUNIT(JAVA("lost 3 writes", 9)), JAVA("lost 1 writes", 9)},
    {MATCH_NONE, JUNIT(JAVA("lost 3 writes", 9)), JAVA("no leader", 9)},
    {MATCH_SAME, JUNIT(GTEST(9, "ready()")), GTEST(9, "ready()")},
    {MATCH_UNSURE, JUNIT(GTEST(9, "ready()")), GTEST(12, "ready()")},
};
/* clang-format on */

static char directory[PATH_MAX];

static void source_write(const char *name, const char *text)
{
    char *path = xasprintf("%s/%s", directory, name);
    FILE *out = fopen(path, "w");
    assert_non_null(out);
    fputs(text, out);
    fclose(out);
    free(path);
}

static int sources_write(void **state)
{
    (void)state;
    assert_true(temporary_tree_create("drd-symptom", directory, NULL));
    source_write("a_test.go", go_source);
    source_write("b_test.go", "package kv\n");
    source_write("go.mod", "module example.com/kv\n");
    char *folder = xasprintf("%s/aid", directory);
    assert_int_equal(mkdir(folder, 0700), 0);
    free(folder);
    source_write("aid/aid.go", helper_source);
    source_write("test_a.py", python_source);
    source_write("a.rs", rust_source);
    return 0;
}

static int sources_remove(void **state)
{
    (void)state;
    temporary_tree_remove(directory);
    return 0;
}

/* False: the report shows no failure. */
static bool pair_read(const char *report, const char *output, struct symptom *reported, struct symptom *seen)
{
    const struct failed_test *entry[8];
    struct failed_tests f = {0};
    struct runner_test t = {.directory = directory, .report = entry, .is_go = strstr(output, ".go:") != NULL};
    failed_parse(&f, report, strlen(report), NULL);
    for (; t.reports < f.count && t.reports < 8; t.reports++)
        entry[t.reports] = &f.test[t.reports];
    const bool has_symptom = symptom_of_report(&t, reported);
    symptom_read(&t, 1, output, seen);
    failed_fini(&f);
    return has_symptom;
}

static void pairs_match_as_listed(void **state)
{
    (void)state;
    unsigned wrong = 0;
    for (const struct pair *p = pairs; p < pairs + sizeof pairs / sizeof *pairs; p++) {
        struct symptom reported, seen;
        const bool has_symptom = pair_read(p->report, p->seen, &reported, &seen);
        const enum symptom_match match = symptom_match(&reported, &seen);
        if (has_symptom && match == p->match && symptom_is_same(&seen, &seen))
            continue;
        print_error("match %d, expected %d: %s: %s; %s: %s\n%s\n", match, p->match, reported.place, reported.text,
                    seen.place, seen.text, p->report);
        wrong++;
    }
    assert_int_equal(wrong, 0);
}

/* What a browser, a chat, a terminal or an editor makes of a log. */
static const struct copying {
    const char *name, *blank, *tab, *newline, *margin;
} copyings[] = {
    {"no-break spaces", "\u00a0", "\t", "\n", ""},
    {"no-break spaces for tabs", " ", "\u00a0 \u00a0 ", "\n", ""},
    {"only no-break spaces", "\u00a0", "\u00a0", "\n", ""},
    {"no-break spaces of Latin-1", "\xa0", "\t", "\r\n", ""},
    {"other spaces", "\u202f", "\u2003", "\u200b\n", ""},
    {"expanded tabs", " ", "        ", "  \n", ""},
    {"doubled line ends", " ", "\t", "\r\r\n", ""},
    {"indented", " ", "\t", "\n", "    "},
    {"quoted", " ", "\t", "\n", "> "},
};

static char *copied(const char *log, const struct copying *c)
{
    char *copy = NULL;
    size_t size;
    FILE *out = xopen_memstream(&copy, &size);
    for (const char *at = log; *at; at++) {
        fputs(at == log || at[-1] == '\n' ? c->margin : "", out);
        switch (*at) {
        case ' ': fputs(c->blank, out); break;
        case '\t': fputs(c->tab, out); break;
        case '\n': fputs(c->newline, out); break;
        default: fputc(*at, out);
        }
    }
    fclose(out);
    return copy;
}

static void a_copied_log_matches_as_the_original(void **state)
{
    (void)state;
    unsigned wrong = 0;
    for (const struct copying *c = copyings; c < copyings + sizeof copyings / sizeof *copyings; c++) {
        for (const struct pair *p = pairs; p < pairs + sizeof pairs / sizeof *pairs; p++) {
            struct symptom reported, seen;
            char *log = *p->report == '<' && *c->margin ? xstrdup(p->report) : copied(p->report, c);
            if (!pair_read(log, p->seen, &reported, &seen) || symptom_match(&reported, &seen) != p->match) {
                print_error("%s: pair %td: %s: %s\n", c->name, p - pairs, reported.place, reported.text);
                wrong++;
            }
            free(log);
        }
    }
    assert_int_equal(wrong, 0);
}

static void the_check_is_a_line_of_this_checkout(void **state)
{
    (void)state;
    struct symptom reported, seen;
    assert_true(pair_read(FAIL(AT(70, "applied 39 entries, want 40")), "", &reported, &seen));
    assert_string_equal(reported.place, "a_test.go:70");
    assert_string_equal(symptom_check(&reported), "a_test.go:12");
    assert_string_equal(seen.text, "exited with status 1");
}

static void a_name_alone_is_no_symptom(void **state)
{
    (void)state;
    struct symptom reported, seen;
    assert_false(pair_read(FAIL(""), "", &reported, &seen));
    assert_false(pair_read(FAIL("    tlogger.go:1: INFO a.go:1 failed to dial\n"), "", &reported, &seen));
    assert_false(pair_read(JUNIT(""), "", &reported, &seen));
    assert_null(symptom_check(&reported));
}

static void a_caller_may_declare_a_hang(void **state)
{
    (void)state;
    struct symptom reported, seen;
    assert_true(pair_read(TIMEOUT WAITS("TestA", 28), "", &reported, &seen));
    assert_int_equal(symptom_match(&reported, &seen), MATCH_NONE);
    seen.is_timeout = true;
    assert_int_equal(symptom_match(&reported, &seen), MATCH_UNSURE);
    strcpy(seen.place, "a_test.go:28");
    assert_int_equal(symptom_match(&reported, &seen), MATCH_SAME);
}

static char *damaged(const char *text, uint64_t *seed)
{
    static const char bytes[] = "\n\t \"`'\\(){}[]:%./0_=-";
    char *copy = xstrdup(text);
    for (int i = 0; i < 4; i++) {
        *seed = *seed * 6364136223846793005u + 1442695040888963407u;
        copy[(*seed >> 33) % strlen(text)] = bytes[(*seed >> 20) % sizeof bytes];
    }
    return copy;
}

static void damaged_outputs_and_sources_are_read(void **state)
{
    (void)state;
    uint64_t seed = 1;
    const char *rounds = getenv("DRD_TEST_ROUNDS");
    for (size_t i = 0; i < (rounds ? strtoul(rounds, NULL, 10) : 600); i++) {
        struct symptom reported, seen;
        const struct pair *p = &pairs[i % (sizeof pairs / sizeof *pairs)];
        char *text[] = {damaged(p->report, &seed), damaged(p->seen, &seed), damaged(go_source, &seed)};
        source_write("a_test.go", text[2]);
        if (!pair_read(text[0], text[1], &reported, &seen))
            assert_int_equal(symptom_match(&reported, &seen), MATCH_NONE);
        assert_true(symptom_is_same(&seen, &seen));
        for (size_t k = 0; k < 3; k++)
            free(text[k]);
    }
    source_write("a_test.go", go_source);
}

static void a_killed_test_is_known_by_the_line_at_which_it_waits(void **state)
{
    (void)state;
    const struct runner_test t = {.name = "TestA", .directory = "/", .is_go = true};
    struct symptom *s = xmalloc(sizeof *s);
    symptom_read_hang(&t, VERBOSE(AT(15, "no leader")) "SIGQUIT: quit\n" WAITS("TestA", 28), s);
    assert_string_equal(s->place, "a_test.go:28");
    symptom_read_hang(&t, AT(15, "no leader"), s);
    assert_true(s->is_timeout && !*s->place);
    free(s);
}

static void a_bus_error_keeps_its_known_fingerprint(void **state)
{
    (void)state;
    struct symptom reported, seen;
    const char *output = "=== RUN   TestA\n" AT(30, "cleanup failed") "SIGBUS: bus error\n" WAITS("TestA", 28);
    pair_read("", output, &reported, &seen);
    assert_string_equal(seen.fingerprint, "4:96e1a3-CHECK");
}

static void json_replaces_bytes_that_are_no_text(void **state)
{
    (void)state;
    struct symptom reported, seen;
    const char *report = "{\"Action\":\"run\",\"Package\":\"p\",\"Test\":\"TestZ\"}\n"
                         "{\"Action\":\"output\",\"Package\":\"p\",\"Test\":\"TestZ\",\"Output\":"
                         "\"    z_test.go:9: the key lo\\ufffdst\\u0001 \\ufffd\\ufffd is \\u003cnil\\u003e\\n\"}\n"
                         "{\"Action\":\"fail\",\"Package\":\"p\",\"Test\":\"TestZ\"}\n";
    const char *output = "--- FAIL: TestZ (0s)\n    z_test.go:9: the key lo\377st\001 \376\375 is <nil>\n";
    assert_true(pair_read(report, output, &reported, &seen));
    assert_string_equal(reported.text, seen.text);
    assert_true(symptom_is_same(&reported, &seen));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_killed_test_is_known_by_the_line_at_which_it_waits),
        cmocka_unit_test(pairs_match_as_listed),
        cmocka_unit_test(a_copied_log_matches_as_the_original),
        cmocka_unit_test(the_check_is_a_line_of_this_checkout),
        cmocka_unit_test(a_name_alone_is_no_symptom),
        cmocka_unit_test(a_caller_may_declare_a_hang),
        cmocka_unit_test(damaged_outputs_and_sources_are_read),
        cmocka_unit_test(a_bus_error_keeps_its_known_fingerprint),
        cmocka_unit_test(json_replaces_bytes_that_are_no_text),
    };
    return cmocka_run_group_tests(tests, sources_write, sources_remove);
}
