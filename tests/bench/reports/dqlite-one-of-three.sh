#!/bin/sh
# Report: https://github.com/canonical/dqlite/issues/628
# Answer: All three nodes were stopped, and only n1 was started again. n1 is 1 of 3 voters, and n2 and n3 are down, so no leader
#         is elected.
# Expect: no leader|without a leader
# Expect: 1 of (the )?3|majority (is|of|needs) 2
# Expect: ^(CAUSE|STUCK).*n2.*(down|stopped|killed|exited|not running)
# Expect: ^(CAUSE|STUCK).*n3.*(down|stopped|killed|exited|not running)
. ./lib.sh
require dqlite-demo dqlite curl

demo() {
    number=$1
    shift
    launch "n$number" dqlite-demo --dir "$work/db" --api "127.0.0.1:800$number" --db "127.0.0.1:900$number" "$@"
}
store() { http -X PUT -d "$2" "http://127.0.0.1:800$1/color" | grep -q '^done'; }
has_three_voters() { [ "$(timeout 3 dqlite -s 127.0.0.1:9001 demo .cluster | grep -c voter)" = 3 ]; }

demo 1
retry 30 store 1 red || setup_failed "n1 does not start"
for i in 2 3; do
    demo $i --join 127.0.0.1:9001
    retry 30 store $i red || setup_failed "n$i does not join"
done
retry 40 has_three_voters || setup_failed "the nodes do not become voters"

for i in 3 2 1; do halt n$i KILL; done
demo 1
retry 15 store 1 blue || symptom "the restarted node takes no write"
