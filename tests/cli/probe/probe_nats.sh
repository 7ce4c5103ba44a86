#!/bin/sh
# nats-server with JetStream is checked by its shipped probe file: each group gets a verdict, and a stall is explained.
# long: simulates three servers for 40 s, and replays them
# needs: nats
[ "$(uname -m)" = x86_64 ] || exit 77
PATH=$PATH:/usr/sbin
command -v nats-server >/dev/null || exit 77
. "$(dirname "$0")/../lib.sh"

cat >scene <<'SCENE'
for i in 1 2 3; do
    DRD_NODE=n$i nats-server -js -sd data/$i -n n$i -a 127.0.0.1 -p 422$i --cluster_name c --cluster nats://127.0.0.1:622$i \
        --routes nats://127.0.0.1:6221,nats://127.0.0.1:6222,nats://127.0.0.1:6223 2>/dev/null &
    server[i]=$!
done
sleep 8
exec 3<>/dev/tcp/127.0.0.1/4221
stream='{"name":"S","subjects":["s"],"num_replicas":3}'
printf 'CONNECT {}\r\nSUB a 1\r\nPUB $JS.API.STREAM.CREATE.S a %d\r\n%s\r\n' ${#stream} "$stream" >&3
stream='{"name":"T","subjects":["t"],"num_replicas":3}'
printf 'PUB $JS.API.STREAM.CREATE.T a %d\r\n%s\r\n' ${#stream} "$stream" >&3
sleep 2
printf 'PUB $JS.API.STREAM.LEADER.STEPDOWN.T a 0\r\n\r\n' >&3
sleep 2
printf 'PUB $JS.API.STREAM.DELETE.T a 0\r\n\r\n' >&3
printf 'PUB s a 1\r\nx\r\n' >&3
sleep 1
kill -9 "${server[1]}" "${server[2]}"
sleep 30
kill "${server[3]}"
exit 1
SCENE
expect 1 "$drd" simulate --seed 1 -o nats.drd -- bash scene
expect 0 "$drd" explain -v --no-passing --no-source nats.drd
grep -q 'none  *3 nodes (n1, n2, n3).*group _meta_' out || wrong "no verdict for the meta group"
grep -q 'none  *3 nodes (n1, n2, n3).*group S-R3F' out || wrong "no verdict for the stream's group"
grep -q '\[L01\]' out || wrong "the stall is not explained"
grep -q 'n1 was killed' out || wrong "the kill is not named"
grep -q 'election.* failed.* The group is ' out || wrong "the stalled group or its elections are not named"
! grep -q 'does not fit' out || wrong "a line of the probe file does not fit"
! grep -q '^RULE' out || wrong "a step-down or the deletion of a stream is reported as a broken rule"
expect 0 "$drd" log --all --grep 'deletes its Raft state' nats.drd
[ "$(wc -l <out)" = 3 ] || wrong "the deletion of a stream is not seen on each server"
expect 0 "$drd" report --no-source -o page.html nats.drd
grep -q '(committed)</td>' page.html || wrong "the report lacks the logs of the group"
leave
