#!/bin/sh
# No gate reports success after a harmful change, and a harmless change keeps verdict and fingerprint.
#   saboteur.sh BUILD SCRATCH
# These seeds have each gate and each kind of victim. tests/bench/saboteur.sh tries more.
# long: each seed builds a program, and searches it
# needs: go
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
command -v go >/dev/null || { echo "skipped: no go"; exit 77; }
unset PORT
python3 -B "$here/saboteur/check.py" "$1" 1-12 --keep wrong
python3 -B "$here/saboteur/check.py" "$1" 1-24 --raft --keep wrong
leave
