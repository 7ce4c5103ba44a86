#!/bin/sh
# The list of changed code with GoogleTest: a fixture's set-up counts, and its tear-down and other tests do not.
# needs: cxx git gtest
# long: it compiles a program with GoogleTest
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/diff_changes.inc"

enter_project
git init -q .
cat >log.hpp <<'END'
namespace raft {
struct Log {
    volatile int match, spare;
    Log() : match{0}, spare{0}
    {
        spare = 10;
    }
    void earlier() { spare = 20; }
    void stop() { spare = 30; }
    template <class Index> void acknowledge(Index stored)
    {
        [&] {
            match = stored;
        }();
    }
};
}
END
cat >test.cpp <<'END'
#include "log.hpp"
#include <gtest/gtest.h>
struct Fixture : testing::Test {
    raft::Log log;
    void TearDown() override { log.stop(); }
};
TEST_F(Fixture, Earlier) { log.acknowledge(1), log.earlier(); }
TEST_F(Fixture, Failing)
{
    log.acknowledge(2);
    ASSERT_EQ(log.match, 2);
}
END
good=$(commit .)
sed -i 's/\(spare = .\)0/\11/; s/= stored/= stored + 1/' log.hpp
commit . >/dev/null

c++ -g -O1 -o test test.cpp -lgtest_main -lgtest -pthread
expect 1 "$drd" record -o fail.drd -- ./test
lists 'raft::Log::acknowledge raft::Log::Log' "$good" fail.drd
json '.test == "Fixture.Failing"'
leave
