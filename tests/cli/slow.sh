#!/bin/sh
# STALL: the slowest request, and what its server did meanwhile.
#   slow.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
[ -x /usr/bin/python3 ] || exit 77
scene="/usr/bin/python3 -S $here/slow.py"

record() {
    name=$1
    shift
    mkdir "$name"
    # shellcheck disable=SC2086
    (cd "$name" && "$drd" record -o "../$name.drd" -- $scene "$@" >/dev/null 2>&1) &
}
explain() { "$drd" explain --no-source --no-passing "$@" 2>err | tr -s ' \n' ' ' >out; }
says() { grep -qE "$1" out || wrong "no '$1'"; }
omits() { ! grep -qE "$1" out || wrong "'$1'"; }

for name in copy lost waits; do record $name $name; done

# Only the server is recorded, and nothing fails.
mkfifo port
# shellcheck disable=SC2086
DRD_NODE=n1 "$drd" record -o lock.drd -- $scene serve n1 >port 2>/dev/null &
recorder=$!
read -r number <port
$scene lock "$number"
kill $recorder
wait

explain copy.drd
says '^error: n1 took [0-9.]* m?s to answer POST /kv/put'
says 'STALL n1 took .* Half of 11 such requests took at most [0-9]* ms'
says 'n1 wrote [0-9.]* MiB to [^ ]*table.new, and renamed it to table\.'
says 'sent n1 POST /admin/compact at .* The run has 1 such request'
says 'n1 logs "rewriting the table"'
omits CAUSE
explain --json copy.drd
says '"slow": ?\[.*"kind": ?"slow_answer".*"kind": ?"file_written"'

explain lock.drd
says '^warning: n1 took'
says 'STALL n1 took [0-9.]* s to answer a request on 127.0.0.1:[0-9]*, .* contains "guarded"'
says 'n1 was blocked for [0-9.]* s on the lock of [^ ]*n1.lock'

explain lost.drd
says '^error: the command failed'
says 'STALL n1 did not answer SET key lost in'

# A busy machine can make any other request slow.
explain waits.drd
omits 'answer (POST /first|GET /next|GET /kv/a|NOTE|a request on [^ ]*, from [^"]*"late")'
