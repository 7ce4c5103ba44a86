#!/bin/sh
# n1 and n2 both lead term 2. The cluster goes on under n1. With OUTAGE, it then loses its majority, and the test fails.
BUG=T01b
HEARTBEAT=200
. "$(dirname "$0")/../raftkv/moves.sh"

cluster 3
part 1 3
part 2 3
step 1 hold 2
step 2 hold 1
step 1 campaign
step 2 campaign
step 1 release 2
step 1 hold 2
step 2 release 1
await 2 role=leader
step 1 release 2
await 1 role=leader
crash 2
join 1 3
sleep 2
put 1 x A
[ -n "${OUTAGE:-}" ] || exit 0
crash 1
step 3 campaign
sleep 7
echo "FAIL: no leader within 7 s"
exit 1
