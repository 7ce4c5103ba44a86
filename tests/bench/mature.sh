#!/bin/sh
# The control of mature servers: searches Debian's builds with faults and snapshots, and checks each finding against true_breaks.
#   mature.sh [BUILD] [RUNS]    RUNS of each server (default: 50)
#   SERVERS (default: libraft ovsdb etcd nats pysyncobj zookeeper), SEED (default: 1), JOBS (default: one per processor)
#   KEEP=DIR keeps all runs there. FROM=DIR makes no runs, and checks those again. DRD names another drd for the search.
# It fails for an unlisted finding that is seen or turns a job red, for a server that cannot be searched, and if libraft's real
# bugs are no longer reported. A run takes 0.3 to 3 processor-seconds, and about 30 for ZooKeeper.
set -eu
. "$(dirname "$0")/lib.sh"
runs=${2:-50} kept=${FROM:-${KEEP:-$scratch/runs}} SERVERS=${SERVERS:-libraft ovsdb etcd nats pysyncobj zookeeper}
mkdir -p "$kept" "$scratch/empty"
kept=$(cd "$kept" && pwd)
half=$((runs / 2)) rest=$((runs - runs / 2)) status=0

# isolated WORD...: runs drd with an empty directory and a fixed environment, because both are part of a simulated run.
isolated() {
    (cd "$scratch/empty" && env -i PATH=/usr/sbin:/usr/bin:/bin PORT=14000 DRD_STORE="$scratch/store" "${DRD:-$drd}" "$@")
}

# search NAME RUNS WORD...: keeps the runs of one search as NAME-N.drd. Its failures are classified later.
search() {
    name=$1 wanted=$2 count=0
    shift 2
    [ "$wanted" -gt 0 ] || return 0
    isolated explore --runs "$wanted" --first "${SEED:-1}" --jobs "${JOBS:-$(nproc)}" --keep always "$@" >"$scratch/said" 2>&1 || true
    for run in "$scratch"/store/runs/*.drd; do
        [ -e "$run" ] || continue
        count=$((count + 1))
        mv "$run" "$kept/$name-${SEED:-1}-$count.drd"
    done
    rm -rf "$scratch/store"
    [ "$count" -lt "$wanted" ] || return 0
    echo "$name: only $count of $wanted runs were made: $(tail -n 1 "$scratch/said")"
    status=1
}

# faults LINE...: writes the model. Its faults leave time to commit something in between.
faults() {
    printf '%s\n' 'from 1s' 'until 12s' 'every 1500ms' "$@" >"$scratch/model"
}

# cluster NAME RUNS VARIABLE=VALUE...: searches the workload of the server with which NAME begins.
cluster() {
    name=$1 wanted=$2
    shift 2
    search "$name" "$wanted" --model "$scratch/model" ${WATCH:+--watch-state} -- \
        env SECONDS_LONG=14 "$@" bash "$workload/explore_${name%%-*}.sh" "$build"
}

search_server() {
    faults
    WATCH=
    case $1 in
    libraft)
        options="--segment 65536 --heartbeat 100 --snapshot 8 --trailing 2 --no-marks"
        cluster libraft-plain "$rest" OPTIONS="$options"
        cluster libraft-prevote "$half" OPTIONS="$options --pre-vote"
        # A search seldom drives the bugs to a violation, and this scene always does.
        isolated simulate --seed 1 -o "$kept/libraft-figure8.drd" -- sh "$bench/../cluster/figure8.sh" "$build" >/dev/null 2>&1 || true
        ;;
    ovsdb) cluster ovsdb "$runs" COMPACT=1 ;;
    etcd)
        cluster etcd-puts "$half" SNAPSHOT=10 PAUSE=0.3
        search etcd-operator "$rest" --server etcd --nodes 3 # A leader sends snapshots only to the members that this one replaces.
        ;;
    nats)
        faults 'from 4s' 'every 3s' 'crash 0' 'kill 5 2s' 'cut 6 6s' # It does not sync its log.
        cluster nats "$runs" SECONDS_LONG=30
        ;;
    pysyncobj)
        faults 'kill 0' 'crash 0' # It stores neither term nor vote.
        cluster pysyncobj "$runs" SNAPSHOT=8
        ;;
    zookeeper)
        faults 'from 3s' # The servers have a leader by then.
        WATCH=yes
        cluster zookeeper "$runs"
        ;;
    *) echo "mature.sh: unknown server $1; see SERVERS at the top of this script" >&2 && exit 2 ;;
    esac
}

if [ -z "${FROM:-}" ]; then
    for server in $SERVERS; do search_server "$server"; done
fi
: >"$scratch/true"
FROM=$kept KEEP='' FOUND=$scratch/true OUTCOMES=yes sh "$bench/explain_correct.sh" "$build" || status=1

echo "Listed findings, and their runs:"
sed -E 's/^([^ ]+ [^ ]+ [^ ]+ (T[0-9]+|failed:|unchecked:)).*/\1/' "$scratch/true" | sort -u | cut -d ' ' -f 2- | sort | uniq -c
case " $SERVERS " in *" libraft "*)
    for finding in T07 T12 'State Machine Safety'; do
        grep -q "^[^ ]* libraft seen $finding" "$scratch/true" || { echo "libraft: its real $finding was not seen" && status=1; }
    done
    ;;
esac
exit "$status"
