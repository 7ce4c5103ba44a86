#!/bin/sh
# A whole cluster in one process (tests/nodes/shared.c): its nodes are told apart, or drd explain says that they share a process. A correct
# one is never accused.
#   shared.sh BUILD SCRATCH
set -eu
export DRD_BUILD=${1:-}
. "$(dirname "$0")/lib.sh"
[ -x "$nodes/shared" ] || fail "no shared in $nodes"
begin

# simulated HOW COMMAND...
simulated() {
    how=$1
    shift
    "$drd" simulate -o "$dir/$how.drd" -- "$@" >"$dir/said" 2>&1 || { cat "$dir/said" >&2; fail "$how: no run"; }
}

# explained HOW STATUS WORDS...
explained() {
    how=$1 wanted=$2 got=0
    shift 2
    "$drd" explain --no-source "$dir/$how.drd" >"$dir/said" 2>&1 || got=$?
    for words in "$@"; do
        grep -q -e "$words" "$dir/said" || { cat "$dir/said" >&2; fail "$how: does not say '$words'"; }
    done
    [ "$got" -eq "$wanted" ] || { cat "$dir/said" >&2; fail "$how: status $got, not $wanted"; }
}

for how in threads marks mistake nobody; do simulated $how "$nodes/shared" $how; done
explained threads 0 "no property of Raft was violated" "3 nodes"
explained marks 0 "no property of Raft was violated" "3 nodes"
explained mistake 1 'State Machine Safety violated at index 2: .*/3 applied "x=C"'
explained nobody 2 "these nodes share a process, .* (1, 2 and 3), and some events" "docs/marks.md"
if grep -q "violated at\|CAUSE" "$dir/said"; then fail "a correct cluster is accused"; fi

# Two clusters in one process: a term of one has nothing to do with that of the other, and a majority is one of its own.
if /usr/bin/python3 -c 'import pysyncobj' 2>/dev/null; then
    simulated clusters /usr/bin/python3 "$cluster/../nodes/pysyncobj_shared.py" "$PORT" $((PORT + 8))
    explained clusters 0 "no property of Raft was violated" "2 separate clusters" "none  *3 nodes.* 1 term"
fi

# A cluster of one that took in the others: nobody has seen its first election, and its first commits need no majority of three.
if [ -x "$nodes/hashicorp_grows" ]; then
    simulated grows "$nodes/hashicorp_grows" "$PORT"
    explained grows 0 "no property of Raft was violated" "3 nodes"
    if grep -q "RULE" "$dir/said"; then cat "$dir/said" >&2; fail "grows: accused"; fi
fi
echo "nodes of one process are told apart, or said to share it"
