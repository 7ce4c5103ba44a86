#!/bin/sh
# The shipped file for libraft. After a failed write, a leader of 0.15 shortens its log in memory and goes on leading.
# The library is stripped, so the types come from the server's own debug information.
# needs: libraft libraft_kv kv_client
[ "$(uname -m)" = x86_64 ] && pkg-config --max-version=0.15.9 raft || exit 77
. "$(dirname "$0")/../lib.sh"
export PATH="$1:$1/tests/nodes:$PATH"

cat >scene.sh <<'END'
for i in 1 2 3; do
    DRD_NODE=n$i libraft_kv --no-marks --id $i --dir n$i --client-port 800$i --segment 65536 \
        --members 127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003 &
done
port=$(kv_client leader 8001,8002,8003)
kv_client send $port PUT key a
drd fault disk n$((port - 8000)) "$@"
kv_client send $port PUT key b
drd fault disk n$((port - 8000)) well
kv_client send $port PUT key c
kv_client send $port PUT key d
sleep 1
exit 1
END

expect 1 drd simulate --seed 1 -o bug.drd -- sh scene.sh fail ENOSPC
expect 1 drd explain --json --no-passing bug.drd
jq -e '.verdict.index == 3 and .cause.class == "T20"' out >/dev/null || wrong "the leader's log in memory"
jq -e 'all(.diagnostic.places[]; .function != "main")' out >/dev/null || wrong "the caller of the event loop is the place"

expect 1 drd simulate --seed 1 -o slow.drd -- sh scene.sh slow 20
expect 0 drd explain -v --no-source slow.drd
[ "$(run_fact slow.drd probes)" = libraft.probes ] || wrong "the file was not applied"
if ! grep -q 'Raft messages' out || ! grep -q 'disk records' out || grep -q '^RULE' out; then
    wrong "wanted messages, files and no finding"
fi
leave
