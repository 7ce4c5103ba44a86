#!/bin/sh
# Consecutive tests that reuse node names are separate clusters, and a restart of all members is not.
# long: twelve starts of etcd
# needs: etcd
set -eu
. "$(dirname "$0")/lib.sh"
begin
export PORT
run=$dir/suite.drd
"$drd" simulate --seed 1 -o "$run" -- sh "$cluster/workload/etcd_suite.sh" >"$dir/simulate.out" 2>&1 || fail "the suite failed"
"$drd" pack --redact -o "$dir/redacted.drd" "$run" >"$dir/pack.out" 2>&1 || fail "cannot redact the run"

for judged in "$run" "$dir/redacted.drd"; do
    "$drd" explain --json "$judged" >"$dir/explain.out" || fail "a healthy suite is accused in $judged"
    found=$(jq -c '[[.clusters[] | .status + ":" + (.nodes | join(","))], .cause.class, .rule_breaks]' "$dir/explain.out")
    [ "$found" = '[["none:n1,n2,n3","none:n1,n2,n3","none:n1,n2,n3"],null,[]]' ] || fail "$judged has $found"
done

# The other commands read the run in the same way.
"$drd" bisect "$run" -- jq -e '.violations | length == 0' >"$dir/bisect.out" 2>&1 && fail "bisect finds a violation"
grep -q 'does not fail at the end' "$dir/bisect.out" || fail "bisect fails for another reason"
