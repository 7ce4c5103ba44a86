#!/bin/sh
# Runs drd explore on Slurm: a job array of shards, and a job that merges their results.
#
#     sh explore-slurm.sh SHARDS DIR [OPTION...] -- CMD [ARGUMENT...]
#
# The options are those of drd explore. DIR and the current directory must be on a file system that all nodes share.
# Choose resources with sbatch's variables, such as SBATCH_PARTITION and SBATCH_TIMELIMIT, and with CPUS (per shard).
# The script waits, prints the joint result and exits with its status. If shards are missing, run it again.
set -eu

if [ "${1:-}" = --as-shard ]; then
    shards=$2 dir=$3
    shift 3
    status=0
    drd explore --shard "$SLURM_ARRAY_TASK_ID/$shards" -o "$dir" --jobs "$SLURM_CPUS_ON_NODE" "$@" || status=$?
    case $status in
    0 | 1) exit 0 ;; # A failure that was found is a result.
    128 | 129) exit "$status" ;; # Another attempt would be refused too.
    esac
    # Slurm requeues a job if its node fails, but not if only the process was killed.
    [ "${SLURM_RESTART_COUNT:-0}" -ge 3 ] || scontrol requeue "$SLURM_JOB_ID"
    exit "$status"
fi

if [ "${1:-}" = --as-merge ]; then
    exec drd explore --merge "$2"
fi

if [ $# -lt 4 ]; then
    echo "usage: sh $0 SHARDS DIR [OPTION...] -- CMD [ARGUMENT...]" >&2
    exit 129
fi
dir=$2
mkdir -p "$dir/logs"
rm -f "$dir/result.txt"
array=$(sbatch --parsable --job-name=drd-explore --array="1-$1" --cpus-per-task="${CPUS:-1}" --requeue \
    --open-mode=append --output="$dir/logs/%a.txt" "$0" --as-shard "$@")
array=${array%%;*}
echo "submitted job array $array; its logs are in $dir/logs" >&2

# With afterany the merge runs even if a shard gave up, and names that shard.
status=0
sbatch --quiet --wait --job-name=drd-merge --dependency="afterany:$array" --output="$dir/result.txt" \
    "$0" --as-merge "$dir" || status=$?
cat "$dir/result.txt"
exit "$status"
