#!/bin/sh
# A printed state beside an adapter: the messages and the files still show their bugs, and a correct server gets no finding.
# The state has other ids and other bytes for each entry.
# long: it needs another build of the server
# needs: kv_client raftkv raftkv_printing
set -eu
export DRD_BUILD="${1:-}"
. "$(dirname "$0")/lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
begin

# classes SCENE BUG: prints the cause, and any other broken rule.
classes() {
    BUG=$2 MARKS=no RAFTKV_BUILD=raftkv_printing "$drd" simulate --seed 2 -o "$dir/$1-$2.drd" -- \
        sh "$cluster/raftkv/$1.sh" "$build" >"$dir/said" 2>&1 || true
    "$drd" explain --no-source --json "$dir/$1-$2.drd" >"$dir/json" || true
    jq -r '[.verdict.status] + ([.cause.class // empty, .rule_breaks[].class] | unique) | join(" ")' "$dir/json"
}

for scene in T14a T10a T18c T05a; do
    found=$(classes $scene $scene)
    [ "$found" = "violated ${scene%?}" ] || fail "$scene: $found"
done
"$drd" log --all "$dir/T05a-T05a.drd" >"$dir/said"
grep -q 'DRD state id=s1' "$dir/said" || fail "the servers printed no state"
! grep -q 'printed state\|state line' "$dir/json" || fail "DRD did not use the lines"
for scene in T16b T11c; do
    found=$(classes $scene none)
    [ "$found" = none ] || fail "a correct server in $scene: $found"
done
