#!/bin/sh
# Report: https://github.com/openvswitch/ovs-issues/issues/348
# Answer: The leader changes again and again under load. Each large transaction keeps the leader computing for longer than the
#         election timer, so it sends no heartbeat. No node is down, paused or partitioned.
# Expect: leader.*(chang|lost)|lost.*leader
# Expect: busy|comput
# Expect: heartbeat|sent nothing|silent
# Reject: ^CAUSE.*(was|were) (partitioned|killed|paused)
. ./lib.sh
require ovsdb-server ovsdb-tool ovsdb-client ovs-appctl python3
export OVS_RUNDIR="$work"

status() { ovs-appctl --timeout 20 -t "$work/n$1.ctl" cluster/status Flows; }
term() { status 1 | sed -n 's/^Term: //p'; }
is_member() { status "$1" | grep -q '^Status: cluster member'; }

echo '{"name": "Flows", "tables": {"flow": {"columns": {"match": {"type": "integer"}}}}}' >"$work/schema"
ovsdb-tool --election-timer=400 create-cluster "$work/n1.db" "$work/schema" tcp:127.0.0.1:6641
for i in 1 2 3; do
    [ $i = 1 ] || ovsdb-tool join-cluster "$work/n$i.db" Flows tcp:127.0.0.1:664$i tcp:127.0.0.1:6641
    launch n$i ovsdb-server -vsyslog:off --no-chdir --unixctl "$work/n$i.ctl" --remote "punix:$work/n$i.sock" "$work/n$i.db"
    retry 30 is_member $i || setup_failed "n$i does not join"
done

# Each delete scans the whole table and matches nothing. The transaction is small, and takes long.
cat >"$work/load.py" <<'END'
import json
import socket
import sys

rows, scans = int(sys.argv[2]), int(sys.argv[3])
operations = [{"op": "insert", "table": "flow", "row": {"match": i}} for i in range(rows)]
operations += [{"op": "delete", "table": "flow", "where": [["match", "<", 0]]}] * scans
with socket.socket(socket.AF_UNIX) as server:
    server.settimeout(20)
    server.connect(sys.argv[1])
    server.sendall(json.dumps({"id": 1, "method": "transact", "params": ["Flows", *operations]}).encode())
    server.recv(100)
END
load_leader() {
    for i in 1 2 3; do
        ! status $i | grep -q '^Role: leader' || { python3 "$work/load.py" "$work/n$i.sock" "$@"; return; }
    done
    return 1
}

retry 20 load_leader 2000 0 || setup_failed "the table cannot be filled"
first_term=$(term) scans=1000
for _ in 1 2 3 4 5 6 7 8 9 10; do # The load grows until it is too much for this machine.
    last_term=$(term)
    retry 20 load_leader 1 "$scans" || setup_failed "the load is not accepted"
    sleep 1
    [ "$(term)" != "$last_term" ] || scans=$((scans * 2))
    [ "$(term)" -lt $((first_term + 4)) ] || symptom "clients are disconnected again and again"
done
