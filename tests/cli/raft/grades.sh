#!/bin/sh
# A finding that rests on an inferred fact is only possible. All commands give it that grade, and the same status.
# needs: scripted_raft xmllint
build=$1
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store"
holds() { jq -e "$1" out >/dev/null || wrong "not true: $1"; }

cat >cluster.sh <<END
for i in 1 2 3 4 5; do DRD_NODE=n\$i $build/tests/nodes/scripted_raft \$i \$SCENE & done
wait
[ -z "\$1" ] || { echo 'FAIL: wrong value'; exit 1; }
END
for scene in vote possible seen; do
    expect 0 env SCENE=$scene "$drd" simulate --seed 1 -o $scene.drd -- sh cluster.sh
done
expect 1 env SCENE=healthy "$drd" simulate --seed 1 -o plain.drd -- sh cluster.sh fails
export SCENE=possible
expect 1 "$drd" simulate --seed 1 -o red.drd -- sh cluster.sh fails

# The node's own messages show both entries.
expect 1 "$drd" explain --no-source --json seen.drd
holds '.verdict.status == "violated" and .verdict.seen and .cause.certainty == "known" and .diagnostic.level == "error"'
seen=$(jq -r .fingerprint.value out)

# One entry is inferred.
expect 2 "$drd" explain --no-source --json possible.drd
holds '.verdict.status == "unknown" and (.verdict.seen | not) and .outcome == "unchecked"'
holds ".fingerprint.value == \"$seen\" and .diagnostic.level == \"warning\""
expect 2 "$drd" explain --no-source --exit-code possible.drd
says '^warning\[T04\]: possible: State Machine Safety violated at index 1: .* To decide, let the nodes report their logs'
expect 125 "$drd" explain --bisect possible.drd
expect 0 "$drd" report --no-source -o possible.html possible.drd
grep -q 'Possible violation' possible.html || wrong "the report lacks the grade"

echo "4:$seen" >known.txt
expect 125 "$drd" triage --no-source --strict --junit junit.xml --json possible.drd
holds '.new == 0 and .groups[0].kind == "possible" and .groups[0].state == "possible"'
[ "$(xmllint --xpath 'concat(count(//error), count(//failure), /*/@errors)' junit.xml)" = 101 ] ||
    wrong "JUnit does not have exactly one error"
expect 0 "$drd" triage --no-source --known known.txt possible.drd

# The run is kept, and leaves no receipt.
expect 125 "$drd" simulate --seed 1 --keep failure -o kept.drd -- sh cluster.sh
expect 125 "$drd" triage --no-source kept.drd
has '^POSSIBLE '

# It leaves a failed test its title and its fingerprint, and a known test does not hide it.
expect 1 "$drd" triage --no-source --json plain.drd
check=$(jq -r '.groups[0].fingerprint.value' out)
expect 2 "$drd" explain --no-source --json red.drd
holds ".outcome == \"failed\" and \"4:\" + .fingerprint.value == \"$check\" and (.verdict.seen | not)"
holds '.diagnostic.title | contains("wrong value")'
echo "$check" >test.txt
expect 125 "$drd" triage --no-source --known test.txt red.drd
expect 1 "$drd" triage --no-source --known known.txt red.drd
cat known.txt >>test.txt
expect 0 "$drd" triage --no-source --known test.txt red.drd
expect 0 "$drd" pack --redact -o redacted.drd red.drd
echo "$check" >test.txt
expect 125 "$drd" triage --no-source --known test.txt redacted.drd

# Searches.
expect 125 "$drd" explore --jobs 1 --runs 2 --until failure -- sh cluster.sh
has '^POSSIBLE .* 2 of 2 runs'
expect 0 "$drd" explore --jobs 1 --runs 2 --known known.txt -- sh cluster.sh
expect 125 "$drd" catch --jobs 1 --runs 1 --strict --json -- sh cluster.sh
holds '.new == 0 and .tests[0].outcome == "not_checked" and .findings[0].reason == "possible_violation"'
expect 0 "$drd" catch --jobs 1 --runs 1 --known known.txt -- sh cluster.sh
has '^KNOWN '

# A possible rule sets a status only with --strict.
expect 0 "$drd" explain --no-source vote.drd
says '^warning\[T04\]: possible: n4 voted for n2 .* To decide, let the nodes report their logs'
expect 0 "$drd" triage --no-source vote.drd
has 'possible: a vote for a candidate'
expect 1 "$drd" triage --no-source --strict vote.drd
leave
