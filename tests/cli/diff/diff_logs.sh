#!/bin/sh
# The table of logs in diff, explain and show.
[ "$(uname -m)" = x86_64 ] || exit 77
traces=$(cd "$(dirname "$0")/../../../traces" && pwd)
. "$(dirname "$0")/../lib.sh"
has() { grep -q -e "$1" out || wrong "no line matches '$1'"; }
holds() { jq -e "$1" out >/dev/null || wrong "not true: $1"; }

cp "$traces/T01.drd" "$traces/T04.drd" .
expect 1 "$drd" diff T01.drd T04.drd
cat >wanted <<'END'
Committed entries first differ at index 3 in A, and at index 3 in B:
   index  A n2 n3      A n1         B n1 n3    B n2 ~n3
>      3  2 "x=B" c !  2 "x=A" c !  2 "x=A" c  3 no-op c
    step  n2@258       n1@314       n1@379     n2@425
   term and command; c committed, ~ inferred, ! same term but different commands
END
sed -n 3,7p out | diff wanted - || wrong "the logs do not follow the outcomes"

# Node 1 commits "x" at index 2, and stops. Later node 2 has $SECOND there, and then replaces it with a snapshot.
cat >node.sh <<'END'
say() { echo "DRD state id=$id $*"; }
id=$1
say term=1 role=F commit=1 log=1:a
sleep "0.$id"
if [ "$id" = 1 ]; then
    say term=2 role=L commit=2 log=1:a 2:x
    exit
fi
say term=2 role=F commit="$COMMIT" log=1:a "$SECOND"
sleep 0.1
say term=3 role=F commit=5 snapshot=4:3 log=3:z
END
run() {
    expect 0 env SECOND="$2" COMMIT="$3" "$drd" simulate --seed 1 -o "$1.drd" -- \
        sh -c 'for i in 1 2; do DRD_NODE=n$i sh node.sh $i & done; wait'
}
run good 2:x 2
run bad '2:<y>' 2
run uncommitted 1:y 1

expect 1 "$drd" diff --json good.drd bad.drd
holds '.a.diverged == null and .b.diverged.index == 2'
holds '[.b.diverged.entries[] | [.nodes, .command, .seen]] == [[["n1"], "x", true], [["n2"], "<y>", true]]'
holds '[.b.diverged.other_run[] | [.nodes, .command]] == [[["n1", "n2"], "x"]]'
holds '.logs_part | .index == 2 and .a.command == "x" and .b.command == "<y>"'
holds '.logs_part.b.step == .b.diverged.entries[1].step'
step=$(jq -r .logs_part.b.step out)
expect 0 "$drd" log bad.drd
has "^$step .* appends"

expect 0 "$drd" show "bad.drd@$step"
has '^n1  *stopped '
has '^   index  n1 (stopped)  n2$'
has '^       2  2 "x" c !  *2 "<y>" !$'
expect 1 "$drd" explain --no-source bad.drd
has '^   index  n1 (stopped)  n2$'
has '^>      2  2 "x" c !  *2 "<y>" c !$'
expect 0 "$drd" report good.drd bad.drd -o both.html
grep -q '^&gt;      2 .*&lt;y&gt;' both.html || wrong "the report lacks the table"

# Raft allows logs to differ in entries that are not committed.
expect 1 "$drd" diff --json good.drd uncommitted.drd
holds '.a.diverged == null and .b.diverged == null and .logs_part.index == 2'
expect 0 "$drd" diff --json bad.drd bad.drd
holds '.a.diverged.index == 2 and .logs_part == null'
leave
