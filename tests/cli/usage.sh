#!/bin/sh
# What held the descriptors, the disk or the memory of a node; and the log and the blocked call of a single server.
#   usage.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
[ -x /usr/bin/python3 ] || exit 77

explain() { "$drd" explain --no-source --no-passing "$@" 2>err | tr -s ' \n' ' ' >out; }
says() { grep -qE "$1" out || wrong "no '$1'"; }
omits() { ! grep -qE "$1" out || wrong "'$1'"; }

cat >server.py <<'END'
import os, socket, sys, time
listener = socket.create_server(("127.0.0.1", 0))
for number in range(int(sys.argv[1])):
    os.write(2, b"2026/01/01 00:00:00 [ERROR] the certificate of the backup target is invalid\n")
    time.sleep(0.1)
    if number == 45:
        open("logged", "w").close()
reader, writer = os.pipe()
while True:
    os.write(writer, bytes(30000))
END
DRD_NODE=n1 "$drd" record -o noisy.drd -- /usr/bin/python3 -S server.py 10000 >/dev/null 2>&1 &
noisy=$!
"$drd" record -o hung.drd -- /usr/bin/python3 -S server.py 3 >/dev/null 2>&1 &
hung=$!

recorders=
for scene in leak files disk grows flat; do
    "$drd" record -o $scene.drd -- /usr/bin/python3 -S "$here/usage.py" $scene >/dev/null 2>&1 &
    recorders="$recorders $!"
done
for scene in grows flat; do
    wait_for test -s $scene.pid
    kill -9 "$(cat $scene.pid)"
done
# shellcheck disable=SC2086
wait $recorders || true
wait_for test -e logged
kill $noisy
wait $noisy || true

explain leak.drd
says 'n1 holds 4[0-9] connections accepted on 127.0.0.1:[0-9]* \(limit: 48\)'
says 'from process [^ ]* \(127.0.0.7\)\. The peer had closed 4[0-9], and n1 had not'
explain files.drd
says 'n1 holds 4[0-9] open files at [^ ]*files/segments/'
explain disk.drd
says 'n1 had added 4[0-9.]* KiB to 5 files in [^ ]*disk/segments/'
explain grows.drd
says 'memory that n1 had mapped was .* and grew to .* before its SIGKILL'
explain flat.drd
omits 'memory'

explain noisy.drd
says 'SAID n1 logs "the certificate of the backup target is invalid" [0-9]* times'
omits 'FAILED|CAUSE'

shows_write() {
    explain hung.drd
    grep -qE 'was blocked for .* in write on a pipe' out
}
wait_for shows_write
says 'SAID [^ ]* logs "the certificate'
expect 0 "$drd" replay hung.drd
"$drd" triage hung.drd >out 2>err || true
says '1 run, 0 failures'
omits 'NOT JUDGED'
kill $hung
wait $hung || true
