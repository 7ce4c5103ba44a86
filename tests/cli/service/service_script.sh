#!/bin/sh
# A start script in place of a Procfile.
#   service_script.sh BUILD SCRATCH
# shellcheck disable=SC2016
# long: several searches; cli/service/service_client has a quick one
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export DRD_STORE="$scratch/.drd"
unset PORT
cc -I"$here/../../../include" -o store "$here/servers/store.c"
put='PUT /KEY/VALUE' get='GET /KEY'
has() { cat out err | grep -q -- "$1" || wrong "missing '$1' for $(cat start.sh): $(tail -n 3 out err)"; }

# simulate STATUS LINE...: runs a script of these lines, which is not executable.
simulate() {
    wanted=$1
    shift
    printf '%s\n' "$@" >start.sh
    expect "$wanted" "$drd" simulate --plan plan start.sh --put "$put" --get "$get"
}
kill_at() { printf 'workload\nat %s kill %s\n' "$1" "$2" >plan; }

# The follower is killed, and the leader takes all writes meanwhile.
survives() {
    simulate 0 "$@"
    [ "$(grep -c 'The script has started' out)" = 2 ] || wrong "not two servers: $*"
    [ "$(grep -c 'DRD failed write' out)" = 1 ] || wrong "the leader was stopped: $*"
    has 'All promises were kept'
    expect 0 "$drd" show
    has 'killed by DRD'
}
a='PORT=5000 ./store good' b='PORT=5100 ./store good' stop="trap 'rm -f key-*; kill 0' EXIT"
kill_at 12 127.0.0.1:5100
survives 'rm -rf key-*' 'PORT=5000 nohup ./store good >a.log 2>&1 &' "$b &"
survives '#!/bin/sh -e' "$stop" "$a &" 'sleep 4' "$b"
survives '#!/usr/bin/env bash' "$stop" "$a 2>&1 | tee a.log &" "$b > >(tee b.log) &" 'wait -n'
survives "$stop" "$a &" "(while :; do $b; done) &" 'read -r key'
survives "$stop" "$a &" "$b &" 'sleep infinity'
survives "$a &" "exec env $b"
kill_at 44 127.0.0.1:5100
survives "$a &" "$b &" '(while kill -0 $!; do sleep 3; done; kill 0) &'
kill_at 12 b
survives "$stop" "DRD_NODE=a $a &" "DRD_NODE=b $b &" 'wait $!'
survives 'export DRD_NODE=a' "$a &" 'sleep 2' 'export DRD_NODE=b' "$b &" wait

printf 'workload\n' >plan
simulate 125 "$a &" 'exit 3'
has 'the start script exits with status 3'
simulate 125 'echo nothing'
has 'left no server running'
simulate 125 'cc -o other other.c' "$a"
has 'the start script runs `cc -o`; build first'
refuse 129 '*missing.sh: not found*' "$drd" catch missing.sh --put "$put" --get "$get"
refuse 129 '*needs the simulator*' "$drd" record --put "$put" --get "$get" start.sh
refuse 129 '*-- SCRIPT ARGS*' "$drd" catch start.sh --size 3 --put "$put" --get "$get"

# A search prints a command that repeats its failure, and verify runs the script again.
echo 'PORT=5000 ./store "$(cat "$2")" & wait' >start.sh
echo memory >'the mode'
expect 1 "$drd" explore -j 1 --runs 8 --until failure --put "$put" --get "$get" -- sh start.sh --mode 'the mode'
again=$(sed -n 's/.*drd \(simulate --seed .*\)/\1/p' out err | head -n 1)
expect 1 sh -c "'$drd' $again"
has 'DRD broken durable'
expect 1 "$drd" verify -j 1 --runs 2
leave
