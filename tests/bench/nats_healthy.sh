#!/bin/bash
# Simulates three unmodified nats-servers with a replicated stream, a publisher and faults. probe_healthy.sh checks the runs.
#
#   bash tests/bench/nats_healthy.sh DRD DIRECTORY FIRST_SEED LAST_SEED
#
# NATS names another nats-server than Debian's. A run that is in DIRECTORY already is not made again.
nats=${NATS:-/usr/sbin/nats-server}

publish() {
    exec 3<>"/dev/tcp/127.0.0.1/422$1" &&
        printf 'CONNECT {"verbose":false}\r\nSUB a 1\r\nPUB %s a %d\r\n%s\r\n' "$2" ${#3} "$3" >&3
    read -rt 0.7 -N 4000 -u 3 _
    exec 3>&-
}

if [ "${1:-}" = --scene ]; then
    for i in 1 2 3; do
        DRD_NODE=n$i "$nats" -js -sd data/$i -n n$i -a 127.0.0.1 -p 422$i --cluster_name c \
            --cluster nats://127.0.0.1:622$i --routes nats://127.0.0.1:6221,nats://127.0.0.1:6222,nats://127.0.0.1:6223 &
    done 2>/dev/null
    sleep 2
    # shellcheck disable=SC2016
    publish 1 '$JS.API.STREAM.CREATE.S' '{"name":"S","subjects":["s"],"num_replicas":3}'
    for ((i = 0; SECONDS < 30; i++)); do
        publish $((i % 3 + 1)) s "<x$i>" || sleep 0.7
    done 2>/dev/null
    # A check that does not rest on DRD: each replica must hold a beginning of the same messages.
    for i in 1 2 3; do
        held[i]=$(cat data/$i/jetstream/*/streams/S/msgs/*.blk 2>/dev/null | grep -ao '<x[0-9]*>' | tr -d '\n')
        for other in "${held[@]}"; do
            [[ ${held[i]} = "$other"* || $other = "${held[i]}"* ]] || { echo "the replicas differ" >&2; exit 1; }
        done
    done
    exit 0
fi

[ $# -eq 4 ] || { sed -n '2,6s/^# \{0,1\}//p' "$0" >&2; exit 2; }
self=$(realpath "$0") drd=$(realpath "$1")
mkdir -p "$2/empty" && cd "$2/empty" || exit 2
# nats-server does not sync its log, so a power failure can really lose committed entries.
printf '%s\n' 'from 4s' 'until 20s' 'every 3s' 'vary 0' 'messages 0' 'crash 0' 'kill 5 2s' 'cut 6 6s' >../model
for seed in $(seq "$3" "$4"); do
    [ -e "../nats-$seed.drd" ] || env -i PATH=/usr/bin:/bin NATS="$nats" "$drd" simulate --no-rows --seed "$seed" --faults \
        --model ../model --limit 60 -o "../nats-$seed.drd" -- bash "$self" --scene >/dev/null
done
