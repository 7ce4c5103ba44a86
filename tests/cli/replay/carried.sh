#!/bin/sh
# A run carries the shim and the loader that recorded it: it replays after DRD was moved, upgraded, or built anew.
#   carried.sh BUILD SCRATCH
# long: it copies and changes installations of DRD
# needs: gdb
. "$(dirname "$0")/../lib.sh"
build=$1

mkdir -p usr/lib/drd
cp "$build/drd" "$build/libdrd_shim.so" "$build/drd_loader" usr/lib/drd
old=$PWD/usr/lib/drd/drd
cat >program.c <<'END'
#include <stdio.h>
#include <unistd.h>
int main(void)
{
    return printf("%d\n", getpid() > 1) < 0;
}
END
cc -g -o dynamic program.c
cc -static -o static program.c

expect 0 "$old" record --strict -o dynamic.drd -- ./dynamic
expect 0 "$old" record --strict -o static.drd -- sh -c './static; ./dynamic'
expect 0 "$old" simulate -o faults.drd -- sh -c "DRD_NODE=a ./dynamic; '$old' fault heal"
cc -g -O1 -o deleted program.c
expect 0 "$drd" record --strict -o deleted.drd -- sh -c './deleted; rm deleted'
export DRD_STORE="$PWD/store"
expect 0 "$old" record --strict -- sh -c './static; ./dynamic'
expect 0 "$old" record --strict -- ./dynamic
[ "$(find store/objects -type f | wc -l)" -eq 1 ] || wrong "two runs of a store do not share what recorded them"
expect 0 "$old" replay dynamic.drd

# moved away, and another build in its place
mv usr/lib/drd usr/lib/before
for run in dynamic.drd static.drd @ @~1; do expect 0 "$drd" replay "$run"; done
expect 0 "$drd" replay --echo dynamic.drd
grep -qx 1 out || wrong "the replayed program prints something else"
mkdir usr/lib/drd
cc -shared -o usr/lib/drd/libdrd_shim.so -x c /dev/null
cp /bin/true usr/lib/drd/drd_loader
for run in dynamic.drd static.drd @ @~1; do expect 0 "$drd" replay "$run"; done

# out of the store: a pack has it as well
expect 0 "$drd" pack -o packed.drd @~1
unset DRD_STORE
expect 0 "$drd" replay packed.drd

# Stacks are read through the files that the replay has brought.
for run in dynamic deleted packed; do
    event=$("$drd" log --all $run.drd | awk '/^(dynamic|deleted)#.* getpid/ { print $1; exit }')
    stack_has $run.drd "$event" 'main.*program.c:5'
done

# The simulated test has called the drd of then, which only this machine's cache has.
cp /bin/true "$old"
expect 0 "$drd" replay --node drd#1 faults.drd
rm -r "$XDG_CACHE_HOME/drd/files"
expect 0 "$drd" pack -o faults.pack.drd faults.drd
for run in faults.drd faults.pack.drd; do
    expect 0 "$drd" replay $run
    grep -q '1 call of drd itself is not replayed' err || wrong "$run: no word of what is left out"
    grep -q '^1 node .*identical to the end' out || wrong "$run: the node is not replayed"
done
expect 125 "$drd" replay --node drd#1 faults.drd
leave
