#!/bin/bash
# Whether two builds of drd say the same of the same runs. Each command below reads each run by both; what differs is shown as a
# diff, old lines with "-", and exit status is 1. A change that is to leave the answers alone is checked against the build before it.
#   witness.sh make RUNS [BUILD]      simulates runs into the folder RUNS: all scenes of tests/cluster/raftkv, and clusters of raftkv,
#                                     libraft, ovsdb-server, pysyncobj, etcd, dqlite and hashicorp/raft under random faults. What is
#                                     there already stays
#   witness.sh compare OLD NEW RUNS   OLD and NEW are programs, build/drd for example. Where tests/tools/facts was built beside both, the
#                                     facts are compared, too: equal facts and other answers are a matter of rules or words
# SEEDS (5): runs of each cluster; JOBS at a time (default: one a processor); EVERY=N: only every Nth run is made, or read. EVERY=5 makes
# some 40 runs, SEEDS=32 some 500;
# COMMANDS="facts explain-json": only what begins so, these two for many runs; OUT=DIR keeps the answers that differ.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
cluster=$here/../cluster
JOBS=${JOBS:-$(nproc)} SEEDS=${SEEDS:-5} EVERY=${EVERY:-1} COMMANDS=${COMMANDS:-}

usage() {
    sed -n 's/^# \{0,1\}//; 2,11p' "$0" >&2
    exit 129
}

# --- runs ---

# One line for each run that is wanted: "NAME SEED FAULTS VARIABLE... SCRIPT".
plan() {
    for scene in "$cluster"/raftkv/T*.sh; do
        name=$(basename "$scene" .sh)
        echo "$name-marked 1 no MARKS=yes $scene"
        echo "$name-silent 2 no MARKS=no TURN=1 $scene"
    done
    for seed in $(seq "$SEEDS"); do
        for program in raftkv libraft ovsdb pysyncobj etcd dqlite hashicorp; do
            echo "$program-$seed $seed yes SECONDS_LONG=10 $cluster/workload/explore_$program.sh"
        done
        for bug in T01a T07a T10b T14a T20a; do
            echo "$bug-shaken-$seed $seed yes SECONDS_LONG=10 RAFTKV_BUG=$bug $cluster/workload/explore_raftkv.sh"
        done
    done
}

# A run in which a node does not survive the faults is one as well.
simulate() {
    drd=$1 runs=$2
    shift 2
    read -r name seed faults words <<<"$*"
    [ ! -e "$runs/$name.drd" ] || return 0
    model=()
    [ "$faults" = no ] || model=(--model "$cluster/workload/explore.model")
    # shellcheck disable=SC2086 # variables, then the script
    set -- $words
    script=${!#}
    set -- "${@:1:$#-1}"
    env "$@" timeout 300 "$drd" simulate --seed "$seed" "${model[@]}" -o "$runs/$name.new" -- sh "$script" "$DRD_BUILD" \
        >"$runs/$name.said" 2>&1 || true
    if [ -e "$runs/$name.new" ]; then
        mv "$runs/$name.new" "$runs/$name.drd"
    else
        echo "$name: no run: $(tail -n 1 "$runs/$name.said")" >&2
    fi
    rm -f "$runs/$name.said"
}

make_runs() {
    [ $# -ge 1 ] || usage
    mkdir -p "$1"
    DRD_BUILD=$(realpath -e "${2:-$here/../../build}")
    export DRD_BUILD
    plan | awk -v every="$EVERY" 'NR % every == 1 % every' | xargs -P "$JOBS" -d '\n' -n 1 "$0" simulate "$DRD_BUILD/drd" "$(realpath "$1")"
    echo "$(find "$1" -name '*.drd' | wc -l) runs in $1"
}

# --- answers ---

# Each is asked in a folder with run.drd and, of another run, other.drd.
questions() {
    cat <<'END'
explain-text explain --no-source run.drd
explain-json explain --no-source --json run.drd
explain-bisect explain --bisect run.drd
triage-text triage --no-cache --no-source run.drd other.drd
triage-json triage --no-cache --no-source --json run.drd other.drd
triage-strict triage --no-cache --no-source --strict --github run.drd
diff-text diff run.drd other.drd
diff-json diff --json run.drd other.drd
log-text log run.drd
log-json log --json run.drd
export-markdown export --format markdown --no-source run.drd
export-dot export --format dot --no-source run.drd
export-shiviz export --format shiviz run.drd
export-tla export --format tla run.drd
export-jepsen export --format jepsen run.drd
report report --no-source -o - run.drd
source-text explain -v run.drd
source-json explain --json run.drd
ls-json ls --json run.drd
END
}

# By COMMANDS.
is_wanted() {
    [ -n "$COMMANDS" ] || return 0
    for prefix in $COMMANDS; do [[ $1 != "$prefix"* ]] || return 0; done
    return 1
}

# answers DRD RUN OTHER FOLDER: into FOLDER/NAME, with the exit status as the last line. Both builds find the runs at one path, as they
# were: neither reads what the other has kept in them.
answers() {
    rm -rf "$own/runs"
    mkdir "$own/runs" "$4"
    cp "$2" "$own/runs/run.drd"
    cp "$3" "$own/runs/other.drd"
    export XDG_CACHE_HOME=$own/runs/cache
    unset DRD_STORE
    facts=$(dirname "$1")/tests/tools/facts
    if is_wanted facts && [ -x "$facts" ] && [ -x "$other_facts" ]; then
        "$facts" "$own/runs/run.drd" >"$4/facts" 2>&1 || true
    fi
    questions | while read -r name words; do
        is_wanted "$name" || continue
        status=0
        # shellcheck disable=SC2086
        (cd "$own/runs" && timeout 120 "$1" $words) >"$4/$name" 2>&1 </dev/null || status=$?
        sed -i 's/::drd[0-9a-f]\{16\}/::TOKEN/; s/stop-commands::drd[0-9a-f]*/stop-commands::TOKEN/' "$4/$name"
        echo "exit status $status" >>"$4/$name"
    done
}

# compare_one OLD NEW RUN OTHER OUT: a line "NAME RUN" on stdout for each answer that differs, the diffs in OUT.
compare_one() {
    run=$(basename "$3" .drd) own=$(mktemp -d)
    other_facts=$(dirname "$2")/tests/tools/facts answers "$1" "$3" "$4" "$own/old"
    other_facts=$(dirname "$1")/tests/tools/facts answers "$2" "$3" "$4" "$own/new"
    for answer in "$own/new"/*; do
        name=$(basename "$answer")
        [ -f "$answer" ] || continue
        echo "$name" >>"$5/asked"
        ! cmp -s "$own/old/$name" "$answer" || continue
        [[ $name != *json ]] || indent "$own/old/$name" "$own/new/$name"
        [ "$name" != report ] || unpack "$own/old/$name" "$own/new/$name"
        diff -u --label "old $run $name" --label "new $run $name" "$own/old/$name" "$answer" >"$5/$run.$name.diff" ||
            { echo "$name $run"; continue; }
        rm "$5/$run.$name.diff"
    done
    rm -rf "$own"
}

# JSON in lines, so that a diff shows the member and not the document.
indent() {
    for file; do
        if jq . <(sed '$d' "$file") >"$file.lines" 2>/dev/null; then
            tail -n 1 "$file" >>"$file.lines"
            mv "$file.lines" "$file"
        fi
        rm -f "$file.lines"
    done
}

# What a page draws is packed in one line of it: in lines of its own, a diff shows what changed.
unpack() {
    for file; do
        sed -n 's/.*id="data">\([^<]*\)<.*/\1/p' "$file" | base64 -d 2>/dev/null | gunzip 2>/dev/null | sed 's/","/",\n"/g' >"$file.data"
        sed -i 's/\(id="data">\)[^<]*/\1/' "$file"
        cat "$file.data" >>"$file"
        rm -f "$file.data"
    done
}

compare() {
    [ $# = 3 ] || usage
    old=$(realpath -e "$1") new=$(realpath -e "$2") runs=$(realpath -e "$3")
    out=${OUT:-$(mktemp -d)}
    mkdir -p "$out"
    rm -f "$out/asked" "$out"/*.diff
    export COMMANDS
    # shellcheck disable=SC2016 # the inner shell expands them
    find "$runs" -name '*.drd' | sort | awk -v every="$EVERY" '
        NR == 1 { first = $0 } (NR - 1) % every == 0 && before { print before; print $0 } { before = $0 }
        END { print before; print first }' |
        xargs -P "$JOBS" -d '\n' -n 2 sh -c '"$0" one "$1" "$2" "$4" "$5" "$3"' "$0" "$old" "$new" "$out" >"$out/different"
    find "$out" -name '*.diff' | sort | xargs -r cat
    sort "$out/different" | awk '{ count[$1]++ } END { for (name in count) print name ": " count[name] " runs differ" }' | sort
    asked=$(wc -l <"$out/asked") different=$(wc -l <"$out/different")
    echo "$different of $asked answers differ"
    [ -n "${OUT:-}" ] || rm -rf "$out"
    [ "$different" = 0 ]
}

case ${1:-} in
make) shift; make_runs "$@" ;;
compare) shift; compare "$@" ;;
simulate) shift; simulate "$@" ;; # one run, for make
one) shift; compare_one "$@" ;;   # one run, for compare
*) usage ;;
esac
