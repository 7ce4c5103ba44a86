#!/bin/sh
# Aimed faults: a correct cluster survives them, they find an injected bug, and shards continue each other's runs.
#   explore_aimed.sh BUILD SCRATCH
# long: twenty simulated clusters
# needs: kv_probe raftkv
root=$(cd "$(dirname "$0")/../../.." && pwd)
build=$1
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store" SECONDS_LONG=3 VERBS=put PORT=14000 PATH="$build:$PATH"
printf 'from 700ms\nuntil 2s\nevery 1s\n' >model

explore() {
    "$drd" explore --model model --jobs 1 "$@" -- sh "$root/tests/cluster/workload/explore_raftkv.sh" "$build"
}

expect 0 explore --shard 1/2 -o parts --runs 10
expect 0 explore --shard 2/2 -o parts --runs 10
seed=$(jq 'select(.tactic == "calm") | .seed' parts/1-of-2/journal)
[ "$(jq -r .tactic parts/1-of-2/journal | xargs)" = "null calm isolate-leader crash-after-ack meet-long-log" ] ||
    wrong "the first shard played: $(jq -r .tactic parts/1-of-2/journal | xargs)"
jq -se "any(.seed == $seed)" parts/2-of-2/journal >/dev/null || wrong "the second shard continued no run of the first"

# Followers acknowledge entries that they have not synced. A power failure loses such an entry one time in three.
export RAFTKV_BUG=T05b
expect 1 explore --shard 1/1 -o bug --first 2 --runs 40 --until violation
jq -se 'last | .tactic and .kind == "violation"' bug/1-of-1/journal >/dev/null || wrong "no aimed run found the bug"
expect 1 "$drd" explore --merge bug --json
reproduce=$(jq -r '.groups[] | select(.kind == "violation") | .reproduce' out)
fingerprint=$(jq -r '.groups[] | select(.kind == "violation") | .fingerprint' out)
sh -c "$reproduce" >/dev/null 2>&1 || true
expect 1 "$drd" explain --no-source @
grep -q "$fingerprint" out || wrong "$reproduce does not fail in the same way"
leave
