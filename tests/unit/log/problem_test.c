/* Lines as real servers write them, and the same lines after seeded damage. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "log/problem.h"
#include "lib/check.h"

static const struct {
    const char *line;
    enum problem_level level;
    const char *message; /* NULL: not compared */
} lines[] = {
    {"[77] 2026/01/02 10:00:00.123456 [WRN] Waiting for routing", PROBLEM_WARNING, "Waiting for routing"},
    {"[77] 2026/01/02 10:00:00.123456 [INF] Election timeout is 4s", PROBLEM_NONE, NULL},
    {"    2026-01-02T10:00:00.123Z [ERROR] agent: no leader", PROBLEM_ERROR, "agent: no leader"},
    {"2026-01-02 10:00:00.123456 W | wal: sync took 4s", PROBLEM_WARNING, "wal: sync took 4s"},
    {"raft2026/01/02 10:00:00 INFO: 7a lost leader 9b at term 3", PROBLEM_NONE, NULL},
    {"{\"level\":\"fatal\",\"msg\":\"discovery failed\",\"error\":\"crc mismatch\"}", PROBLEM_FATAL,
     "discovery failed: crc mismatch"},
    {"2026-01-02T10:00:00Z|00012|raft|INFO|syntax error: misrouted", PROBLEM_SUSPECT, "syntax error: misrouted"},
    {"W0102 10:00:00.123456    4550 main.go:147] lease is late", PROBLEM_WARNING, "lease is late"},
    {"88:M 02 Jan 2026 10:00:00.123 # Unexpected end of file", PROBLEM_WARNING, "Unexpected end of file"},
    {"88:M 02 Jan 2026 10:00:00.123 * Ready to accept connections", PROBLEM_NONE, NULL},
    {"[main] WARN org.a.Server - Cannot open channel", PROBLEM_WARNING, "Cannot open channel"},
    {"[main] INFO org.a.Server - minSessionTimeout is not set", PROBLEM_NONE, NULL},
    {"Caused by: java.io.IOException: bad epoch", PROBLEM_ERROR, "java.io.IOException: bad epoch"},
    {"Error: start node: short read", PROBLEM_FATAL, "start node: short read"},
    {"==> Error starting agent: log not found", PROBLEM_FATAL, "Error starting agent: log not found"},
    {"panic: index out of range", PROBLEM_FATAL, "panic: index out of range"},
    {"    order_test.go:31: order 100: timeout", PROBLEM_SUSPECT, "order 100: timeout"},
    {"      --timeout int   fail after this many seconds", PROBLEM_NONE, NULL},
    {"go.etcd.io/raft.(*Logger).Errorf(0xc000, {0x1, 0x2})", PROBLEM_NONE, NULL},
    {"--- FAIL: TestOrders (1.00s)", PROBLEM_NONE, NULL},
    {"", PROBLEM_NONE, NULL},
};
#define LINES (sizeof lines / sizeof *lines)

static void levels_and_messages(void **state)
{
    (void)state;
    for (size_t i = 0; i < LINES; i++) {
        struct problem problem;
        problem_read(lines[i].line, &problem);
        if (problem.level != lines[i].level)
            fail_msg("level %d: %s", problem.level, lines[i].line);
        if (lines[i].message)
            assert_string_equal(problem.message, lines[i].message);
    }
}

static void farewells_give_no_reason(void **state)
{
    (void)state;
    assert_true(problem_is_farewell("Exiting JVM with code 1"));
    assert_false(problem_is_farewell("exiting: the log is damaged"));
}

/* Each line has a block of its own size, so that a sanitizer sees a read past its end. */
static void damaged_lines_are_read_within_bounds(void **state)
{
    unsigned seed = 1;
    (void)state;
    for (int round = 0; round < 20000; round++) {
        const char *whole = lines[(size_t)rand_r(&seed) % LINES].line;
        char *line = strndup(whole, (size_t)rand_r(&seed) % (strlen(whole) + 1));
        if (*line && round % 2)
            line[(size_t)rand_r(&seed) % strlen(line)] = (char)(1 + rand_r(&seed) % 255);

        struct problem problem;
        problem_read(line, &problem);
        assert_true(strlen(problem.message) <= strlen(line) + 2);
        assert_true(problem.level == PROBLEM_NONE || problem.message[0]);
        free(line);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(levels_and_messages),
        cmocka_unit_test(farewells_give_no_reason),
        cmocka_unit_test(damaged_lines_are_read_within_bounds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
