#!/bin/sh
# Each command does its main job once, so the quick tests cover it even if its own tests are long.
#   every_command.sh BUILD SCRATCH
# needs: kv_client raftkv
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
export DRD_STORE="$scratch/store" DEBUGINFOD_URLS=''

# prints STATUS PATTERN COMMAND [ARGUMENT]...
prints() {
    wanted=$1 pattern=$2
    shift 2
    echo "$1" >>covered
    expect "$wanted" "$drd" "$@"
    grep -q -- "$pattern" out err || wrong "drd $*: no '$pattern'"
}

cp "$here/../verify/bugs/replica.c" "$here"/../../../traces/T0[127].drd .
cc -g -O0 -pthread -o replica replica.c
place=replica.c:$(grep -n DELAYED replica.c | cut -d: -f1)
echo "sleep $place 2 0.005" >late.plan
message='the replica lacks the entry'

prints 0 '^ok  *recording' doctor
prints 1 "$message" simulate --seed 1 --plan late.plan -o failed.drd -- ./replica
prints 0 'identical to the end' replay failed.drd
prints 0 ',2$' probe --csv failed.drd 'propose entry'
prints 0 "$place" shrink -o small.drd failed.drd
prints 1 "$message" verify -n 2 failed.drd
prints 1 'no quorum' explore --runs 2 -- sh -c 'echo FAIL: no quorum; exit 1'
prints 1 'no quorum' catch --runs 1 -- sh -c 'echo FAIL: no quorum; exit 1'

prints 1 '^error\[T07\]' explain T07.drd
prints 1 'leads term' diff T01.drd T02.drd
prints 1 '^NEW .*-T07' triage T07.drd
prints 0 'State Machine Safety' report -o - T07.drd
prints 0 '^s0 .*libraft_kv' show T07.drd
prints 0 's0@5598' log T07.drd
prints 0 '42' sql T07.drd 'SELECT 6 * 7 FROM message LIMIT 1'
prints 0 'x=A' blame T07.drd 2
prints 0 's1@' bisect T07.drd -- sh -c '! grep -q "\"violations\":\[{"'
prints 0 'metadata' checkout --json T07.drd@s0@5598 files
prints 0 '^digraph' export --format dot T07.drd

# Figure 8 of the Raft paper: without the acknowledgement that the leader counted, no property is violated.
expect 1 "$drd" simulate --seed 1 -o figure8.drd -- sh "$here/../../cluster/raftkv/T07a.sh" "$1"
expect 1 "$drd" explain --json figure8.drd
prints 1 '^CHANGED .* 0 violated Raft' whatif --drop "$(jq -r .cause.event out)" figure8.drd

prints 0 '^drd: recorded' record -- true
prints 0 ' true *$' ls
prints 0 'packed.drdpack' pack -o packed.drdpack @
export DRD_STORE="$scratch/elsewhere"
prints 0 'drd.unpack/' unpack --json packed.drdpack
expect 0 "$drd" tag good @
prints 0 '^good' tag
expect 0 "$drd" notes good -m 'seen before'
prints 0 'seen before' notes good
prints 0 'drd.gc/' gc --json --keep 1
prints 0 'drd.fsck/' fsck --json good

# These commands need more set-up, and have quick tests of their own.
for pair in autopsy:autopsy/autopsy_logs fault:record/fault_kill merge:record/merge why:why/why; do
    script=$here/../${pair#*:}.sh
    [ ! -e "$script" ] || grep -q '^# long: ' "$script" || echo "${pair%:*}" >>covered
done
prints 0 '^  explain ' help --all
missing=$(awk '/^  [a-z]/ { print $1 }' out | grep -vxF -f covered) || true
[ -z "$missing" ] || wrong "no quick test runs: $missing"
leave
