#!/bin/sh
# A project's own Raft needs no set-up: catch, explore, explain and triage guess its probe file.
#   catch_own.sh BUILD SCRATCH
# long: it builds Go tests, and searches them several times
# needs: gdb go xmllint
here=$(cd "$(dirname "$0")" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
. "$here/projects/lib.sh"
export GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0
project own
mkdir ../.git
line() { grep -n "// $1" member.go | cut -d : -f 1; }

# The correct Raft.
expect 0 "$drd" catch -j 2 --runs 2 -- go test
has "^DRD checked Raft's leaders, votes, logs and commits in 6 of 9 tests"
has '^DRD guessed the fields of ledger.member'
! grep -q '^WARNING' out || wrong "a warning for a correct Raft"
expect 0 "$drd" catch --runs 1 -- go test -run TestWithoutMembers
has '^DRD found no Raft node, so it checked no rule of Raft: .*member.* none ran'

# A violation is a failure although the tests pass, and it is explained once.
expect 1 env BUG=vote "$drd" catch -j 1 --runs 1 --junit catch.xml -- go test -run TestRivals
has "^FAILED  *TestRivals, in run 1 .*own checks passed"
has '^error\[T01\]'
has "member.go:$(line VOTE)"
has '^note: DRD guessed the fields of ledger.member'
! grep -q '^ALSO SEEN' out || wrong "names a second bug"
has '^FAILED  *TestRivalsAgain, like TestRivals'
"$drd" ls -n 1 | grep -q '  violated  ' || wrong "drd ls lacks the verdict of drd catch"
[ "$(xmllint --xpath 'count(//testcase[failure])' catch.xml)" = 2 ] || wrong "catch.xml: $(cat catch.xml)"
[ "$(grep -c '^error' out)" = 1 ] || wrong "more than one screen"
# The screen was printed before the run was packed.
event=$(sed -n 's/.*drd replay \(.*\) --gdb$/\1/p' out)
expect 1 "$drd" explain
has "drd replay .*--until ${event##* } --gdb"

# A violation is stored and printed while the search goes on, and survives SIGKILL.
DRD_STORE=$scratch/killed
BUG=vote "$drd" catch -j 1 --for 5min -- go test -run 'TestRivals$' >early 2>&1 &
search=$!
for _ in $(seq 1200); do
    ! grep -q '^KEPT' early || break
    sleep 0.1
done
"$drd" gc >out
spared=$(find "$DRD_STORE" -maxdepth 1 -name 'catch-*')
kill -KILL "$search"
wait "$search" || true
has '^error\[T01\]' early
[ -n "$spared" ] || wrong "gc removed the directory of a running search"
expect 0 "$drd" gc
[ ! -e "$spared" ] || wrong "gc left $spared"
run=$(awk '/^KEPT/ { print $2 }' early)
expect 0 "$drd" ls
has "$run"
DRD_STORE=$scratch/kept

# A broken rule is a warning, until a run shows its harm.
expect 0 env BUG=cut "$drd" catch -j 1 --runs 2 --json -- go test -run 'TestDuplicate$'
holds '.failures == [] and .tests[0].outcome == "passed" and (.warnings | length) == 1'
holds ".warnings[0].explanation | startswith(\"warning[T10]\") and contains(\"member.go:$(line CUT)\")"
expect 1 env BUG=cut "$drd" catch -j 1 --runs 2 --json -- go test -run TestDuplicateAndFailover
holds '.warnings == [] and (.failures | length) == 1'
holds '.failures[0] | .kind == "violation" and .test_passed and .number == 2 and (.fingerprint | endswith("T10"))'

# One bug does not hide another.
expect 1 env BUG=vote,cut "$drd" catch -j 1 --runs 1 -- go test -run TestDuplicateAndRivals
has '^error\[T01\]'
has '^ALSO SEEN .*\[T10\] in TestDuplicateAndRivals'

go test -c -o ledger.test
simulate() { # RUN STATUS TEST
    expect "$2" "$drd" simulate -o "$1" -- ./ledger.test -test.run "^$3\$"
}

# The guess is tried again before it accuses a run that it was not learned from.
simulate 1-plain.drd 0 TestWrites
COMPACT=yes simulate 2-compacted.drd 0 TestWrites
expect 0 "$drd" triage -j 1 --strict 1-plain.drd 2-compacted.drd
has '(healthy 2)'
has '^DRD guessed the fields of ledger.member'
expect 0 "$drd" probe --guess 2-compacted.drd
has 'log  *n.log, n.shed'

# A rule without harm does not name a failed check.
BUG='cut' FAIL=yes simulate cut.drd 1 TestDuplicate
BUG='' FAIL=yes simulate whole.drd 1 TestDuplicate
expect 1 "$drd" triage cut.drd whole.drd
has '^2 runs, 1 failure'
expect 0 "$drd" explain cut.drd
has '^also: rule T10 may have been broken, but DRD saw no link'
has "^SOURCE .* member.go:$(line CUT)"

FAIL=yes simulate cut-off.drd 1 TestCutOff
expect 0 "$drd" explain cut-off.drd
! grep -qi '^possible\|^STUCK' out || wrong "blames a partition that the test made"

REPLACE=yes simulate replaced.drd 0 TestReplaced
expect 2 "$drd" explain replaced.drd
has '^VERDICT  *unknown'
has 'replaces most nodes'
# Nobody asked for the guess, so its gap does not turn a passing test red.
expect 0 "$drd" triage replaced.drd

BUG=vote simulate rivals.drd 0 TestRivals
expect 1 "$drd" explain --json rivals.drd
holds '.verdict.status == "violated" and .cause.class == "T01" and .guessed == "ledger.member"'
expect 1 env BUG=vote "$drd" explore --runs 1 -- ./ledger.test -test.run '^TestRivals$'
has 'CAUSE .*T01'

# An empty file switches the guess off, also for a run that has one.
: >drd.probes
expect 2 "$drd" explain rivals.drd
has 'drd.probes is empty'
expect 0 env BUG=vote "$drd" catch --runs 1 -- go test -run 'TestRivals$'
has '^DRD found no Raft node.* drd.probes is empty'

# A file above the module is named, unless it is in the root of the repository.
rm drd.probes
expect 0 "$drd" probe --guess rivals.drd
mv out ../drd.probes
expect 1 "$drd" explain rivals.drd
! grep -q 'meant for this module' out || wrong "doubts the file in the repository's root"
rmdir ../.git
expect 1 "$drd" explain rivals.drd
has 'probe file \.\./drd.probes is meant for this module'
rm ../drd.probes
leave
