#!/bin/sh
# Applies and restores of a node in C, a place without a node, and a node that first leads a cluster of its own.
sources=$(cd "$(dirname "$0")/../../nodes/probed" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
cp "$sources/machine.probes" drd.probes
cc -g -o machine "$sources/machine.c"

# plays FILTER SCRIPT: the script runs the nodes with `n ID STEP...`.
plays() {
    rm -f run.drd
    # shellcheck disable=SC2016
    expect 0 "$drd" simulate --seed 1 -o run.drd -- sh -c 'n() { DRD_NODE=n$1 ./machine "$@"; }; '"$2"
    "$drd" explain --json --no-source run.drd >out || true
    jq -e "$1" out >/dev/null || wrong "$2: wanted $1"
}

lawful='.verdict.status != "violated" and .cause.class == null'
plays "$lawful" 'n 1 lead a1 s3 r3 a4 s4 r4 a5'
expect 0 "$drd" log --all run.drd
has 'restores its state from a snapshot up to index 3'
plays "$lawful" 'n 1 lead a1 a2 a3 s2 o2 a4'

plays '.cause.class == "T23" and .verdict.index == 2' 'n 1 lead a1 a2 a3 s2 a2'
plays '.cause.class == "T23" and .verdict.index == 2' 'n 1 lead a1 a2 a3 s2 r2 a3'
expect 1 "$drd" explain run.drd
says 'n1 restored a snapshot up to index 2 after it had applied index 3'
says 'applied out of order on n1: a snapshot up to index 2 after index 3'
has 'machine.c:[0-9]+, in (snapshot_restore|step_play)'

expect 0 "$drd" probe --file drd.probes run.drd
! grep -q warning err || wrong "a right file gets a warning"
sed '14s|node|store|' drd.probes >stray.probes
expect 0 "$drd" probe --file stray.probes run.drd
grep -q 'warning: stray.probes:13: entry_apply was reached, but belongs to no node' err || wrong "no warning"
"$drd" explain -v --probes stray.probes run.drd >out || true
says 'entry_apply was reached, but belongs to no node'

# Nobody has heard of the second node's term, unless it has sent something.
plays "$lawful" 'n 1 lead send a1 a2 & n 2 lead follow send; wait'
expect 0 "$drd" log --all run.drd
has '^n1.* is leader of term 1'
has '^n2.* is follower of term 1'
lacks '^n2.* is leader'

# Without any send, the node may have a transport that DRD does not take for one.
for steps in 'lead send follow send' 'lead follow'; do
    plays "$lawful" "n 2 $steps"
    expect 0 "$drd" log --all run.drd
    has '^n2.* is leader of term 1'
done
leave
