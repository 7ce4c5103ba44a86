#!/bin/sh
# The tracer sees every hit once, stops at every event, and finds the same registers on the way back.
#   tracer.sh BUILD SCRATCH
# long: it stops at every event, in both directions
# needs: trace traced_node
source=$(cd "$(dirname "$0")/../../nodes" && pwd)/traced_node.c
. "$(dirname "$0")/../lib.sh"
trace=$1/tests/tools/trace
node=$1/tests/nodes/traced_node
[ "$(uname -m)" = x86_64 ] || { echo "only x86-64 goes back"; exit 77; }

address() {
    nm "$node" | awk -v name="$1" '$3 == name { print $1 }'
}

# prints WORDS ARGUMENT...
prints() {
    words=$1
    shift
    expect 0 timeout 300 "$trace" "$@"
    grep -q "$words" out || wrong "trace $*: no '$words'"
}

# The Debian package strips the loader.
mkdir stripped
cp "$drd" "$1/drd_loader" "$1/libdrd_shim.so" stripped
strip stripped/drd_loader
drd=$PWD/stripped/drd

for mode in locks turns computes spins maps unmaps forks hangs visits; do
    DRD_NODE=n "$drd" record -o $mode.drd -- "$node" $mode >/dev/null 2>err || true
done
"$drd" simulate -o simulated.drd -- env DRD_NODE=n "$node" locks >/dev/null 2>err
DRD_NODE=n "$drd" record --chaos --seed 1 -o held.drd -- "$node" locks >/dev/null 2>err
visit=$(address visit)

for pair in locks:120 simulated:120 held:120 turns:1500 computes:120 spins:9 maps:204; do
    prints "^${pair#*:} hits" hits "${pair%:*}.drd" n@1 "$visit"
done
prints '^120 hits' hits forks.drd "$("$drd" log forks.drd --kind clock_nanosleep | sed -n '$s/ .*//p')" "$visit"
prints "^thread 3 in call 202, $(address lock | sed 's/^0*//')\$" hits hangs.drd n@1

# Breakpoints on every instruction of two functions change nothing, whether the instruction is emulated or stepped.
for name in fee main; do
    # shellcheck disable=SC2046
    prints '^ended at' hits locks.drd n@1 $(objdump -d --disassemble=$name "$node" | sed -n 's/^ *\([0-9a-f]*\):\t.*\t.*/\1/p')
done

# A file that is mapped as data is no second copy of the program.
prints '/libm.so' objects unmaps.drd n@1
[ "$(grep -c traced_node out)" = 1 ] || wrong "the objects are: $(cat out)"

second=$(objdump -d --disassemble=visit "$node" | sed -n 's/^ *\([0-9a-f]*\):\t.*\t.*/\1/p' | sed -n 2p)
prints '^5 5 5 5 5 of 5$' number visits.drd n@1 "$second" "$visit"

prints '^150 events' events turns.drd n@1
prints ' events$' events spins.drd n@1
prints '^150 events' events simulated.drd n@1
prints '^150 events' events held.drd n@1

# A checkpoint that became due just before a hold once moved the stop to the thread that ran during the hold.
echo "sleep traced_node.c:$(grep -n '/\* pays \*/' "$source" | cut -d: -f1) 20 0.01" >plan
"$drd" simulate --plan plan -o slept.drd -- env DRD_NODE=n "$node" locks >/dev/null 2>err
prints '^the same stop' late slept.drd "$("$drd" log --all slept.drd | sed -n 's/ .* for 10.00 ms at .*//p')"

prints '^1[0-9][0-9] moves back, 0 inexact' back maps.drd n@20 "$visit"
prints '^1[0-9][0-9] moves back, 0 inexact' back turns.drd n@20 "w$(address visited)"
leave
