#!/bin/sh
# What an operator does with a healthy Consul or Nomad cluster: a snapshot is restored, and a server is replaced by one with an
# empty directory, which autopilot adds under a new id. Neither program is a Debian package, so no test runs this.
#   PROGRAM: consul or nomad
set -eu
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/${PROGRAM:?}_members.sh"
case $PROGRAM in consul) snapshot=snapshot ;; *) snapshot=operator/snapshot ;; esac

retry() {
    for _ in $(seq 200); do
        "$@" >/dev/null && return
        sleep 0.3
    done
    fail "not done: $*"
}

puts=0
put_and_compare() {
    puts=$((puts + 1))
    retry put "key$puts" value
    retry are_equal
}

begin
for i in 1 2 3; do start $i; done
put_and_compare
retry curl -sf -m 10 -o "$dir/backup" "$(http 1)/$snapshot"
put_and_compare
retry curl -sf -m 10 -X PUT --data-binary "@$dir/backup" "$(http "$(leader)")/$snapshot"
put_and_compare

old=$(leader)
stop "$old"
rm -r "$dir/n$old"
retry put replaced value
start "$old"
put_and_compare

for i in 1 2 3; do stop $i; done
for i in 1 2 3; do start $i; done
put_and_compare
