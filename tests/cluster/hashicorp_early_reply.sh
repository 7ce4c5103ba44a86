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
cp "$dir/run.drd" "$dir/unexplained.drd"
"$drd" explain --json --no-passing "$dir/run.drd" >"$dir/run.json" || fail "a harmless early reply fails the run"
jq -e '.cause | .class == "T21" and (.text | endswith("before the read arrived")) and
    (.frames[0].function | endswith(".verifyLeader"))' "$dir/run.json" >/dev/null ||
    fail "$("$drd" explain --no-passing "$dir/run.drd")"

# Only probes show the reads, and triage must not wait for explain to have made them.
"$drd" triage --no-cache --json "$dir/unexplained.drd" >"$dir/triage.json" || fail "a harmless early reply fails triage"
jq -e --slurpfile explained "$dir/run.json" '.groups[0].fingerprint.value | endswith($explained[0].fingerprint.value)' \
    "$dir/triage.json" >/dev/null || fail "triage does not find what explain finds: $(cat "$dir/triage.json")"
