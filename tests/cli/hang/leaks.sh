#!/bin/sh
# Go's other ways to fail: leaked goroutines, data races, and deadlocks in a program that was built with -race.
#   leaks.sh BUILD SCRATCH
# long: compiles Go's library with -race
# needs: go
source=$(cd "$(dirname "$0")/deadlocks" && pwd)/leaks_test.go
[ "$(uname -m)" = x86_64 ] && command -v go >/dev/null || exit 77
export GOTOOLCHAIN=local DEBUGINFOD_URLS=
. "$(dirname "$0")/../lib.sh"
mkdir runs

# explain PROGRAM TEST [RUN]
explain() {
    run=runs/${3:-$2}.drd
    expect 1 "$drd" simulate -o "$run" -- "./$1" -test.run "Test$2\$"
    expect 2 "$drd" explain --no-passing "$run"
}

# shows MARK PATTERN: the lines that the source marks follow this text.
shows() {
    for line in $(grep -n "// $1\$" "$source" | cut -d : -f 1); do
        grep -q "$2.* leaks_test.go:$line\$" out || wrong "$1: line $line is not shown"
    done
}

go test -c -o leaks.test "$source"
for test in LateAnswer EarlySignal DroppedNotice NeverStopped; do
    explain leaks.test $test
    grep -q '^FAILED  *some goroutines are still running' out && grep -q '^WAITING .* had not ended' out || wrong "$test: no leak"
    shows $test:shown ' in '
    shows $test:waker '(ended) could have woken it'
done
grep -q '^WAITING  *2 goroutines' out && grep -q 'no goroutine has used the other end' out || wrong "a waiter is taken for a waker"

STACKS=yes explain leaks.test LateAnswer listed
grep -q '^WAITING  *1 goroutine ' out && ! grep -q accepted out || wrong "a goroutine that the report accepts is shown"
expect 1 "$drd" triage --no-source --json runs
[ "$(jq -c '[.groups[].count]' out)" = '[2,1,1,1]' ] || wrong "not one group for each leak"
rm runs/*

go test -race -c -o race.test "$source"
for program in leaks.test race.test; do
    explain $program Locks $program
    grep -q '^DEADLOCK .*2 goroutines .* wait for each other' out || wrong "$program: no deadlock"
    shows Locks:wait ' in '
    shows Locks:took 'holds it'
done

explain race.test Race
grep -q '^ORDER  *data race: read by goroutine [0-9]* in .*show ' out && grep -q ' earlier write by .*add ' out || wrong "no accesses"
shows Race:shown ' in '
SWAPPED=yes explain race.test Race swapped
expect 1 "$drd" triage --no-source --json runs
[ "$(jq -c '[.groups[].count]' out)" = '[2,2]' ] || wrong "a deadlock or a race has two fingerprints"
leave
