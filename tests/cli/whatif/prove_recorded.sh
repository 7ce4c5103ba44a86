#!/bin/sh
# drd explain --prove of a recorded run: it is gone on from in the simulated world.
#   prove_recorded.sh BUILD SCRATCH
# long: dozens of worlds for each proof
# needs: kv_client raftkv
here=$(cd "$(dirname "$0")" && pwd)
build=$(cd "$1" && pwd)
. "$here/../lib.sh"
[ -x "$build/tests/nodes/raftkv" ] || { echo "raftkv is not built"; exit 1; }
scene=$here/../../cluster/raftkv/T07a.sh

# Status 2 means that a busy machine disturbed the scene's setup. Only that is repeated, never the proof.
export WITHIN=20000
for try in 1 2 3; do
    recorded=0
    "$drd" record -o real.drd -- sh "$scene" "$build" >out 2>err </dev/null || recorded=$?
    [ "$recorded" -eq 2 ] || break
done
[ "$recorded" -eq 1 ] || wrong "the scene ended with status $recorded after $try tries"

expect 1 "$drd" explain --prove --times 1 --no-source --no-pager real.drd
grep -q '^CAUSE *proved: n1, leader of term [0-9]*, committed index 3 of term 2 by counting replicas' out &&
    grep -q '^RERUNS .*: gone in 1 of 1 runs; without that change it occurs in 1 of 1$' out &&
    grep -q '^ *drd whatif real.drd --[a-z]* .*@.* --seeds 1$' out || wrong "not proved: $(cat out)"
grep -q '^RERUNS  *share of runs ' out && grep -q '#  2 of 2$' out || wrong "no curve: $(cat out)"
! grep -q 'another seed' out || wrong "a recording cannot begin otherwise: $(cat out)"
"$drd" explain --no-source --no-pager real.drd | grep -q '^CAUSE *proved: n1' || wrong "it is not kept"
leave
