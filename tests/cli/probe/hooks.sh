#!/bin/sh
# Hooks see the same hits and the same state as ptrace (DRD_SLOW=hooks). resident.sh compares the facts of probes.
#   hooks.sh BUILD SCRATCH
# long: it runs each case with and without a fast path
# needs: computing trace traced_node
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
trace=$1/tests/tools/trace
node=$1/tests/nodes/traced_node
process=n@1
computing=$1/tests/nodes/computing
[ "$(uname -m)" = x86_64 ] || { echo "only x86-64 has hooks"; exit 77; }

address() {
    nm "$1" | awk -v name="$2" '$3 == name { print $1 }'
}

# instructions PROGRAM FUNCTION...
instructions() {
    program=$1
    shift
    for name; do
        objdump -d --disassemble="$name" "$program" | sed -n '/int3/d; s/^ *\([0-9a-f]*\):\t.*\t.*/\1/p'
    done
}

# same METHOD RUN POINT...: the last hit comes by that method. A recording may have interruptions by time, which differ
# between replays, and which rule hooks out. So "any" compares only if hooks were used, and only the places, events and
# threads: a counted interruption may be found one round of a loop apart.
same() {
    method=$1 run=$2
    shift 2
    expect 0 "$trace" hooks "$run" "$process" "$@"
    mv out hooks.out
    [ "$method" != any ] || grep -q 'by hooks' err || return 0
    [ "$method" = any ] || grep -q "by $method" err || wrong "$run: not by $method"
    expect 0 env DRD_SLOW=hooks "$trace" hooks "$run" "$process" "$@"
    grep -q 'by ptrace' err || wrong "$run: DRD_SLOW has no effect"
    [ "$method" != any ] || sed -i 's/\(thread [0-9]* [0-9]*\).*/\1/' out hooks.out
    cmp -s out hooks.out || wrong "$run: the hits differ: $(diff out hooks.out | head -n 4)"
}

# Every kind of instruction can move. The shim's own breakpoints, for holds, lie on the same instructions.
every=$(instructions "$node" visit fee main)
printf 'holds short 1\nlines all\n' >held.plan
DRD_NODE=n "$drd" simulate --plan held.plan -o held.drd -- "$node" locks >/dev/null 2>err
"$drd" log held.drd --kind interrupted >out || wrong "no thread was held"
# shellcheck disable=SC2086
{
    same hooks held.drd $every
    # Two instructions of a prologue move together.
    entries=$(objdump -d "$node" | sed -n 's/^ *\([0-9a-f]*\):.*mov  *%rsp,%rbp/\1/p')
    same hooks held.drd $entries "$(address "$node" fee)"
    # A watchpoint is set at a later hit, so ptrace takes over there.
    same ptrace held.drd $every "w$(address "$node" visited)"

    # In recordings the shim counts instructions by single steps, and preempts threads.
    DRD_NODE=n "$drd" record -o turns.drd -- "$node" turns >/dev/null 2>err
    same any turns.drd $entries "$(address "$node" fee)"
    DRD_NODE=n "$drd" record -o urgent.drd -- "$computing" urgent >/dev/null 2>err
    same any urgent.drd $(instructions "$computing" sample_take)
}

# The process copies what drd has read before. Such a copy is never stale, and missing memory does not end the hooks.
DRD_NODE=n "$drd" simulate -o unmaps.drd -- "$node" unmaps >/dev/null 2>err
same hooks unmaps.drd "$(address "$node" visit)"
[ "$(grep -c 'pointee abc' out) $(grep -c 'pointee 0$' out)" = '21 9' ] || wrong "other values were read"

DRD_NODE=n "$drd" simulate -o forks.drd -- "$node" forks >/dev/null 2>err
process=$("$drd" log forks.drd --kind clock_nanosleep | sed -n '$s/ .*//p')
same hooks forks.drd "$(address "$node" visit)" "$(address "$node" fee)"
leave
