/* A log as a person or a CI system saves it must read like the runner's own output. A seed draws the changes. */
#include "runner/failed.h"

#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "util/alloc.h"
#include "util/textfile.h"

#define SEEDS 300
#define COUNT(list) (sizeof(list) / sizeof *(list))

/* Each log, and its failed tests as "suite:name<before>output". */
static const char *const samples[][2] = {
    {"=== RUN   TestA\n--- PASS: TestA (0.00s)\n=== RUN   TestB\n    b_test.go:4: no leader\n\n"
     "--- FAIL: TestB (0.10s)\nFAIL\nFAIL\tkv\t0.1s\nok  \tkv/log\t0.2s\n",
     "kv:TestB<TestA>=== RUN   TestB\n    b_test.go:4: no leader\n--- FAIL: TestB (0.10s)\nFAIL\n"},
    {"panic: test timed out after 1s\n\trunning tests:\n\t\tTestB (1s)\n\nFAIL\tkv\t1.0s\n",
     "kv:TestB<>panic: test timed out after 1s\n\trunning tests:\n\t\tTestB (1s)\n"},
    {"panic: nil map\n\ngoroutine 7 [running]:\nFAIL\tkv\t1.0s\n", "kv:<>panic: nil map\ngoroutine 7 [running]:\n"},
    {"?   \tkv/cmd\t[no test files]\nok  \tkv\t0.2s\n", ""},
    {"{\"Action\":\"run\",\"Package\":\"kv\",\"Test\":\"TestB\"}\n"
     "{\"Action\":\"output\",\"Package\":\"kv\",\"Test\":\"TestB\",\"Output\":\"\\u003cnil\\u003e\\n\"}\n"
     "{\"Action\":\"fail\",\"Package\":\"kv\"}\n",
     "kv:TestB<><nil>\n"},
    {"=== Failed\n=== FAIL: log TestB (0.00s)\n    b_test.go:4: no leader\n\nDONE 2 tests, 1 failure in 0.3s\n",
     "log:TestB<>    b_test.go:4: no leader\n"},
    {"==== test session starts ====\nt.py::test_a PASSED [ 50%]\nt.py::test_b[x y] FAILED [100%]\n\n"
     "==== FAILURES ====\n____ test_b[x y] ____\n\nE   assert 0\n==== 1 failed, 1 passed in 0.01s ====\n",
     "t:test_b[x y]<t::test_a>____ test_b[x y] ____\nE   assert 0\n"},
    {"..  [100%]\n2 passed in 0.01s\n", ""},
    {"     Running tests/log.rs (target/debug/deps/log-1a2b)\n\nrunning 2 tests\ntest a ... ok\ntest b ... FAILED\n\n"
     "successes:\n\n---- a stdout ----\nvoted\n\nfailures:\n\n---- b stdout ----\nno leader\n\nfailures:\n    b\n\n"
     "test result: FAILED. 1 passed; 1 failed\n",
     "log:b<>---- b stdout ----\nno leader\n"},
    {"running 1 test\ntest a ... ok\n\ntest result: ok. 1 passed; 0 failed\n", ""},
    {"[ERROR] Tests run: 2, Failures: 1, Time elapsed: 1 s <<< FAILURE! - in kv.LogTest\n"
     "[ERROR] append  Time elapsed: 0.1 s  <<< FAILURE!\njava.lang.Error\n\tat kv.Log.add(Log.java:9)\n\n[INFO] \n"
     "[INFO] BUILD FAILURE\n",
     "kv.LogTest:append<>java.lang.Error\n\tat kv.Log.add(Log.java:9)\n"},
    {"[INFO] Scanning for projects...\nappend(kv.LogTest)  Time elapsed: 0.1 sec  <<< ERROR!\njava.lang.Error\n\n"
     "Results :\n",
     "kv.LogTest:append<>java.lang.Error\n"},
    {"[INFO] Tests run: 2, Failures: 0\n[INFO] BUILD SUCCESS\n", ""},
    {"LogTest > append() FAILED\n    java.lang.Error at Log.java:9\n\n        at kv.Log.add\n2 tests completed\n"
     "> Task :test FAILED\nBUILD FAILED in 3s\n",
     "LogTest:append()<>    java.lang.Error at Log.java:9\n        at kv.Log.add\n"},
    {"> Task :test\n\nBUILD SUCCESSFUL in 3s\n", ""},
};

static size_t draw(unsigned *seed, size_t count)
{
    return (size_t)rand_r(seed) % count;
}

static char *lines_change(const char *log, unsigned *seed)
{
    /* '@' is a digit that differs from line to line. */
    static const char *const prefixes[] = {"",
                                           "2026-01-02T10:00:@@.@@@Z ",
                                           "unit (1.22)\tRun tests\t2026-01-02T10:00:@@.@Z ",
                                           "[2026-01-02T10:00:@@Z] ",
                                           "10:00:@@  ",
                                           "2026-01-02T10:00:@@.@Z 01O ",
                                           "tests-1  | ",
                                           "#12 @.@@ ",
                                           "    ",
                                           "> ",
                                           "\033_bk;t=17@@\a"};
    static const char *const colors[] = {"", "", "\033[1;31m", "\033[0m\033[K"};
    static const char *const blanks[] = {"", "", " ", " \t  "};
    static const char *const ends[] = {"\n", "\r\n", "\r", "\r\r\n", "\n\n"};
    const char *prefix = prefixes[draw(seed, COUNT(prefixes))];
    const char *end = ends[draw(seed, COUNT(ends))];
    char *text;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (size_t length; *log; log += length + 1) {
        length = strcspn(log, "\n");
        for (const char *c = prefix; *c; c++)
            fputc(*c == '@' ? '0' + (int)draw(seed, 6) : *c, out);
        const char *color = colors[draw(seed, COUNT(colors))];
        fprintf(out, "%s%.*s%s%s", color, (int)length, log, blanks[draw(seed, COUNT(blanks))], color);
        fputs(log[length + 1] || draw(seed, 2) ? end : "", out);
    }
    fclose(out);
    return text;
}

static struct buffer encode(const char *ascii, unsigned *seed)
{
    struct buffer bytes = {0};
    if (draw(seed, 2))
        buffer_add(&bytes, TEXTFILE_MARK, strlen(TEXTFILE_MARK));
    buffer_add(&bytes, ascii, strlen(ascii));
    return bytes;
}

static char *failures_of(const struct buffer *log)
{
    struct failed_tests f = {0};
    struct drd_error e = {0};
    char *text;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    if (!failed_parse(&f, (const char *)log->data, log->length, &e))
        fputs(e.message, out);
    for (size_t i = 0; i < f.count; i++) {
        const struct failed_test *t = &f.test[i];
        fprintf(out, "%s:%s<%s>%s", t->suite, t->name, t->before.count ? *t->before.word : "", t->output ?: "");
    }
    fclose(out);
    failed_fini(&f);
    return text;
}

static void saved_logs_read_like_clean_ones(void **state)
{
    (void)state;
    for (unsigned i = 0; i < SEEDS * COUNT(samples); i++) {
        unsigned seed = i;
        const char *const *sample = samples[i % COUNT(samples)];
        char *changed = lines_change(sample[0], &seed);
        const struct buffer log = encode(changed, &seed);
        char *failures = failures_of(&log);
        if (strcmp(failures, sample[1]) != 0)
            fail_msg("seed %u:\n%s\nwas read as\n%s", i, changed, failures);
        free(failures);
        free(log.data);
        free(changed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(saved_logs_read_like_clean_ones)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
