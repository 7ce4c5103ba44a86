#!/bin/sh
# A broken rule fails a service, unless a probe file lists it as its library's. A node that led alone breaks no rule.
#   library_rules.sh BUILD SCRATCH
# needs: rule_breaker
build=$1
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store"
cp "$build/tests/nodes/rule_breaker" .
printf 'package main\nbreaks T01 second\n' >library.probes
printf 'package absent\nbreaks T01 second\n' >other.probes

echo 'a: ./rule_breaker twice wait' >Procfile
expect 0 "$drd" simulate -o twice.drd Procfile
expect 1 "$drd" triage --no-source --probes other.probes twice.drd
expect 0 "$drd" triage --no-source --probes library.probes twice.drd
"$drd" explain --no-source --probes library.probes twice.drd >out || true
grep -q '^warning.T01' out && grep -q '^The bug is in the library main' out || wrong "the library is not named"

echo 'a: ./rule_breaker both wait' >Procfile
expect 0 "$drd" simulate -o both.drd Procfile
expect 1 "$drd" triage --no-source --probes library.probes both.drd
grep -q '\[T19,' out || wrong "the library's break hides another"

expect 1 "$drd" simulate -o promise.drd -- sh -c 'echo DRD ready; ./rule_breaker twice; echo DRD broken equal: x'
"$drd" explain --no-source --json --probes library.probes promise.drd >out || true
jq -e '.promise and .cause.class == null and .rule_breaks[0].library == "main"' out >/dev/null ||
    wrong "the library's break is a cause of the promise"

expect 0 "$drd" simulate -o grows.drd -- ./rule_breaker grows
"$drd" explain --no-source grows.drd >out || true
grep -q '^CHECKED  *3 nodes' out && ! grep -q T02 out || wrong "a sole voter was not elected"

# drd verify counts its rule, although another one was broken first.
expect 0 "$drd" simulate -o adds.drd -- ./rule_breaker adds
expect 1 "$drd" verify -j 1 adds.drd -- ./rule_breaker both
expect 0 "$drd" verify -j 1 --runs 3 adds.drd -- ./rule_breaker twice

# These are the fingerprints of release 0.1.0.
printf '4:ed3f82-T02\n4:8361c4-T01\n' >known.txt
for scene in rival both; do
    expect 0 "$drd" simulate --probes library.probes -o "old-$scene.drd" -- ./rule_breaker $scene
    expect 1 "$drd" triage --no-source --strict "old-$scene.drd"
    ! grep -qw 'T0[12]' out || wrong "$scene has its old cause"
    expect 0 "$drd" triage --no-source --strict --known known.txt "old-$scene.drd"
done
leave
