#!/bin/sh
# drd explore --server refuses what it cannot test, with one line.
#   server_options.sh BUILD SCRATCH
. "$(dirname "$0")/lib.sh"

refuse 127 '*./missing*' "$drd" explore --server ./missing
refuse 129 '*not the program of etcd or nats-server*' "$drd" explore --server /bin/sh
refuse 129 '*from 1 to 7*' "$drd" explore --server etcd --nodes 8
refuse 129 '*needs --nodes 3 or more*' "$drd" explore --server etcd --nodes 1 --profile damage
refuse 129 '*takes no command*' "$drd" explore --server etcd -- sh test.sh
refuse 129 '*--profile needs --server*' "$drd" explore --profile power -- true
refuse 129 '*--merge takes no command*' "$drd" explore --server etcd --merge .

# The program counts, and not its name.
command -v etcdctl >/dev/null || { echo "etcdctl is missing"; exit 77; }
ln -s "$(command -v etcdctl)" etcd
refuse 129 '*not the program of etcd or nats-server*' "$drd" explore --server ./etcd

expect 129 "$1/drd_workload" etcd --server etcd
grep -q 'only in the simulator' err || wrong "the workload starts servers outside the simulator"
leave
