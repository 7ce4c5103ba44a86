#!/bin/sh
# A correct service passes whatever freedoms it takes, and an injected loss or outage breaks the right promise.
# tests/bench/control.sh tries more seeds.
# long: it simulates about 35 runs under faults
# needs: gdb control
sources=$(cd "$(dirname "$0")/../../nodes/control" && pwd)
. "$(dirname "$0")/../lib.sh"
# These seeds take each freedom and each bug. DRD's seeds in the last line give the actions that show those bugs.
expect 0 env KEEP=535:1 python3 "$sources/check.py" "$1" 94:7 40:84 490:21 16:28 13:35 17:42 2:49 170:56 500:63 291:70 793:77 \
    535:1 442:9 1359:6 617:13 194:4 52:5 15:155
grep -qx 'never taken: none' out || wrong "$(grep '^never taken' out)"
expect 0 python3 -B "$sources/../../tools/agreement.py" "$drd" seed535-1
leave
