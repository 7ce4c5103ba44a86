#!/bin/sh
# The plans and runs of another release get today's simulator. No command trusts such a run to come out again.
# long: it shrinks and repeats several runs
# needs: set_fact
build=$1
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store"

notes() { [ "$(grep -c '^drd: note: .* is from another release' err)" = "$1" ] || wrong "not $1 notes"; }

# plan NOTES LINE...: each plan gives the same run as none.
plan() {
    wanted=$1
    shift
    printf '%s\n' 'limit 20' "$@" >plan
    expect 0 "$drd" simulate --plan plan -o planned.drd -- sh -c 'echo hi >/dev/stderr'
    grep -qx hi err || wrong "'$*' has lost a write to /dev/stderr"
    notes "$wanted"
    [ "$(run_fact planned.drd plan)" = 'limit 20.000000000' ] || wrong "the run has the plan $(run_fact planned.drd plan)"
}
plan 0
for version in 0 1 2 3 4; do
    plan 1 "simulator $version" 'syncs all' 'interfaces listed'
done
for bad in 'simulator 5' 'simulator -1' simulator 'simulator 4 4' 'syncs some'; do
    echo "$bad" >plan
    refuse 129 '*line 1: *only one simulator; delete this line*' "$drd" simulate --plan plan -o new.drd -- true
done

printf '%s\n' 'simulator 3' 'event 1@4711 drop' 'at 5 kill n1' >plan
expect 0 "$drd" simulate --plan plan -o missed.drd -- true
grep -q 'event 1@4711 drop: the process has no such event' err || wrong "a missed event is not reported"
grep -q 'kill n1: the run had already ended' err || wrong "a missed fault is not reported"

# ---- Runs. The file `extra` stands for what a simulator may change: the calls, or the result. ----

cat >test.sh <<'END'
. ./extra
echo data >file
echo "error: no luck" >&2
exit 1
END
: >extra
expect 1 env DRD_NODE=n "$drd" simulate -o old.drd -- sh test.sh
"$build/tests/tools/set_fact" old.drd drd_version 0.2.0
write=$("$drd" log --kind write old.drd | sed -n '1s/ .*//p')

expect 1 "$drd" simulate --again old.drd
notes 1
expect 1 "$drd" whatif -j 1 --fail "$write=EIO" old.drd
has '^UNCHANGED +1 of 1 failed, 1 with the same fingerprint'
expect 0 "$drd" shrink -j 1 old.drd

echo 'read -r _ </dev/null' >extra
refuse 125 '*another release*old.drd*other events*drd simulate --again*' "$drd" whatif -j 1 --fail "$write=EIO" old.drd
expect 1 "$drd" whatif -j 1 --seeds 1 old.drd
mkdir other
cp "$(command -v sh)" other/sh
expect 0 "$drd" diff old.drd --with other/sh
grep -q 'warning: another release.*other events' err || wrong "diff compares the runs of two simulators"
has 'follows the recording to the end'

echo 'exit 0' >extra
refuse 125 '*another release*failure does not recur*' "$drd" whatif -j 1 --seeds 1 old.drd
expect 125 "$drd" shrink -j 1 old.drd
grep -q 'another release.*did not recur' err || wrong "shrink gives another reason"
leave
