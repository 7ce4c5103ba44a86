#!/bin/sh
# After a broken rule, DRD reads the memory of nodes whose messages an adapter reads.
#   hashicorp_memory.sh BUILD SCRATCH
# long: simulates two clusters and replays their nodes with probes
# needs: hashicorp go_hashicorp_kv
set -eu
. "$(dirname "$0")/lib.sh"
[ -x "$nodes/hashicorp_kv" ] || skip "no hashicorp_kv in $nodes"
[ "$(uname -m)" = x86_64 ] || skip "the tracer needs x86-64"
begin

# play NAME [VARIABLE=VALUE...]
play() {
    run=$dir/$1.drd
    shift
    "$drd" simulate -o "$run" -- env MISTAKE=UNMARKED "$@" sh "$cluster/workload/hashicorp_mistake.sh" >"$dir/out" 2>&1 ||
        { cat "$dir/out" >&2; fail "the scene failed"; }
}

holds() {
    jq -e "$1" "$dir/out" >/dev/null || { cat "$dir/out" >&2; fail "$2"; }
}

# The test passes, and only its memory shows that the partitioned leader applied an entry that it lost.
play hidden
"$drd" triage --json "$run" >"$dir/out" || true
holds '.groups[0].kind == "violation"' "triage misses the violation"
"$drd" explain --json --no-passing "$run" >"$dir/out" || true
holds '.verdict.seen and .cause.class == "T09"' "explain misses the violation"
holds '.cause.frames[0].function | endswith("recalculate")' "SOURCE is not the decision"
# shellcheck disable=SC2016 # The variable is jq's.
holds '(.cause.text | capture("committed index (?<i>[0-9]+)").i) as $index |
    any(.places[] | select(.role == "cause") | .lines[].values[]; .written == $index)' "the values are of another step"

# Without files, no message shows who votes. The nodes' memory does.
play unfiled OPTIONS=--in-memory HARMLESS=1
"$drd" explain --json --no-passing --no-source "$run" >"$dir/out" || true
holds '.cause.class == "T09" and .cause.certainty == "known"' "the rule is only possible"
