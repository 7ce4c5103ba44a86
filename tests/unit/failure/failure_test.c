/* What failed, in the output of test runners and programs (tests/fuzz/corpus/failure). Those called like-* were written
 * after the form of the real ones. */
#include "fuzz/failure_input.h"

#include <stdio.h>
#include <string.h>

#include "failure/internal.h"
#include "lib/check.h"

static const struct {
    const char *file, *test, *message, *place;
} cases[] = {
    {"bash-crash", "", "24604 Segmentation fault sh -c 'kill -SEGV $$'", "sh/crash.sh:3"},
    {"bash-setu", "", "LEADER_ID: unbound variable", "sh/setu.sh:5"},
    {"boost", "keeps_owner", "check owner() == 4 has failed [3 != 4]", "boost.cc:5"},
    {"catch", "Scenario: ring keeps the owner", "REQUIRE( owner()==4 ), 3 == 4, node n4", "catch.cc:5"},
    {"check", "keeps_owner", "Assertion 'owner == 4' failed: owner == 3, 4 == 4", "check.c:4"},
    {"cppunit", "SnapshotTest::testIndex", "equality assertion failed, Expected: 100, Actual : 99", "t.cc:7"},
    {"cppunit-compiler", "SnapshotTest::testTerm",
     "equality assertion failed, Expected: 7, Actual : 6, after a restart", "snapshot_test.cc:21"},
    {"criterion", "ring::keeps_owner", "owner of alpha is 3", "criterion.c:2"},
    {"ct", "keeps_owner", "{badmatch,3}", "ring_SUITE.erl:5"},
    {"cunit", "keeps owner", "CU_ASSERT_EQUAL(owner,4)", "cunit.c:2"},
    {"cxx-terminate", "", "raft::Gap: no entry 7", ""},
    {"doctest", "ring keeps the owner", "CHECK( owner()==4 ) is NOT correct!, CHECK( 3 == 4 ), node n4",
     "doctest.cc:6"},
    {"elixir-die", "", "segment 4 has no header", "ex/die.exs:2"},
    {"erlang-application", "", "{application_terminated,kv,{log_gap,7}}", ""},
    {"escript", "", "error: no match of right hand side value 1", ""},
    {"exunit", "a follower refuses writes",
     "Assertion with == failed, assert Enum.count([1, 2]) == 3, left: 2, right: 3", "ex/kv_test.exs:4"},
    {"freetwice", "", "double free or corruption (!prev)", ""},
    {"glib", "", "assertion failed (o == 4): (3 == 4)", "glib.c:2"},
    {"gtest", "Ring.Owner", "Expected equality of these values: owner(), Which is: 3, 4", "gtest.cc:6"},
    {"java-die", "", "java.lang.RuntimeException: cannot start, caused by java.io.IOException: segment 3 has no header",
     "Die.java:1"},
    {"like-abort-own", "", "raft: invariant broken: commit 9 beyond last 7", ""},
    {"like-asan-segv", "", "AddressSanitizer: SEGV on unknown address 0x000000000010", "src/peer.c:101"},
    {"like-bats-pretty", "the leader survives a cut", "`wait_leader n1' failed", "test/cluster.bats:22"},
    {"like-bracket-stamps", "", "RuntimeError: two leaders in term 7", "/home/dev/py/run.py:9"},
    {"like-bun", "lease > expires", "expect(received).toBe(expected)", "/home/dev/kv/kv.test.ts:13"},
    {"like-capnslog", "", "etcdserver: member 91bc3c398fb3c146 has already been bootstrapped", ""},
    {"like-cargo-result", "restores_snapshot", "Custom { kind: InvalidData, error: \"snapshot 12 has no end\" }", ""},
    {"like-cargo-should-panic", "wal::tests::rejects_gap", "note: test did not panic as expected", ""},
    {"like-catch2-exception", "a store is opened again", "key not found: a", "tests/store.cpp:38"},
    {"like-check-signal", "test_install", "(after this point) Received signal 11 (Segmentation fault)",
     "tests/check_core.c:88"},
    {"like-clojure", "test-cas", "expected: (= 3 (count nodes)), actual: (not (= 3 2))", "kv_test.clj:31"},
    {"like-compose", "", "assertion failed: 2 leaders in term 9: n1, n2", ""},
    {"like-ctest-required", "durable_after_crash", "n2 lost 4 acknowledged writes", ""},
    {"like-ctest-segfault", "replay", "Exception: SegFault", ""},
    {"like-doctest-exception", "a lease ends", "test case THREW exception: clock went back by 3 ms",
     "/home/dev/kv/tests/lease.cpp:12"},
    {"like-erlang-cut", "", "badarith", ""},
    {"like-erlang-eval", "", "function_clause in lists:nth", "src/kv.erl:12"},
    {"like-erlang-start", "",
     "{application_start_failure,kv,{bad_return,{{kv,start,[normal,[]]},{EXIT,{{badmatch,{error,eaddrinuse}}}}}}}", ""},
    {"like-escript-compiled", "", "error: an error occurred when evaluating an arithmetic expression", "kv.erl:9"},
    {"like-ginkgo2", "Cluster when a node is cut off [It] elects another leader",
     "Expected <string>: n1 not to equal <string>: n1", "/home/dev/kv/cluster_test.go:47"},
    {"like-github-groups", "", "n2 never joined", "tests/run.sh:31"},
    {"like-github-log", "TestExpiry", "key a lived 3 s longer than its TTL", "ttl_test.go:44"},
    {"like-glog-check", "", "Check failed: index <= last_ (9 vs. 7)", "log.cc:212"},
    {"like-go-cluster-logs", "TestRemove", "three peers left, want two", ""},
    {"like-go-helper-logs", "TestRejoin", "n2 has 4 entries after it came back, want 9", "rejoin_test.go:29"},
    {"like-go-mutex", "", "fatal error: sync: unlock of unlocked mutex", "/home/dev/kv/store.go:61"},
    {"like-go-stack-overflow", "", "fatal error: stack overflow", "/home/dev/kv/resolve.go:12"},
    {"like-gomega-plain", "TestCompact", "Expected <int>: 3 to equal <int>: 4", "compact_test.go:22"},
    {"like-gradle-short", "renews()", "org.opentest4j.AssertionFailedError", "LeaseTest.java:31"},
    {"like-java-mockito", "shop.LogTest.syncs", "Wanted but not invoked: disk.sync();", "LogTest.java:22"},
    {"like-gtest-crash", "Replay.TornTail", "Assertion `size <= left' failed.", "src/log.cc:90"},
    {"like-gtest-death", "WalDeathTest.RefusesBadIndex", "Death test: wal.Append(0, \"x\"), failed to die.",
     "tests/wal_test.cc:44"},
    {"like-gtest-param", "Sizes/QuorumTest.Majority/1", "a cluster of four", "/home/dev/kv/quorum_test.cc:23"},
    {"like-hspec", "Ring keeps the owner", "expected: 4, but got: 3", "test/RingSpec.hs:14"},
    {"like-java-caused-deep", "",
     "java.util.concurrent.ExecutionException: java.lang.RuntimeException: apply failed, caused by "
     "java.nio.file.NoSuchFileException: data/n1/snap-12",
     "Snapshot.java:23"},
    {"like-jepsen", "", "Analysis invalid! (ﾉಥ益ಥ）ﾉ ┻━┻", ""},
    {"like-logrus-panic", "", "term 3 after term 4", "/home/dev/kv/node.go:44"},
    {"like-lsan", "", "LeakSanitizer: detected memory leaks", "src/log.c:12"},
    {"like-maven-error", "truncatesTornTail",
     "java.lang.AssertionError: Expected size: 7 but was: 8 in: [1, 2, 3, 4, 5, 6, 7, 8]", "WalTest.java:52"},
    {"like-maven-no-test", "", "The artifact org.example:kv:jar:1.2 is missing.", ""},
    {"like-meson", "kv / wal", "checksum of record 4 is wrong", "wal.c:31"},
    {"like-nextest-new", "tests::votes_once", "voted for n2 and n3 in term 4", "src/vote.rs:12"},
    {"like-nose", "test_ring.test_owner", "owner moved", "/home/dev/ring/test_ring.py:8"},
    {"like-own-mark", "", "all nodes agree on x: n1 has 3, n2 has 4", ""},
    {"like-own-then-noise", "", "key k9: n1 has \"a\", n3 has \"b\"", ""},
    {"like-phoenix-logger", "", "could not write to file \"wal/3.log\": no space left on device", "lib/kv/log.ex:31"},
    {"like-playwright", "shows the leader", "Error: expect(locator).toHaveText(expected)",
     "/home/dev/kv/tests/status.spec.ts:15"},
    {"like-proptest", "log::merge", "Test failed: sizes differ: 3 and 4 at src/log.rs:61.", "src/log.rs:50"},
    {"like-pytest-teardown", "tests/test_cluster.py::test_three_nodes", "n2 ended with -11", "tests/cluster.py:44"},
    {"like-rapidcheck", "the log stays sorted", "RC_ASSERT(sorted(l))", "tests/log_prop.cpp:18"},
    {"like-scalatest", "keeps the owner", "\"n[3]\" did not equal \"n[4]\"", "RingSpec.scala:12"},
    {"like-spock", "elects a leader", "Condition not satisfied: leaders == 1", "KvSpec.groovy:21"},
    {"like-spring-failed", "", "java.lang.IllegalStateException: election timeout 50 is below the heartbeat 100",
     "Config.java:61"},
    {"like-tap-node", "should be equivalent", "should be equivalent", ""},
    {"like-tcl-redis", "Slave is able to failover",
     "Expected 'master' to be equal to 'slave' (context: type eval line 7 cmd {assert_equal [status role] slave} proc "
     "::test)",
     ""},
    {"like-testify-messages", "TestWatch", "one event was lost", "watch_test.go:57"},
    {"like-tsan-lock", "", "ThreadSanitizer: lock-order-inversion (potential deadlock)", "src/fsm.c:31"},
    {"like-two-writers-torn", "", "index out of range [3] with length 3", "/src/log.go:19"},
    {"like-unittest-subtest", "test_votes", "'n9' not found in ['n1', 'n2', 'n3']", "/home/dev/py/votes.py:12"},
    {"like-xctest", "KvTests.testQuorum", "XCTAssertEqual failed: (\"2\") is not equal to (\"3\") - quorum of five",
     "/home/dev/kv/Tests/KvTests/KvTests.swift:12"},
    {"like-xdist", "tests/test_lease.py::test_lease[5-False]", "lease has no end", "tests/test_lease.py:14"},
    {"like-abseil-raw", "", "Check size > 0 failed: empty record at 4096", "wal.cc:88"},
    {"like-ava", "leader steps down", "+ 'follower'", ""},
    {"like-cargo-doc-test", "src/lib.rs - Ring::owner (line 12)", "assertion `left == right` failed, left: 3, right: 4",
     "src/lib.rs:9"},
    {"like-go-race-alone", "", "WARNING: DATA RACE", "/home/dev/kv/counter.go:14"},
    {"like-go-timeout", "TestFailover", "panic: test timed out after 30s", "/home/dev/kv/cluster/cluster.go:77"},
    {"like-gtest-multi", "Wal.Rotate", "Expected equality of these values: files.size(), Which is: 3, 2u, Which is: 2",
     "/kv/wal_test.cc:51"},
    {"like-java-logback", "", "n2: log directory is locked", ""},
    {"like-maven-fail-summary", "com.example.SnapTest.restores", "keys after restore ==> expected: <12> but was: <11>",
     "SnapTest.java:40"},
    {"like-py-logging-exception", "", "kv.node cannot go on", "/home/dev/py/log.py:18"},
    {"like-scalatest-exception", "opens", "java.io.FileNotFoundException: data/log (No such file or directory)",
     "Log.scala:19"},
    {"like-sh-diff", "", "+leader n2", ""},
    {"like-tape", "should be strictly equal", "expected: 3, actual: 2", "/home/dev/kvjs/test/quorum.js:6"},
    {"lua", "", "segment 3 has no header", "lua/die.lua:1"},
    {"minitest", "test_raise", "IOError: closed stream 4", "ruby/mini_test.rb:5"},
    {"nodespec", "keeps the owner", "3 == 4", "/home/dev/ring/js/node.test.js:2"},
    {"nodetest", "keeps the owner", "3 == 4, expected: 4, actual: 3", "/home/dev/ring/js/node.test.js:2"},
    {"perl-die", "", "segment 3 has no header", "pl/die.pl:1"},
    {"php-die", "", "RuntimeException: segment 3 has no header", "/home/dev/ring/php/die.php:1"},
    {"phpunit", "RingTest::testKeepsOwner", "Failed asserting that 3 is identical to 4.",
     "/home/dev/ring/php/RingTest.php:5"},
    {"prove", "keeps the owner", "got: '3', expected: '4'", "pl/t.t:3"},
    {"py-chain", "",
     "RuntimeError: cannot read state of n3, caused by json.decoder.JSONDecodeError: Expecting property name enclosed "
     "in double quotes: line 1 column 2 (char 1)",
     "/home/dev/ring/py/chain.py:6"},
    {"py-group", "", "ConnectionError: peer 2 is gone", "/home/dev/ring/py/group.py:3"},
    {"py-segv", "", "Fatal Python error: Segmentation fault", "/home/dev/ring/py/segv.py:2"},
    {"py-thread", "", "OSError: disk of n2 is gone", "/home/dev/ring/py/thread.py:2"},
    {"py-ut", "test_err", "KeyError: 'n9'", "/home/dev/ring/py/ut.py:6"},
    {"pytest", "py/test_ring.py::TestRing::test_owner", "DID NOT RAISE <class 'ValueError'>", "py/test_ring.py:8"},
    {"pytest-collect", "py/test_mod.py", "ModuleNotFoundError: No module named 'nosuchmodule'", "py/test_mod.py:1"},
    {"pytest-tbline", "py/test_ring.py::TestRing::test_owner", "Failed: DID NOT RAISE <class 'ValueError'>",
     "/home/dev/ring/py/test_ring.py:8"},
    {"pytest-tbnative", "py/test_ring.py::TestRing::test_owner", "Failed: DID NOT RAISE <class 'ValueError'>",
     "/home/dev/ring/py/test_ring.py:8"},
    {"pytest-tbno", "py/test_ring.py::TestRing::test_owner", "Failed: DID NOT RAISE <class '...", ""},
    {"pytest-tbshort", "py/test_ring.py::TestRing::test_owner", "DID NOT RAISE <class 'ValueError'>",
     "py/test_ring.py:8"},
    {"rspec", "Ring when a node joins keeps the owner",
     "expect(Ring.new.owner('alpha')).to eq(4), expected: 4, got: 5, (compared using ==)", "./ruby/queue_spec.rb:9"},
    {"ruby-die", "", "segment 3 has no header (RuntimeError)", "ruby/die.rb:1"},
    {"shunit2", "testOwner", "owner of alpha expected:<n4> but was:<n3>", ""},
    {"subunit", "one_leader", "0x2 != 0x1", "t.c:7"},
    {"testunit", "test_expiry", "<30> expected but was, <17>", "ruby/unit_test.rb:3"},
    {"cargo-abort", "",
     "process didn't exit successfully: `/home/dev/kv/target/debug/deps/quorum-84db3fc0713c9761 aborts --ignored` "
     "(signal: 6, SIGABRT: process abort signal)",
     ""},
    {"cargo-hang", "tests::hangs", "", ""},
    {"catch-messages", "fail", "no leader: 3 rounds", "c2.cc:10"},
    {"cmocka-leak", "leak", "leak leaked 1 block(s)", "cm.c:10"},
    {"cmocka-message", "failm", "n3 has 1 votes", "cm.c:14"},
    {"cmocka-tap", "str", "\"leader n1\" != \"leader n2\"", "cm.c:8"},
    {"go-difference", "TestMultiLine", "log differs (-want +got): - \"b\", + \"c\",", "a_test.go:34"},
    {"go-got-want", "TestHelper", "entries differ: got: {Term:1 Index:2 Data:x}, want: {Term:1 Index:3 Data:x}",
     "a_test.go:11"},
    {"go-panic-stamped", "TestNil/sub", "runtime error: invalid memory address or nil pointer dereference",
     "/home/dev/kv/c/c_test.go:12"},
    {"go-testify-panics", "TestPanics",
     "func (assert.PanicTestFunc)(0x72a480) should not panic, Panic value: boom at index 3", "b_test.go:34"},
    {"go-timeout", "TestHang/rejoin", "panic: test timed out after 1s", "/home/dev/kv/c/c_test.go:57"},
    {"go-trimpath", "TestHang/rejoin", "panic: test timed out after 1s", "example.com/kv/c/c_test.go:57"},
    {"gtest-death-status", "Votes.Dies",
     "Death test: _exit(0), died but not with expected exit code: Exited with exit status 0", "t.cc:4"},
    {"gtest-hang", "WalCrash.Hang", "", ""},
    {"gtest-matcher", "Wal.That",
     "Value of: (std::vector<int>{1,2,3}), Expected: has 3 elements where, Actual: { 1, 2, 3 }, whose element #2 "
     "doesn't match",
     "g.cc:16"},
    {"gtest-text", "Wal.Str",
     "Expected equality of these values: \"größer\\n\", Which is: \"gr\\xC3\\xB6\\xC3\\x9F\" \"er\\n\", \"kleiner\"",
     "g.cc:11"},
    {"gtest-two-lines", "Wal.AddFail", "leader lost second line", "g.cc:15"},
    {"nextest-count", "tests::borrow", "RefCell already borrowed", "src/lib.rs:22"},
    {"nextest-hang", "tests::hangs", "(test timed out)", ""},
    {"py-hang", "", "Timeout (0:00:00.300000)!", "/home/dev/kv/tb.py:30"},
    {"py-log-caught", "", "root giving up: 2 of 5 nodes left", ""},
    {"pytest-strict", "tests/test_store.py::test_strict", "[XPASS(strict)]", ""},
    {"bats-cursor", "größe: three nodes", "`@test \"größe: three nodes\" { run echo 2; [ \"$output\" = 3 ]; }' failed",
     "t.bats:2"},
    {"node-suite", "hat drei Knoten", "n3 fehlt, expected: 3, actual: 2", "/home/dev/kv/a.test.js:2"},
    {"node-time", "slow", "test timed out after 50ms", ""},
    {"perl-deeply", "state", "$got->{a} = '1', $expected->{a} = '2'", "t.t:2"},
    {"like-go-cleanup-logs", "TestCatchUp", "n3 applied 7 entries", "catchup_test.go:58"},
    {"like-go-testify-then-logs", "TestLease", "Not equal: expected: 2, actual : 1", "lease_test.go:33"},
    {"like-go-subtests-around", "TestMoves/shard_2", "owner of shard 2 is n1, want n3", "moves_test.go:22"},
    {"like-go-example", "ExampleRing_Owner", "got: n3 want: n4", ""},
    {"like-gotestsum", "TestCompact", "3 segments are left, want 1", "compact_test.go:18"},
    {"like-report-junit-java", "LeaseTest.renews", "expected: <2> but was: <1>", "LeaseTest.java:31"},
    {"like-report-junit-gtest", "Wal.Rotate", "Value of: log.open(), Actual: false, Expected: true",
     "/home/dev/kv/wal_test.cc:23"},
    {"like-report-junit-ctest", "durable", "Assertion `synced' failed.", "store.c:88"},
    {"like-report-junit-pytest", "TestRing.test_owner", "owner moved", "tests/test_ring.py:9"},
    {"like-report-junit-own-write", "test_get", "n2 has no key b", "test_kv.py:9"},
    {"like-report-cargo-json", "log::tests::merges", "entry 4 is missing", "src/log.rs:61"},
    {"like-report-pytest-log", "tests/test_kv.py::test_get", "n2 has no key a", "/home/dev/kv/tests/test_kv.py:7"},
    {"like-report-jest", "kv expires", "key a lives on", "/home/dev/kv/kv.test.js:12"},
    {"like-report-mocha", "leader steps down", "still leads", "/home/dev/kv/test/leader.js:17"},
    {"like-report-no-report", "", "kv: 2 of 3 keys are missing", ""},
    {"junit-array", "array", "arrays first differed at element [1]; expected:<2> but was:<3>", "QTest.java:4"},
    {"busted", "log keeps its order", "Expected objects to be the same.", "a_spec.lua:1"},
    {"ctest-quiet", "snapshot.restore", "", ""},
    {"junit-hamcrest", "followers",
     "java.lang.AssertionError: Expected: a collection containing \"n3\", but: mismatches were: [was \"n1\", was "
     "\"n2\"]",
     "T.java:2"},
    {"meson-quiet", "restore", "", ""},
    {"py-doctest", "m.quorum", "quorum(4), Expected: 3, Got: 2", "/home/dev/pydoctest/m.py:5"},
    {"py-report-in-message", "test_node", "1 != 0", "/home/dev/asanchild/t.py:4"},
    {"unittestpp", "TruncatesBehindTheSnapshot", "Expected 12 but was 11", "t.cc:2"},
};

static char *read_input(const char *name, size_t *size)
{
    char path[512];
    snprintf(path, sizeof path, "%s/tests/fuzz/corpus/failure/%s", DRD_SOURCE_DIR, name);
    char *text = file_text(path);
    *size = strlen(text);
    return text;
}

static void real_output(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct failure f;
        char place[300] = "";
        size_t size;
        char *text = read_input(cases[i].file, &size);
        failure_input((const uint8_t *)text, size, 1 << 8, &f);
        if (f.items && f.item->line)
            snprintf(place, sizeof place, "%s:%u", f.item->file, f.item->line);
        print_message("%s\n", cases[i].file);
        assert_true(f.items > 0);
        assert_string_equal(f.item->test, cases[i].test);
        assert_string_equal(f.item->message, cases[i].message);
        assert_string_equal(place, cases[i].place);
        failure_fini(&f);
        free(text);
    }
}

static void read_text(const char *text, int status, struct failure *f)
{
    failure_input((const uint8_t *)text, strlen(text), status, f);
}

static void several_tests(void **state)
{
    (void)state;
    struct failure f;
    read_text(
        "\1--- FAIL: TestA (0.01s)\n    a_test.go:7: 3 nodes, want 4\n--- PASS: TestB (0.00s)\n    a_test.go:9: wrong\n"
        "--- FAIL: TestC (0.01s)\n    a_test.go:11: log was not synced\nFAIL\n",
        1 << 8, &f);
    assert_int_equal(f.items, 2);
    assert_string_equal(f.item[0].test, "TestA");
    assert_string_equal(f.item[1].test, "TestC");
    failure_fini(&f);
}

/* Python's unittest begins a test with a line of the same form. */
static void title_of_a_test_is_no_test(void **state)
{
    (void)state;
    struct failure f;
    read_text("\1Test: many clients (3B) ...\n--- FAIL: TestMany (1.00s)\n    kv_test.go:9: wrong value\nFAIL\n",
              1 << 8, &f);
    assert_int_equal(f.items, 1);
    assert_string_equal(f.item->test, "TestMany");
    failure_fini(&f);
}

static void assert_own_check(const char *output, const char *message, unsigned line)
{
    struct failure f;
    read_text(output, 1 << 8, &f);
    assert_string_equal(f.item->message, message);
    assert_int_equal(f.item->kind == FAILURE_ASSERTION ? f.item->line : 0, line);
    failure_fini(&f);
}

static void checks_of_a_project(void **state)
{
    (void)state;
    assert_own_check("VERIFY failed in log_test.c, line 8\nbye\n", "VERIFY failed in log_test.c, line 8", 8);
    assert_own_check("FAILED: term == 3 (vote_test.cc:21)\nbye\n", "term == 3 (vote_test.cc:21)", 21);
    assert_own_check("  at: log_test.cc:5\n  expected: 1\n  actual: 2\n  at: log_test.cc:9\n  expected: 0\n",
                     "expected: 1, actual: 2", 5);
    assert_own_check("peer.cc:40 checksum failed\n", "peer.cc:40 checksum failed", 0);
    assert_own_check("check_test.cc:7 node 2 failed\n", "check_test.cc:7 node 2 failed", 0);
}

static void callers_of_a_helper_are_no_message(void **state)
{
    (void)state;
    struct failure f;
    read_text("--- FAIL: TestLease (0.01s)\n    lease_test.go:53: \n        \tError Trace:\t/kv/lease_test.go:53\n"
              "        \t            \t\t\t\t/kv/lease_test.go:40\n        \t            \t\t\t\t/kv/lease_test.go:28\n"
              "        \tError:      \tthe lease ended early\n        \tTest:       \tTestLease\nFAIL\n",
              1 << 8, &f);
    assert_string_equal(f.item->message, "the lease ended early");
    failure_fini(&f);
}

static void assert_only_failure(const char *output, const char *test, const char *message)
{
    struct failure f;
    read_text(output, 1 << 8, &f);
    for (size_t i = 0; i < f.items; i++)
        print_message("%s: %s\n", f.item[i].test, f.item[i].message);
    assert_int_equal(f.items, 1);
    assert_string_equal(f.item->test, test);
    assert_string_equal(f.item->message, message);
    failure_fini(&f);
}

static void tests_that_pass_on_a_retry(void **state)
{
    (void)state;
    assert_only_failure("  TRY 1 FAIL [   0.2s] (───) raft log::rotates\n"
                        "    thread 'log::rotates' (71) panicked at src/log.rs:3:5:\n    port in use\n"
                        "  TRY 2 PASS [   0.2s] (1/2) raft log::rotates\n"
                        "  TRY 2 FAIL [   0.1s] (2/2) raft vote::once\n"
                        "    thread 'vote::once' (75) panicked at src/vote.rs:9:5:\n    voted twice\n",
                        "vote::once", "voted twice");
    assert_only_failure("=== Failed\n=== FAIL: . TestRotate (0.00s)\n    log_test.go:3: port in use\n\n"
                        "=== FAIL: . TestVote (0.00s)\n    vote_test.go:9: voted twice\n\n"
                        "=== FAIL: . TestRotate (re-run 1) (0.00s)\n    log_test.go:3: port in use\n\n"
                        "=== FAIL: . TestVote (re-run 1) (0.00s)\n    vote_test.go:9: voted twice\n\n"
                        "=== FAIL: . TestVote (re-run 2) (0.00s)\n    vote_test.go:9: voted twice\n\n"
                        "DONE 3 runs, 6 tests, 5 failures in 4.413s\n",
                        "TestVote", "voted twice");
    assert_only_failure("    Start 1: rotate\n1/2 Test #1: rotate ......***Failed    0.02 sec\nFAIL: port in use\n"
                        "    Start 1: rotate\n    Test #1: rotate ......   Passed    0.01 sec\n"
                        "    Start 2: vote\n2/2 Test #2: vote ......***Failed    0.01 sec\nFAIL: voted twice\n",
                        "vote", "voted twice");
    assert_only_failure("[ERROR] kv.LogTest.rotates -- Time elapsed: 0.004 s <<< FAILURE!\n"
                        "java.lang.AssertionError: port in use\n\tat kv.LogTest.rotates(LogTest.java:3)\n\n"
                        "[ERROR] kv.VoteTest.once -- Time elapsed: 0.004 s <<< FAILURE!\n"
                        "java.lang.AssertionError: voted twice\n\tat kv.VoteTest.once(VoteTest.java:9)\n\n"
                        "[WARNING] Flakes: \n[WARNING] kv.LogTest.rotates\n"
                        "[ERROR]   Run 1: LogTest.rotates:3 port in use\n[INFO]   Run 2: PASS\n[INFO] \n"
                        "[ERROR] Tests run: 2, Failures: 1, Errors: 0, Skipped: 0, Flakes: 1\n",
                        "kv.VoteTest.once", "voted twice");
    assert_only_failure("  1) [chromium] › a.spec.ts:2:5 › loads ───\n\n    Error: port in use\n\n"
                        "  2) [chromium] › b.spec.ts:8:5 › votes ───\n\n    Error: voted twice\n\n"
                        "  1 failed\n    [chromium] › b.spec.ts:8:5 › votes ───\n"
                        "  1 flaky\n    [chromium] › a.spec.ts:2:5 › loads ───\n",
                        "votes", "Error: voted twice");
}

/* Repetitions are no retries: one failed repetition fails the command. */
static void tests_that_are_repeated(void **state)
{
    (void)state;
    assert_only_failure("=== RUN   TestVote\n    vote_test.go:9: voted twice\n--- FAIL: TestVote (0.00s)\n"
                        "=== RUN   TestVote\n--- PASS: TestVote (0.00s)\nFAIL\n",
                        "TestVote", "voted twice");
    struct failure f;
    read_text("    Start 1: vote\n    Test #1: vote ......   Passed    0.01 sec\n"
              "    Start 1: vote\n    Test #1: vote ......***Failed    0.01 sec\nFAIL: voted twice\n"
              "    Start 2: rotate\n    Test #2: rotate ......***Failed    0.01 sec\nFAIL: port in use\n",
              1 << 8, &f);
    assert_int_equal(f.items, 2);
    failure_fini(&f);
}

/* Others write between, on the same pipe, with and without names in front. */
static void others_between(void **state)
{
    (void)state;
    struct failure f;
    read_text("\2n1 | panic: log of term 4\nn2 | panic() is never called\nn1 | \nn1 | goroutine 1 [running]:\n"
              "n2 | \t/src/other.go:9 +0x1\nn1 | main.f()\nn1 | \t/src/kv/main.go:30 +0x1d\n",
              2 << 8, &f);
    assert_string_equal(f.item->message, "log of term 4");
    assert_string_equal(f.item->file, "/src/kv/main.go");
    assert_int_equal(f.item->line, 30);
    assert_string_equal(f.item->function, "main.f");
    failure_fini(&f);
}

/* What a log said last is not why a program touched memory that is not its own. */
static void fault_among_logs(void **state)
{
    (void)state;
    struct failure f;
    read_text("\2{\"level\":\"error\",\"msg\":\"cannot reach n3\"}\n2026/12/23 10:11:12 applied 3\n", 11, &f);
    assert_int_equal(f.items, 0);
    failure_fini(&f);
    read_text("\2{\"level\":\"error\",\"msg\":\"cannot reach n3\"}\n", 6, &f);
    assert_int_equal(f.items, 1); /* abort() is called for a reason, and that was said */
    failure_fini(&f);
}

static void killed(void **state)
{
    (void)state;
    struct failure f;
    read_text("\2applied 1\napplied 2\n", 9, &f);
    assert_int_equal(f.items, 0); /* what it said last is not why */
    failure_fini(&f);
}

/* qsort needs a total order. A log line prefers the later of two failures, and a check prefers the earlier. */
static void no_two_failures_are_each_before_the_other(void **state)
{
    (void)state;
    static const struct said_failure found[] = {
        {.weight = 70, .time = 1, .order = 1, .item = {.kind = FAILURE_ASSERTION}},
        {.weight = 70, .time = 2, .order = 2, .item = {.kind = FAILURE_LOG}},
        {.weight = 70, .time = 2, .order = 3, .item = {.kind = FAILURE_EXCEPTION, .test = "test_ring"}},
        {.weight = 70, .time = 3, .order = 4, .item = {.kind = FAILURE_EXCEPTION}},
    };
    for (size_t a = 0; a < sizeof found / sizeof *found; a++) {
        for (size_t b = 0; b < sizeof found / sizeof *found; b++)
            assert_int_equal(choose_compare(&found[a], &found[b]), -choose_compare(&found[b], &found[a]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(real_output),
        cmocka_unit_test(several_tests),
        cmocka_unit_test(title_of_a_test_is_no_test),
        cmocka_unit_test(checks_of_a_project),
        cmocka_unit_test(callers_of_a_helper_are_no_message),
        cmocka_unit_test(others_between),
        cmocka_unit_test(killed),
        cmocka_unit_test(no_two_failures_are_each_before_the_other),
        cmocka_unit_test(fault_among_logs),
        cmocka_unit_test(tests_that_pass_on_a_retry),
        cmocka_unit_test(tests_that_are_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
