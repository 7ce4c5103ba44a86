#!/bin/sh
# A member has one name in all its lives, and the commands accept each name that drd log prints.
# long: a cluster for each way to name a member
root=$(cd "$(dirname "$0")/../../.." && pwd)
. "$(dirname "$0")/../lib.sh"
has() { grep -q "$1" out || wrong "no '$1'"; }

cc -g -I"$root/include" -o member "$root/tests/cli/raft/identity/member.c"
expect 0 "$drd" simulate --seed 1 -o run.drd -- sh -c './member 3 1 & ./member 1 1 & ./member 2 1; ./member 2 2; wait'

expect 0 "$drd" log run.drd
has '^n3@.*2\] .*is a non-voter'
[ "$(grep -c non-voter out)" -eq 1 ] || wrong "a voter is called a non-voter"
! grep 'member#' out || wrong "a node has a second name"
grep 'is in term' out | cut -d ' ' -f 1 >steps
[ "$(sort -u steps | wc -l)" -eq 8 ] || wrong "not one step for each life and group"
while read -r step; do
    expect 0 "$drd" show "run.drd@$step"
    has "^step $step "
    expect 0 "$drd" log run.drd --from "$step"
    has "^$step "
    expect 0 "$drd" replay run.drd --until "$step"
    [ ! -x "$1/drd_machine" ] || expect 0 "$drd" why run.drd "$step"
done <steps

expect 0 "$drd" log run.drd --node n2
has 'is in term 1'
has 'is in term 2'
! grep -v '^n2@' out || wrong "--node shows other nodes"
expect 0 "$drd" replay run.drd --node n2
has '^2 processes, .* identical to the end'

# The name of a process still means one life, and JSON has that name.
expect 0 "$drd" log run.drd --node 'member#4'
has 'is in term 2'
! grep 'is in term 1' out || wrong "a process's name selects another life"
expect 0 "$drd" log --json run.drd --node n2
has 'member#4@'

# clusters SIZES RUN SCRIPT
clusters() {
    expect 0 "$drd" simulate --seed 1 -o "$2" -- sh -c "all() { for i in 1 2 3; do ./server \$i 1 & done; wait; sleep 1; }; $3"
    "$drd" explain --json "$2" >out || true
    jq -e "[.clusters[].nodes | length] == $1" out >/dev/null || wrong "$2 has the clusters $(jq -c .clusters out)"
}
cc -g -I"$root/include" -o server "$root/tests/cli/raft/identity/server.c"
clusters '[3]' one.drd './server 1 4 & ./server 2 4 & ./server 3 1; rm 3; ./server 3 1; wait'
clusters '[3]' outage.drd 'all; rm 3; all'
clusters '[3, 3]' next.drd 'all; rm 1 2 3; all'
# Node 1 writes on after its directory was renamed. The next cluster creates a file with the same first path.
moved='mkdir new; (cd new; exec ../server 1 2) & ./server 2 5 & sleep 1; mv new old; sleep 2; (cd old; exec ../server 1 1); wait'
clusters '[2, 2]' moved.drd "$moved; rm -r old 2; sleep 1; $moved"
clusters '[2]' daemon.drd './server 1 1 detach; DRD_NODE=n2 ./server 2 1 detach; sleep 2'
expect 1 "$drd" diff outage.drd:n1 outage.drd:n3
clusters '[2]' plain.drd './server 1 1 & DRD_NODE=n2 ./server 2 1; sleep 1'
"$drd" diff -U 100 plain.drd daemon.drd >out || true
! grep restarts out || wrong "a server that detached has restarted"
"$drd" diff -U 100 plain.drd outage.drd >out || true
has restarts
leave
