#!/bin/sh
# drd explain --states on hashicorp/raft: each kind of cause, what is not accused, secrets, and known differences.
#   states.sh BUILD SCRATCH
# long: it builds its programs, and replays them for each case
# needs: go hashicorp
here=$(cd "$(dirname "$0")" && pwd)
[ "$(uname -m)" = x86_64 ] && command -v go >/dev/null || exit 77
[ -d /usr/share/gocode/src/github.com/hashicorp/raft ] || { echo "no golang-github-hashicorp-raft-dev"; exit 77; }
. "$here/../lib.sh"
export CGO_ENABLED=0 API_TOKEN=very-secret-value

cp "$here/machines/app.go" .
sh "$here/../../lib/go_debian.sh" build -ldflags='-s -w' -o app app.go
line() { grep -n "// $1\$" app.go | cut -d : -f 1; }

# finds BUG FILTER WANTED: the filter is applied to the first difference.
finds() {
    expect 0 "$drd" simulate --seed 1 -o "$1.drd" -- ./app "$1"
    expect 1 "$drd" explain --states --json "$1.drd"
    got=$(jq -r ".states.differences[0] | [$2] | map(tostring) | join(\" \")" out)
    [ "$got" = "$3" ] || wrong "$1: $got; wanted $3"
}
input='(.inputs[0] | .kind, .line, .proved)'

finds clock ".index, .path, $input, .sides[1].line" "6 accounts[\"cy\"].Opened clock $(line clock) true $(line clock)"
python3 -c 'import json, sys, jsonschema; jsonschema.validate(json.load(open("out")), json.load(open(sys.argv[1])))' \
    "$here/../../../docs/schemas/explain.schema.json" 2>err || wrong "the JSON does not fit its schema"
finds random ".path, .sides[0].value, $input" "accounts[\"cy\"].Password (masked) random $(line random) true"
finds order ".path, $input" "accounts[\"cy\"].Number map_order $(line order) false"
finds setting ".path, .sides[1].value, $input, .inputs[0].path, .inputs[0].second_value" \
    "accounts[\"cy\"] null local_field $(line setting) true limit 2"
finds restore '.index, .path, (.sides[1] | .node, .after, .value)' '4 notes["bob"] n3 restore null'
finds empty '.index, (.sides[1] | .node, .after)' '4 n3 restore'
finds counter ".path, (.inputs[-1] | .path, .line, .proved, .lost_by_restore)" \
    "accounts[\"cy\"].Number issued $(line issued) true true"
finds outside '.path, (.sides[1] | .node, .line, .outside_apply)' "accounts[\"ann\"].Mail n2 $(line outside) true"
! grep -q very-secret out outside.drd || wrong "a secret is shown or stored"

# Without the option it is no verdict, although the run has stored the report. A list of known failures silences it.
expect 0 "$drd" explain --exit-code clock.drd
grep -q 'explain --states. does that' out || wrong "the option is not suggested"
expect 0 "$drd" triage --no-source clock.drd
expect 1 "$drd" triage --no-source --states clock.drd
grep -q 'accounts\[\].Opened' out || wrong "triage does not name the kind"
expect 1 "$drd" explain --states clock.drd
grep -q "^CAUSE  *Apply read the clock at app.go:$(line clock), and" out || wrong "the text lacks the cause"
sed -n 's/^NOTE  *fingerprint //p' out >known.txt
expect 0 "$drd" report --states -o clock.html clock.drd
grep -q '<h1>Apply read the clock' clock.html && grep -q '<p>So the data differ.*Opened' clock.html && grep -q "<li>Apply read the clock at app.go:$(line clock)" clock.html ||
    wrong "the report lacks the difference"
expect 0 "$drd" explain --states --exit-code --known known.txt clock.drd
expect 0 "$drd" triage --no-source --states --known known.txt clock.drd
expect 1 "$drd" explain --states --exit-code --known known.txt order.drd

# After a failure, a difference is a lead. The first screen does not wait for it: without a reader of that screen,
# drd ends before it has compared anything.
expect 1 "$drd" simulate --seed 1 -o lead.drd -- sh -c './app clock; exit 1'
expect 243 python3 -c 'import os, subprocess, sys
reader, writer = os.pipe()
os.close(reader)
sys.exit(subprocess.run(sys.argv[1:], stdout=writer).returncode)' "$drd" explain lead.drd
[ -z "$(run_fact lead.drd states)" ] || wrong "the states were compared before the first screen was printed"
expect 1 "$drd" explain --exit-code lead.drd
[ -n "$(run_fact lead.drd states)" ] || wrong "the states were not compared"
tr -s ' \n' ' ' <out |
    grep -q 'stop at the failure: .* also: the data differ after index 6.* drd explain --states lead.drd FAILED' ||
    wrong "the lead is not between the first screen and the sections"
grep -q "Apply read the clock at app.go:$(line clock)" out || wrong "the sections lack the lead"
expect 1 "$drd" explain --exit-code --json lead.drd
jq -c .diagnostic.notes out | grep -q 'the data differ after index 6' || wrong "the first screen in JSON lacks the lead"

expect 0 "$drd" simulate --seed 1 -o clusters.drd -- ./app clusters
expect 0 "$drd" explain --states --exit-code clusters.drd
grep -q '^\(CHECKED\)\?  *compared the data of 6 nodes at 8 of 8' out || wrong "not all of both clusters was compared"
grep -q 'whether the snapshot should hold recent:' out || wrong "NOT SEEN lacks what a restore lost"
grep -q 'the snapshot does not hold: seen' out || wrong "NOT SEEN lacks the local fields"

expect 0 "$drd" simulate --seed 1 -o stub.drd -- ./app stub
expect 0 "$drd" explain --states --exit-code stub.drd
grep -q 'Snapshot is a stub.*accounts' out || wrong "NOT SEEN lacks the stub"

# Digests in marks are compared, although the messages on TCP name the nodes differently.
expect 0 "$drd" simulate --seed 1 -o marks.drd -- ./app marks
expect 1 "$drd" explain --no-source marks.drd
grep -q 'state machines differ at index 3' out || wrong "the digests were not compared"

expect 0 "$drd" simulate -o true.drd -- true
expect 2 "$drd" explain --states true.drd
grep -q 'no state machine was found' out || wrong "a run without state machines"

# These nodes agree. A search also tries another clock, and a restore.
export DRD_STORE="$scratch/store"
expect 0 "$drd" explore --states --seeds 1..1 -- ./app none
expect 1 "$drd" explore --states --seeds 1..1 -- ./app unrestarted
grep -q 'notes."bob". is "BOB" on n1, and is missing on n1 after a restore' out || wrong "the search tried no restore"
grep -q 'REPRODUCE.* --states' out || wrong "the command lacks the option"
expect 1 "$drd" explore --states --seeds 1..1 -- ./app day
expect 1 "$drd" explain
grep -q "^CAUSE  *Apply read the clock at app.go:$(line day), and" out || wrong "the search tried no other clock"

# Lowered settings cause a snapshot. A value that is lower already stays, and a raised one keeps all.
echo 'settings low' >plan
expect 1 "$drd" simulate --plan plan -o raised.drd -- ./app raised
grep -q 'snapshot at 0' out || wrong "a setting was lowered beside a raised one"
expect 1 "$drd" simulate --plan plan -o idle.drd -- ./app idle
grep -q 'snapshot at 4' out || wrong "no snapshot with lowered settings"
expect 0 "$drd" replay idle.drd
expect 0 "$drd" explain --no-source --json idle.drd
[ "$(jq -c '[.lowered[] | .name, .from]' out)" = '["SnapshotThreshold",100,"SnapshotInterval",120000000000]' ] &&
    grep -q 'DRD lowered SnapshotThreshold from 100 to 4, and' out || wrong "the finding lacks the settings"
expect 0 "$drd" shrink --jobs 1 idle.drd
grep -q '^settings  *1 -> 0' out || wrong "shrink kept settings that the failure does not need"
printf 'lowers github.com/hashicorp/raft.NewRaft(c *raft.Config, ...)\n c.MaxAppendEntries from 64 to 1\n' >own.probes
expect 1 "$drd" simulate --probes own.probes --plan plan -o own.drd -- ./app idle
expect 0 "$drd" explain --no-source own.drd
grep -q 'DRD lowered MaxAppendEntries from 64 to 1$' out || wrong "the user's file lowered nothing"
expect 1 "$drd" explore --faults --runs 1 -- env DRD_NODE=a ./app idle
# The fourth entry allows the snapshot, which ends at the third if a fault delays the commit.
grep -q 'snapshot at [34] (with lowered settings)' out || wrong "a search with faults kept the settings"
expect 1 "$drd" explore --faults --seeds 1..1 -- env DRD_NODE=a ./app idle
grep -q 'snapshot at [34] (with lowered settings)' out || wrong "--seeds kept the settings"
expect 1 "$drd" explore --faults --seeds 4..4 -- env DRD_NODE=a ./app idle
grep -q 'snapshot at 0$' out || wrong "the fourth seed lowered the settings"

# Named nodes get clocks of their own, which a restart keeps.
echo 'skews 2' >plan
expect 0 "$drd" simulate --plan plan -- sh -c 'for n in a b a; do DRD_NODE=$n date +%s; done'
[ "$(sort -u out | wc -l)" -eq 2 ] || wrong "the step skews"

. "$here/../docs/guide.inc"
examples
follow docs/different-data.md 'go mod tidy=>true' \
    "go test -c=>sh '$here/../../lib/go_debian.sh' test -vet=off -c -o sessions.test ."
leave
