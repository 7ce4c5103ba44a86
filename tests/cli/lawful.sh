#!/bin/sh
# A correct Raft gets no warning, whatever freedoms it takes. tests/bench/lawful.sh tries more seeds.
# long: it simulates 50 clusters under faults
sources=$(cd "$(dirname "$0")/../nodes/lawful" && pwd)
. "$(dirname "$0")/lib.sh"
# With the last seed, a node gets an older snapshot than its own, and keeps its log.
python3 "$sources/check.py" "$1" 0 50 891320
leave
