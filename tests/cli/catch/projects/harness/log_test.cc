#include <gtest/gtest.h>

TEST(Log, Append) {}
TEST(Log, AppendMany) { ASSERT_TRUE(false) << "no leader"; }
TEST(Log, Sync) { GTEST_SKIP() << "no disk"; }

struct Sized : testing::TestWithParam<int> {};
TEST_P(Sized, IsSmall) { EXPECT_LT(GetParam(), 5); }
INSTANTIATE_TEST_SUITE_P(All, Sized, testing::Values(3, 5));

TEST(Worst, Crash) { *static_cast<volatile int *>(nullptr) = 1; }
