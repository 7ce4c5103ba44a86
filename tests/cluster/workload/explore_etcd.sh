#!/bin/sh
# etcd, for drd explore: three members, and a put to one of them after the other while whatever the world wants happens to them; then all
# must be alike. Which faults there are, and when, is not said here: drd simulate --faults.
#   SECONDS_LONG (32, of the world: its faults end after 30)
#   PUTS (0): it goes on after that time until so many puts have succeeded.
#   PAUSE (none: seconds between two puts). Computing takes no simulated time, so only with it a native run does the same work.
set -eu
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/etcd_members.sh"

begin
for i in 1 2 3; do start $i; done
last=$(($(date +%s) + ${SECONDS_LONG:-32})) number=0 succeeded=0
while [ "$(date +%s)" -lt $last ] || [ $succeeded -lt "${PUTS:-0}" ]; do
    number=$((number + 1)) members=$((number % 3 + 1))
    if ctl put "key$((number % 7))" "value $number" >/dev/null; then # it may be down
        succeeded=$((succeeded + 1))
    fi
    [ -z "${PAUSE-}" ] || sleep "$PAUSE"
done
members="1 2 3"
equal
