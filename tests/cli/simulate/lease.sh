#!/bin/sh
# A lease changes no run (src/base/trace/lease.h): calls at random get the answers that the simulator gives when it is asked for each.
#   lease.sh BUILD SCRATCH      SEEDS (default 3)
# long: it runs each case with and without a fast path
# needs: random_calls same
. "$(dirname "$0")/../lib.sh"
build=$1

# Where a plan has an event wait for another, threads answer nothing themselves. These two never happen.
printf 'event 4711@1 after 4712@1\n' >plan
for seed in $(seq "${SEEDS:-3}"); do
    expect 0 "$drd" simulate --seed "$seed" -o "own$seed.drd" -- "$build/tests/nodes/random_calls"
    expect 0 "$drd" simulate --seed "$seed" --plan plan -o "asked$seed.drd" -- "$build/tests/nodes/random_calls"
    expect 0 "$build/tests/tools/same" "own$seed.drd" "asked$seed.drd"
done
expect 0 "$drd" replay own1.drd
leave
