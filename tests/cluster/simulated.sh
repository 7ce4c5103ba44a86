#!/bin/sh
# Programs that none of us wrote, simulated with faults: the same seed twice gives the same streams, byte for byte, and the run replays.
#   PROGRAMS (etcd libraft ovsdb pysyncobj)
# long: four programs, each simulated twice and replayed
# needs: etcd libraft ovsdb pysyncobj kv_probe libraft_kv ovsdb_client same
set -eu
. "$(dirname "$0")/lib.sh"
begin
export SECONDS_LONG=3 PORT # as short as a few faults need
printf '%s\n' "from 500ms" "until 2s" "every 500ms" >"$dir/model"

# simulated PROGRAM RUN: its status is not looked at, as a node may not have survived.
simulated() {
    "$drd" simulate --seed 3 --model "$dir/model" -o "$2" -- sh "$cluster/workload/explore_$1.sh" >"$2.said" 2>&1 || true
    [ -f "$2" ] || { cat "$2.said" >&2; fail "$1: no run was made"; }
}

for program in ${PROGRAMS:-etcd libraft ovsdb pysyncobj}; do
    run=$dir/$program.drd
    simulated "$program" "$run"
    if grep 'skipped:' "$run.said"; then continue; fi
    tail -n 1 "$run.said"
    simulated "$program" "$dir/again.drd"
    "$build/tests/tools/same" "$run" "$dir/again.drd" || fail "$program: another run of the same seed differs"
    replay "$run"
    tail -n 1 "$run.replayed"
    rm "$dir/again.drd"
done
