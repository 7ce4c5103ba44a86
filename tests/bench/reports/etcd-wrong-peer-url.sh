#!/bin/sh
# Report: https://github.com/etcd-io/etcd/issues/6420
# Answer: A second member was added to a cluster of one, with its client port 2479 as its peer URL. n1 is now 1 of 2 voters, and its
#         connections to that port are refused, so it loses its leadership and wins no election. n2 exits at its start, because
#         its peer URL matches no member.
# Expect: no leader|without a leader|cannot commit
# Expect: 1 of (the )?2|majority (is|of|needs) 2
# Expect: 2479
# Expect: n2.*(unmatched member|no match found for existing member)
. ./lib.sh
require etcd etcdctl
export ETCDCTL_API=3

# member NAME CLIENT_PORT PEER_PORT OPTION...
member() {
    name=$1 client=http://127.0.0.1:$2 peer=http://127.0.0.1:$3
    shift 3
    launch "$name" etcd --name "$name" --data-dir "$work/$name" --listen-client-urls "$client" --advertise-client-urls "$client" \
        --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" "$@"
}
ctl() { etcdctl --endpoints 127.0.0.1:2379 --command-timeout 3s "$@"; }

member n1 2379 2380 --initial-cluster n1=http://127.0.0.1:2380
retry 40 ctl put color red || setup_failed "n1 does not start"
ctl member add n2 --peer-urls http://127.0.0.1:2479 >/dev/null || setup_failed "n2 cannot be added"
member n2 2479 2480 --initial-cluster n1=http://127.0.0.1:2380,n2=http://127.0.0.1:2480 --initial-cluster-state existing
retry 8 ctl put color blue || symptom "writes time out"
