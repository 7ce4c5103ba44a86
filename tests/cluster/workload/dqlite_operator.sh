#!/bin/sh
# What an operator does with a healthy dqlite cluster: a transfer, stand-by and spare roles, a node that is removed and added
# again with an empty directory, and the recovery of a cluster that has lost its majority.
set -eu
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/dqlite_members.sh"

rows=0
put() {
    rows=$((rows + 2))
    ask put $((rows - 1)) $rows
}

begin
cluster
put
ask transfer 2
put
ask role 1 1
put
ask role 1 2
put
ask role 1 0

ask remove 3
node_kill n3
rm -r "$dir/n3"
put
start 3
ask add 3 $((PORT + 3))
put
ask transfer 3
put

for i in 1 2 3; do node_kill n$i; done
DRD_NODE=n3 "$server" recover 3 "$dir/n3" $((PORT + 3))
start 3
put
rm -r "$dir/n2"
start 2
ask add 2 $((PORT + 2))
put
[ "$(ask count)" -eq $rows ] || fail "rows are missing"
