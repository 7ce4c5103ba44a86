#!/bin/sh
# libraft's test cluster has all nodes in one process. Debian's library is stripped, so only the test describes them.
# long: it needs libraft
# needs: libraft
sources=$(cd "$(dirname "$0")/../../nodes/probed" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
# In a folder of tests, the simulated bug would be a test's own write.
cc -g -fdebug-prefix-map="$sources"=/src -o fixture "$sources/fixture.c" -lraft

# explains EXIT STATUS FILTER TEST...: the tests exit with EXIT, and drd explain with STATUS.
explains() {
    ending=$1 answer=$2 filter=$3
    shift 3
    rm -f run.drd
    expect "$ending" "$drd" record -o run.drd -- ./fixture "$@"
    cp run.drd unread.drd
    expect "$answer" "$drd" explain --json --no-source run.drd
    jq -e "$filter" out >/dev/null || wrong "$*: wanted $filter"
}

explains 0 0 '.verdict.status == "none" and .cause.class == null and (.clusters | length) == 4' twice twice

# Steps that change nothing are skipped, and no fact is lost by that.
skips_lose_nothing() {
    "$drd" log --all run.drd >skipping
    expect 0 env DRD_SLOW=reads,hooks "$drd" explain --no-source unread.drd
    "$drd" log --all unread.drd | cmp -s - skipping || wrong "stops give other facts"
}
skips_lose_nothing

explains 0 2 '.outcome == "passed" and .cause.class == null' leaves
says 'leads the same term without an election'

explains 0 0 '.diagnostic.class == "T10" and (.diagnostic.title | test("^n3.* index 2"))' twice damaged
skips_lose_nothing # The old entry has changed in place.

explains 1 0 '.outcome == "failed" and (.logs.seen | length) == 3' isolated
expect 0 "$drd" explain run.drd
has 'n1 +leader +2 +n1 +2 \(term 2\) +1 '
has 'n3 +follower +2 +n1 +1 \(term 1\) +1 '

cc -g -o fixture "$sources/fixture.c" -lraft
explains 0 2 '.outcome == "passed" and .cause.class == null' twice damaged
says "fixture.c:[0-9]+ sets a node's state by hand"
leave
