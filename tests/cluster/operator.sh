#!/bin/sh
# What an operator does with healthy clusters of ovsdb and dqlite is not accused: workload/*_operator.sh, simulated.
# long: it runs clusters of real servers
# needs: ovsdb ovsdb_client dqlite dqlite_kv
set -eu
. "$(dirname "$0")/lib.sh"
begin
export PORT

for program in ovsdb dqlite; do
    run=$dir/$program.drd status=0
    "$drd" simulate --seed 1 --limit 200 --no-rows -o "$run" -- sh "$cluster/workload/${program}_operator.sh" "$build" \
        >"$dir/scene.out" 2>&1 || status=$?
    [ $status -ne 77 ] || skip "$program is not installed"
    [ $status -eq 0 ] || fail "$program: the scene exited with status $status"

    # libraft 0.15 does commit entries of earlier terms by counting replicas (tests/bench/true_breaks).
    "$drd" explain --json --no-source --no-passing "$run" | jq -e --arg program $program '.verdict.status == "none" and
        ([.cause, .rule_breaks[] | select(.class) | select($program != "dqlite" or .class != "T07")] == [])' >/dev/null ||
        fail "$program: $("$drd" explain --no-source --no-passing "$run")"
done
