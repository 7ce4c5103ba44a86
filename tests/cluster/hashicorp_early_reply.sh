#!/bin/sh
# hashicorp/raft confirms a read with a reply that is older than the read. The place is where the leader took the read,
# and not where the client's goroutine waited for the result.
# long: it runs a cluster of real servers
# needs: etcd etcd_go go hashicorp
set -eu
. "$(dirname "$0")/lib.sh"
sources=$cluster/..
. "$cluster/workload/scenes.sh"
begin
scenes_build hashicorp || { [ $? -eq 77 ] && skip "Go or hashicorp/raft is not installed"; fail "cannot build the scenes"; }
scene_simulate early-reply "$dir/run.drd" --seed 1 >"$dir/scene.out" 2>&1 || fail "the scene did not end well"
"$drd" explain --json --no-passing "$dir/run.drd" >"$dir/run.json" || fail "a harmless early reply fails the run"
jq -e '.cause | .class == "T21" and (.text | endswith("before the read arrived")) and
    (.frames[0].function | endswith(".verifyLeader"))' "$dir/run.json" >/dev/null ||
    fail "$("$drd" explain --no-passing "$dir/run.drd")"
