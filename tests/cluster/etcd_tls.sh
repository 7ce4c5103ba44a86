#!/bin/sh
# etcd with TLS between its members and to clients, under faults: its messages and client operations are checked.
# long: simulates a cluster, and replays its members
# needs: etcd
set -eu
. "$(dirname "$0")/lib.sh"
[ "$(uname -m)" = x86_64 ] || skip "TLS is decrypted only on x86-64"
begin
# One put can wait out the whole time for a leader. Each put that succeeds takes at least four messages.
export SECONDS_LONG=3 PUTS=26 PORT TLS=yes
printf '%s\n' "from 1500ms" "until 2500ms" "every 500ms" >"$dir/model"
run=$dir/etcd.drd
"$drd" simulate --seed 3 --model "$dir/model" -o "$run" -- sh "$cluster/workload/explore_etcd.sh" >"$run.said" 2>&1 || true
if grep 'skipped:' "$run.said"; then exit 77; fi

"$drd" explain --json --no-passing "$run" >"$dir/verdict.out" || true
jq -e '.verdict.status == "none" and .not_seen == [] and .checked.messages > 100 and .checked.client_operations > 0' \
    "$dir/verdict.out" >/dev/null || fail "the verdict is not complete"
"$drd" explain --json --no-passing --no-probes "$run" >"$dir/verdict.out" || true
jq -e '.checked.messages == 0' "$dir/verdict.out" >/dev/null || fail "the messages were not encrypted"
