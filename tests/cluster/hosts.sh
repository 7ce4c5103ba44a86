#!/bin/sh
# Figure 8 and a stuck cluster, with each node in its own network, PID and time namespace under its own recorder. After
# `drd merge`, explain says what it says of a single recording.
# long: two scenes, each recorded twice
#
# The namespaces are connected only to each other, inside an outer one without any other network. Servers listen on
# 127.0.0.1, and ports are forwarded as for containers. s2 is also behind a translation that changes its source ports.
# needs: libraft network kv_client libraft_kv
set -eu
if [ -z "${INSIDE:-}" ]; then
    outer="unshare --net --mount --pid --fork --mount-proc"
    $outer unshare --time --fork nft 'add table ip t; add chain ip t c {type nat hook output priority 0;}' 2>/dev/null || exit 77
    INSIDE=1 exec $outer sh "$0" "$@"
fi
export PORT=10000
. "$(dirname "$0")/lib.sh"
[ -x "$nodes/libraft_kv" ] || skip "no libraft server in $nodes"
begin

# forwarding OWN FLAGS: connections to the ports of the other nodes leave the namespace.
forwarding() {
    echo 'table ip nat { chain out { type nat hook output priority -100;'
    for other in 0 1 2; do
        [ "$other" = "$1" ] || echo "tcp dport { $((PORT + 1 + other)), $((PORT + 5 + other)) } dnat to 10.9.$other.2"
    done
    echo '}'
    echo "chain source { type nat hook postrouting priority 100; ip saddr 127.0.0.1 oifname != lo masquerade $2; }"
    [ "$1" = outer ] || echo 'chain in { type nat hook prerouting priority -100; iifname eth0 dnat to 127.0.0.1; }'
    echo '}'
}

network_make() {
    mount -t tmpfs none /run
    ip link set lo up
    echo 1 >/proc/sys/net/ipv4/ip_forward
    echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet
    for i in 0 1 2; do
        ip netns add s$i
        ip link add to$i type veth peer name eth0 netns s$i
        ip address add 10.9.$i.1/24 dev to$i
        ip link set to$i up
        forwarding $i "$([ $i != 2 ] || echo fully-random)" | ip netns exec s$i sh -ec "
            ip link set lo up; ip address add 10.9.$i.2/24 dev eth0; ip link set eth0 up; ip route add default via 10.9.$i.1
            echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet; nft -f -"
    done
    nft -f - <<END
table ip router {
    set cut { type ipv4_addr . ipv4_addr; }
    chain forward { type filter hook forward priority 0; ip saddr . ip daddr @cut ip protocol tcp reject with tcp reset; }
}
END
    forwarding outer '' | nft -f -
}

# both NAME SCRIPT: records the script once as a whole, and once host by host. Leaves NAME.drd and NAME.merged.drd.
both() {
    unshare --net sh -c 'ip link set lo up && exec "$@"' - "$drd" record -o "$dir/$1.drd" -- sh "$2" >"$dir/$1.out" 2>&1 &
    export RUNS="$dir/$1"
    mkdir "$RUNS"
    nft flush set ip router cut
    status=0
    DRD=$cluster/workload/host.sh NODE_WRAP="$cluster/workload/host.sh run" TEST_WRAP="$drd record -o $RUNS/test.drd --" \
        sh "$2" >"$dir/$1.hosts.out" 2>&1 || status=$?
    wait $! || true
    [ $status -ne 77 ] || return 1
    [ $status -eq 1 ] || fail "$1 on several hosts ended with status $status"
    "$drd" merge --json -o "$dir/$1.merged.drd" "$RUNS"/*.drd >"$dir/$1.json" || fail "$1 is not merged"

    # The time namespaces are 1,000 s apart, and the time of day is the same in all.
    jq -e '.translated > 0 and .ambiguous == 0 and ([.hosts[:3] | to_entries[] | .key as $i | .value | .error_ns as $e |
        .name == "host-s\($i)" and (.monotonic_offset_ns - $i * 1e12 | fabs) <= $e + 1e4 and $e < 1e8] | all)' \
        "$dir/$1.json" >/dev/null || fail "$1: $(cat "$dir/$1.json")"
    replay "$dir/$1.merged.drd"
}

# agree NAME FILTER EXPECTED: the filter gives this for both runs, and their fingerprints are equal.
agree() {
    for run in "$dir/$1.drd" "$dir/$1.merged.drd"; do
        "$drd" explain --json --no-source --no-passing "$run" >"$run.json" || true
        [ "$(jq -c "$2" "$run.json")" = "$3" ] || fail "$run: $(jq -c "$2" "$run.json") instead of $3"
    done
    [ "$(jq .fingerprint.value "$dir/$1.drd.json")" = "$(jq .fingerprint.value "$dir/$1.merged.drd.json")" ] ||
        fail "$1: the fingerprints differ"
}

network_make
both stuck "$cluster/workload/lost_majority.sh"
agree stuck '.stalls[0] | [.class, .causes[0].text]' \
    '["L01","s2 cannot reach any other voter, and is only 1 of 3 voters. A majority is 2."]'
if both figure8 "$cluster/figure8.sh"; then # It skips with a libraft that does not have the bug.
    agree figure8 '.cause | [.class, .node, .certainty]' '["T07","s0","known"]'
fi
