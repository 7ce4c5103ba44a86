#!/bin/sh
# Node 3 misses the command b, and then the cluster restarts without node 1. The command must survive.
set -eu
raft=$PWD/raft
data=$(mktemp -d)
cd "$data"

stop() {
    kill "$@" 2>/dev/null || true
    wait "$@" 2>/dev/null || true
}

# DRD_NODE is optional. It gives a process its name in DRD's tables.
DRD_NODE=n1 "$raft" node 1 & n1=$!
DRD_NODE=n2 "$raft" node 2 & n2=$!
DRD_NODE=n3 "$raft" node 3 & n3=$!
trap 'stop $n1 $n2 $n3; rm -r "$data"' EXIT
"$raft" add a >/dev/null

stop $n3
n3=
"$raft" add b >/dev/null

stop $n1 $n2
n1=
DRD_NODE=n3 "$raft" node 3 & n3=$!
DRD_NODE=n2 "$raft" node 2 & n2=$!
log=$("$raft" add c)

case $log in
*b*) echo "ok: the log is $log" ;;
*) echo "FAIL: the log is $log, without b" && exit 1 ;;
esac
