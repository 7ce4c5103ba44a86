#!/bin/sh
# A search stalls a goroutine of a Go node at a call that an earlier run made, and says what it never reached.
#   explore_stall.sh BUILD SCRATCH
# long: six simulated clusters of hashicorp/raft, and a replay of three nodes
# needs: hashicorp go_hashicorp_kv
server=$(cd "$1" && pwd)/tests/nodes/hashicorp_kv
. "$(dirname "$0")/../lib.sh"
[ -x "$server" ] && [ "$(uname -m)" = x86_64 ] || exit 77
export DRD_STORE="$scratch/store"

# Few faults keep the runs short.
printf 'from 100ms\nuntil 20s\nevery 100s\nmessages 0\nvary 0\nkill 0\ncrash 0\npause 0\ndisk-slow 0\n' >model
cat >cluster.sh <<'EOF'
for n in 1 2 3; do
    DRD_NODE=n$n "$1" serve n$n n$n n1=14101,n2=14102,n3=14103 2>/dev/null &
done
sleep 1.5
for key in a b c d; do
    "$1" ask 14101,14102,14103 put $key value >/dev/null
    sleep 0.3
done
EOF

# The library has real bugs, so the search may find a failure.
"$drd" explore --model model --jobs 1 --runs 6 --keep always --json -- sh cluster.sh "$server" >found 2>err || true
jq -e '.never_reached | contains(["membership_change", "leadership_transfer"])' found >/dev/null ||
    wrong "never reached: $(jq -c .never_reached found)"

jq -s 'last' store/explore/*/journal >last
place=$(jq -r .plan last | sed -n 's/^sleep \([^ ]*\) .*/\1/p')
[ "$(jq -r .tactic last)" = stall ] && [ -n "$place" ] || wrong "the sixth run is no stall: $(jq -r .tactic last)"
expect 0 "$drd" log --all --kind hold "$(jq -r .run last)"
grep -q "$place" out || wrong "no goroutine slept at $place"
leave
