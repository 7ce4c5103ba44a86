#include "catch/target_log.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/check.h"
#include "log/words.h"

static bool read_from(const char *log, struct symptom *out)
{
    char path[40];
    const int fd = memfd_create("log", 0);
    dprintf(fd, "%s", log);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    const bool is_read = target_log_read(path, out, &(struct drd_error){0});
    close(fd);
    return is_read;
}

static void a_log_matches_only_its_failing_line(void **state)
{
    (void)state;
    static const struct {
        const char *log, *same, *other;
    } cases[] = {
        {"\xef\xbb\xbf  panic: state.commit 9 is out of range\r\n\r\n",
         "panic: 8e9e05c5 state.commit 71 is out of range [0, 3]", "panic: tocommit(9) is out of range"},
        {"No snapshot found, but there are log entries",
         "java.io.IOException: No snapshot found, but there are log entries. Something is broken!",
         "No snapshot found"},
        {"2017-03-10 08:00:01.1 E | rafthttp: failed to dial 8e9e (connection refused)\n"
         "2017-03-10 08:00:09.1 I | etcdserver: restarting member 8e9e\n"
         "2017-03-10 08:00:09.2 C | raft: 8e9e state.commit 9 is out of range [0, 3]\n"
         "panic: 8e9e state.commit 9 is out of range [0, 3]\n\n"
         "goroutine 1 [running]:\nmain.main()\n\t/src/main.go:28 +0x20\n",
         "panic: 77aa state.commit 12 is out of range [4, 5]", "rafthttp: failed to dial 8e9e (connection refused)"},
        {"2018-06-05 10:00:00,100 [myid:1] - INFO  [main:QuorumPeer@1] - tickTime set to 2000\n"
         "2018-06-05 10:00:00,200 [myid:1] - ERROR [main:QuorumPeer@937] - Unable to load database on disk\n"
         "java.io.IOException: No snapshot found, but there are log entries.\n"
         "\tat org.a.Log.restore(Log.java:206)\n"
         "2018-06-05 10:00:00,201 [myid:1] - ERROR [main:Main@101] - Unexpected exception, exiting abnormally\n",
         "ERROR Unable to load database on disk: java.io.IOException: No snapshot found, but there are log entries.",
         "ERROR Unable to load database on disk: java.io.IOException: The current epoch is older"},
        {"Aug 11 10:00:00 host nats[7]: [7] 2023/08/11 10:00:00.1 [INF] Starting JetStream\n"
         "Aug 11 10:00:00 host nats[7]: [7] 2023/08/11 10:00:00.2 [FTL] Can't start JetStream: bad key size\n"
         "Aug 11 10:00:00 host systemd[1]: nats.service: Failed with result 'exit-code'.\n",
         "[9] 2027/01/01 00:00:00.1 [FTL] Can't start JetStream: bad key size", "Can't start JetStream: no space"},
        {"{\"level\":\"warn\",\"ts\":\"2021-06-17T10:00:00Z\",\"msg\":\"slow disk\"}\n"
         "{\"level\":\"panic\",\"ts\":\"2021-06-17T10:00:01Z\",\"msg\":\"removal of unknown peer\",\"id\":\"ab\"}\n",
         "panic: removal of unknown peer", "slow disk"},
        {"2024-01-01T10:00:00.000Z|00001|raft|INFO|term 2: elected leader\n"
         "2024-01-01T10:00:01.000Z|00002|raft|INFO|adding ad90 to cluster e15f failed (in progress)\n"
         "2024-01-01T10:00:02.000Z|00003|memory|INFO|9 kB peak size\n",
         "adding 11aa (tcp:a:1) to cluster 22bb failed (in progress)",
         "adding 11aa to cluster 22bb failed (not leader)"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct symptom s;
        assert_true(read_from(cases[i].log, &s));
        if (!log_has_words(cases[i].same, s.text) || log_has_words(cases[i].other, s.text))
            fail_msg("case %zu: %s", i, s.text);
    }
}

static void a_log_without_a_failing_line_is_refused(void **state)
{
    (void)state;
    struct symptom s;
    assert_false(read_from("", &s));
    assert_false(read_from("12 /a/b ...\n", &s));
    assert_false(read_from("10:00:00 INFO the server starts\n10:00:01 INFO it is ready\n", &s));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_log_matches_only_its_failing_line),
        cmocka_unit_test(a_log_without_a_failing_line_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
