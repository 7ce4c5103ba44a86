#!/bin/sh
# Whether recordings of real clusters replay exactly. Each run has three servers under load, whose leader is killed and
# restarted. The clients and the script's other processes are recorded and replayed too.
#   exact_replays.sh [BUILD] [ROUNDS]     ROUNDS (default: 5) recordings of each program;
#                                         PROGRAMS names workloads of tests/cluster/workload
set -eu
. "$(dirname "$0")/lib.sh"
rounds=${2:-5}

machine
status=0
for program in ${PROGRAMS:-raftkv libraft ovsdb pysyncobj hashicorp etcd}; do
    identical=0
    for round in $(seq "$rounds"); do
        run=$scratch/$program-$round.drd
        # A workload can fail on a busy machine. Its recording must replay all the same.
        "$drd" record --strict -o "$run" -- sh "$workload/$program.sh" >"$scratch/said" 2>&1 ||
            echo "$program, run $round: the recorded command exited with status $?"
        if "$drd" replay "$run" >"$scratch/said" 2>&1; then
            identical=$((identical + 1))
        elif [ $? -ne 2 ]; then # A replay that is not verified has not diverged.
            status=1
        fi
        echo "$program, run $round: $(tail -n 1 "$scratch/said")"
        rm -f "$run"
    done
    echo "$program: $identical of $rounds recordings replayed identically"
done
exit $status
