#!/bin/sh
# The runs, the known.txt and the plans of earlier releases mean what they meant. tests/tools/release_keep.sh made them.
# long: it simulates a service many times
releases=$(cd "$(dirname "$0")/../compat/releases" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/lib.sh"
. "$releases/lib.sh"
installation_make "$1" installed
service_make "$releases"
other_tools=

# repeats DRD PLAN RESULT: leaves again.drd.
repeats() {
    rm -f again.drd
    result_print "$1" "$2" again.drd >result
    diff "$3" result >out || wrong "$2 gives another run with $1"
}

for kept in "$releases"/*/; do
    cp "$kept"/*.drd .
    expect 0 "$drd" replay rivals.drd
    expect 1 "$drd" triage rivals.drd
    expect 0 "$drd" triage --known "$kept/known.txt" rivals.drd
    expect 0 "$drd" triage --json passes.drd
    jq -e '.counts.healthy == 1' out >/dev/null || wrong "$kept: a run has lost its pass"

    if [ "$(tools_print)" != "$(cat "$kept/tools.txt")" ]; then
        other_tools=$(cat "$kept/tools.txt")
        continue
    fi
    repeats installed/drd "$kept/passes.plan" "$kept/passes.txt"
    repeats installed/drd "$kept/fails.plan" "$kept/fails.txt"
    expect 0 "$drd" triage --known "$kept/known.txt" again.drd
    # Only version 2 still delays the lines of a workload that is not stripped.
    grep -qx 'simulator 2' "$kept/passes.plan" || repeats "$drd" "$kept/passes.plan" "$kept/passes.txt"
done

# A new plan delays the nodes and never the workload, so it gives one run with any build of DRD.
for step in 'delays 3' 'holds long 3'; do
    printf '%s\n' 'simulator 3' "$step" 'end 9' >plan
    result_print installed/drd plan first.drd >wanted
    repeats "$drd" plan wanted
    expect 0 "$drd" log --kind hold again.drd
    grep -q '^[ab]@' out || wrong "$step delays no node"
    ! grep drd_workload out || wrong "$step delays the workload"
done

if [ "$other_tools" ]; then
    echo "skipped: the saved plans need $other_tools"
    exit 77
fi
leave
