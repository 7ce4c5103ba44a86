#!/bin/sh
# The example workload, and drd shrink on a workload's run: repairs stay with their faults, and claims need reruns.
#   shrink_workload.sh BUILD SCRATCH
# long: its experiments need many reruns
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
. "$here/../docs/guide.inc"
export DRD_STORE="$scratch/store"

examples
expect 1 "$drd" explore --faults --until failure --jobs 1 -- sh docs/examples/workload.sh
grep -q '^error: the log lacks value' out && grep -q '^seen: the last copy was lost .* a power failure' out || wrong "another failure"
expect 0 "$drd" shrink
grep -q '^needed  *crash n1 at' out || wrong "the power failure is not needed"
grep -q '^at .* crash n1' out && ! grep -q '^jvm\|^simulator' out || wrong "the plan is not only the faults"

# shrinks NAME: simulates NAME.sh with NAME.plan, and reduces the run to NAME-small.drd.
shrinks() {
    expect 1 "$drd" simulate --plan "$1.plan" -o "$1.drd" -- sh "$1.sh"
    expect 0 "$drd" shrink --json -o "$1-small.drd" "$1.drd"
    [ "$(jq .stopped out)" = false ] || wrong "$1: the budget was too small"
}

# The server syncs, so only the damage loses a value. The kill and the restart around it must stay.
sed 's/>>log &&/& sync \&\&/' docs/examples/workload.sh >damage.sh
cat >damage.plan <<'END'
at 0.2 pause n1
at 0.3 resume n1
at 1.3 crash n1
at 1.4 restart n1
at 2.7 kill n1
at 2.71 damage n1 truncate 1 log 3
at 2.8 restart n1
at 3.0 disk n1 slow 20ms
at 3.5 disk n1 well
at 60 kill n1
END
shrinks damage
[ "$(jq -r .plan out | awk '$1 == "at" { printf "%s ", $3 }')" = 'kill damage restart ' ] || wrong "other faults are left"
jq -e '.remaining | length == 1 and (.[0] | (.fault | startswith("damage n1")) and .needed)' out >/dev/null ||
    wrong "the damage was not shown to be needed"
fingerprint=$(jq -r .fingerprint out)
expect 1 "$drd" triage --no-cache damage-small.drd
grep -q "$fingerprint" out || wrong "the failure has changed"

# No lost value points to this kill, so three reruns without it could be a coincidence.
cat >twice.sh <<'END'
DRD_NODE=n1 sh -c 'echo started >>starts; sleep 9' &
echo DRD ready
sleep 3
[ "$(wc -l <starts)" = 1 ] || echo 'DRD broken once: n1 started twice'
END
printf 'at 0.5 pause n1\nat 0.6 resume n1\nat 1 kill n1\nat 1.5 restart n1\n' >twice.plan
shrinks twice
jq -e '.remaining | length == 1 and .[0].needed and .[0].reruns_without > 3' out >/dev/null || wrong "the kill was not shown to be needed"

# This promise breaks without any fault, so none may be called needed.
cat >always.sh <<'END'
DRD_NODE=n1 sleep 9 &
echo DRD ready
sleep 2
echo 'DRD broken always: it is broken'
END
printf 'at 1 kill n1\nat 1.5 restart n1\n' >always.plan
shrinks always
jq -e '.faults_after == 0 and .runs <= 3 and .remaining == null' out >/dev/null || wrong "the first trial had faults"
leave
