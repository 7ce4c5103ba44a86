#!/bin/sh
# A run that DRD could not check never passes, and no such result is stored.
#   [SEED=N] [COUNT=N] io_errors.sh BUILD SCRATCH
# long: it runs four commands many times
sources=$(cd "$(dirname "$0")/io_errors" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store"
cc -g -o leaders "$sources/leaders.c"
cc -shared -fPIC -o fail.so "$sources/fail.c" -ldl
printf '%s\n' 'package tick' 'node n node' ' id n.id' ' term n.term' ' role n.role' ' leader 1' 'at tick' ' sample' >drd.probes

expect 0 "$drd" simulate -o violated.drd -- ./leaders
expect 0 "$drd" simulate -o healthy.drd -- true
without_room() { TMPDIR=$scratch/missing "$drd" "$@"; }
for command in explain log 'diff healthy.drd'; do
    # shellcheck disable=SC2086
    refuse 125 "*cannot create a directory in $scratch/missing*set TMPDIR*" without_room $command violated.drd
done
expect 0 without_room triage healthy.drd
expect 125 without_room triage healthy.drd violated.drd
expect 125 without_room explore --runs 2 -- ./leaders
expect 125 without_room catch --runs 2 -- ./leaders
expect 1 "$drd" triage healthy.drd violated.drd
# The run now has its facts, so only details can be missing.
expect 1 without_room explain violated.drd

# A search fails if it could not check most of its runs. Here the seed decides whether a run checks anything.
workload='echo DRD ready; [ "$(od -An -N1 -tu1 /dev/urandom)" -ge "$0" ] || echo "DRD unchecked: no luck"'
expect 0 "$drd" explore --jobs 1 --seeds 1..12 --chaos none -- sh -c "$workload" 50
grep -q 'broken [1-5], healthy' out || wrong "set-up: a few runs should be unchecked"
expect 125 "$drd" explore --jobs 1 --seeds 1..12 --chaos none -- sh -c "$workload" 190
grep -q 'broken .*, healthy [1-5]' out || wrong "set-up: a few runs should be healthy"

python3 "$sources/check.py" "$drd" "${SEED:-1}" "${COUNT:-20}" ./leaders
# The script does not end with leave. A failed call may leave a temporary file.
