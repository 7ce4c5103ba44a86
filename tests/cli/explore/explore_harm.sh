#!/bin/sh
# A workload's run with random faults breaks a rule without harm. The next run repeats it, and cuts the node's power there.
#   explore_harm.sh BUILD SCRATCH
# needs: kv_probe raftkv
root=$(cd "$(dirname "$0")/../../.." && pwd)
build=$1
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store" SECONDS_LONG=2 VERBS=put PORT=14000 PATH="$build:$PATH" RAFTKV_BUG=T05b
printf 'from ready 700ms\nuntil 1500ms\nevery 400ms\nvary 0\nkill 0\ncrash 1 100ms\ncut 0\ncut-one-way 0\npause 0\nreset 50\n' >model

"$drd" explore --model model --jobs 1 --runs 2 --keep always -- \
    sh -c 'echo DRD ready; exec sh "$@"' sh "$root/tests/cluster/workload/explore_raftkv.sh" "$build" >out 2>err || true
jq -s . store/explore/*/journal >runs
jq -e '.[0].exposures[0] and .[1].tactic == "harm" and .[1].seed == .[0].seed' runs >/dev/null || wrong "no run was aimed at the rule"
node=$(jq -r '.[0].exposures[-1][2]' runs)
jq -r '.[1].plan' runs | grep -q "^at [0-9.]* crash $node\$" || wrong "$node has no power failure"

# Up to that fault, the node does the same in both runs. The fault may interrupt its last call.
for i in 0 1; do
    "$drd" log --grep @ "$(jq -r ".[$i].run" runs)" --node "$node" --to "$(jq '.[0].exposures[-1][1] / 1e9 - 1e-6' runs)" |
        sed '$d' >events.$i
done
[ -s events.0 ] && cmp -s events.0 events.1 || wrong "the runs differ before the fault"
leave
