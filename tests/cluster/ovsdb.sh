#!/bin/sh
# workload/ovsdb.sh recorded: every process replays to its end, and explain finds no violation.
# long: it runs clusters of real servers
# needs: ovsdb ovsdb_client
set -eu
. "$(dirname "$0")/lib.sh"
begin
record_and_judge ovsdb 0
