#!/bin/sh
# The history of a healthy etcd is checked and found linearizable: transactions, leases, range deletes and timeouts.
# long: builds etcd's client
set -eu
. "$(dirname "$0")/lib.sh"
sources=$cluster/..
. "$cluster/workload/scenes.sh"
begin
scenes_judge etcd all-operations
jq -e '.checked | .client_operations > 200 and .unanswered_writes > 0 and .keys == 7 and .unknown_keys == 0' \
    "$dir/all-operations.json" >/dev/null || fail "not all was checked: $(jq -c .checked "$dir/all-operations.json")"
