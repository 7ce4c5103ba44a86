#!/bin/sh
# Breaks a test or a service in a random way, and checks that catch, explore, triage and verify notice.
#   saboteur.sh [BUILD] [RUNS] [FIRST]     RUNS (default: 500); the FIRST seed (default: 1);
#                                          KEEP=DIR for the wrong runs; RAFT=yes changes only what DRD can see of a Raft
set -eu
. "$(dirname "$0")/lib.sh"
machine
first=${3:-1}
python3 -B "$bench/../cli/verdict/saboteur/check.py" "$build" "$first-$((first + ${2:-500} - 1))" ${RAFT:+--raft} ${KEEP:+--keep "$KEEP"}
