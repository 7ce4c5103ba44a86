#!/bin/sh
# workload/libraft.sh recorded: every process replays to its end, and explain finds no violation.
# long: cluster/verdict records the same server
# needs: libraft kv_client libraft_kv
set -eu
. "$(dirname "$0")/lib.sh"
begin
record_and_judge libraft 0
