#!/bin/sh
# A correct service passes whatever freedoms it takes, and an injected loss or outage breaks the right promise.
# tests/bench/control.sh tries more seeds.
# long: it simulates 27 runs under faults
sources=$(cd "$(dirname "$0")/../nodes/control" && pwd)
. "$(dirname "$0")/lib.sh"
# These seeds take each freedom and each bug. In the last three, the leader changes during the set-up.
expect 0 python3 "$sources/check.py" "$1" 2 5 7 12 14 15 27 29 37 60 106 156 10260 20298 30171
grep -qx 'never taken: none' out || wrong "$(grep '^never taken' out)"
leave
