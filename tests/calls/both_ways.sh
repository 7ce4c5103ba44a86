#!/bin/sh
# both_ways.sh DRD SAME PROGRAM...
# Records each PROGRAM with and without the gate's short way. The records must be equal, byte for byte, and both runs must replay.
set -u
drd=$1 same=$2
shift 2

scratch=$(mktemp -d "${TMPDIR:-/tmp}/drd-ways.XXXXXX") || exit 1
trap 'rm -rf "$scratch"' EXIT
trap 'exit 1' INT TERM
export XDG_CACHE_HOME="$scratch/cache"

# record PROGRAM WAY: both words have four letters, so that the stack is at the same address.
record() {
    rm -rf "$scratch/w" "$scratch/$2.drd"
    mkdir "$scratch/w"
    (cd "$scratch/w" && DRD_GATE=$2 "$drd" record --timeout 60 -o "$scratch/$2.drd" -- "$1" </dev/null) &&
        "$drd" replay --timeout 60 "$scratch/$2.drd"
}

status=0
for program; do
    if ! { record "$program" both && record "$program" long && "$same" --short "$scratch/both.drd" "$scratch/long.drd"; } \
        >"$scratch/said" 2>&1; then
        echo "FAILED $(basename "$program")"
        tail -n 5 "$scratch/said"
        status=1
    fi
done
exit $status
