#!/bin/sh
# In the simulator, a thread that waits without a system call lets the others run. The run repeats, and a replay
# makes as many rounds.
#   spin_waits.sh BUILD SCRATCH
# long: two of the loops are recognized only after seconds
# needs: go spin_waits trace
nodes=$(cd "$(dirname "$0")/../../nodes" && pwd)
spins=$(cd "$1" && pwd)/tests/nodes/spin_waits
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77

for way in plain lock twice clock count signal drain add branch; do
    expect 0 "$drd" simulate --patience 1 -o "$way.drd" -- "$spins" "$way"
    mv out first
    expect 0 "$drd" replay "$way.drd"
    has 'identical to the end'
    [ "$way" != branch ] || continue # Its branch depends on how often it has looped.
    expect 0 "$drd" simulate --patience 1 -o again.drd -- "$spins" "$way"
    cmp -s first out || wrong "$way: the same seed gives another time"
done

# The tracer stops in the same rounds, or the process would print another count.
for way in lock drain count; do
    expect 0 timeout 300 "$1/tests/tools/trace" events "$way.drd" 'spin_waits#1@1'
    has ' events$'
done

if command -v go >/dev/null; then
    GOFLAGS= GOTOOLCHAIN=local go build -o processors "$nodes/processors.go"
    expect 0 "$drd" simulate -o go.drd -- ./processors
    expect 0 "$drd" replay go.drd

    # A search lets a select sleep if it spins, and not if its loop works.
    export DRD_STORE="$scratch/store"
    GOFLAGS='' GOTOOLCHAIN=local go build -o select_spin "$nodes/select_spin.go"
    place=select_spin.go:$(grep -n SPINS "$nodes/select_spin.go" | cut -d : -f 1)
    expect 1 "$drd" explore -j 1 --runs 1 -- ./select_spin spins
    grep -q "^A goroutine spins at $place," out || wrong "the loop is not named"
    expect 1 "$drd" verify -j 1 --json @
    jq -e '.cases[0].failure.same' out >/dev/null || wrong "verify does not repeat the failure"
    expect 0 "$drd" simulate --end-if-crawling -o works.drd -- ./select_spin
fi
leave
