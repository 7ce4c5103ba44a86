#!/bin/sh
# drd catch --failed looks for the failure of the report, and presents no other failure as that one.
#   catch_reported.sh BUILD SCRATCH
# long: it builds Go tests, and searches them several times
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
. "$here/projects/lib.sh"
export GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0
unset GOMAXPROCS
project reported

place() { echo "votes_test.go:$(grep -n "// the $1\$" votes_test.go | cut -d: -f1)"; }
report() { printf -- '--- FAIL: %s (0.02s)\n    %s: %s\n' "$1" "$(place "$2")" "$3" >report.txt; }

# Two checks have one message. Only the line tells which of them CI saw.
report TestCount 'second check' 'counted 0 votes'
expect 1 "$drd" catch -j 1 --runs 32 --failed report.txt --markdown page.md --json -- go test
holds ".tests[0].reported | .state == \"matched\" and .place == \"$(place 'second check')\" and .stress.runs > 0"
holds '[.findings[].reported] | .[0] == "same" and .[-1] == "other"'
holds "[.failures[] | select(.reported == \"same\") | .place] | unique == [\"$(place 'second check')\"]"
holds "[.failures[] | select(.reported == \"other\") | .place] | unique == [\"$(place 'first check')\"]"
holds ".failures[0].explanation | contains(\"$(place delay)\")"
has ' MATCHED  *TestCount failed as it did in CI' page.md
has ' FAILED  *TestCount, as in CI' page.md
has ' OTHER  *TestCount, not as in CI' page.md

report TestCount 'safe check' 'a vote was counted twice'
expect 1 "$drd" catch -j 1 --runs 20 --failed report.txt -- go test
has '^UNMATCHED  *TestCount did not fail as it did in CI'
has "not as in CI: $(place 'first check') "
has "not as in CI: $(place 'second check') "
! grep -q '^FAILED\|^MATCHED\|^PATCH' out || wrong "another failure passes for CI's"

# A hang is known by the line at which the test waits.
{
    printf 'panic: test timed out after 10m0s\n\trunning tests:\n\t\tTestSignal (10m0s)\n\n'
    printf 'goroutine 22 [chan receive, 9 minutes]:\nexample.com/votes.TestSignal(0xc000102000?)\n\t/ci/%s +0x9f\n' "$(place wait)"
    printf 'testing.tRunner(0xc000102000, 0x5e2c30)\n\t/go/src/testing/testing.go:2036 +0xea\n'
    printf 'FAIL\texample.com/votes\t600.007s\n'
} >report.txt
expect 1 "$drd" catch -j 1 --runs 64 --failed report.txt --json -- go test
holds ".failures[0] | .reported == \"same\" and .shrunk and (.explanation | contains(\"$(place wait)\"))"

# A failure under stress is a finding only if it is CI's.
report TestCrowded 'crowded check' 'the queue of 10.1.2.3:4001 is full'
expect 1 "$drd" catch --runs 32 --failed report.txt --json -- go test
holds '.tests[0].reported | .state == "matched" and (.stress | .runs == 32 and .passed == 16 and .matched == 16)'
holds '.findings[0].text == "as in CI: fails in 16 of 32 runs under stress, without DRD"'
report TestCrowded 'disk check' 'the disk is full'
expect 0 "$drd" catch --runs 32 --failed report.txt -- go test
has '0 of 32 runs failed as in CI, and 16'
has "^  *- $(place 'crowded check'): the queue of"
[ -z "$(find "$TMPDIR" -name mark)" ] || wrong "the copies left their files"
leave
