#!/bin/sh
# The runs, known.txt, plans and cases of earlier releases mean what they meant. tests/tools/release_keep.sh made them.
# long: it simulates a service many times
releases=$(cd "$(dirname "$0")/../../compat/releases" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
. "$releases/lib.sh"
service_make "$releases"

for kept in "$releases"/*/; do
    cp "$kept"/*.drd .
    expect 0 "$drd" replay rivals.drd
    expect 1 "$drd" triage rivals.drd
    expect 0 "$drd" triage --known "$kept/known.txt" rivals.drd
    expect 0 "$drd" triage --json passes.drd
    jq -e '.counts.healthy == 1' out >/dev/null || wrong "$kept: a run has lost its pass"

    expect 0 plan_run "$drd" "$kept/passes.plan" again.drd
    notes=$(grep -c '^drd: note: .* another release' err || true)
    [ "$notes" = "$(grep -c '^simulator' "$kept/passes.plan")" ] || wrong "$kept: $notes notes about its simulator"
    expect 0 "$drd" triage again.drd
    expect 1 plan_run "$drd" "$kept/fails.plan" again.drd
    expect 1 "$drd" triage again.drd
    expect 0 "$drd" triage --known "$kept/known.txt" again.drd
done

cp "$releases/lost.sh" .
for saved in "$releases"/*/lost.verify; do
    cp "$saved" .
    expect 1 "$drd" verify -j 1 lost.verify
    says FAILS
    expect 0 "$drd" verify -j 1 lost.verify -- sh lost.sh sync
    says CURED
done

# A seed delays the nodes and never the workload.
for step in 'delays 3' 'holds long 3'; do
    printf '%s\n' "$step" 'end 9' >plan
    expect 124 plan_run "$drd" plan again.drd
    expect 0 "$drd" log --kind hold again.drd
    grep -q '^[ab]@' out || wrong "$step delays no node"
    ! grep drd_workload out || wrong "$step delays the workload"
done
leave
