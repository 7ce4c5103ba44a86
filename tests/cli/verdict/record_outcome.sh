#!/bin/sh
# With --keep failure, --runs or --until, a command that exits with 0 has passed only if its run has.
#   record_outcome.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export DRD_STORE="$scratch/store" GITHUB_SHA=aaaaaaa1

# stored RUNS RECEIPTS: the store has so many. It is empty afterwards.
stored() {
    runs=$(find store/runs -name '*.drd' ! -name '*-passed.drd' | wc -l)
    receipts=$(find store/runs -name '*-passed.drd' | wc -l)
    [ "$runs $receipts" = "$1 $2" ] || wrong "the store has $runs runs and $receipts receipts, and not $1 and $2"
    rm -r store
}
warns() { grep -q "$1" err || wrong "missing on stderr: $1"; }

# Node 2 commits $1.
cat >raft.sh <<'END'
say() { id=$1; shift; echo "DRD state id=$id members=1,2 $*"; }
say 1 term=1 vote=1 role=candidate log=
say 2 term=1 vote=1 role=follower log=
say 1 role=leader log=1:a
say 2 log=1:$1
say 1 commit=1
say 2 commit=1
END

expect 0 "$drd" record -- sh raft.sh b
stored 1 0
expect 0 "$drd" record --keep failure -- sh raft.sh a
stored 0 1
expect 1 "$drd" record --keep failure --no-pack -- sh raft.sh b
warns 'exited with 0, but the run failed: State Machine Safety violated'
stored 1 0
expect 125 "$drd" record --keep failure --no-pack -- printf 'running 1 test\n'
warns 'the run is unchecked: .* before the test had ended'
stored 1 0
expect 0 "$drd" record --keep failure -- printf '=== 1 skipped in 0.01s ===\n'
stored 0 0
expect 1 "$drd" simulate --keep failure --no-pack -o simulated.drd -- sh raft.sh b
expect 0 "$drd" simulate --keep failure -o simulated.drd -- sh raft.sh a
expect 1 "$drd" explain simulated.drd # A pass leaves the earlier run under its name.

# A series keeps each run that did not pass, and its first failure is the latest run.
cat >turns.sh <<'END'
echo >>count
case $(wc -l <count) in
1) env printf 'running 1 test\n' ;;
2) sh raft.sh a ;;
3) sh raft.sh b ;;
4) echo 'FAIL: another bug' && exit 3 ;;
esac
END
expect 1 "$drd" record --runs 4 -- sh turns.sh
warns 'failed in 2 of 4 runs'
expect 1 "$drd" explain
says 'State Machine Safety'
stored 3 1
rm count
expect 125 "$drd" record --runs 2 -- sh turns.sh
stored 1 1
rm count
expect 1 "$drd" record --until failure -o series.drd -- sh turns.sh
expect 1 "$drd" explain series.drd
expect 2 "$drd" explain --exit-code series.1.drd

# Each run of a series gets the notes about its source. Without them, its fingerprint differs on another machine.
echo 'int main(void) { return 1; }' >fails.c
cc -g -o fails fails.c
expect 1 "$drd" record --runs 3 -- ./fails
for run in store/runs/*.drd; do
    expect 0 "$drd" sql "$run" "SELECT key FROM fact"
    has source_digests
done
stored 3 0

# A crash of DRD is no result.
sh "$here/../../tools/crashing_drd.sh" "$1" crashing
for how in --keep=failure --runs=1; do
    expect 125 crashing/drd record $how --no-pack -- sh raft.sh a
    warns 'DRD crashed with signal 11'
    expect 0 "$drd" explain
    expect 125 crashing/drd explain
    warns 'DRD crashed with SIGSEGV'
    stored 1 0
done
rm -r crashing

# An interrupted check is no result either. Only replays show this violation, and most signals arrive during one.
cc -g -w -DBUG=STORES_WRONG_COMMAND -o raft "$here/saboteur/raft.c"
for seconds in 0.05 0.1 0.2; do
    rm -f run.drd
    expect 0 "$drd" simulate -o run.drd -- ./raft
    ! timeout --preserve-status -s TERM $seconds "$drd" explain run.drd >out 2>err || wrong "an interruption gives 0"
    lacks '^(VERDICT +)?passed'
done
rm -rf tmp/* spool/* # A signal outside a replay ends DRD at once.

# A known violation hides no other failure, and that failure keeps the fingerprint that it has alone.
echo '#include <assert.h>
int main(int argc, char **argv) { assert(argc == 2); }' | cc -g -x c -o aborts -
lines() { "$drd" triage --json run.drd | jq -r '.groups[].known_line'; }
simulate() {
    rm -f run.drd
    echo "sh raft.sh $1; $2" >test.sh
    "$drd" simulate -o run.drd -- sh test.sh >out 2>err || true
}
simulate b true
lines >violation.txt
for ending in 'echo "FAIL: no checksum"; exit 1' 'exit 3' 'DRD_NODE=n3 ./aborts; true' 'mkfifo f; cat f' \
    'echo "--- FAIL: TestLease (0.00s)"; exit 1'; do
    simulate a "$ending"
    lines | cat - violation.txt >both.txt
    simulate b "$ending"
    expect 1 "$drd" triage --known violation.txt run.drd
    has '^To accept a new failure'
    expect 0 "$drd" triage --known both.txt run.drd
    rm -f f
done
# A message with the index and the disputed command is linked. One of the two, or a short command, is not enough.
for case in 0:put-17:'put-17 at index 1' 1:put-17:'put-17 is late' 1:put-17:'put-171 at index 1' 1:b:'b at index 1'; do
    command=${case#*:}
    simulate "${command%:*}" "echo 'FAIL: ${case##*:}'; exit 1"
    expect "${case%%:*}" "$drd" triage --known violation.txt run.drd
done
simulate b "env printf 'running 1 test\n'"
expect 1 "$drd" triage --known violation.txt run.drd
says 'exited before the test had ended'
leave
