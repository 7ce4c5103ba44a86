#!/bin/sh
# Correct use of etcd and of its Raft library is not accused: the scenes of tests/nodes/scenes/etcd_*scenes.go.
# long: builds etcd's client and plays thirteen scenes
# needs: etcd etcd_go go hashicorp
set -eu
. "$(dirname "$0")/lib.sh"
sources=$cluster/..
. "$cluster/workload/scenes.sh"
begin
scenes_judge etcd force-new-cluster grow learner maintenance pre-vote refused-change rejoin loss-by-force \
    library-async library-joint library-late-apply library-segments all-operations

# The whole history was checked: transactions, leases, range deletes and timeouts.
jq -e '.checked | .client_operations > 200 and .unanswered_writes > 0 and .keys == 7 and .unknown_keys == 0' \
    "$dir/all-operations.json" >/dev/null || fail "not all was checked: $(jq -c .checked "$dir/all-operations.json")"
