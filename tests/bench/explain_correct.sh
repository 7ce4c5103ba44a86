#!/bin/sh
# False alarms: clusters without a mistake under random kills, cuts, pauses and slow disks. drd explain must find no
# violation and no rule broken.
#   explain_correct.sh [BUILD] [RUNS]     RUNS (default 200) of all programs together; PROGRAMS, SEED of the first (1);
#                                         JOBS at a time (default: one a processor; a run waits more than it computes);
#                                         KEEP=DIR for the runs with a false alarm; SCENES=yes: behind them the scenes of
#                                         tests/cluster/raftkv, which are hard on a server that makes no mistake too;
#                                         FROM=DIR: no new runs, but those there, PROGRAM-*.drd;
#                                         FOUND=FILE gets a line "RUN PROGRAM GRADE FINDING" for each true finding;
#                                         OUTCOMES=yes: a run that does not pass, and has no violation, is a finding too;
#                                         LIMIT: seconds that a run may take (120);
#                                         SIMULATED=yes: runs of the simulated world, of the workloads explore_PROGRAM.sh
# A program is a workload of tests/cluster: raftkv, ovsdb, pysyncobj, libraft, dqlite, etcd, hashicorp, and consul, nomad, seaweedfs and
# seaweedfs_hashicorp where these are installed. "read": the least share of the bytes of known protocols that was read in a run.
# Rules that these programs break in earnest stand in true_breaks, each with what it is and where that is to be read. They are
# counted apart ("true"); whatever is not there word for word is an alarm. A possible finding that sets no status is printed, and is
# no alarm.
# Half of the runs of raftkv are without its marks, some without pre-vote, some with frequent snapshots. pysyncobj keeps
# neither term nor vote, so it is not restarted. libraft 0.15 is not among them by default: it has a mistake that a shaken
# run may set off (tests/cluster/figure8.sh).
set -eu
. "$(dirname "$0")/lib.sh"
runs=${2:-200} SEED=${SEED:-1} KEEP=${KEEP:-} JOBS=${JOBS:-$(nproc)} FROM=${FROM:-}
PROGRAMS=${PROGRAMS:-raftkv raftkv ovsdb raftkv pysyncobj} # in turn
export COMMANDS="${COMMANDS:-600}" RATE="${RATE:-150}"

# variant PROGRAM SEED: what this run is made with.
variant() {
    unset SNAPSHOT OPTIONS SHAKES_KINDS
    [ "$1" != pysyncobj ] || export SHAKES_KINDS="cut alone pause disk"
    [ "$1" = raftkv ] || return 0
    OPTIONS=
    [ $(($2 % 3)) -eq 0 ] || OPTIONS=--pre-vote
    [ $(($2 % 2)) -eq 0 ] || OPTIONS="$OPTIONS --no-marks"
    OPTIONS=${OPTIONS:---heartbeat 50}
    SNAPSHOT=$((32 << $2 % 5))
    export OPTIONS SNAPSHOT
}

# said RUN.json: what explain says of the run, "STATUS", then a line for each finding: its grade, and "PROPERTY",
# "CLASS EVENT TEXT" or "OUTCOME: TITLE". The grade "harmless" is that of a possible finding that sets no status.
said() {
    jq -er --arg outcomes "${OUTCOMES:-no}" '
        def grade(is_seen; otherwise): if is_seen then "seen " else otherwise end;
        (if .outcome == "unchecked" then "possible " else "harmless " end) as $doubted | .verdict.status,
        (.verdict, .also_seen[] | select(.property) | grade(.seen; $doubted) + .property),
        (.cause, .rule_breaks[] | select(.class) | grade(.certainty != "likely"; "harmless ") + .class + " " + .event + " " + .text),
        (select($outcomes == "yes" and .outcome != "passed" and (.verdict.seen | not) and (.outcome == "failed" or (.verdict.property | not))) |
         "seen " + .outcome + ": " + .diagnostic.title)' "$1"
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# An ovsdb-server's entry of this index had been on stable storage, or was read from it at the start, and another one of a later term is written over it and
# acknowledged at EVENT: only then is T05 what true_breaks says of it.
replaces_synced() {
    index=$(echo "$3" | sed -n 's/.* acknowledged index \([0-9]*\) .*/\1/p')
    "$tools/facts" "$1" | awk -v node="${2%@*}" -v event="${2#*@}" -v index_="index=$index" '
        split($1, at, "@") == 2 && at[1] == node && at[2] + 0 <= event + 0 && / ovsdb append / && index($0 " ", " " index_ " ") {
            match($0, / term=[0-9]+/)
            term = substr($0, RSTART + 6, RLENGTH - 6) + 0
            if ($0 ~ / append (durable|loaded) /) synced = term
            if ($0 ~ / append written /) written = term
        }
        END { exit !(synced && written > synced) }'
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# The ovsdb-server says in the turn of EVENT that it disregards a request for votes.
disregards_request() {
    event=${2#*@}
    "$drd" log --node "${2%@*}" --kind enter --from "${2%@*}@$((event - 20))" --to "$2" --json "$1" |
        grep -q '|raft|WARN|ignoring vote request received after only '
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# It was a heartbeat that had brought the higher term over which the node wrote another one. A property has no event of its own: that of its cause
# counts.
beside_heartbeat() {
    event=$2
    case $3 in *@*) ;; *) event=$(jq -r '.cause.event // empty' "$1.json") ;; esac
    "$tools/facts" "$1" | awk -v node="${event%@*}" -v event="${event#*@}" '
        split($1, at, "@") != 2 || at[1] != node || at[2] + 0 > event + 0 { next }
        match($0, / term=[0-9]+/) { term = substr($0, RSTART + 6, RLENGTH - 6) + 0 }
        / received AppendEntries .* name=heartbeat / { heard[term] }
        / term written / { lowered = term < last && last in heard; last = term }
        END { exit !lowered }'
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# The node began the campaign at EVENT because of a TimeoutNow: no leader has sent it entries since.
after_timeout_now() {
    "$tools/facts" "$1" | awk -v node="${2%@*}" -v event="${2#*@}" '
        split($1, at, "@") != 2 || at[1] != node || at[2] + 0 > event + 0 { next }
        / received TimeoutNow / { told = 1; stood = 0 }
        told && / term written / { stood = 1 }
        / process start / || (stood && / sent AppendEntriesResult .* success=1/) { told = stood = 0 }
        END { exit !told }'
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# The leader logged right after EVENT that it had read the higher term.
logs_newer_term() {
    event=${2#*@}
    "$drd" log --node "${2%@*}" --kind enter --from "$2" --to "${2%@*}@$((event + 20))" --json "$1" |
        grep -q 'raft: peer has newer term'
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# The node of EVENT sent AppendEntries in a term that it had received in a heartbeat. A property uses its cause's event.
leads_in_term_of_heartbeat() {
    event=$2
    case $3 in *@*) ;; *) event=$(jq -r '.cause.event // empty' "$1.json") ;; esac
    "$tools/facts" "$1" | awk -v node="${event%@*}" '
        split($1, at, "@") != 2 || at[1] != node { next }
        match($0, / term=[0-9]+/) { term = substr($0, RSTART + 6, RLENGTH - 6) + 0 }
        / received AppendEntries .* name=heartbeat / { heard[term] }
        / sent AppendEntries / && term in heard { leads = 1 }
        END { exit !leads }'
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# At the first index that the line names, the node last wrote an entry of one term, and another node of a different term.
conflicts_with_peer() {
    index=$(echo "$3" | sed -n 's/.* entries from index \([0-9]*\) .*/\1/p')
    "$tools/facts" "$1" | awk -v node="${2%@*}" -v event="${2#*@}" -v index_="$index" '
        split($1, at, "@") != 2 || !/ append written / || (at[1] == node && at[2] + 0 > event + 0) { next }
        { for (i = 2; i <= NF; i++) if ($i ~ /^[0-9]+:[0-9]+[a-z]#/ && split($i, entry, ":") && entry[1] == index_) term[at[1]] = entry[2] + 0 }
        END { for (peer in term) if (node in term && term[peer] != term[node]) exit 0; exit 1 }'
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# The cause of the run's violation is a rule that the program really breaks.
has_true_cause() (
    cause=$(jq -r '.cause | select(.class) | .class + " " + .event + " " + .text' "$1.json")
    [ -n "$cause" ] && is_true "$program_at_hand" "$1" "$cause"
)

# shellcheck disable=SC2317 # called by the name in true_breaks
# A node got a piece of a snapshot whose commit index reached the index that the finding, or else the violation, names.
commits_on_piece() {
    index=$(echo "$3" | sed -n 's/.* up to index \([0-9]*\) .*/\1/p')
    "$tools/facts" "$1" | awk -v index_="${index:-$(jq .verdict.index "$1.json")}" '
        / received other .* snapshot / && match($0, / commit=[0-9]+/) && substr($0, RSTART + 8) + 0 >= index_ + 0 { found = 1 }
        END { exit !found }'
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# The last message that the node read before EVENT was a snapshot.
answers_snapshot() {
    "$tools/facts" "$1" | awk -v node="${2%@*}" -v event="${2#*@}" '
        split($1, at, "@") == 2 && at[1] == node && at[2] + 0 <= event + 0 && / received / { found = / received InstallSnapshot / }
        END { exit !found }'
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# The workload's own comparison of the servers' files has failed.
replicas_differ() {
    jq -e '.failure.message == "the replicas differ"' "$1.json" >/dev/null
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# The log has a compaction at the revision with which the finding ends.
compacts_that_revision() {
    "$tools/facts" "$1" | grep -q "text=\"compact ${3##* }\""
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# The crashed node had been asked for a compaction, and had never stored a snapshot.
compacts_before_joining() {
    node=${3#failed: }
    grep -q 'database by user request' "$1.json" && ! "$tools/facts" "$1" | grep -q "^${node%% *}@.* ovsdb snapshot "
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# The first node that the finding names had read an empty transaction log when it exited.
reads_empty_log() {
    node=${3#failed: }
    node=${node%%[ ,]*}
    opened=$("$drd" log --all --node "$node" --kind openat "$1" | sed -n 's|^[^@]*@\([0-9]*\) .*/version-2/log\..*|\1|p' | tail -n 1)
    [ -n "$opened" ] && "$drd" log --all --node "$node" --kind read --from "$node@$opened" "$1" | grep -m 1 ' read ' | grep -q ' 0 bytes'
}

# shellcheck disable=SC2317 # called by the name in true_breaks
# That node had closed its oldest snapshot without reading it, because the file was too short.
lacks_snapshots() {
    node=${3#failed: }
    node=${node%%[ ,]*}
    opened=$("$drd" log --all --node "$node" --kind openat "$1" | sed -n 's|^[^@]*@\([0-9]*\) .*/snapshot\.0", 0, 0 -> \([0-9]*\)$|\1 \2|p' | tail -n 1)
    [ -n "$opened" ] && "$drd" log --all --node "$node" --from "$node@${opened% *}" "$1" | grep -Em 1 " (read|close) ${opened#* } " | grep -q ' close '
}

# is_true PROGRAM RUN LINE: whether this line stands in true_breaks, and its check, if it has one, agrees.
is_true() {
    program_at_hand=$1
    while IFS='|' read -r program pattern check; do
        case $program in "#"* | "") continue ;; esac
        case " $program " in *" $1 "*) ;; *) continue ;; esac
        if echo "$3" | grep -Eqx -e "$pattern"; then
            [ -n "$check" ] || return 0
            event=${3#* }
            if "$check" "$2" "${event%% *}" "$3"; then return 0; fi
        fi
    done <"$bench/true_breaks"
    return 1
}

# share RUN: how much of the known protocols was read, in percent.
share() {
    "$drd" show "$1" 2>/dev/null | sed -n 's/^ *all bytes of known protocols were read$/100/p; s/^ *\([0-9.]*\) % of the bytes of known.*/\1/p'
}

# look PROGRAM RUN STATUS LINES: adds a line "PROGRAM said alarms true status share" to the file.
look() {
    "$drd" explain --json --no-source "$2" >"$2.json" 2>>"$2.said" || true
    said "$2.json" >"$2.words" 2>/dev/null || echo error >"$2.words"
    [ -s "$2.words" ] || echo error >"$2.words" # there was no run to explain
    alarms=0 true=0 verdict=$(head -n 1 "$2.words")
    tail -n +2 "$2.words" >"$2.found"
    while read -r grade found; do
        if is_true "$1" "$2" "$found"; then
            true=$((true + 1))
            echo "$(basename "$2" .drd) $1 $grade $found" >>"${FOUND:-/dev/null}"
        else
            [ "$grade" = harmless ] || alarms=$((alarms + 1))
            echo "$(basename "$2" .drd): $verdict: $grade: $found"
        fi
    done <"$2.found"
    if [ "$verdict" = error ]; then
        alarms=$((alarms + 1))
        echo "$(basename "$2" .drd): explain failed: $(tail -n 1 "$2.said")"
    fi
    read=$(share "$2")
    echo "$1 $verdict $alarms $true $3 ${read:--}" >>"$4"
    if [ -n "$KEEP" ] && [ $alarms -gt 0 ]; then cp "$2" "$KEEP/"; fi
    rm -f "$2.json" "$2.said" "$2.words" "$2.found" "$2.model"
}

# made PROGRAM SEED RUN
made() {
    if [ "${SIMULATED:-no}" = yes ]; then
        # faults that leave time to commit something in between
        printf '%s\n' 'from 1s' 'until 12s' 'every 2500ms' >"$3.model"
        [ "$1" != pysyncobj ] || printf '%s\n' 'kill 0' 'crash 0' >>"$3.model"
        SECONDS_LONG=${SECONDS_LONG:-14} timeout 600 "$drd" simulate --seed "$2" --model "$3.model" -o "$3" -- \
            sh "$workload/explore_$1.sh" "$build"
    else
        SHAKE=$2 "$drd" record --timeout "${LIMIT:-120}" -o "$3" -- sh "$workload/$1.sh" "$build"
    fi
}

# one PROGRAM SEED LINES
one() {
    run=$scratch/$1-$2.drd
    variant "$1" "$2"
    status=0
    made "$1" "$2" "$run" >"$run.said" 2>&1 || status=$?
    if [ "$status" -ne 0 ]; then
        echo "$1, seed $2: the workload ended with $status: $(grep -v '^shake\|^drd: recorded' "$run.said" | tail -n 1)" >&2
    fi
    look "$1" "$run" "$status" "$3"
    rm -f "$run"
}

# some FIRST: of all runs every JOBSth.
some() {
    # shellcheck disable=SC2086
    set -- "$1" $PROGRAMS
    number=$1
    shift
    while [ "$number" -lt "$runs" ]; do
        nth=$((number % $# + 1))
        eval "program=\${$nth}"
        one "$program" $((SEED + number)) "$scratch/lines.$first"
        number=$((number + JOBS))
    done
}

# Where a step waits for what the mistake would bring, the scene ends there.
scenes() {
    for scene in "$workload"/../raftkv/T*.sh; do
        run=$scratch/$(basename "$scene" .sh).drd
        status=0
        BUG=none WITHIN=1000 "$drd" record -o "$run" -- sh "$scene" "$build" >"$run.said" 2>&1 || status=$?
        look scenes "$run" $((status == 1)) "$scratch/lines.scenes"
        rm -f "$run"
    done
}

recorded() {
    for run in "$FROM"/*.drd; do
        name=$(basename "$run" .drd)
        ln -s "$(realpath "$run")" "$scratch/$name.drd"
        look "${name%%-*}" "$scratch/$name.drd" 0 "$scratch/lines.0"
        rm "$scratch/$name.drd"
    done
}

machine
began=$(date +%s) asked=0
if [ -n "$FROM" ]; then
    recorded
else
    workers="" asked=$runs
    trap 'kill $workers 2>/dev/null || true; rm -rf "$scratch"' EXIT
    first=0
    while [ $first -lt "$JOBS" ]; do
        some $first &
        workers="$workers $!"
        first=$((first + 1))
    done
    for worker in $workers; do
        wait "$worker" || echo "a worker ended with $?: its runs are missing" >&2
    done
    if [ "${SCENES:-no}" = yes ]; then scenes; fi
fi
cat "$scratch"/lines.* | awk -v asked="$asked" '
    { runs[$1]++; said[$1, $2]++; failed[$1] += $5 != 0; alarm[$1] += $3 > 0; real[$1] += !$3 && $4; alarms += $3 > 0 }
    $6 != "-" && (!($1 in least) || $6 < least[$1]) { least[$1] = $6 }
    END {
        printf "%-20s %5s %5s %8s %8s %6s %6s %6s %6s %6s\n", "program", "runs", "none", "unknown", "violated", "error", "true",
               "alarms", "failed", "read"
        for (name in runs)
            printf "%-20s %5d %5d %8d %8d %6d %6d %6d %6d %6s\n", name, runs[name], said[name, "none"], said[name, "unknown"],
                   said[name, "violated"], said[name, "error"], real[name], alarm[name], failed[name],
                   name in least ? least[name] : "-"
        printf "%d of %d runs without a false alarm\n", NR - alarms, NR
        exit alarms > 0 || NR < asked + 0
    }' && status=0 || status=$?
echo "$(($(date +%s) - began)) s, $JOBS at a time"
exit "$status"
