#!/bin/sh
# Every command says which logs it only inferred, and says nothing of the kind about logs that it saw.
root=$(cd "$(dirname "$0")/../../.." && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
has() { grep -q -e "$1" out || wrong "no line matches '$1'"; }
lacks() { ! grep -e "$1" out || wrong "a line matches '$1'"; }
holds() { jq -e "$1" out >/dev/null || wrong "not true: $1"; }

raft="$(python3 -c 'import sys; print(sys.executable)') -S $root/tests/nodes/paper_raft.py"
expect 1 "$drd" simulate --seed 1 -o run.drd -- \
    sh -c "for i in 1 2 3; do DRD_NODE=n\$i $raft calls 3 \$i & done; sleep 1.5; echo 'FAIL: wrong value'; exit 1"

"$drd" explain --json run.drd >out || true
holds '.logs.seen == [] and (.logs.inferred | sort) == ["n1", "n2", "n3"]'
holds 'all(.diagnostic.commands[]; .command | contains("shrink") | not)'
"$drd" explain run.drd >out || true
has "^DRD saw no node's log"
says 'next: make a new run with --watch-state.*docs/own-raft.md'
has 'follower .* ~[0-9]* (term'
lacks 'leader .* ~[0-9]* (term'
has 'Compared: leaders, votes and logs (inferred)'

expect 0 "$drd" blame --json run.drd 1
holds '.entries[0] | .at_the_end - .at_the_end_inferred == [.leader]'
expect 0 "$drd" blame run.drd 1
has 'at the end .*(inferred)'
expect 0 "$drd" diff run.drd:n1 run.drd:n2
has 'did not see the logs of n1 and n2'
expect 0 "$drd" log run.drd
has 'appends 1 (inferred)'
step=$(grep -m 1 'appends 1 (inferred)' out | cut -d ' ' -f 1)
expect 0 "$drd" show "run.drd@$step"
has '^~ inferred'
expect 0 "$drd" show --json "run.drd@$step"
holds '.step.after.log_seen == false'
expect 0 "$drd" report -o run.html run.drd
grep -q '<td>~1 ' run.html || wrong "the report marks no entry"

cp "$root/traces/T01.drd" seen.drd
expect 1 "$drd" explain --json seen.drd
holds '(.logs.seen | length) == 3 and .logs.inferred == []'
expect 0 "$drd" diff seen.drd:n1 seen.drd:n1
lacks .

expect 1 "$drd" simulate --seed 1 -o alone.drd -- sh -c 'echo FAIL; exit 1'
"$drd" explain alone.drd >out || true
lacks "node's log\|DRD state"
leave
