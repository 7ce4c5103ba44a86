#!/bin/sh
# drd verify shortens the runs of an early broken rule, and makes whole runs before it reports a cure.
#   verify_short.sh BUILD SCRATCH
# long: verify makes many simulated runs
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export DRD_STORE="$scratch/store"
cp "$here/bugs/voter.c" .
cc -g -I"$here/../../../include" -o voter voter.c

# verify STATUS RUN SCENE CONDITION
verify() {
    expect "$1" "$drd" verify -j 1 --json "$2" -- ./voter "$3"
    jq -e ".cases[0] | $4" out >/dev/null || wrong "$2, $3: not $4"
}

expect 0 "$drd" simulate -o early.drd -- ./voter early
verify 1 early.drd early '.before == null and .now.runs == 1'
verify 0 early.drd never '.before == {runs: 5, failed: 5, survives_ns: null} and .shortened_passes == 21
    and .whole_passes == 3 and .passes == 24 and .shortened_ns > 200e6 and .shortened_ns < 2e9'

# Passes are no cure unless the node has to make the same decision again, also for a saved case.
expect 0 "$drd" verify -j 1 --runs 3 --save early.verify early.drd -- ./voter never
says 'CURED +two votes in one term +The situation came up in 3 of 3 runs'
expect 2 "$drd" verify -j 1 --runs 3 early.drd -- ./voter calm
says 'UNKNOWN +The test passes, but no second candidate asked .* removed the trigger'
expect 2 "$drd" verify -j 1 --runs 3 --json early.verify -- ./voter calm
jq -e '.cases[0] | .doubt == "unreached" and .situation.id == "rival" and .situation.met == 0 and .searched > 0' out \
    >/dev/null || wrong "the saved case has no situation"
grep -v '^situation' early.verify >old.verify
expect 0 "$drd" verify -j 1 --runs 3 old.verify -- ./voter calm
says 'This shows only that the test now passes'
sed 's/^situation .*/situation rival 0 0/' early.verify >bad.verify
refuse 129 '*bad.verify: line *: situation: *' "$drd" verify -j 1 bad.verify

# Without a situation, DRD searches for the bug, and sees no cure while the faulty line is unchanged.
expect 0 "$drd" simulate -o erase.drd -- ./voter erase
"$drd" explain erase.drd >out || true
expect 2 "$drd" verify -j 1 --runs 3 erase.drd -- ./voter never
says 'UNKNOWN +The test passes, but DRD cannot recognize the situation of this bug.* voter.c:[0-9]+ is unchanged'
sed -i 's/if (erases)/if (0)/' voter.c
verify 0 erase.drd never '.situation == null and .searched > 0'

# A later failure is no cure, and neither is a change that breaks the end of the test.
expect 1 "$drd" verify -j 1 early.drd -- ./voter late
grep -q '^PASSES  *21 shortened to [0-9]* ms of simulated time, and 0 whole$' out || wrong "the passes are not listed"
verify 1 early.drd fails '.failure.same == false'

# Shortened runs show nothing if the nodes have not started by then.
verify 0 early.drd slow '.shortened_passes == 0 and .whole_passes == 21'

# They do not count if the old build fails only later with other seeds. DRD does not restore a file that the run writes.
echo ': >>scene; read -r scene <scene; exec ./voter "$scene"' >old.sh
echo early >scene
expect 0 "$drd" simulate -o lucky.drd -- sh old.sh
echo late >scene
verify 0 lucky.drd never '.shortened_passes == 0 and .whole_passes == 21 and .shortened_ns == null'

# A shrunk plan has an end of its own.
echo 'end 0.3' >plan
expect 124 "$drd" simulate --plan plan -o shrunk.drd -- ./voter early
verify 1 shrunk.drd late '.failure.same and .shortened_passes == 21'
leave
