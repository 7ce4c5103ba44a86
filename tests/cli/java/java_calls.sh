#!/bin/sh
# The shim's side of sleeps at Java lines, without a JDK: the plan reaches the program, it sleeps, and the run replays.
#   java_calls.sh BUILD SCRATCH
# needs: java_calls
program=$(cd "$1" && pwd)/tests/nodes/java_calls
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store" DRD_PAGER= DEBUGINFOD_URLS=

says() {
    grep -q -- "$2" "$1" || wrong "does not say '$2'"
}

# A replay compares the output, which has the answers and the real clock.
replays() {
    expect 0 "$drd" replay run.drd
}

simulate() {
    printf '%b\n' "$1" >plan
    rm -f run.drd
    expect 0 "$drd" simulate --seed 5 --plan plan -o run.drd -- "$program" 9
}

expect 0 "$program"
says out '^no DRD'
expect 0 "$drd" record -o run.drd -- "$program"
says out '^flags 0 delays 0 seed 0 steps 0'
replays

simulate 'random 77\ndelays 3\nlonger Foo.java:1 1 0.1\nsleep Foo.java:12+2 2.. 0.01'
says out '^flags 3 delays 3 seed 77 steps 1'
[ "$(grep -c 'others ran' out)" -eq 2 ] || wrong "not two sleeps"
replays
expect 0 "$drd" log --all run.drd
[ "$(grep -c 'sleep for 10.* at .*Foo.java:12+2' out)" -eq 2 ] || wrong "the log lacks the sleeps"

simulate 'sleep Foo.java:12+2 4 0.01\nsleep Bar.java:3 every 0.01'
says out '^flags 1 delays 0 seed 5 steps 2'
says err 'Foo.java:12+2.*that visit never came'
says err 'Bar.java:3.*no loaded class has that line'

for place in Foo.java:12+ Foo.java:+2 foo.go:12+2; do
    echo "sleep $place 1 0.1" >plan
    refuse 129 "*$place*" "$drd" simulate --plan plan -o new.drd -- "$program"
done
leave
