#!/bin/sh
# drd diff of twins: the step that it shows, and the changes for which it must show none.
#   diff_twins.sh BUILD SCRATCH
# long: pairs of simulated clusters for each change
# needs: kv_client own_raft_cluster own_raft_edited raftkv
root=$(cd "$(dirname "$0")/../../.." && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
export DRD_BUILD="$1"

has() { tr -s ' \n' ' ' <out | grep -q -e "$1" || wrong "nothing matches '$1'"; }
no_step() { ! grep -q 'diverge\|^FIRST\|drd why' out || wrong "a step is marked"; }

# twin CHANGE STATUS: compares the unchanged program with this change.
twin() {
    CHANGE=$1 "$drd" simulate --seed 1 -o "$1.drd" -- ./twin >out 2>err || true
    expect "$2" "$drd" diff none.drd "$1.drd"
}

cc -g -I"$root/include" "$root/tests/nodes/twin.c" -o twin
twin none 0

# ---- a node that lags behind ----
twin entry 1
has '^A passed. B passed. Only in B, n3 ends behind: its log ends at index 2, and 3 is committed. The seed is the same (1). The build is the same. \(Both ran at commit [0-9a-f]*. \)\?Inputs differ: .*CHANGE=entry'
has 'The runs diverge at 0.20. s: in A, n3 appends .* at index 3'
has 'B the node takes no further step state follower, term 2, log ends at 2'
expect 0 "$drd" why "$(sed -n 's/^why this step: *drd why //p' out)"
expect 1 "$drd" diff entry.drd none.drd
has 'in B, n3 appends'
expect 0 "$drd" diff --node n2 none.drd entry.drd
no_step
expect 1 "$drd" diff --ignore append none.drd entry.drd
has 'in A, n3 commits index 3'
twin apply 1
has 'A n3@[^B]* applies 3'
twin crash 1
has 'last step before B failed, so DRD may have missed its end'
twin snapshot 1
has 'in A, n2 has a snapshot'
expect 0 "$drd" report -o twins.html none.drd snapshot.drd
grep -q '^<p>A: <a class="event".* has a snapshot up to 2' twins.html || wrong "the report lacks the step"

# ---- no step ----
twin order 0
no_step
twin slow 0
has 'B takes some steps up to 150 ms later than A'
no_step
twin exit 1
has 'B exited with status 3.* no difference in .* before B ended.* Only A goes on: n1@[0-9]* appends'
no_step
twin leader 1
has 'so DRD marks no step.* n1 leads term 2, commits 1-3 .* n2 leads term 2, commits 1-3'
no_step

# ---- a test that never waits ----
rm ./*.drd
export NO_CLOCK=1
twin none 0
twin exit 1
has 'no difference in .* before B ended.* Only A goes on: n1@[0-9]* appends'
no_step
twin term 1
has 'B n3@[^A]* adopts term 3 then n3@[0-9]* has committed 3'

# ---- servers with messages and disks ----

# scene BUG A B: the words of the first step that differs end like this without the bug, and with it.
scene() {
    for bug in none "$1"; do
        BUG=$bug "$drd" simulate --seed 1 -o "$1.$bug.drd" -- sh "$root/tests/cluster/raftkv/$1.sh" >out 2>err || true
    done
    expect 1 "$drd" diff --json "$1.none.drd" "$1.$1.drd"
    jq -e --arg a "$2" --arg b "$3" '.first_step | (.a.step.text | endswith($a)) and (.b.step.text | endswith($b))' out >/dev/null ||
        wrong "$1: $(jq -c '.first_step | [.a.step.text, .b.step.text]' out)"
    expect 1 "$drd" diff "$1.none.drd" "$1.$1.drd"
}

scene T22b 'refuses' 'grants it'
scene T14d 'has a snapshot up to 2' 'has a snapshot up to 2'
has 'detail replaces its log with a log that ends at index 2'
scene T10b 'from n1; acks 2' 'deletes its log after 2; acks 2'
scene T05b 'acks 2' 'acks 2'
has 'detail acknowledges to n1 up to index 2 before syncing'

# ---- generated edits and bugs ----

# Seed 3 shifts random numbers, and its bug changes how DRD reads a heartbeat. In seed 5, a log line decides a race.
expect 0 python3 -B "$root/tests/cluster/own_raft/twins.py" "$1" 3-5
has 'edit: 3 rightly no step sight: 3 rightly no step bug: 3 right step'
leave
