#!/bin/sh
# The list of runs; and that a run steps aside for a new one of its name.
#   ls.sh BUILD SCRATCH
traces=$(cd "$(dirname "$0")/../../../traces" && pwd)
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store" XDG_CACHE_HOME="$scratch/cache"

expect 0 "$drd" ls
[ ! -s out ] && grep -q "no run was recorded here" err || wrong "an empty store"
expect 0 "$drd" ls --json
mkdir named
expect 0 "$drd" record -o named/a.drd -- echo named
(cd named && "$drd" ls) | grep -q "echo named" || wrong "runs that lie here, and no store"
expect 0 "$drd" record -- echo one
expect 3 "$drd" record -- sh -c 'exit 3 # two'
DRD_NODE=n1 expect 0 "$drd" record -- echo three
expect 0 "$drd" tag nightly @~1
expect 0 "$drd" notes @ -m "a slow disk
and more"

expect 0 "$drd" ls
[ "$(sed 's/ .*//' out | wc -l)" -eq 4 ] || wrong "not three runs"
sed -n 2p out | grep -q '1 *0  not explained  *echo three  *a slow disk$' || wrong "the latest run first, with its node, exit status and note"
sed -n 3p out | grep -q '(nightly) .* 3  not explained  *sh -c' || wrong "tag and exit status"
expect 0 "$drd" ls --sort command --reverse -n 1
grep -q "sh -c" out || wrong "sorted by command"
expect 0 "$drd" ls --grep NIGHT
[ "$(wc -l <out)" -eq 2 ] || wrong "one run has the tag"
expect 5 "$drd" ls --grep nowhere

# What explain and triage found out is known from then on.
expect 2 "$drd" explain @~1
expect 0 "$drd" ls --verdict check
grep -q "two" out || wrong "the verdict of explain"
expect 1 "$drd" triage --no-source "$DRD_STORE"
expect 0 "$drd" ls --verdict check
grep -q "two" out || wrong "the verdict of triage"
expect 5 "$drd" ls --verdict violation
expect 5 "$drd" ls --verdict '?'

# The table has the word of drd explain. JSON keeps the kind of the run, and --verdict takes both.
same_word() { # same_word RUN WORD KIND
    "$drd" explain --no-source "$1" >explained 2>err || true
    grep -qi "^$2 \|^VERDICT .*$2" explained || wrong "drd explain does not say $2: $(head -n 1 explained)"
    for wanted in "$2" "$3"; do
        expect 0 "$drd" ls --verdict "$wanted" "$1"
        grep -q "  $2  " out || wrong "drd ls --verdict $wanted does not say $2"
    done
    expect 0 "$drd" ls --json "$1"
    grep -q "\"verdict\": *\"$3\"" out || wrong "JSON does not say $3"
}
cp "$traces/T05.drd" "$traces/T13.drd" .
same_word @ passed healthy
same_word @~1 failed check
same_word T05.drd violated violation
same_word T13.drd rule rule
expect 5 "$drd" ls --verdict fail

# A search leaves the verdicts of the runs that it keeps. They end with a change of the probe file.
verdicts() { "$drd" ls --json | jq -r '[.runs[].verdict // "none"] | unique | join(" ")'; }
DRD_STORE=$scratch/searched
expect 0 "$drd" record --runs 1 -- true
expect 0 "$drd" ls
has '^@passed .*  test passed  '
[ "$(verdicts)" = none ] || wrong "a run that nobody checked has a verdict"
DRD_STORE=$scratch/explored
expect 1 "$drd" explore -j 1 --seeds 1..3 -- sh -c 'echo FAIL: lost; exit 3'
[ "$(verdicts)" = check ] || wrong "explore leaves $(verdicts)"

# These are the search's own results. Triage does not trust them, comes to the same ones, and then uses its own.
listed() { "$drd" ls --json | jq -c '[.runs[] | [.verdict, .fingerprint, .nodes]]'; }
cached() { "$drd" triage --json "$DRD_STORE" | jq -c '[.runs[].cached]'; }
searched=$(listed)
[ "$(cached)" = '[false,false,false]' ] || wrong "triage uses the brief results of a search"
[ "$(listed)" = "$searched" ] || wrong "the search left $searched, and triage $(listed)"
[ "$(cached)" = '[true,true,true]' ] || wrong "a brief result hides the result of triage"
echo '# another file' >drd.probes
[ "$(verdicts)" = none ] || wrong "a verdict outlasts its probe file"
rm drd.probes
DRD_STORE=$scratch/shrunk
expect 3 "$drd" simulate -- sh -c 'echo FAIL: lost; exit 3'
expect 1 "$drd" verify @
[ "$(verdicts)" = check ] || wrong "verify leaves $(verdicts)"
expect 0 "$drd" shrink @
[ "$(verdicts)" = check ] || wrong "shrink leaves $(verdicts)"

# Triage leaves one for a run that is neither a pass nor a failure.
expect 0 "$drd" record -o skipped.drd -- printf '=== RUN   TestA\n--- SKIP: TestA (0.00s)\nPASS\n'
"$drd" triage skipped.drd >out 2>err || true
has '^NOT JUDGED'
expect 0 "$drd" ls --verdict broken skipped.drd
has '  not judged  '

# Files, where they lie; one that is damaged is a line, too.
mkdir files
expect 0 "$drd" record -o files/run.drd -- echo first
first=$(cksum <files/run.drd)
expect 0 "$drd" record -o files/run.drd -- echo second
grep -qx "drd: files/run.drd already held a run, which was renamed to files/run.1.drd" err || wrong "nothing is said of the first run"
[ "$(cksum <files/run.1.drd)" = "$first" ] || wrong "the first run is not as it was"
expect 0 "$drd" record -o files/run.drd -- echo third
[ -e files/run.2.drd ] || wrong "no second name"
second=$(cksum <files/run.drd)
expect 127 "$drd" record -o files/run.drd -- ./no-such-program
expect 0 "$drd" record --keep failure -o files/run.drd -- true
[ "$(cksum <files/run.drd)" = "$second" ] && [ ! -e files/run.3.drd ] || wrong "a recording that leaves no run took the place of one"
head -c 20000 files/run.drd >files/cut.drd
expect 0 "$drd" ls files
grep -q "^files/cut.drd .*damaged" out && grep -q "^files/run.2.drd .*echo second" out || wrong "the runs of a directory"

# The command to go on with can be pasted, whatever the file is called.
mkdir "nightly runs"
expect 3 "$drd" record -o "nightly runs/it's 7.drd" -- sh -c 'exit 3'
next=$(sed -n 's/.*; next: drd //p' err)
sh -c "'$drd' $next" >out 2>err </dev/null || true
grep -q '^VERDICT\|^FAILED' out || wrong "next: $next"
