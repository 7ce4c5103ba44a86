#!/bin/sh
# A node that dies of a signal has crashed, unless the test or DRD sent that signal.
#   evidence_crashes.sh BUILD SCRATCH
# shellcheck disable=SC2016
# long: a run for each signal and sender
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export DRD_STORE="$scratch/.drd"
unset PORT
cc -g -o mortal "$here/evidence/mortal.c"
cc -g -o recovering "$here/../service/servers/recovering.c"

# ends KINDS SCRIPT: KINDS are the ends of the fingerprints, or "" for a run that passes.
ends() {
    rm -f run.drd up
    "$drd" "$way" -o run.drd -- sh -c "up() { until [ -e up ]; do sleep 0.01; done; }; $2; exit 0" >out 2>err || true
    "$drd" triage --json run.drd >out 2>err || true
    got=$(jq -r '[.groups[].fingerprint.value | sub(".*-"; "")] + [select(.counts.broken > 0) | "?"] | sort | join(" ")' out)
    [ "$got" = "$1" ] || wrong "$way '$2': '$got' instead of '$1'"
}

for way in record simulate; do
    for signal in fault:SEGV 9:KILL 13:PIPE 14:ALRM 15:TERM; do
        ends "SIG${signal#*:}" "DRD_NODE=n1 ./mortal ${signal%:*}"
    done
    ends SIGKILL 'DRD_NODE=n1 sh -c "./mortal 9; echo ended"'
    expect 1 "$drd" explain --exit-code run.drd
    grep -q 'n1 .*SIGKILL' out || wrong "$way: the screen lacks the crash"
    ends '' 'DRD_NODE=n1 ./mortal 0 & up; kill -9 $!; wait'
    ends '' 'DRD_NODE=n1 timeout 60 ./mortal 0 & up; kill $!; wait'
    ends '' 'DRD_NODE=n1 ./mortal 0 & up; kill -USR1 $!; wait'
    ends '' 'DRD_NODE=n1 sh -c "yes | head -n 1"'
    ends '' './mortal 9'

    # Only SIGKILL with a restart is a failpoint.
    restart='rm up; DRD_NODE=n1 ./mortal 0 & up; kill $!; wait'
    ends '' "DRD_NODE=n1 ./mortal 9; $restart"
    ends '' "DRD_NODE=n1 sh -c './mortal 9; echo ended'; $restart"
    ends SIGABRT "DRD_NODE=n1 ./mortal 6; $restart"
    ends SIGKILL "DRD_NODE=n2 ./mortal 9; $restart"
done

# Version 0.2.0 named a failed test after its failpoint. That fingerprint still covers the test, but no crash.
ends SIGKILL 'DRD_NODE=n1 ./mortal 9'
jq -r '.groups[].fingerprint.value' out >known.txt
ends CHECK "DRD_NODE=n1 ./mortal 9; $restart; echo 'FAIL: the entry was lost'; exit 1"
expect 0 "$drd" triage --known known.txt run.drd
says 'has an old fingerprint'
ends SIGSEGV 'DRD_NODE=n1 ./mortal 9; DRD_NODE=n1 ./mortal fault'
expect 1 "$drd" triage --known known.txt run.drd

# Nobody waits for these nodes.
ends SIGSEGV '(DRD_NODE=n1 ./mortal fault &); sleep 1'
ends SIG40 '(DRD_NODE=n1 ./mortal 40 &); sleep 1'
ends '' 'DRD_NODE=n1 ./mortal 0 & up'

# A known crash excuses its repetitions, and no other crash.
ends SIGSEGV 'DRD_NODE=n1 ./mortal fault; DRD_NODE=n2 ./mortal fault'
jq -r '.groups[].fingerprint.value' out >known.txt
ends 'SIGSEGV SIGSEGV' 'DRD_NODE=n1 ./mortal fault; DRD_NODE=n2 ./mortal other'
expect 1 "$drd" triage --known known.txt run.drd

# Nor does a known failure of the test excuse a crash.
export HOW=0
script='(DRD_NODE=n1 ./mortal $HOW &); sleep 1; echo "FAIL: the entry was lost"; exit 1'
ends CHECK "$script"
jq -r '.groups[].fingerprint.value' out >known.txt
for signal in fault:SEGV 13:PIPE; do
    HOW=${signal%:*}
    ends "SIG${signal#*:}" "$script"
    expect 1 "$drd" triage --known known.txt run.drd
done

# The same holds if the script waits for the node.
script='DRD_NODE=n1 ./mortal $HOW & sleep 1; kill $! 2>/dev/null; wait; echo "FAIL: the entry was lost"; exit 1'
expect 1 env HOW=0 "$drd" simulate -o checked.drd -- sh -c "$script"
expect 1 "$drd" triage --json checked.drd
jq -r '.groups[].fingerprint.value' out >known.txt
expect 1 env HOW=fault "$drd" simulate -o crashed.drd -- sh -c "$script"
expect 1 "$drd" triage --known known.txt crashed.drd

# service LINE: the node's second start runs LINE first.
service() {
    echo "n1: if ! mkdir started; then $1; fi; exec ./recovering 1 0" >Procfile
    printf '%s\n' workload 'at 6 kill n1' 'at 7 restart n1' >plan
    rm -f run.drd
    "$drd" simulate -o run.drd --plan plan Procfile --put 'PUT /KEY/VALUE' --get 'GET /KEY' >out 2>err || true
}
service 'mkdir once && exit 1'
expect 0 "$drd" triage run.drd
service 'mkdir once && exec ./mortal quit'
expect 125 "$drd" triage run.drd
grep -q 'n1 exited with status 0 while it was serving' out || wrong "the exit is not named"
mv run.drd quit.drd
expect 2 "$drd" explain --exit-code quit.drd
for signal in fault:SEGV 9:KILL; do
    for when in 'mkdir once' true; do
        service "$when && exec ./mortal ${signal%:*}"
        expect 1 "$drd" triage run.drd
        grep -q "SIG${signal#*:}" out || wrong "$signal, $when: triage lacks the crash"
        expect 1 "$drd" explain --exit-code run.drd
        head -n 24 out | grep -q "SIG${signal#*:}" || wrong "$signal, $when: the screen lacks the crash"
    done
done

# A node that dies before its first answer is the reason why nothing was checked.
echo 'n1: ./mortal 9' >Procfile
expect 125 "$drd" simulate -o early.drd Procfile --put 'PUT /KEY/VALUE' --get 'GET /KEY'
expect 2 "$drd" explain --exit-code early.drd
says '^[a-z]*: not judged: n1 died of SIGKILL'
leave
