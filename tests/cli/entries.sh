#!/bin/sh
# drd explain shows the log entries about a name in the failure, but only if something unusual happened to one.
#   entries.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
cc -I"$here/../../include" -o node "$here/entries/node.c"

says() { grep -qE "$1" out || wrong "no '$1'"; }
omits() { ! grep -qE "$1" out || wrong "'$1'"; }
run() {
    rm -f run.drd
    expect 1 "$drd" simulate --seed 1 -o run.drd -- sh -c "$@"
    "$drd" explain --no-source --no-passing run.drd 2>err | tr -s ' \n' ' ' >out
}
# scene MESSAGE REQUEST...
scene() { run 'DRD_NODE=n1 ./node serve & ./node "$@" "GET /stop"; wait; echo "FAIL: $0"; exit 1' "$@"; }

scene 'order4 is there' 'PUT /order45' 'PUT /order4?late' 'GET /order4'
says 'POSSIBLE The last entry about "order4" is 3 .term 2., "put order4"'
says 'n1 appended entry 3 at .* committed in the later term 3'
omits 'CAUSE|order45"'

scene 'order4 is missing' 'PUT /order4?lost' 'GET /order4'
says 'about "order4" .* overwritten: one of term 4'

# The history is ordinary, or is of another key, or is too long.
scene 'order4 is wrong' 'PUT /order4' 'PUT /order5?late' 'PUT /order4' 'GET /order5'
omits 'ntry'
set --
for _ in $(seq 40); do set -- "$@" 'PUT /counter'; done
scene 'counter is wrong' "$@" 'PUT /counter?late'
omits 'ntry'

run 'DRD_NODE=n1 ./node replay "987654321 knows no peer 99aabbccddeeff00"; exit 1'
says 'Only entry 2 .term 1. holds an id from the crash message: "remove 99aabbccddeeff00"'
says '987654321 is n1'
run 'DRD_NODE=n1 ./node replay "1122334455667788 knows no peer 99aabbccddeeff00"; exit 1'
says 'one of the entries 1 to 3'
omits 'Only entry'
