#!/bin/sh
# Generated loops replay in the round in which a thread or a signal interrupted them.
#   loops.sh BUILD SCRATCH
# These seeds have each kind of counter, loop and ending. tests/bench/loops.sh tries more.
# long: each seed builds a program that computes
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ "$(uname -m)" = x86_64 ] || { echo "only x86-64 preempts exactly"; exit 77; }
python3 -B "$here/loops/check.py" "$1" 1-16 --keep wrong
python3 -B "$here/loops/check.py" "$1" 1-6 --simulate --keep wrong
leave
