#!/bin/sh
# A server should start from its backup. This test has one bug: the backup is compressed, and the restore only copies it.
#   drd simulate -- sh restart.sh
start() {
    DRD_NODE=n1 ./kv 1 8001 2>/dev/null &
    sleep 1
    curl -fs --noproxy '*' http://127.0.0.1:8001/keys/color && return
    echo "n1 does not answer" >&2
    exit 1
}

start
drd fault kill n1
gzip <data/1/raft.db >backup
cp backup data/1/raft.db
start
