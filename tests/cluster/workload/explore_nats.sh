#!/bin/bash
# nats-server, for drd explore: three servers with a replicated stream, and a publisher. Then each replica must hold a prefix of the
# same messages. That check does not rest on DRD.
#   SECONDS_LONG (32, in simulated time); NATS names another nats-server than Debian's
. "$(dirname "$0")/../lib.sh"
nats=${NATS:-/usr/sbin/nats-server}
[ -x "$nats" ] || skip "nats-server is not installed"

# publish SERVER SUBJECT TEXT
publish() {
    exec 3<>"/dev/tcp/127.0.0.1/$((PORT + 3 + $1))" &&
        printf 'CONNECT {"verbose":false}\r\nSUB a 1\r\nPUB %s a %d\r\n%s\r\n' "$2" ${#3} "$3" >&3
    read -rt 0.3 -N 4000 -u 3 _
    exec 3>&-
}

begin
at=nats://127.0.0.1
for i in 1 2 3; do
    node_start n$i "$nats" -js -sd "$dir/n$i" -n n$i -a 127.0.0.1 -p $((PORT + 3 + i)) --cluster_name c \
        --cluster $at:$((PORT + i)) --routes $at:$((PORT + 1)),$at:$((PORT + 2)),$at:$((PORT + 3))
done
sleep 2
# shellcheck disable=SC2016
publish 1 '$JS.API.STREAM.CREATE.S' '{"name":"S","subjects":["s"],"num_replicas":3}'
for ((i = 0; SECONDS < ${SECONDS_LONG:-32}; i++)); do
    publish $((i % 3 + 1)) s "<x$i>" || sleep 0.3
done 2>/dev/null
for i in 1 2 3; do
    held[i]=$(cat "$dir"/n$i/jetstream/*/streams/S/msgs/*.blk 2>/dev/null | grep -ao '<x[0-9]*>' | tr -d '\n')
    for other in "${held[@]}"; do
        [[ ${held[i]} = "$other"* || $other = "${held[i]}"* ]] || { echo "the replicas differ" >&2; exit 1; }
    done
done
