#!/bin/sh
# Verdicts on services: tests/nodes/control must pass, and must fail with an injected loss or outage.
#   control.sh [BUILD] [RUNS] [FIRST]     RUNS (default: 300); the FIRST seed (default: 1);
#                                         KEEP=DIR for the wrong runs; DRD names another drd
# BUILD/tests/nodes/control SEED prints the freedoms of a seed.
set -eu
. "$(dirname "$0")/lib.sh"
machine
first=${3:-1}
cd "${KEEP:-$scratch}"
python3 "$bench/../nodes/control/check.py" "$build" $(seq "$first" $((first + ${2:-300} - 1)))
