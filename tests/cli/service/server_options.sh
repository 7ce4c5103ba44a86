#!/bin/sh
# drd explore --server refuses what it cannot test, with one line, and passes a configuration to the servers.
#   server_options.sh BUILD SCRATCH
# long: it needs etcd and nats-server
# needs: etcd nats
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
. "$here/../docs/guide.inc"
PATH=$PATH:/usr/sbin

refuse 127 '*./missing*' "$drd" explore --server ./missing
refuse 129 '*not the program of etcd or nats-server*' "$drd" explore --server /bin/sh
refuse 129 '*from 1 to 7*' "$drd" explore --server etcd --nodes 8
refuse 129 '*needs --nodes 3 or more*' "$drd" explore --server etcd --nodes 1 --profile damage
refuse 129 '*takes no command*' "$drd" explore --server etcd -- sh test.sh
refuse 129 '*--profile needs --server*' "$drd" explore --profile power -- true
refuse 129 '*--merge takes no command*' "$drd" explore --server etcd --merge .

# The program counts, and not its name.
for program in etcd etcdctl nats-server; do
    command -v $program >/dev/null || { echo "$program is missing"; exit 77; }
done
ln -s "$(command -v etcdctl)" etcd
refuse 129 '*not the program of etcd or nats-server*' "$drd" explore --server ./etcd

expect 129 "$1/drd_workload" etcd --server etcd
grep -q 'only in the simulator' err || wrong "the workload starts servers outside the simulator"
ln -sf "$(command -v etcd)" "$(command -v nats-server)" .
echo 'snapshot-count: 50' >etcd.yaml
echo 'max_payload: 65536' >server.conf
follow 'docs/workloads.md#etcd and nats-server' '--nodes 1=>--nodes 1 --runs 1' '--snapshot-count=50=>--config-file etcd.yaml'
"$drd" explore --server ./nats-server --nodes 1 --runs 1 -- -c server.conf >out 2>err || [ $? = 1 ] || wrong "no run was checked"
leave
