#!/bin/sh
# A violation in the last of many groups is found, and a run with too many ids does not count as healthy.
. "$(dirname "$0")/../lib.sh"

# groups_record COUNT ENTRY: groups of three nodes, which commit the entry "a". The last node of all commits ENTRY.
groups_record() {
    awk -v groups="$1" -v last="$2" 'BEGIN {
        for (id = 1; id <= 3 * groups; id++) {
            leader = id - (id - 1) % 3
            printf "DRD state id=%d term=1 vote=%d role=%s members=%d,%d,%d commit=1 log=1:%s\n", id, leader,
                id == leader ? "leader" : "follower", leader, leader + 1, leader + 2, id == 3 * groups ? last : "a"
        }
    }' >states
    rm -f run.drd
    # shellcheck disable=SC2016
    "$drd" record -o run.drd -- sh -c 'while read -r line; do echo "$line"; done <states' >out 2>err || true
}

groups_record 450 b
expect 1 "$drd" explain --no-source run.drd
grep -q '1350' out || wrong "the last node is not named: $(cat out)"

groups_record 450 a
expect 0 "$drd" explain --no-source run.drd

groups_record 700 b
"$drd" explain --no-source run.drd >out 2>err && wrong "2,100 ids count as healthy: $(cat out)"
cat out err | grep -q '2,000' || wrong "the limit is not named: $(cat out err)"
leave
