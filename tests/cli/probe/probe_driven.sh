#!/bin/sh
# Nodes that a test drives through raft_step, a test that sets their fields, and a tear-down that initializes them again.
sources=$(cd "$(dirname "$0")/../../nodes/probed/driven" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
cc -g -o tests "$sources/raft.c" "$sources/test_raft.c"

# explains FILTER TEST...
explains() {
    filter=$1
    shift
    rm -f run.drd
    expect 0 "$drd" record -o run.drd -- ./tests "$@"
    "$drd" explain --json --no-source run.drd >out 2>err || :
    jq -e "$filter" out >/dev/null || wrong "$*: wanted $filter"
}

clean='.verdict.status == "none" and .cause.class == null'
accused='.cause.class != null'
excused='.verdict.status == "unknown" and .cause.class == null and (.not_seen | tostring | test("test_raft.c:[0-9]+ sets a node"))'

# ---- the shipped file ----

explains "$clean and .checked.compared == 12" wraps
explains '.verdict.status == "violated" and .verdict.index == 3' differs
explains "$excused" sets
explains "$excused" cuts
explains "$accused" stores
explains "$accused" calls
explains "$clean" fails
explains '.cause.class == "T10"' drops
explains '.verdict.index == 3' conflict
expect 1 "$drd" explain run.drd
has '--> raft.c:[0-9]+, in previous_matches'
explains '.verdict.status == "violated" and .cause.class == "T11"' relabel

# Entry 3 is committed too early: by the leader's count, by its message, or by the follower alone.
explains '.verdict.index == 3 and .cause.class == "T09"' loss-by-count
expect 1 "$drd" explain run.drd
has 'in replicas_count'
explains '.verdict.index == 3 and .cause.class == "T08"' loss-by-message
expect 1 "$drd" explain run.drd
has '--> raft.c:[0-9]+, in heartbeat_fill'
explains '.verdict.index == 3 and .cause.class == "T08"' loss-by-follower
expect 1 "$drd" explain run.drd
has '--> raft.c:[0-9]+, in commit_learn'
explains '.verdict.index == 3 and .cause.class != "T08"' loss-after-commit
explains "$clean" loss-avoided

# Nodes that do nothing until their end are still one cluster.
explains '(.clusters | length) == 1' idle

expect 0 "$drd" record -o fresh.drd -- ./tests plain
expect 0 "$drd" probe fresh.drd
has '^package raft_set_snapshot_trailing'
grep -q 'uses libraft.probes' err || wrong "the file's name is missing"

# ---- the user's file, in which raft_init begins a node ----

cat >drd.probes <<'END'
node r *raft
    id      r.id
    term    r.current_term
    vote    r.voted_for  if r.voted_for
    role    r.state
    leader  LEADER
    log     r.trail.back, 1
    entry   i, r.trail.records[i - 1].term
    commit  r.commit_index
after raft_init
    born r
after raft_step
    step
END
explains "$clean" plain plain
explains "$excused" sets
explains "$accused" calls
explains "$accused" loses
expect 0 "$drd" probe run.drd
cmp -s out drd.probes || wrong "this is not the user's file"

# The file does not know where a node ends.
sed -i 's/^after raft_init/at raft_step/' drd.probes
echo 'at raft_init
    step' >>drd.probes
explains "$clean" plain
explains "$accused" loses

# An optimized test keeps its nodes on the stack, and changes their fields in place.
cc -g -O2 -o tests "$sources/raft.c" "$sources/test_raft.c"
explains "$excused" sets
explains "$accused" calls

# The file takes its own samples.
cc -g -o tests "$sources/raft.c" "$sources/test_raft.c"
sed -i '/^at raft_step/,$d' drd.probes
printf '%s\n' 'after raft_step' '    sample' 'after raft_init' '    sample' >>drd.probes
explains "$clean" plain
explains "$excused" sets
explains "$accused" calls
leave
