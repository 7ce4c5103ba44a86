#!/bin/sh
# One short history of a team, with the recipes of docs/ci.md: tests/bench/team/control.py.
# long: it builds and records the example cluster in twenty jobs, bisects, and verifies a fix
# needs: git
root=$(cd "$(dirname "$0")/../../.." && pwd)
. "$(dirname "$0")/../lib.sh"
python3 -B "$root/tests/bench/team/control.py" "$1" 1 --short --keep "$scratch" || wrong "DRD was wrong"
leave
