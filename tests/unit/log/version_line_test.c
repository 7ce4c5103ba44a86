/* Versions and stack traces in the output of servers. */
#include <string.h>

#include "failure/apply_stack.h"
#include "log/version_line.h"
#include "lib/check.h"

static void banners(void **state)
{
    static const char *const cases[][3] = {
        {"2020-01-01 10:00:00.703252 I | etcdmain: etcd Version: 3.4.3", "etcd", "3.4.3"},
        {"{\"msg\":\"starting an etcd server\",\"go-version\":\"1.22.1\",\"etcd-version\":\"3.5.0\"}", "etcd", "3.5.0"},
        {"[71] 2020/01/01 10:00:00.1 [INF]   Version:  2.11.0-RC.1", "", "2.11.0-RC.1"},
        {"           Version: 'v1.7.3'", "", "1.7.3"},
        {"                 Version: Vault v1.15.0, built 2023-09-22T16:53:10Z", "vault", "1.15.0"},
        {"INFO  [main:Environment@98] - Server "
         "environment:zookeeper.version=3.8.0-5a02a05eddb59aee6ac762f7ea82e92a68eb",
         "zookeeper", "3.8.0"},
        {"[2020-01-01 10:00:00,001] INFO Kafka version: 3.7.0 (org.apache.kafka.common.utils.AppInfoParser)", "kafka",
         "3.7.0"},
        {"2020-01-01 10:00:00.1+00:00 [info] <0.230.0>  Starting RabbitMQ 3.10.8 on Erlang 25.2.3", "rabbitmq",
         "3.10.8"},
        {"2020-01-01T10:00:00.1Z|00002|ovsdb_server|INFO|ovsdb-server (Open vSwitch) 3.1.0", "ovsdb-server", "3.1.0"},
        {"time=10:00 level=INFO msg=\"starting kv server v1.2\"", "kv", "1.2"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct version v;
        if (!version_line_read(cases[i][0], &v))
            fail_msg("%s", cases[i][0]);
        assert_string_equal(v.product, cases[i][1]);
        assert_string_equal(v.number, cases[i][2]);
    }
}

static void other_versions(void **state)
{
    static const char *const lines[] = {
        "I | etcdmain: Go Version: 1.13.10",
        "INFO - Server environment:java.version=17.0.2",
        "W | etcdserver: member 2ce4 has a higher version 3.5.0",
        "N | etcdserver/membership: set the initial cluster version to 3.4",
        "I | etcdserver/api: enabled capabilities for version 3.4",
        "{\"msg\":\"leader found higher-versioned member\",\"remote-member-version\":\"3.5.0\"}",
        "{\"msg\":\"starting etcd server\",\"cluster-version\":\"3.4\"}",
        "Starting server on 10.0.0.1:80",
        "Starting election after 1.5s",
        "Starting Python 3.11.2",
        "version",
    };
    (void)state;
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        if (version_line_read(lines[i], &(struct version){0}))
            fail_msg("%s", lines[i]);
    }
}

static void order(void **state)
{
    (void)state;
    assert_true(version_order("2.10.1", "2.9.25") > 0);
    assert_true(version_order("3.2.21", "3.4.0") < 0);
    assert_int_equal(version_order("3.4.1", "3.4"), 0);
    assert_int_equal(version_order("1.0.0-rc1", "1.0.0"), 0);
    assert_int_equal(version_order("", "1.0"), 0);
}

static const char *applied_in(const char *text)
{
    static struct apply_stack stack;
    char copy[512];
    stack = (struct apply_stack){0};
    memcpy(copy, text, strlen(text) + 1);
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));)
        apply_stack_see(&stack, line);
    return apply_stack_is_last(&stack) ? stack.function : "";
}

static void stacks(void **state)
{
    (void)state;
    assert_string_equal(applied_in("panic: x\n\ngoroutine 9 [running]:\nmain.f(0x1)\n\t/a.go:1\n"
                                   "raft.(*Raft).runFSM.func1(0xc0)\n\t/fsm.go:90\n"),
                        "runFSM");
    assert_string_equal(applied_in("panic: x\n\ngoroutine 9 [running]:\nraft.(*Raft).Apply(0x1)\n\n"
                                   "goroutine 2 [select]:\nraft.(*Raft).runFSM(0xc0)\n"),
                        "");
    assert_string_equal(applied_in("panic: x\n\ngoroutine 9 [running]:\nmain.(*FSM).Restore(0x1)\n\t/a.go:1\n"
                                   "raft.(*Raft).runFSM(0xc0)\n"),
                        "");
    assert_string_equal(applied_in("Traceback:\n  File \"s.py\", line 7, in __applyLogEntries\nKeyError: 1\n"),
                        "__applyLogEntries");
    assert_string_equal(applied_in("java.lang.Error\n\tat a.DataTree.processTxn(DataTree.java:9)\n"), "processTxn");
    assert_string_equal(applied_in("java.lang.Error\n\tat a.Lambda.apply(A.java:9)\n"), "");
    assert_string_equal(applied_in("Error\n\tat a.B.processTxn(B.java:9)\n1\n2\n3\n4\n5\n6\n7\n8\n9\n"), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(banners), cmocka_unit_test(other_versions),
                                       cmocka_unit_test(order), cmocka_unit_test(stacks)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
