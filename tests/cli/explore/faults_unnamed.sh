#!/bin/sh
# Faults hit servers without DRD_NODE, and a single node. A search whose faults hit nothing is no success.
# needs: silent_peer
. "$(dirname "$0")/../lib.sh"
server="'$1/tests/nodes/silent_peer' serve"
name=127.0.0.1:7000

faults_of() { "$drd" sql run.drd 'SELECT * FROM fault'; }
printf 'vary 0\nuntil 9s\nkill 100 100ms\n' >kills.model

expect 0 "$drd" simulate --model kills.model -o run.drd -- sh -c "$server & sleep 10"
[ "$(faults_of | grep -c "restart.*$name")" -ge 2 ] || wrong "the server was not restarted twice: $(faults_of)"
expect 0 "$drd" log --all --node $name run.drd
[ "$(grep -c "^$name@.* listen " out)" -ge 3 ] || wrong "the restarted servers do not have the name"
expect 0 "$drd" show "run.drd@$name@3"
expect 0 "$drd" replay run.drd

run_fact run.drd plan >stored.plan
expect 0 "$drd" simulate --plan stored.plan -o again.drd -- sh -c "$server & sleep 10"
[ "$("$drd" log --all run.drd)" = "$("$drd" log --all again.drd)" ] || wrong "the stored plan gives another run"

# A test that names a node has chosen its nodes.
expect 0 "$drd" simulate --model kills.model -o run.drd -- sh -c "$server & sleep 0.1; DRD_NODE=n1 sleep 99 & sleep 10"
faults_of | grep -q 'kill.*n1' || wrong "a single node got no fault"
! "$drd" log --all run.drd | grep -q "^$name" || wrong "a helper became a node"

# The command would end with a program in the foreground.
for command in "$server" "timeout 99 $server" "DRD_NODE=n1 $server"; do
    expect 124 "$drd" simulate --model kills.model --limit 10 -o run.drd -- sh -c "sleep 20 & $command; exit 3"
done

expect 0 "$drd" explore --faults --jobs 1 --runs 3 -- sh -c "$server & sleep 10"
! grep -q 'No fault hit' out || wrong "the search denies its faults"
expect 125 "$drd" explore --faults --jobs 1 --runs 3 -- sleep 10
grep -q '^No fault hit a node' out || wrong "the search does not say that it had no faults"
expect 125 "$drd" explore --faults --jobs 1 --runs 3 --resume --json -- sleep 10
grep -q '"no_faults": *true' out || wrong "the journal or the JSON lacks it"
expect 0 "$drd" explore --jobs 1 --runs 2 -- sleep 10
leave
