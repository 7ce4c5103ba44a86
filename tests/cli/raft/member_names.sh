#!/bin/sh
# A healthy cluster of hashicorp/raft breaks no rule, however its configuration writes the addresses.
# long: it simulates five clusters of a Go server
# needs: hashicorp go_hashicorp_named
server=$1/tests/nodes/hashicorp_named
[ -x "$server" ] || exit 77
. "$(dirname "$0")/../lib.sh"

# cluster LISTENS MEMBER HOW...: a process for each server and each HOW.
cluster() {
    scene=$*
    rm -f run.drd
    # shellcheck disable=SC2016
    expect 0 "$drd" simulate --seed 1 -o run.drd -- sh -c 'listens=$1 member=$2
        shift 2
        for how; do for n in 1 2 3; do DRD_NODE=$how$n "$0" $n "$listens" "$member" "$how" & done; done
        sleep 4' "$server" "$@"
    expect 0 "$drd" blame run.drd 5
    mv out blame
    "$drd" explain --json --no-source run.drd >out 2>err || true
    jq -e '.cause.class == null and .rule_breaks == []' out >/dev/null || wrong "$scene: $(jq .cause.text out)"
}

is_matched() {
    jq -e '.verdict.status == "none"' out >/dev/null || wrong "$scene: $(jq -c .not_seen out)"
    grep -q 'majority [23] of 3' blame || wrong "$scene: no majority was counted"
}

cluster 127.0.0.1:700%d localhost:700%d grows-bolt
is_matched
cluster 127.0.0.1:700%d localhost:700%d bolt
is_matched
cluster 127.0.0.1:700%d localhost:700%d grows-alone-bolt
is_matched
cluster 127.0.0.1:700%d :700%d grows
is_matched

# Old versions send no ids, so nothing may tell who is behind a proxy.
cluster 127.0.0.1:700%d 127.0.0.1:800%d bolt proxy
grep -q 'majorities: DRD could not tell which node' out || is_matched
jq -e '[.clusters[].nodes | length] == [3]' out >/dev/null || wrong "$scene: a proxy counts as a node"
! grep -q 'NO majority' blame || wrong "$scene: blame misses a majority"
leave
