#!/bin/sh
# Three etcd members and one client on one connection to the leader: COMMANDS puts, each sent when the one before was answered.
# Prints "rate=N p99_us=N". The etcd on the PATH is taken. With FAILS, it then reports a failure that etcd did not cause.
set -eu
. "$(dirname "$0")/../lib.sh"
COMMANDS=${COMMANDS:-2000}
. "$(dirname "$0")/etcd_members.sh"

begin
for i in 1 2 3; do start $i; done
python3 "$(dirname "$0")/etcd_load.py" $((PORT + 4 + $(leader))) "$COMMANDS"
[ -z "${FAILS-}" ] || echo "FAIL: the sum is wrong"
for i in 1 2 3; do stop n$i; done
[ -z "${FAILS-}" ]
