#!/bin/sh
# A project's own probe file: clusters of tests and subtests, lines that do not fit, and every command that applies it.
# long: it needs Go
# needs: go
sources=$(cd "$(dirname "$0")/../../nodes/probed" && pwd)
[ "$(uname -m)" = x86_64 ] && command -v go >/dev/null || exit 77
. "$(dirname "$0")/../lib.sh"

# says STATUS RUN FILTER WANTED
says() {
    expect "$1" "$drd" explain --json --no-passing --no-source "$2"
    got=$(jq -r "[$3] | map(tostring) | join(\" \")" out)
    [ "$got" = "$4" ] || wrong "$2: $got; wanted $4"
}

mkdir .git package
cp "$sources/own_test.go" package/
cp "$sources/own.probes" .
printf 'module own\ngo 1.27\n' >package/go.mod
(cd package && go test -vet=off -c -o ../own.test .)

expect 0 "$drd" record --probes own.probes -o good.drd -- ./own.test -test.run 'Parallel|Shared|Forced' -test.parallel 3
# DRD gives up on TestForced, so it cannot say that the run has no violation.
says 2 good.drd '.verdict.status, .rule_breaks, (.clusters | map(.nodes | length))' 'unknown [] [3,3,3,3,3]'
grep -q 'the rest of TestForced: the test forces a leader' out || wrong "NOT SEEN does not name the forced leader"
expect 0 "$drd" log good.drd
[ "$(grep -c 'is shut down' out)" -eq 3 ] || wrong "drd log lacks the shutdowns"

# The commit index is not read while its condition is false.
expect 0 "$drd" record --probes own.probes -o replays.drd -- ./own.test -test.run Replays
says 0 replays.drd '.verdict.status, .rule_breaks' 'none []'
sed 's/  if !n.replays//' own.probes >always.probes
expect 0 "$drd" probe --file always.probes replays.drd
says 1 replays.drd .cause.class T08

expect 0 "$drd" record --probes own.probes -o clears.drd -- ./own.test -test.run ClearsVote
says 0 clears.drd '.verdict.status, .fingerprint.text' 'none T01; cleared; own.test'

# The test passes, so only the file shows the bug.
set -- ./own.test -test.run TwoLeaders
expect 0 "$drd" simulate -o plain.drd -- "$@"
expect 0 "$drd" triage --no-source plain.drd
expect 1 "$drd" triage --no-source --probes own.probes plain.drd
grep -q -e -T01 out || wrong "triage does not apply the file"
expect 0 "$drd" triage --no-source plain.drd
expect 0 "$drd" shrink --probes own.probes --jobs 1 -o small.drd plain.drd
says 1 small.drd .cause.class T01
expect 1 "$drd" explore --probes own.probes --runs 1 --jobs 1 -- "$@"
grep -q -e -T01 out || wrong "explore does not apply the file"

# drd.probes needs no option, also below the root. Runs carry it, and an edit takes effect.
cp own.probes drd.probes
(cd package && "$drd" record -o ../found.drd -- "../$1" "$2" "$3" >/dev/null 2>&1)
rm drd.probes
says 1 found.drd .cause.class T01
grep -v '^    vote' own.probes >drd.probes
says 1 found.drd '.cause.class != "T01"' true
rm drd.probes

echo 'nod n' >bad.probes
refuse 129 "*bad.probes:1: unknown heading 'nod'*" "$drd" record --probes bad.probes -o new.drd -- true
refuse 129 '*missing.probes*' "$drd" simulate --probes missing.probes -o new.drd -- true
sed 's/if has_voted/if n.leads == 2/' own.probes >bad.probes
refuse 125 '*bad.probes:8 does not fit: the comparison is never true*' "$drd" probe --file bad.probes plain.drd
sed 's/^at (\*node).keep/after (*node).keep/' own.probes >bad.probes
refuse 125 '*keep is inlined*' "$drd" probe --file bad.probes plain.drd

# A file that names its versions loses only the checks of a line that does not fit.
sed 's/^package own/&\nversions 1.0/; s/n\.commit/n.committed/' own.probes >old.probes
expect 0 "$drd" probe --file old.probes plain.drd
says 1 plain.drd .cause.class T01
grep -q 'commits: old.probes:12 does not fit: .* written for 1.0' out || wrong "NOT SEEN does not name the line"
leave
