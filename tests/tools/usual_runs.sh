#!/bin/sh
# Repeats the recording of docs/go.md until both kept runs have the three elections that the page shows. A split vote or a
# busy machine adds elections, and then the terms differ.
#   usual_runs.sh drd record ...

is_usual() {
    [ "$(drd log --kind candidate "$1" | sed -n 's/^\(n[0-9]\)@.*/\1/p' | xargs)" = "$2" ]
}

for _ in $(seq 10); do
    output=$("$@" 2>&1)
    status=$?
    is_usual @ 'n0 n1 n0' && is_usual @passed 'n0 n1 n2' && break
done
printf '%s\n' "$output"
exit $status
