#!/bin/sh
# Under drd record, a cut stops the datagrams between two nodes and no others, and the run replays.
# needs: cut_datagrams
node=$1/tests/nodes/cut_datagrams
. "$(dirname "$0")/../lib.sh"

cat >scene.sh <<'END'
set -e
drd=$1 node=$2 family=$3
mkdir "$family" && cd "$family" && mkfifo a.in b.in c.in answers
exec 3<>answers
DRD_NODE=a "$node" "$family" a b c <>a.in >&3 &
DRD_NODE=b "$node" "$family" b a c <>b.in >&3 &
DRD_NODE=c "$node" "$family" c a b <>c.in >&3 &
ask() { echo "$2" >"$1.in" && read -r answer <&3; }
# arrive NODE COUNT: the kernel may deliver a datagram after its send has returned.
arrive() {
    total=0 tries=0
    while ask "$1" count && [ $((total += answer)) -lt "$2" ] && [ $((tries += 1)) -lt 200 ]; do sleep 0.05; done
    [ $total = "$2" ] || echo "after $fault: $1 got $total datagrams"
}
# after FAULT FROM_A_TO_B FROM_B_TO_A
after() {
    fault=$1
    "$drd" fault $fault
    ask a send; arrive c 6; arrive b "$2"
    ask b send; arrive c 6; arrive a "$3"
}
for name in a b c; do ask $name count; done
after heal 6 6
after 'cut a b' 0 0
after heal 6 6
after 'cut-one-way a b' 0 6
after 'heal a b' 6 6
"$drd" fault kill a b c
END

for family in 4 6 unix; do
    [ $family != 6 ] || grep -qs ' lo$' /proc/net/if_inet6 || continue
    expect 0 "$drd" record -o $family.drd -- sh scene.sh "$drd" "$node" $family
    [ ! -s out ] || wrong "family $family"
    expect 0 "$drd" replay $family.drd
done
leave
