#!/bin/sh
# Text fits 80 columns on a terminal and with COLUMNS, and wrapping loses nothing.
#   widths.sh BUILD SCRATCH
traces=$(cd "$(dirname "$0")/../../../traces" && pwd)
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store" DRD_PAGER='' NO_COLOR=1
unset COLUMNS

fits() {
    COLUMNS=80 "$drd" "$@" >out 2>err || true
    [ -s out ] && [ "$(wc -L <out)" -le 80 ] || wrong "$*: too wide"
}

keeps_all() {
    fits "$@"
    [ "$(tr -d ' \n' <out)" = "$(COLUMNS=1000 "$drd" "$@" | tr -d ' \n')" ] || wrong "$*: wrapping changes the text"
}

long=a-node-whose-name-takes-half-of-the-screen
cp "$traces/T07.drd" .
expect 0 env DRD_NODE=$long "$drd" record -o $long.drd -- echo /$long/and-a-file-with-a-long-name.txt and more words
expect 0 "$drd" notes $long.drd -m 'a note that is too long for its column'
fits ls .
grep -q "^\(./\)\?$long.drd$" out || wrong "a long name has no line of its own"
[ "$("$drd" ls . | wc -l)" -eq 3 ] || wrong "a script does not get one line for each run"
fits show $long.drd
fits show T07.drd@s0@5599
keeps_all blame T07.drd 2
keeps_all log T07.drd
script -qec "stty cols 80; '$drd' log T07.drd 2>err" /dev/null </dev/null | tr -d '\r' | cmp -s - out || wrong "a terminal differs"
[ "$(COLUMNS='' "$drd" log T07.drd | grep -c '^ ')" -eq 0 ] || wrong "a pipe gets wrapped rows"
set -- triage --no-source --fingerprint 4:3e79b4-T07 T07.drd
keeps_all "$@"
"$drd" "$@" | cmp -s - out || wrong "triage does not fit a log"

# A command stays whole.
long=$long-$long
mv T07.drd $long.drd
expect 1 "$drd" triage --no-source $long.drd
grep -q "REPRODUCE  drd explain $long.drd$" out || wrong "a command is wrapped"
leave
