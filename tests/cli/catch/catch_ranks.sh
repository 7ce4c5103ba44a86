#!/bin/sh
# drd catch gives each test a row, ranks what it finds, and counts a missed deadline only on request.
#   catch_ranks.sh BUILD SCRATCH
# long: it builds Go tests, and searches them several times
# needs: go xmllint
here=$(cd "$(dirname "$0")" && pwd)
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
. "$here/projects/lib.sh"
export GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0
project ranks

# The crash needs as long a pause as the missed deadline, and still comes first.
expect 1 "$drd" catch -j 1 --runs 60 --junit catch.xml -- go test -run 'Deadline|Nap|Crash|Broker|Steady'
sed -n '/^rank  test/,$p' out >table
[ "$(awk '/^[1-4]/ { printf "%s %s,", $1, $2 }' table)" = '1 TestCrash,3 TestNap,4 TestDeadline,' ] || wrong "the ranks"
has "crash at queue.go:$(grep -n CRASH queue.go | cut -d: -f1) .* [0-9a-f]\{7\}$" table
[ "$(wc -L <table)" -le 80 ] || wrong "the table is too wide for a log"
has 'TestNap  *fails after a pause of [0-9.]* ms at queue_test.go' table
has 'TestDeadline  *fails after a long pause of' table
[ "$(grep -c '^error' out)" = 2 ] || wrong "not two screens"
! grep -q '^FAILED  *TestDeadline' out || wrong "a note is called a failure"
has '^ALSO SEEN  *TestDeadline: queue_test.go:[0-9]*: the queue stayed empty'
has '^SKIPPED  *TestBroker: .*BROKER is not set'
has '^PASSED  *TestSteady in 60 runs, and 10 without DRD$'
has '^drd: looking for the cause in TestNap, for up to' err
[ "$(xmllint --xpath 'concat(count(//failure), " ", //testcase[skipped]/@name, " ", //testcase[system-err]/@name)' catch.xml)" = \
    '2 TestBroker TestDeadline' ] || wrong "catch.xml: $(cat catch.xml)"
for run in @ "$(awk 'NR == 2 { print $NF }' table)" "catch-$(sed -n '/^FAILED  *TestCrash/,/^KEPT/s/.*fingerprint 4:\([^;]*\);.*/\1/p' out)"; do
    expect 1 "$drd" explain --exit-code "$run"
    has 'index out of range'
done

expect 0 "$drd" catch -j 1 --runs 20 --json -- go test -run Deadline
holds '.new == 0 and ([.findings[] | [.rank, .reason, .counts]] == [[4, "long_pause", false]]) and .failures[0].rank == 4'
# On a narrow terminal, the table wraps its findings.
expect 1 script -qec "stty cols 66; '$drd' catch -j 1 --runs 20 --strict -- go test -run Deadline 2>/dev/null" /dev/null
has 'FAILED.* TestDeadline'
tr -d '\r' <out | sed -n '/^rank  test/,$p' >table
has '^4  *TestDeadline  fails after a long pause.* [0-9a-f]*$' table
[ "$(wc -L <table)" -le 66 ] || wrong "the table is too wide"

# The simulator is not to blame for a lost wake-up, although no other run shows it.
expect 1 "$drd" catch --runs 1 --json -- go test -run Lost -timeout 20s
holds '.findings[0].rank == 3 and (.tests[0] | .simulated.passed == 0 and .native.passed > 0)'

# A hang keeps its limit when it is shrunk, however early it falls silent.
expect 1 "$drd" catch -j 1 --runs 30 -- go test -run Silent
has 'did not finish'
has '^3  *TestSilent  *fails after a pause of'

# A failure that only native runs show has a rate, and a fingerprint, but no run.
expect 1 "$drd" catch --runs 1 -- go test -run Outside
has '^2  *TestOutside  *fails in [67] of 10 native runs, without DRD'
has 'queue_test.go:[0-9]*: the broker is away'
rm "$TMPDIR/outside.count"
: >known.txt
expect 1 "$drd" catch --runs 1 --known known.txt --json -- go test -run Outside
holds '.findings[0] | .rank == 2 and .run == null and .counts'
rm "$TMPDIR/outside.count"
jq -r '.findings[0].known_lines[]' out >known.txt
expect 0 "$drd" catch --runs 1 --known known.txt --json -- go test -run Outside
outcomes TestOutside=known
rm "$TMPDIR/outside.count"

# Simulated runs do not see what the real ones write meanwhile.
if [ "$(stat -c %W .)" != 0 ]; then
    expect 0 "$drd" catch -j 1 --runs 40 --json -- go test -run Litter
    holds '.tests[0] | .outcome == "passed" and .simulated.passed == 30 and .native.passed == 10'
fi

# A skipped test did not pass, and a failed test that the command does not select is named.
printf -- '--- FAIL: %s (0.00s)\n' TestBroker TestGone >report.txt
printf 'FAIL\nFAIL\texample.com/queue\t0.01s\n' >>report.txt
expect 125 "$drd" catch --failed report.txt --json -- go test
outcomes 'TestBroker=skipped TestGone=not_checked'
leave
