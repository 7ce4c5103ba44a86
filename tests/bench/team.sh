#!/bin/sh
# A team's history in CI: the recipes of docs/ci.md on seeded git histories of the example cluster. See team/control.py.
#   team.sh [BUILD] [HISTORIES] [FIRST]     HISTORIES (default: 5); the FIRST seed (default: 1)
set -eu
. "$(dirname "$0")/lib.sh"
machine
first=${3:-1}
# shellcheck disable=SC2046
python3 -B "$bench/team/control.py" "$build" $(seq "$first" $((first + ${2:-5} - 1)))
