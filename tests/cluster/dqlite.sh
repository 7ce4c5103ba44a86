#!/bin/sh
# workload/dqlite.sh recorded: every process replays to its end, and explain finds no violation.
# long: cluster/libraft records the same library
# needs: dqlite dqlite_kv
set -eu
. "$(dirname "$0")/lib.sh"
begin
record_and_judge dqlite 0
# What a restarted node catches up with is written in one large piece, and acknowledged after that.
if grep 'before .* was on stable storage' "$dir/dqlite.drd.explained"; then fail "a write was not seen"; fi
