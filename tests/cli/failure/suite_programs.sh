#!/bin/sh
# Each test of a test program has its own clusters and its own result, also below ctest and automake's driver.
sources=$(cd "$(dirname "$0")/../../nodes/probed/suite" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
cc -g -o tests "$sources/tests.c" -lcmocka
cp "$sources/drd.probes" .

# explains EXIT STATUS FILTER COMMAND...: the command exits with EXIT, and drd explain with STATUS.
explains() {
    ending=$1 answer=$2 filter=$3
    shift 3
    rm -f run.drd
    expect "$ending" "$drd" simulate --seed 1 -o run.drd -- "$@"
    expect "$answer" "$drd" explain --json --no-source --no-passing run.drd
    jq -e "def rows: [.tests[] | \"\(.name) \(.result) \(.nodes) \(.compared)\"]; $filter" out >/dev/null ||
        wrong "$*: wanted $filter"
}

explains 0 0 'rows == ["three passed 3 2", "five passed 5 4", "plain passed 0 0", "skips skipped 0 0"]' \
    ./tests cmocka three five plain skips
expect 0 "$drd" explain run.drd
says '3 passed, 1 skipped; 2 with logs compared, 1 not read'
has 'five +passed +5 nodes, 4 commits compared'
has 'plain +passed +not read: DRD saw no node'
explains 0 0 'rows == ["raft/three passed 3 2", "raft/sized nodes=5, log=0 passed 5 4"]' ./tests munit three five
explains 0 0 '[.tests[].read] == ["logs", "no_node"]' ./tests munit three plain
explains 0 0 'rows == ["three test passed 3 2", "five test passed 5 4"]' ./tests nuraft three five
explains 0 0 '(.tests | length) == 2' sh -c './tests cmocka three five 2>&1 | tee log | sed "s/^/> /"; cat log'
explains 0 0 '.tests == null' sh -c 'echo "PASS: one"; ./tests none three; echo "PASS: two"; echo "[ PASS ] three"'

for harness in cmocka munit nuraft; do
    # The violation is in a test that passed, so the screen is about the test that failed.
    explains 1 1 '(.diagnostic.title | test("violated|command") | not) or .diagnostic.class == null' \
        ./tests $harness unnoticed fails
    jq -e '[.tests[].violation.index] == [1, null]' out >/dev/null || wrong "$harness: the test of the violation"
    expect 1 "$drd" explain --no-passing run.drd
    sed '/^[A-Z]\{4,\} /,$d' out >screen
    grep -q 'fails' screen && grep -q 'violated at index 1 in .*unnoticed' screen || wrong "$harness: the failed test is not the subject"

    explains 1 1 '[.tests[].result] == ["passed", "failed"]' ./tests $harness unnoticed diverges
    expect 1 "$drd" explain --no-passing run.drd
    sed '/^[A-Z]\{4,\} /,$d' out >screen
    grep -q 'diverges' screen && ! grep -q 'test is.*unnoticed' screen || wrong "$harness: not the failed test's violation"

    # Among failed tests, the first with a violation is the subject.
    explains 1 1 '.diagnostic.title | test("violated|index")' ./tests $harness unnoticed fails diverges
    jq -e '.diagnostic.notes | any(.text | test("as a result, .*diverges"))' out >/dev/null ||
        wrong "$harness: the violation has the wrong test"
done
# munit's abort is the failed check, and no second failure.
expect 1 "$drd" simulate -o aborted.drd -- ./tests munit three fails
expect 1 "$drd" triage aborted.drd
says '1 run, 1 failure'
# Without --abort-on-failure, NuRaft's harness exits with 0 after a failed test.
expect 1 "$drd" record --keep failure -o kept.drd -- sh -c './tests nuraft three fails; true'
expect 0 "$drd" record -o plain.drd -- sh -c './tests nuraft three fails; true'
expect 0 script -qec "$drd explain plain.drd" /dev/null
says 'not all of its tests passed'

explains 0 1 '.outcome == "failed"' ./tests cmocka three unnoticed
expect 1 "$drd" explain run.drd
says 'The test is "unnoticed", which passed'

cat >CTestTestfile.cmake <<'END'
add_test(inner ./tests cmocka three five)
add_test(silent ./tests none three)
add_test("silent too" ./tests none fails)
END
explains 8 0 '([.tests[] | [.name, .inside, .result, .nodes]] | sort) == [["five", "inner", "passed", 5],
    ["silent", null, "passed", 3], ["silent too", null, "failed", 3], ["three", "inner", "passed", 3]]' ctest -V -j 3

# automake's driver gets the test's name as an option, and prints its result.
cat >test-driver <<'END'
name=$2
shift 2
if "$@" >"$name.log" 2>&1; then echo "PASS: $name"; else echo "FAIL: $name"; fi
END
explains 0 0 'rows == ["first passed 3 2", "raft/sized nodes=5, log=0 passed 5 4"]' sh -c \
    'sh test-driver --test-name first ./tests none three; sh test-driver --test-name second ./tests munit five; cat *.log'

# The same with printed state. Without a runner, the next cluster has more nodes, and they start first.
rm drd.probes
export PRINTS=1
explains 0 0 'rows == ["three passed 3 2", "five passed 5 4", "three2 passed 3 2"]' ./tests cmocka three five three2
explains 0 0 '[.clusters[].nodes | length] == [3, 5]' ./tests none three five
leave
