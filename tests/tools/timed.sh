#!/bin/sh
# Runs a command, and writes the processor time of all its processes to a file. costs.py reads that file.
#   timed.sh FILE COMMAND...
# A command that fails or skips leaves no file, because it did only a part of its work.
file=$1
shift
"$@" || exit
[ -d "${file%/*}" ] || mkdir -p "${file%/*}"
times >"$file"
