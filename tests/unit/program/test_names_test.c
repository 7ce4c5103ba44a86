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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(names_of_tests), cmocka_unit_test(names_of_products)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
