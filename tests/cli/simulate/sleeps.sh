#!/bin/sh
# A plan's settings: sleeps of goroutines and threads, long delays, the clock's start, file times, seeds and the limit.
#   sleeps.sh BUILD SCRATCH
# long: it makes a run for each of many cases
# needs: gdb go
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
{ command -v go >/dev/null && [ "$(uname -m)" = x86_64 ]; } || exit 77
export DRD_STORE="$scratch/store" DRD_PAGER= DEBUGINFOD_URLS= GOFLAGS= GOTOOLCHAIN=local
cp "$here/sleeps/sleeps_test.go" .
go test -c -vet=off -o t sleeps_test.go

says() {
    grep -q -- "$2" "$1" || wrong "$(cat plan): does not say '$2'"
}

at() {
    echo "sleeps_test.go:$(grep -n "// at: $1\$" sleeps_test.go | cut -d: -f1)"
}

# simulate STATUS PLAN COMMAND...
simulate() {
    wanted=$1
    printf '%b\n' "$2" >plan
    shift 2
    rm -f run.drd
    expect "$wanted" "$drd" simulate --plan plan -o run.drd -- "$@"
}

# ---- A goroutine sleeps at the visits that the plan names, and the others run on.
simulate 0 "sleep $(at round) 2 0.1" ./t -test.run Ticks
says out '^took 100 ms, with \(90\|100\) ticks'
expect 0 "$drd" replay run.drd
simulate 0 "sleep $(at round) 4.. 0.1" ./t -test.run Ticks
says out '^took 200 ms'
simulate 0 "sleep $(at round) every 0.01\nholds short 3\nlines all" ./t -test.run Ticks
says out '^took [5-7]0 ms'
expect 0 "$drd" replay run.drd
simulate 0 "sleep $(at round) 6 0.1" ./t -test.run Ticks
says err 'that visit never came'

export GODEBUG=clobberfree=1
simulate 0 "sleep $(at sum) every 0.005" ./t -test.run Registers
[ "$("$drd" log --all run.drd | grep -c ' sleep for 5')" -eq 24 ] || wrong "not one sleep for each element"
expect 0 "$drd" replay run.drd
unset GODEBUG
if command -v gdb >/dev/null; then
    "$drd" replay run.drd --gdb --gdb-args '-batch -ex "break os.Exit" -ex c' >out 2>err || true
    says out 'Breakpoint 1, os.Exit'
fi

for step in 'sleep sleeps_test.go:1 1 0.1' 'hold 1 sleeps_test.go:1 1 1 1000'; do
    simulate 125 "$step" ./t -test.run Ticks
    says err 'cannot delay a thread at sleeps_test.go:1: no program has code at that line'
done

# ---- The search finds what needs a long delay, or two at once.
for test in Flush EitherCopy; do
    expect 1 "$drd" explore --runs 100 --jobs 1 --until failure -- ./t -test.run $test
    reproduce=$(sed -n 's/^ *REPRODUCE  drd //p' out)
    expect 0 "$drd" replay @
    eval "expect 1 \"\$drd\" $reproduce"
done
# About one seed in 20 makes a recording fail.
expect 1 "$drd" record --chaos --seed 25 --until failure --runs 1000 -- ./t -test.run Flush
expect 0 "$drd" replay @

simulate 0 'holds short 2\nlines all' ./t -test.run Ticks
"$drd" log --all run.drd | grep -m1 'hold for\|a test begins' >out || true
says out 'a test begins'

# ---- A run that never ends is a hang.
expect 1 "$drd" explore --runs 1 --limit 20 -- ./t -test.run Heartbeats
says out '^1 run, 1 failure  (hang 1)'

# ---- Loops that never wait take time. Without the step, each of these runs has millions of events, or hundreds of collections.
for test in PollsClock:600000 PollsFile:600000 Allocates:5000; do
    simulate 0 'loops timed' ./t -test.run "${test%:*}"
    events=$(sed -n 's/.* \([0-9,]*\) events.*/\1/p' err | tr -d ,)
    [ "$events" -le "${test#*:}" ] || wrong "$test: $events events"
done

# ---- A thread sleeps, even if it is the only one.
cat >thread.c <<'END'
#include <stdio.h>
#include <time.h>
int main(void)
{
    struct timespec before, after;
    clock_gettime(CLOCK_MONOTONIC, &before);
    clock_gettime(CLOCK_MONOTONIC, &after);
    printf("%ld s\n", after.tv_sec - before.tv_sec);
}
END
cc -g -o thread thread.c
simulate 0 'sleep thread.c:7 1 7' ./thread
says out '^7 s$'
expect 0 "$drd" replay run.drd

# ---- The other settings.
simulate 0 'clock 0.734' date +%N
says out '^734'
files='a=$(date +%s%N); for n in $(seq 100); do : >tmp/$n; done; echo $((($(date +%s%N) - a) / 3000000))'
simulate 0 '' sh -c "$files"
says out '^0$'
simulate 0 'files 1' sh -c "$files"
says out '^[12]$'

simulate 0 '' od -N8 /dev/urandom
mv out plain
simulate 0 'schedule 5' od -N8 /dev/urandom
cmp -s out plain || wrong "the schedule's seed changes random bytes"
simulate 0 'random 5' od -N8 /dev/urandom
! cmp -s out plain || wrong "the seed of random bytes changes nothing"

for step in 'sleep' 'sleep a.c 1 1' 'sleep a.c:1 0 1' 'sleep a.c:1 3..2 1' 'sleep a.c:1 1' 'lines some' 'loops' 'limit 0' 'delays'; do
    echo "$step" >plan
    refuse 129 'drd: plan: line 1: *' "$drd" simulate --plan plan -- true
done
leave
