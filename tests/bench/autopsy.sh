#!/bin/sh
# False alarms of drd autopsy. One healthy cluster runs under load while its nodes are killed, stopped, restarted and
# compacted. Its directories are examined TRIES times: in place, and as copies made one after the other.
#   autopsy.sh BUILD SYSTEM [TRIES]    (default: 50)
#   SYSTEM: etcd, hashicorp, consul, nomad, vault, vault-wal, dqlite, libraft, pysyncobj or ovsdb
#   KEEP=DIR keeps the final directories (n1 to n3), early copies (old1 to old3) and each false alarm there
#   ROUNDS: the least number of restarts (default: 3)
#   WORD: the start of each value (default: value). SMALL=1: no compaction if that takes megabytes of writes
set -eu
. "$(dirname "$0")/../cluster/lib.sh"
cluster=$cluster/../cluster
system=$2 tries=${3:-50} word=${WORD:-value}
begin
. "$cluster/workload/autopsy_systems.sh"
kept=${KEEP:-$dir/kept}
mkdir -p "$kept"
number=0 done=0 alarms=0

# writes COUNT: each must succeed within 90 s.
writes() {
    for _ in $(seq "$1"); do
        deadline=$(($(date +%s) + 90))
        until number=$((number + 1)) && write $number; do
            [ "$(date +%s)" -lt $deadline ] || fail "no write succeeded for 90 s"
            sleep 0.2
        done
    done
}

load_start() {
    (while number=$((number + 1)); do write $((number + 50000)) >/dev/null 2>&1 || true; sleep 0.02; done) &
    echo $! >"$dir/load.pid"
    number=$((number + 5000))
}

# copy PREFIX [OPTION]: PREFIX1 to PREFIX3. A running node may delete a file meanwhile; then its copy is repeated.
copy() {
    for i in 1 2 3; do
        until rm -rf "$1$i" && cp "${2:--a}" "$(data $i)" "$1$i" 2>/dev/null; do :; done
    done
}

# examine WHAT PATH PATH PATH
examine() {
    [ $done -lt "$tries" ] || return 0
    done=$((done + 1))
    rm -f "$dir/run.drd"
    "$drd" autopsy -o "$dir/run.drd" n1="$2" n2="$3" n3="$4" >"$dir/said" 2>&1 && return
    alarms=$((alarms + 1))
    echo "try $done ($1):"
    tee "$kept/alarm$done.txt" <"$dir/said"
    cp -a "$2" "$3" "$4" "$(mktemp -d "$kept/alarm$done.XXX")" || true
}

in_place() {
    examine "$1" "$(data 1)" "$(data 2)" "$(data 3)"
}

copied() {
    [ $done -lt "$tries" ] || return 0
    copy "$dir/copy" "$2"
    examine "$1, cp $2" "$dir/copy1" "$dir/copy2" "$dir/copy3"
}

end_node() {
    read -r pid <"$dir/n$1.pid"
    kill "-$2" "$pid"
    wait "$pid" 2>/dev/null || true
    rm "$dir/n$1.pid"
}

# round NODE SIGNAL: eight tries.
round() {
    load_start
    in_place running
    copied running -a
    compact || true
    in_place compacted
    copied compacted -r
    end_node "$1" "$2"
    in_place "n$1 ended by SIG$2"
    node_kill load
    writes 8
    in_place "n$1 lags"
    copied "n$1 lags" -a
    start "$1"
    in_place "n$1 restarts"
    writes 4
    sleep 1
    for _ in $(seq 60); do has_three || sleep 1; done
}

up
writes 10
sleep 1
copy "$kept/old"
rounds=0
while [ $rounds -lt "${ROUNDS:-3}" ] || [ $((done + 2)) -lt "$tries" ]; do
    signal=KILL
    [ $rounds -lt 3 ] || signal=TERM
    round $((rounds % 3 + 1)) $signal
    rounds=$((rounds + 1))
done
writes 10
sleep 2
for i in 1 2 3; do end_node $i KILL; done
in_place stopped
copied stopped -r
copy "$kept/n"
echo "$system: $alarms false alarms in $done tries"
[ $alarms -eq 0 ]
