#!/bin/sh
# A suite of three tests on etcd. Each calls its members n1 to n3 and uses the same addresses and data directories.
# The first test restarts all members. The second starts with empty directories, and the third from a backup.
set -eu
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/etcd_members.sh"

session() {
    for i in 1 2 3; do start $i; done
    put key "$1"
    equal
    for i in 1 2 3; do node_kill n$i; done
}

begin
session first
mkdir "$dir/backup"
cp -r "$dir/n1" "$dir/n2" "$dir/n3" "$dir/backup"
session restarted

rm -r "$dir/n1" "$dir/n2" "$dir/n3"
session second

rm -r "$dir/n1" "$dir/n2" "$dir/n3"
mv "$dir/backup/n1" "$dir/backup/n2" "$dir/backup/n3" "$dir"
session restored
