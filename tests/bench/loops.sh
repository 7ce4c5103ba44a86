#!/bin/sh
# Whether generated loops replay in the round in which a thread or a signal interrupted them.
#   loops.sh [BUILD] [RUNS] [FIRST]     RUNS (default: 500); the FIRST seed (default: 1)
# KEEP=DIR keeps the wrong runs. SIMULATE=1 simulates the programs.
set -eu
. "$(dirname "$0")/lib.sh"
machine
first=${3:-1}
python3 -B "$bench/../cli/replay/loops/check.py" "$build" "$first-$((first + ${2:-500} - 1))" \
    ${KEEP:+--keep "$KEEP"} ${SIMULATE:+--simulate}
