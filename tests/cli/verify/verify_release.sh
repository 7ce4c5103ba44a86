#!/bin/sh
# A case from another release is CURED only if its runs show that they provoke the failure.
# long: verify makes many simulated runs
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
export DRD_STORE="$scratch/store"

# age CASE [SED-SCRIPT]: writes old.verify, as 0.3.0 would have saved the case.
age() { sed "s/^release .*/step simulator 4/; ${2-}" "$1" >old.verify; }

# verify STATUS COMMAND...
verify() {
    wanted=$1
    shift
    expect "$wanted" "$drd" verify -j 1 -n 3 --junit junit.xml old.verify -- "$@"
    [ "$(grep -c '^drd: note: old.verify is from another release' err)" = 1 ] || wrong "not one note"
    [ "$wanted" = 2 ] || return 0
    says 'NEXT .* drd verify old.verify drd verify @ --save old.verify'
    grep -q '<error ' junit.xml && grep -q 'errors="1"' junit.xml || wrong "JUnit has no error"
}

# ---- Faults ----

# The node loses its file in a power failure before 0.3 s, unless it syncs.
cat >test.sh <<'END'
DRD_NODE=${NAME:-n1} sh -c "echo data >file; $1; sleep 0.3; sync file" || sleep 0.1
[ -s file ] || { echo 'error: the data is lost' >&2; exit 1; }
END
echo 'at 0.1 crash n1' >plan
for seed in $(seq 20); do
    "$drd" simulate --seed "$seed" --plan plan -o lost.drd -- sh test.sh : >out 2>err || break
done
expect 1 "$drd" verify -j 1 -n 12 --save fault.verify lost.drd
grep -q '^release ' fault.verify || wrong "the case does not name its release"
expect 0 "$drd" verify -j 1 -n 12 fault.verify -- sh test.sh 'sync file'
! grep 'another release' err || wrong "a case of this release has a note"

age fault.verify 's/^before .*/before 12 of 12/'
verify 0 sh test.sh 'sync file'
expect 1 "$drd" verify -j 1 old.verify
sed -i 's/^step simulator 4/release 9.9.9/' old.verify
verify 0 sh test.sh 'sync file'

# The bug is still there, but one fault misses: its node has another name, or it comes too late.
verify 2 env NAME=n2 sh test.sh :
says "NOT SEEN .* the line 'at 0.100000000 crash n1' did not take effect"
age fault.verify 's/at 0.1[0-9]* crash/at 9 crash/'
verify 2 sh test.sh :

# A lasting fault must meet a call. The node syncs only at its start, and has no connection.
for fault in 'disk n1 fail EIO' 'disk n1 slow 1s' 'disk n1 full' 'disk n1 lie' 'cut n1'; do
    age fault.verify "s/^vary .*/&\nstep at 0.05 $fault/"
    verify 2 sh test.sh 'sync file'
    says "the line 'at 0.050000000 ${fault%% *} n1.*' did not take effect"
done
age fault.verify 's/^vary .*/&\nstep at 0.01 disk n1 slow 1ms/; s/^before .*/before 12 of 12/'
verify 0 sh test.sh 'sleep 0.02; sync file'

# Nothing shows that these cases provoke the failure. Saving one again without the failure changes nothing.
age fault.verify '/crash n1/d'
verify 2 sh test.sh :
says 'UNKNOWN +The case is from another release.* no fault or delay'
expect 2 "$drd" verify -j 1 -n 3 --save old.verify old.verify
verify 2 sh test.sh :
age fault.verify 's/^vary .*/vary schedule/'
verify 2 sh test.sh 'sync file'
says 'random numbers of one seed'
age fault.verify 's/^vary .*/&\nstep delays 7/'
verify 2 sh test.sh 'sync file'
says 'A seed chooses its delays'

# The printed commands make a case of this release.
age fault.verify 's/^vary .*/&\nstep event 1@4711 drop/'
verify 2 sh test.sh 'sync file'
expect 1 "$drd" verify -j 1 old.verify
expect 1 "$drd" verify -j 1 @ --save old.verify
! grep -E 'event|simulator' old.verify || wrong "the new case has needless lines"
expect 0 "$drd" verify -j 1 old.verify -- sh test.sh 'sync file'

# ---- Events ----

event_of() { "$drd" log --kind "$1" --node n1 calm.drd | sed -n '$s/ .*//p'; }
expect 0 "$drd" simulate -o calm.drd -- sh test.sh :

# A new case has a time in place of an event, if the failure allows that.
expect 1 "$drd" whatif -j 1 --crash "$(event_of fsync)" --seeds 8 -o crashed calm.drd
for run in crashed/changed-*.drd; do
    "$drd" triage "$run" >out 2>err || break
done
expect 1 "$drd" verify -j 1 -n 12 --save timed.verify "$run"
grep -Eq '^step +at 0\.3[0-9]* crash n1' timed.verify && ! grep event timed.verify || wrong "the crash has no time"
grep -q '^before' timed.verify || wrong "the old build does not fail at that time"

expect 1 "$drd" whatif -j 1 --fail "$(event_of write)=EIO" -o failed calm.drd
expect 1 "$drd" verify -j 1 -n 3 --save event.verify failed/changed-0.drd
grep -q 'warning: the failure needs .*event' err || wrong "no warning about the event"
age event.verify
verify 1 sh test.sh :
verify 2 sh test.sh 'echo again >file'
says 'It names events by their numbers'
verify 2 sleep 999
says 'ALSO +3 runs failed in another way:'

# ---- Delays ----

# build SED-SCRIPT
build() {
    sed "$1" "$here/bugs/replica.c" >replica.c
    cc -g -O0 -pthread -o replica replica.c
}
build ''
echo "sleep replica.c:$(grep -n DELAYED replica.c | cut -d: -f1) 2 0.005" >plan
expect 1 "$drd" simulate --plan plan -o late.drd -- ./replica
expect 1 "$drd" verify -j 1 -n 3 --save delay.verify late.drd
age delay.verify 's/^\(step *sleep [^ ]*\) 2 /\1 99 /'
verify 2 ./replica
says "the line 'sleep replica.c:[0-9]+ 99 .*' did not take effect"
age delay.verify
verify 1 ./replica
build 's|/\* WAIT \*/|await(2, 10000);|'
verify 0 ./replica

# ---- A broken rule ----

cc -g -I"$here/../../../include" -o voter "$here/bugs/voter.c"
expect 0 "$drd" simulate -o early.drd -- ./voter early
expect 1 "$drd" verify -j 1 -n 3 --save rule.verify early.drd
age rule.verify
verify 1 ./voter early
verify 0 ./voter never
verify 2 ./voter calm
age rule.verify '/^situation/d'
verify 1 ./voter early
verify 2 ./voter calm
says 'does not say in which situation'
leave
