#!/bin/sh
# One load for record.py: starts the servers of PROGRAM (etcd, hashicorp, zookeeper or gotest), and loads them with WINDOW clients
# for COMMANDS writes or LOAD_LASTS seconds, whichever comes first. Prints "commands=N rate=N p99_us=N".
set -eu
. "$(dirname "$0")/../../cluster/lib.sh"
workload=$(dirname "$0")/../../cluster/workload

load() {
    "$build/tests/tools/closed_loop" "$PROGRAM" "$1" "$WINDOW" "$COMMANDS" "$LOAD_LASTS"
}

begin
case $PROGRAM in
etcd)
    . "$workload/etcd_members.sh"
    for i in 1 2 3; do start $i; done
    load $((PORT + 4 + $(leader)))
    for i in 1 2 3; do node_kill n$i; done
    ;;
hashicorp)
    . "$workload/hashicorp_members.sh"
    for i in 1 2 3; do start $i --snapshot "$SNAPSHOT"; done
    ask put first 1 >/dev/null
    leader
    load $((PORT + 8 + leader))
    for i in 1 2 3; do node_kill n$i; done
    ;;
zookeeper)
    printf '%s\n' tickTime=2000 "dataDir=$dir/n1" "clientPort=$PORT" clientPortAddress=127.0.0.1 admin.enableServer=false >"$dir/zoo.cfg"
    node_start n1 java -Xmx512m -Dzookeeper.jmx.log4j.disable=true -XX:-UsePerfData -cp /usr/share/java/zookeeper.jar \
        org.apache.zookeeper.server.ZooKeeperServerMain "$dir/zoo.cfg"
    load "$PORT"
    node_kill n1
    ;;
gotest) DRD_NODE=n1 ${NODE_WRAP:-} "$GO_TEST" ;;
esac
