#!/bin/sh
# explain, triage and explore agree about a stall, and report none of a cluster that is idle, slow or still partitioned.
#   stalls.sh BUILD SCRATCH
# long: it makes a run for each of many cases
# needs: kv_client raftkv run_sql
here=$(cd "$(dirname "$0")" && pwd)
build=$(cd "$1" && pwd)
. "$here/../cli/lib.sh"
[ -x "$build/tests/nodes/raftkv" ] || { echo "raftkv is not built"; exit 1; }
command -v jq >/dev/null || { echo "no jq: see tests/lib/packages.sh"; exit 77; }
export DRD_STORE="$scratch/store"
workload=$here/workload/stalls.sh

says() {
    grep -q -- "$1" out || wrong "does not say '$1'"
}

is() {
    [ "$(jq -r "$1" out)" = "$2" ] || wrong "$1 is not $2"
}

# agree RUN SUFFIX: explain and triage give the run one fingerprint, which is left in $fingerprint.
agree() {
    "$drd" explain --json --no-source --no-passing "$1" >out 2>err || true
    is '.stalls[0].failure' true
    fingerprint=4:$(jq -r .fingerprint.value out)
    [ "${fingerprint##*-}" = "$2" ] || wrong "$1 has the fingerprint $fingerprint"
    expect 1 "$drd" triage --json --no-cache --no-source --junit junit.xml "$1"
    is '.groups[0] | .kind + " " + .fingerprint.value' "hang $fingerprint"
    grep -q "$fingerprint" junit.xml || wrong "JUnit lacks $fingerprint"
}

# A test that fails: the stall follows FAILED, and is no violation.
expect 1 env STALL=leaderless STATUS=1 "$drd" simulate -o failed.drd -- sh "$workload" "$build"
expect 0 "$drd" explain --no-source --no-passing failed.drd
[ "$(grep -o '^[A-Z][A-Z]* ' out | head -n 3 | tr -d ' \n')" = FAILEDSTUCKCAUSE ] || wrong "STUCK does not follow FAILED"
says '^STUCK      No leader for 12\.[0-9] s, since the leader n1 stopped.*\[L05\]'
says '^error\[L05\]: No leader for 12' # "3 of 3 voters are running" is only context
! grep -q '^CHECKED' out || wrong "CHECKED is printed without -v"
expect 0 "$drd" explain -v --no-source --no-passing failed.drd
says '^CHECKED'
agree failed.drd L05

# A cause that reruns have confirmed comes first, and the stall follows the first screen.
cp failed.drd tested.drd
wait='{"wait":{"lines_tried":1,"stack":{"frames":[{"file":"kv.go","line":7}]},"with":{"runs":4,"passed":4}}}'
expect 0 "$build/tests/tools/run_sql" tested.drd "INSERT INTO fact VALUES('diagnosis', '$wait')"
expect 0 "$drd" explain --no-source --no-passing tested.drd
[ "$(grep -o '^FAILED\|^RERUNS\|^STUCK' out | tr -d '\n')" = FAILEDRERUNSSTUCK ] || wrong "STUCK comes before the tested cause"

# evidence SCENE MESSAGE EVIDENCE: a stall is a cause only if something links it to the failure.
evidence() {
    rm -f linked.drd
    expect 1 env STALL="$1" STATUS=1 MESSAGE="$2" "$drd" simulate -o linked.drd -- sh "$workload" "$build"
    "$drd" explain --json --no-source --no-passing linked.drd >out 2>err || true
    is '.stalls[0].evidence' "$3"
    [ "$3" = seen ] || is '.stalls[0] | [.failure, .causes == [], .possible_causes != []] | join(" ")' 'false true true'
    rm -f redacted.drd
    expect 0 "$drd" pack --redact -o redacted.drd linked.drd
    "$drd" explain --json redacted.drd >out 2>err || true
    is '.stalls[0].evidence' "$3"
    expect 0 "$drd" explain --no-source --no-passing linked.drd
    if [ "$3" = seen ]; then says '^CAUSE'; else ! grep -q '^CAUSE' out || wrong "$1, $2: a cause is claimed"; fi
}
evidence leaderless 'nobody was elected' possible # No recorded event shows that the test needed a leader.
evidence leaderless 'the key is still missing after 12 s' seen
evidence replaced 'leadership lost' seen
evidence replaced 'the export timed out' possible
evidence isolated 'the selection has 2 rows' possible
says '^  n1  *leader  *2  *n1  *4 (term 2)  *3  *n1 n2 n3$'
says '^  n1  sent n2, n3 AppendEntries 3 after 2 (term 2), last 12.[0-9] s ago'
says '^      n2 accepted it (ack of 3); n3 accepted it (ack of 3)$'
expect 0 "$drd" report -o page.html linked.drd
grep -q '<code>n1</code> sent n2, n3 AppendEntries 3' page.html || wrong "the report lacks the last request"
evidence leaderless 'the selection has 2 rows' possible
says '^POSSIBLE'

# Earlier releases named that failure after the stall.
expect 1 "$drd" triage --json --no-cache --no-source linked.drd
is '.groups[0].kind' check
echo "$fingerprint" >known.txt
expect 0 "$drd" triage --no-cache --known known.txt linked.drd

# Trouble that ended long before the failure is a possible cause.
expect 1 env STALL=frozen STATUS=1 MESSAGE='the key is gone' "$drd" simulate -o past.drd -- sh "$workload" "$build"
expect 0 "$drd" explain --no-source --no-passing past.drd
says "^\(POSSIBLE\)\?  *n1 \(was blocked for\|waited\) [23]\.[0-9] s"
says '^STALL  *n1, leader of term 2, lost its leadership between'
[ "$(grep -c '^CAUSE\|^POSSIBLE' out)" = 1 ] && says '^POSSIBLE' || wrong "not exactly one POSSIBLE"

expect 1 env STALL=shrunk STATUS=1 MESSAGE='the key is gone' "$drd" simulate -o shrunk.drd -- sh "$workload" "$build"
expect 0 "$drd" explain --no-source --no-passing shrunk.drd
says '^POSSIBLE   n1 is only 1 of 2 voters'

# A violation does not hide a later outage, and the outage changes neither the verdict nor the fingerprint.
expect 0 "$drd" simulate -o survived.drd -- sh "$here/workload/survived.sh" "$build"
expect 1 "$drd" explain --json --no-source --no-passing survived.drd
is '.stalls' null
verdict=$(jq -c '[.verdict, .fingerprint.value]' out)
expect 1 env OUTAGE=1 "$drd" simulate -o outage.drd -- sh "$here/workload/survived.sh" "$build"
expect 1 "$drd" explain --json --no-source --no-passing outage.drd
is '[.verdict, .fingerprint.value] | tojson' "$verdict"
is '.stalls[0] | [.class, .failure, .evidence] | join(" ")' 'L01 false seen'
is '.diagnostic.class' T01
says 'the cluster kept committing until 2\.'
says 'At the end: No leader for 7.*the leader n1 stopped.*only 1 of 3 voters'

# The same stall at the end of a run in which nothing fails.
expect 0 env STALL=leaderless "$drd" simulate -o stopped.drd -- sh "$workload" "$build"
expect 0 "$drd" explain --no-source stopped.drd
says '^STUCK      No leader for 12\.[0-9] s'
says '^CAUSE'

# A test that passes: one line, and a failure only with a limit.
expect 0 env STALL=recovers "$drd" simulate -o passed.drd -- sh "$workload" "$build"
expect 0 "$drd" explain passed.drd
says '^STALL      No leader for 7\.[0-9] s from 0\.[0-9] s on\.$'
expect 0 "$drd" triage --no-cache passed.drd

expect 1 env STALL=recovers "$drd" explore --runs 1 --recover-within 5s --until L05 -- sh "$workload" "$build"
says "^FAILS  $fingerprint "
says 'REPRODUCE  drd simulate --seed 1 --recover-within 5 --plan .* -- '
tag=explore-${fingerprint#4:}
agree "$tag" L05
expect 0 "$drd" explain "$tag"
says '^FAILED     The cluster did not recover within 5 s'

for STALL in idle isolated slow; do
    export STALL
    expect 0 "$drd" explore --runs 1 --recover-within 1s -- sh "$workload" "$build"
    says '(healthy 1)'
done
refuse 129 '*--recover-within must not be negative*' "$drd" explore --recover-within=-1 -- true

expect 1 env STALL=slow STATUS=1 "$drd" simulate -o slow.drd -- sh "$workload" "$build"
expect 1 "$drd" triage --json --no-cache --no-source slow.drd
is '.groups[0].kind' check

# Every process waits forever. Triage and explore used to give this run different fingerprints: both still match.
expect 125 "$drd" simulate -o waits.drd -- sleep infinity
agree waits.drd WORLD
for known in 4:a03b78-WORLD 4:c43c9d-CHECK; do
    echo $known >known.txt
    expect 0 "$drd" triage --no-cache --known known.txt waits.drd
    expect 0 "$drd" explore --runs 1 --known known.txt -- sleep infinity
    says "^KNOWN  $fingerprint "
done
leave
