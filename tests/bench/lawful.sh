#!/bin/sh
# False alarms: the correct Raft of tests/nodes/lawful, under all faults and transports. A run takes about 0.2 s.
#   lawful.sh [BUILD] [RUNS]     RUNS (default: 1000); SEED of the first (default: 1);
#                                KEEP=DIR for the runs with a false alarm; DRD names another drd
set -eu
. "$(dirname "$0")/lib.sh"
machine
cd "${KEEP:-$scratch}"
python3 "$bench/../nodes/lawful/check.py" "$build" "${SEED:-1}" "${2:-1000}"
