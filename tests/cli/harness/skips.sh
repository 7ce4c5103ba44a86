#!/bin/sh
# tests/tools/skips.sh on the output of the real ctest: a skip passes only if the list gives a reason for it.
#   skips.sh BUILD SCRATCH
check=$(cd "$(dirname "$0")/../../tools" && pwd)/skips.sh
. "$(dirname "$0")/../lib.sh"

cat >CTestTestfile.cmake <<'END'
add_test(a/passes true)
add_test(a/skips sh -c "exit 77")
set_tests_properties(a/skips PROPERTIES SKIP_RETURN_CODE 77 LABELS a)
END
ctest >log

echo 'a/skips it needs root' >list
expect 0 sh "$check" list log
for line in 'a/skips' 'a/passes another test' '# a/skips in a comment'; do
    echo "$line" >list
    expect 1 sh "$check" list log
    grep -q '^FAILED: a/skips was skipped' out || wrong "$line: the test is not named"
done
leave
