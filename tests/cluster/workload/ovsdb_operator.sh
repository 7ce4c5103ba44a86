#!/bin/sh
# What an operator does with a healthy ovsdb cluster: compaction, a new election timer, a schema conversion, a leader that leaves,
# and a dead server that is kicked out. Both servers join again with new database files.
set -eu
. "$(dirname "$0")/../lib.sh"
PATH=$PATH:/usr/sbin
command -v ovsdb-server >/dev/null || skip "ovsdb-server is not installed"

address() { echo "tcp:127.0.0.1:$((PORT + $1))"; }
leader() { basename "$("$nodes/ovsdb_client" leader "$sockets")" .sock | tr -d n; }

start() {
    node_start "n$1" ovsdb-server -vconsole:off -vsyslog:off --no-chdir --log-file="$dir/n$1.log" \
        --remote=punix:"$dir/n$1.sock" --unixctl="$dir/n$1.ctl" "$dir/n$1.db"
}

control() {
    node=$1
    shift
    ovs-appctl -t "$dir/n$node.ctl" "$@"
}

# join NUMBER PEER
join() {
    rm -f "$dir/n$1.db"
    ovsdb-tool join-cluster "$dir/n$1.db" DRD "$(address "$1")" "$(address "$2")"
    start "$1"
}

put() {
    "$nodes/ovsdb_client" equal "$sockets"
    "$nodes/ovsdb_client" load "$sockets" --commands 4 --window 2 >/dev/null
    "$nodes/ovsdb_client" equal "$sockets"
}

# await_gone NUMBER PEER: the peer no longer lists the server.
await_gone() {
    for _ in $(seq 100); do
        control "$2" cluster/status DRD | grep -q "at $(address "$1")" || return 0
        sleep 0.1
    done
    fail "n$1 is still a member"
}

schema() {
    echo '{"name":"DRD","version":"'"$1"'","tables":{"kv":{"columns":{"k":{"type":"string"},"v":{"type":"integer"}},"isRoot":true}}}' \
        >"$dir/schema"
}

begin
export OVS_RUNDIR="$dir"
sockets=$dir/n1.sock,$dir/n2.sock,$dir/n3.sock
schema 1.0.0
ovsdb-tool create-cluster "$dir/n1.db" "$dir/schema" "$(address 1)"
start 1
"$nodes/ovsdb_client" leader "$dir/n1.sock" >/dev/null
for i in 2 3; do join $i 1; done
put

control "$(leader)" cluster/change-election-timer DRD 1500
schema 1.0.1
ovsdb-client convert "unix:$dir/n2.sock" "$dir/schema"
put
for i in 1 2 3; do control $i ovsdb-server/compact; done
put

old=$(leader)
peer=$((old % 3 + 1))
control "$old" cluster/leave DRD
await_gone "$old" $peer
node_kill "n$old"
join "$old" $peer
put

peer=$(leader)
old=$((peer % 3 + 1))
node_kill "n$old"
control "$peer" cluster/kick DRD "$(address $old)"
await_gone $old "$peer"
join $old "$peer"
put
node_kill "n$old"
start $old
put
