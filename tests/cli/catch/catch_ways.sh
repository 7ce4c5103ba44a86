#!/bin/sh
# drd catch stops when it has an answer, and keeps a run of a failure in whichever way that failure shows.
#   catch_ways.sh BUILD SCRATCH
# long: it builds Go tests, and searches them several times
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
command -v go >/dev/null || { echo "no go: see tests/lib/packages.sh"; exit 77; }
. "$here/projects/lib.sh"
export GOFLAGS='' GOTOOLCHAIN=local CGO_ENABLED=0
unset GOMAXPROCS
project ways

# A failure that native runs show too gets its screen without any experiment.
expect 1 "$drd" catch -j 1 -- go test -run Frequent
has '^FAILED  *TestFrequent, in run .*, and in [1-9][0-9]* of [0-9]* native runs'
has '^search for the cause: *drd shrink'
has '^2  *TestFrequent  *fails in'
! grep -q '^PATCH\|^proved' out || wrong "a frequent failure got experiments"
! grep -q 'looking for the cause' err || wrong "a frequent failure was shrunk"

# One native failure does not show that a failure is frequent, so it is announced, and then gets its experiments.
expect 1 "$drd" catch -j 1 --runs 60 -- go test -run Rare
rmdir "$TMPDIR/rare"
has '^drd: TestRare has failed: ' err
has '^FAILED  *TestRare, in run .*, and in 1 of [0-9]* native runs'
has '^drd: looking for the cause in TestRare' err
! grep -q 'found no cause' out || wrong "a rare failure has lost its cause"

# The first native run has -test.v, and its failure counts too.
expect 1 "$drd" catch -j 1 --runs 4 -- go test -run Cold
rmdir "$TMPDIR/warm"
has 'the cache was cold'

# The rank of a frequent failure is still that of its defect, and the limit of runs does not keep it from its recording.
expect 1 "$drd" catch -j 1 --runs 1 --json -- go test -run Real
holds '[.findings[] | [.test, .rank, .reason]] == [["TestRealCrash", 1, "crash"], ["TestRealOnly", 2, "native"]]'
holds '[.failures[] | .method == "recorded" and (.shrunk | not) and .explanation != ""] == [true, true]'
has '^drd: TestRealOnly has failed: ways_test.go:[0-9]*: the lease has expired' err
expect 0 "$drd" replay

# Without a limit, the first failure ends the search. It is rare, so it gets its experiments.
expect 1 "$drd" catch -j 1 --json -- go test -run TwoChecks
holds '[.findings[] | select(.counts) | .rank] == [3] and any(.failures[]; .shrunk and .counts)'

# Only overload shows this failure. Each recorded copy has its own port and files.
line=$(grep -n '// the deadline$' ways_test.go | cut -d: -f1)
printf -- '--- FAIL: TestOverload (0.02s)\n    ways_test.go:%s: no leader within the deadline\n' "$line" >report.txt
expect 1 "$drd" catch -j 1 --runs 32 --failed report.txt --json -- go test
[ ! -e data ] || wrong "a recorded copy has written to the project"
holds '.tests[0].reported.state == "matched"'
if unshare -rmn sh -c 'mount -t tmpfs tmpfs /run && mkdir /run/u /run/w &&
    mount -t overlay -o lowerdir=/tmp,upperdir=/run/u,workdir=/run/w,userxattr overlay /tmp' 2>/dev/null; then
    holds '[.findings[] | [.rank, .reported, .run != null]] == [[4, "same", true]]'
    holds '(.findings[0].text | contains("under overload")) and (.tests[0].overloaded | .passed > 0 and .passed < .runs)'
    expect 0 "$drd" replay
fi
leave
