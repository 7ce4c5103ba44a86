#!/bin/sh
# A member has one name in all its lives, and the commands accept each name that drd log prints.
root=$(cd "$(dirname "$0")/../.." && pwd)
. "$(dirname "$0")/lib.sh"
has() { grep -q "$1" out || wrong "no '$1'"; }

cc -g -I"$root/include" -o member "$root/tests/cli/identity/member.c"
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
leave
