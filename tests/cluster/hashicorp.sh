#!/bin/sh
# workload/hashicorp.sh recorded: every process replays to its end, and explain finds no violation.
# long: it needs Go
# needs: hashicorp go_hashicorp_kv
set -eu
. "$(dirname "$0")/lib.sh"
begin
# Each connection begins with a greeting, as where several protocols share a port.
export GREETING=raft/1
record_and_judge hashicorp 0
"$drd" show "$dir/hashicorp.drd" | grep -q "all bytes of known protocols were read" || fail "not all was read"
