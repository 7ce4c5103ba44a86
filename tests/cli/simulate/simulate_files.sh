#!/bin/sh
# Random sequences of file calls give the same results natively and simulated.
#   simulate_files.sh BUILD SCRATCH [LAST_SEED [FIRST_SEED]]
# needs: file_calls
. "$(dirname "$0")/../lib.sh"
program=$1/tests/nodes/file_calls
last=${3:-10} first=${4:-1}

mkdir native simulated
# shellcheck disable=SC2046
set -- "$program" "$first" "$last" $("$program")
(cd native && "$@") >native.txt
expect 0 env -C simulated "$drd" simulate --no-rows -o ../run.drd -- "$@"
[ -s native.txt ] || wrong "no call was made"

# The first difference of a seed causes the later ones.
paste native.txt out | awk -F '\t' '$1 != $2 && !seen[$1 + 0]++ { print "Linux: " $1 "\nDRD:   " $2 }' >differences
cat differences
[ ! -s differences ] || wrong "$(grep -c ^Linux differences) of $((last - first + 1)) seeds differ"
expect 0 "$drd" replay run.drd

leave
