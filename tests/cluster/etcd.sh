#!/bin/sh
# workload/etcd.sh recorded: every process replays to its end, and explain finds no violation.
# long: it runs clusters of real servers
# needs: etcd
set -eu
. "$(dirname "$0")/lib.sh"
begin
record_and_judge etcd 0
