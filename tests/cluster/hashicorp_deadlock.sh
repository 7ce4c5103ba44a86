#!/bin/sh
# Deadlocked followers are the cause of a stall of hashicorp/raft. Healthy idle servers have no deadlock.
#   hashicorp_deadlock.sh BUILD SCRATCH
# long: simulates two clusters and replays their nodes with watchpoints
# needs: hashicorp go_hashicorp_kv
set -eu
. "$(dirname "$0")/lib.sh"
[ -x "$nodes/hashicorp_kv" ] || skip "no hashicorp_kv in $nodes"
[ "$(uname -m)" = x86_64 ] || skip "the tracer needs x86-64"
begin
scene=$cluster/workload/hashicorp_mistake.sh
line=$(grep -n 'L17 waits here' "$cluster/../nodes/hashicorp/mistakes.go" | cut -d : -f 1)

says() {
    grep -q "$1" "$dir/out" || { cat "$dir/out" >&2; fail "explain does not say: $1"; }
}

"$drd" simulate -o "$dir/stuck.drd" -- env MISTAKE=L17 sh "$scene" >"$dir/out" 2>&1 && fail "the scene passed"
"$drd" explain --no-passing "$dir/stuck.drd" >"$dir/out" || true
says '^STUCK .*\[L17\]'
says '^CAUSE  *n2 is stuck in a deadlock in main.(\*lockedLog).StoreLogs'
says '^DEADLOCK  *A goroutine of n[23] waits for a lock that it holds itself'
says "holds it, locked in .* mistakes.go:$line\$"
says 'n[23] has the same deadlock'

# The command hangs while the cluster is well.
"$drd" simulate -o "$dir/idle.drd" -- env MISTAKE=L17 CORRECT=1 TIMES_OUT=1 sh "$scene" >"$dir/out" 2>&1 || true
"$drd" explain --json --no-passing "$dir/idle.drd" >"$dir/out" || true
[ "$(jq -c '[.hangs[] | select(.waiters != []) | .deadlock]' "$dir/out")" = '[null,null,null]' ] ||
    fail "not three inspected nodes without a deadlock"
