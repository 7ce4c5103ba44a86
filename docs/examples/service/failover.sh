#!/bin/sh
# Three servers should survive the loss of their leader. This test has one bug: n3 gets the wrong id.
#   drd simulate -- sh failover.sh
DRD_NODE=n1 ./kv 1 8001 2>n1.log &
DRD_NODE=n2 ./kv 2 8002 2>n2.log &
DRD_NODE=n3 ./kv 4 8003 2>n3.log &

# Only the leader accepts a write, so this also finds the leader.
put() {
    for _ in 1 2 3 4; do
        sleep 4
        for leader in 1 2 3; do
            curl -fs --noproxy '*' -X PUT -d "$2" "http://127.0.0.1:800$leader/keys/$1" && return
        done
    done
    echo "no server accepts a write" >&2
    exit 1
}

put color red
drd fault kill "n$leader"
put color blue
