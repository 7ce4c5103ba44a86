#!/bin/sh
# drd catch searches each test of a GoogleTest program, also if ctest starts that program.
#   catch_gtest.sh BUILD SCRATCH
# long: it needs a C++ compiler
# needs: cxx gtest
here=$(cd "$(dirname "$0")" && pwd)
. "$here/projects/lib.sh"
project harness
c++ -g -o log_test log_test.cc -lgtest -lgtest_main -pthread

expect 1 "$drd" catch --runs 2 --json -- ./log_test '--gtest_filter=-Worst.*' --gtest_output=xml:report.xml
holds '.runner == "GoogleTest"'
outcomes 'All/Sized.IsSmall/0=passed All/Sized.IsSmall/1=always_fails Log.Append=passed Log.AppendMany=always_fails Log.Sync=skipped'
[ ! -e report.xml ] || wrong "the search wrote the user's report"

expect 1 ./log_test '--gtest_filter=Log.*' --gtest_output=xml:report.xml
expect 1 "$drd" catch --runs 2 --json --failed report.xml -- ./log_test
outcomes 'Log.AppendMany=always_fails'

cat >CTestTestfile.cmake <<END
add_test(log "$PWD/log_test" --gtest_filter=Log.Append*)
add_test(discovered "$PWD/log_test" --gtest_filter=All/Sized.IsSmall/0)
END
expect 1 "$drd" catch --runs 2 --json -- ctest
outcomes 'Log.Append=passed Log.AppendMany=always_fails discovered=passed'
expect 1 "$drd" verify @ --runs 2
has '^FAILS'

expect 139 "$drd" simulate -o crash.drd -- ./log_test
expect 2 "$drd" explain crash.drd
has '^error: Log.AppendMany failed: no leader'
has 'Worst.Crash'
leave
