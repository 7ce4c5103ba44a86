/* Lines of logs as libraries write them, and the patterns of the grammar. */
#include "log/line.h"

#include <string.h>

#include "lib/check.h"
#include "results/match.h"

static const struct {
    const char *line;
    enum log_level level;
    const char *message;
} lines[] = {
    {"{\"level\":\"fatal\",\"ts\":1.5,\"caller\":\"kv/main.go:68\",\"msg\":\"cannot apply\",\"error\":\"a \\\"b\\\"\"}",
     LOG_FATAL, "cannot apply: a \"b\""},
    {"{\"level\":60,\"msg\":\"no leader\",\"err\":{\"type\":\"Error\",\"message\":\"quorum lost\"}}", LOG_FATAL,
     "no leader: quorum lost"},
    {"time=\"2026-12-23T13:25:27Z\" level=info msg=\"vote granted\"", LOG_HARMLESS, NULL},
    {"time=2026-12-23T13:28:37.124Z level=ERROR msg=\"cannot join\" err=\"certificate expired\"", LOG_ERROR,
     "cannot join: certificate expired"},
    {"F1223 13:29:01.786227    4550 main.go:147] vote is not on disk", LOG_FATAL, "vote is not on disk"},
    {"2026-12-23 13:28:37,200 FATAL [main] com.x.Server - cannot open ledger 17", LOG_FATAL, "cannot open ledger 17"},
    {"2026-12-23T13:25:14.252Z [WARN]  kv.raft: heartbeat timeout reached", LOG_HARMLESS, NULL},
    {"Dec 23 13:28:37 dev1 kvd[4112]: crit: commit index 512 beyond last", LOG_FATAL, "commit index 512 beyond last"},
    {"[n1] 2026/12/23 13:25:35 listen tcp: address in use", LOG_UNKNOWN, "listen tcp: address in use"},
    {"[2026-12-23T13:25:14Z ERROR kv::raft] snapshot 7 cannot be read", LOG_ERROR, "snapshot 7 cannot be read"},
    {"CRITICAL:kv:ledger 4 is damaged", LOG_FATAL, "ledger 4 is damaged"},
    {"ERROR: test_removal (test_peers.Peers)", LOG_NONE, NULL},
    {"ERROR:log.c:2:owner: assertion failed (o == 4)", LOG_NONE, NULL},
    {"balance of account 7 is 90, expected 100", LOG_NONE, NULL},
};

static void levels(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        struct log_line log;
        print_message("%s\n", lines[i].line);
        assert_int_equal(log_read(lines[i].line, &log), lines[i].level);
        if (lines[i].message)
            assert_string_equal(log.message, lines[i].message);
    }
}

static void patterns(void **state)
{
    (void)state;
    struct match m;
    assert_true(
        match_line("%F:%L: %f: {Assertion `%A' failed.}", "src/log.c:10: put: Assertion `a && \"b\"' failed.", &m));
    assert_int_equal(m.line, 10);
    assert_memory_equal(m.file.at, "src/log.c", m.file.length);
    assert_memory_equal(m.message.at, "Assertion `a && \"b\"' failed.", m.message.length);
    assert_true(match_line(" Test: %T ...~FAILED", "  Test: keeps owner ...FAILED", &m));
    assert_int_equal(m.test.length, strlen("keeps owner"));
    assert_false(match_line("%F:%L: {%A}", "12:30: no file", &m));
    assert_true(match_line("%{%N%}", "{12}", &m));
}

/* A line that fits a pattern in many ways takes a bounded time. */
static void many_ways(void **state)
{
    (void)state;
    static char line[8000];
    struct match m;
    memset(line, ':', sizeof line - 1);
    assert_false(match_line("%A:%A:%A:%A:%A:%Ax", line, &m));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(levels),
        cmocka_unit_test(patterns),
        cmocka_unit_test(many_ways),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
