#include "program/test_names.h"

#include "lib/check.h"

static void names_of_tests(void **state)
{
    static const char *const paths[] = {
        "/p/raft_test.go", "/p/rafttest/node.go", "/p/testutil/wait.go", "/p/testing.go",  "p/tests/common.rs",
        "RaftTests.java",  "p/test_sync.py",      "p/conftest.py",       "p/mock_disk.cc", "p/catch.hpp"};
    (void)state;
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
        assert_true(name_is_of_tests(paths[i], ""));
    assert_true(name_is_of_tests("src/log.rs", "raft::log::tests::appends"));
}

static void names_of_products(void **state)
{
    static const char *const paths[] = {"/tests/p/raft.go", "/p/latest.go",   "/p/attestation/key.go", "VoteState.java",
                                        "/p/writestate.c",  "/p/catch_up.rs", "/p/bytestream.go"};
    (void)state;
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
        assert_false(name_is_of_tests(paths[i], "raft.step"));
}

static void a_function_is_the_test_that_its_runner_names(void **state)
{
    (void)state;
    assert_true(function_is_test("example.com/kv.TestVote.func1", "TestVote/late_reply"));
    assert_true(function_is_test("kv::tests::vote::{{closure}}", "tests::vote"));
    assert_true(function_is_test("kv.VoteTest.lambda$late$0", "late(kv.VoteTest)"));
    assert_true(function_is_test("test_vote", "tests/test_kv.py::test_vote[3]"));
    assert_false(function_is_test("kv.TestVoteTwice", "TestVote"));
    assert_false(function_is_test("kv::vote::grant", "tests::vote"));
    assert_false(function_is_test("munit_test_runner_exec", ""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_function_is_the_test_that_its_runner_names),
                                       cmocka_unit_test(names_of_tests), cmocka_unit_test(names_of_products)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
