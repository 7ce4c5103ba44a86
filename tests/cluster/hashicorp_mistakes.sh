#!/bin/sh
# What drd explain says of programs that use hashicorp/raft wrongly: a store, a transport or a state machine of their own with a mistake.
#   hashicorp_mistakes.sh BUILD SCRATCH     CLASSES="T05 T09": these
# long: a cluster for each of seven mistakes
# needs: hashicorp go_hashicorp_kv
set -eu
. "$(dirname "$0")/lib.sh"
[ -x "$nodes/hashicorp_kv" ] || skip "no hashicorp_kv in $nodes"
begin
for class in ${CLASSES:-T04 T05 T09 T14 T15 T16 T24}; do
    run=$dir/$class.drd
    record "$run" env MISTAKE="$class" sh "$cluster/workload/hashicorp_mistake.sh"
    [ "$recorded" -eq 0 ] || { cat "$run.said" >&2; fail "$class ended with status $recorded"; }
    explain "$run" 1 --no-source
    grep -m 1 "^CAUSE.*\[$class," "$run.explained" || { cat "$run.explained" >&2; fail "$class is not the cause"; }
    rm "$run"*
done
