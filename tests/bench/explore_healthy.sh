#!/bin/sh
# False alarms under drd explore: unmodified etcd and hashicorp/raft with load, faults, snapshots and membership changes
# (the scene "churn" of tests/nodes/scenes). Each run is then judged by explain_correct.sh, and checked for damage.
#   explore_healthy.sh [BUILD] [RUNS]    RUNS of each library (default: 200)
#   LIBRARIES (default: etcd hashicorp), SEED (default: 1), JOBS (default: one per processor)
#   HOLDS=short|long|mixed delays threads, and injects no faults.
#   KEEP=DIR keeps all runs there. `FROM=DIR explain_correct.sh` judges them again.
set -eu
. "$(dirname "$0")/lib.sh"
sources=$bench/..
. "$workload/scenes.sh"
runs=${2:-200} kept=${KEEP:-$scratch/runs}
mkdir -p "$kept"
kept=$(cd "$kept" && pwd)
printf '%s\n' 'from 1s' 'until 4s' 'every 600ms' >"$scratch/model"
disturbance=--model=$scratch/model
[ -z "${HOLDS:-}" ] || disturbance=--chaos=$HOLDS

# explore LIBRARY: a failure that it finds is judged below, with all other runs.
explore() {
    mkdir "$scratch/$1"
    (cd "$scratch/$1" && env -i PATH=/usr/bin:/bin DRD="$drd" DRD_STORE="$scratch/$1.store" "$drd" explore \
        --runs "$runs" --first "${SEED:-1}" --jobs "${JOBS:-$(nproc)}" "$disturbance" --keep always -- "$scenes" churn) || [ $? -eq 1 ]
}

status=0
for library in ${LIBRARIES:-etcd hashicorp}; do
    scenes_build "$library" || { echo "cannot build the scenes of $library: see tests/lib/packages.sh" >&2; exit 1; }
    echo "$library:"
    explore "$library"
    count=0 damaged=0
    for run in "$scratch/$library.store"/runs/*.drd; do
        count=$((count + 1))
        "$drd" fsck "$run" >"$scratch/fsck" 2>&1 || { damaged=$((damaged + 1)); cat "$scratch/fsck"; }
        mv "$run" "$kept/$library-${SEED:-1}-$count.drd"
    done
    echo "$library: $count runs, $damaged damaged"
    [ "$count" -ge "$runs" ] && [ "$damaged" -eq 0 ] || status=1
done

FROM=$kept KEEP='' sh "$bench/explain_correct.sh" "$build" || status=1
exit "$status"
