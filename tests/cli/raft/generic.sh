#!/bin/sh
# A Raft that no adapter knows is read by its field names, and every command shows its messages.
#   generic.sh BUILD SCRATCH
# long: it simulates clusters in Python
node=$(cd "$(dirname "$0")/../../nodes" && pwd)/paper_raft.py
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"

raft="$(python3 -c 'import sys; print(sys.executable)') -S $node"
has() { grep -q -e "$1" out || wrong "no line matches '$1'"; }
cluster() { echo "for i in 1 2 3; do DRD_NODE=n\$i $raft $1 4 \$i & done; sleep 4.5"; }
is_healthy() {
    expect 0 "$drd" explain "$1"
    has '^VERDICT *none found'
    has '^CHECKED *3 nodes'
    ! grep -q 'T[0-9][0-9]\|only elections' out || wrong "$1 is not healthy"
}

printf 'at 1.5 cut n3 n1\nat 1.5 cut n3 n2\nat 2 kill n1 n2\nat 2.1 restart n1 n2\n' >plan
expect 0 "$drd" simulate --seed 1 --plan plan -o good.drd -- sh -c "$(cluster letters)"
expect 0 "$drd" sql good.drd "SELECT 'rows', count(*) > 10 FROM message WHERE type = 'AppendEntriesResult' AND success"
has '^rows *1$'
expect 0 "$drd" log good.drd
has 'leads term 1; sends'
expect 0 "$drd" blame good.drd 1
has '^"x=[123].0"'
is_healthy good.drd
has 'by the field names of the Raft paper'

expect 1 env BUG=forgets "$drd" simulate --seed 1 --plan plan -o bad.drd -- sh -c "$(cluster calls); exit 1"
expect 0 "$drd" pack --redact -o redacted.drd bad.drd
for run in bad.drd redacted.drd; do
    expect 1 "$drd" explain --no-passing $run
    has 'violated'
    has '^CAUSE.*after a restart.*T1[45]'
done

# A list of known failures may hold the name that the run had when its Raft was not read. That covers only its test.
"$drd" explain --no-probes --json bad.drd | jq -r '.fingerprint | "\(.algorithm):\(.value)"' >known.txt
grep -q CHECK known.txt || wrong "the former fingerprint is $(cat known.txt)"
expect 1 "$drd" triage --known known.txt bad.drd
grep -q "^KNOWN  $(cat known.txt)" out || wrong "the former fingerprint is not known"

expect 0 "$drd" simulate --seed 1 -o shared.drd -- sh -c "$raft calls 2 1 2 3"
is_healthy shared.drd
leave
