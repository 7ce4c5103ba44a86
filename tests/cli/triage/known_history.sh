#!/bin/sh
# A failure's history: its commits, the passes that jobs publish, the lines that known.txt needs, and accepted rates.
# long: it records thirty jobs, and searches five times
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store"
enter_project
mkdir .git # A checkout without a commit: HEAD would come before the variable.

# The file `how` says whether the test passes, or with which message it fails.
cat >test.sh <<'END'
read -r how <how
[ "$how" = pass ] || { echo "FAIL: $how" >&2; exit 1; }
END

# job COMMIT HOW [OPTION...]
job() {
    commit=$1 status=1
    echo "$2" >how
    [ "$2" != pass ] || status=0
    shift 2
    expect $status env GITHUB_SHA="$commit" "$drd" record --keep failure "$@" -- sh test.sh
}

is() { jq -e "$1" out >/dev/null || wrong "not true: $1"; }
triage() { "$drd" triage --no-source "$@" "$DRD_STORE/runs"; }

# ---- commits, and passes ----

job aaaaaaa1 pass
job bbbbbbb1 'a key is lost'
job bbbbbbb1 pass
job ccccccc1 pass
job ddddddd1 pass
job eeeeeee1 'a key is lost'
job fffffff1 'nobody leads'
expect 1 triage --json
is '.counts.healthy == 4'
is '.groups[0] | [.first_commit, .last_commit, .flaky] == ["bbbbbbb1", "eeeeeee1", true]'
is '.groups[1] | [.first_commit, .last_commit, .flaky] == ["fffffff1", "fffffff1", false]'
lost=$(jq -r '.groups[0].fingerprint.value' out)
leads=$(jq -r '.groups[1].fingerprint.value' out)
expect 1 triage
says 'COMMITS first bbbbbbb, last eeeeeee; not seen in the 2 commits before eeeeeee; not seen in the commit after eeeeeee'
lacks 'not fully checked|To accept'

# A receipt is none of the store's runs, and only drd triage reads it.
expect 0 "$drd" ls --json
[ "$(grep -c 'passed\.drd' out)" = 0 ] || wrong "drd ls lists a receipt"
set -- "$DRD_STORE"/runs/*-passed.drd
refuse 128 '*only notes that a run passed*' "$drd" explain "$1"

# Outside CI, a pass leaves no receipt. Nor does a run that skipped its tests.
echo pass >how
expect 0 "$drd" record --keep failure -- sh test.sh
printf 'echo "testing: warning: no tests to run"; echo PASS\n' >none.sh
expect 0 env GITHUB_SHA=aaaaaaa1 "$drd" record --keep failure -- sh none.sh
[ "$(find "$DRD_STORE/runs" -name '*-passed.drd' | wc -l)" = 4 ] || wrong "not four receipts"

# ---- the lines that a job prints are those that the next job needs ----

: >known.txt
expect 1 triage --known known.txt
sed -n '/^To accept/,/^$/p' out | grep '^ ' >lines.txt
expect 0 triage --known lines.txt --junit junit.xml
grep -q "<skipped message=\"known: $lost " junit.xml || wrong "JUnit does not name the known failure"

# ---- rates ----

# A line that was copied from the output states no rate.
printf 'NEW    %s  1 of 900 runs\n%s rate=50%%\n' "$lost" "$leads" >known.txt
for commit in 1111111a 2222222a 3333333a 4444444a 5555555a 6666666a; do
    job $commit 'a key is lost'
done
expect 0 triage --known known.txt --json
is '[.groups[].rate.failed] == [null, 1]'

printf '%s  rate=10/60  a title\n%s\n' "$lost" "$leads" >known.txt
expect 1 triage --known known.txt --json --junit junit.xml
is '.groups[0] | .state == "worse" and .rate.failed == .rate.runs and .rate.accepted_runs == 60'
grep -q '<failure' junit.xml || wrong "JUnit has no failure"
expect 1 triage --known known.txt
has "^WORSE  $lost"
says 'RATE [56] of [56] runs since [12]{7}; known.txt:1 accepts 10 of 60'
has '0 new, 1 worse'

printf '%s  a title  rate=40/60\n%s # rate=0/900\n' "$lost" "$leads" >known.txt
expect 0 triage --known known.txt
says 'RATE 8 of 13 runs; known.txt:1 accepts 40 of 60'

for bad in 7/5 1/0 1/2x 101% often 1.5/3 1/99999; do
    printf '%s rate=%s\n%s\n' "$lost" $bad "$leads" >known.txt
    expect 0 triage --known known.txt
    grep -q '^drd: known.txt:1: expected rate=' err || wrong "rate=$bad is not refused"
done

# A series keeps a run because it failed, so its runs give no rate.
rm -r "$DRD_STORE"
for commit in 1111111a 2222222a 3333333a 4444444a; do
    job $commit 'a key is lost' --runs 1
done
echo "$lost rate=1/600" >known.txt
expect 0 triage --known known.txt
says 'RATE not compared with known.txt:1'

# drd catch compares its native runs.
search() { "$drd" catch --jobs 1 --runs 2 --known known.txt --junit junit.xml "$@" -- sh test.sh; }
echo "$lost rate=10/60" >known.txt
expect 1 search
says "WORSE .*$lost.* in 10 of 10 native runs; known.txt:1 accepts 10 of 60"
grep -q '<failure.*more frequent' junit.xml || wrong "the JUnit report of drd catch has no failure"
echo "$lost rate=59/60" >known.txt
expect 0 search --json
is '.failures[0] | .known and (.worse | not)'
echo "$lost" >known.txt
expect 0 search
lacks 'WORSE|RATE'
grep -q "<skipped message=\"known: $lost " junit.xml || wrong "drd catch does not name the known failure in JUnit"

# It prints a line for each failure of a run.
cat >test.sh <<'END'
printf -- '--- FAIL: TestVote (0.00s)\n    a_test.go:5: voted twice\n--- FAIL: TestLog (0.00s)\n    a_test.go:9: lost b\nFAIL\n'
exit 1
END
: >known.txt
expect 1 search
grep -E '^ +4:' out >known.txt
[ "$(wc -l <known.txt)" = 2 ] || wrong "not two lines for two failed tests"
expect 0 search
cd "$scratch"
leave
