#!/bin/sh
# New runs get the newest simulator and store its number. A repeated run keeps the version that it had.
# long: it shrinks and repeats several runs
# needs: call_thread_woken
. "$(dirname "$0")/lib.sh"
export DRD_STORE="$scratch/store"
newest='simulator 4'
fails='echo "error: no luck" >&2; exit 1'

# has_version RUN LINE
has_version() {
    [ -f "$1" ] || wrong "there is no run $1"
    found=$(run_fact "$1" plan | grep '^simulator' || :)
    [ "$found" = "$2" ] || wrong "$1 has the version '$found', wanted '$2'"
}

# repeats_with RUN LINE
repeats_with() {
    mkdir "$1-again"
    "$drd" whatif "$1.drd" --jobs 1 --from "$("$drd" sql "$1.drd" 'SELECT node FROM process' | grep -o 'sh#[0-9]*')@5" \
        -o "$1-again" >out 2>err || :
    for run in "$1-again"/*.drd; do
        has_version "$run" "$2"
    done
}

expect 1 "$drd" simulate -o new.drd -- sh -c "$fails"
has_version new.drd "$newest"
expect 0 "$drd" shrink --jobs 1 -o new-small.drd new.drd
has_version new-small.drd "$newest"
repeats_with new "$newest"

expect 1 "$drd" simulate --plan /dev/null -o old.drd -- sh -c "$fails"
has_version old.drd ''
expect 0 "$drd" shrink --jobs 1 -o old-small.drd old.drd
has_version old-small.drd ''
repeats_with old ''

expect 1 "$drd" record -o recorded.drd -- sh -c "$fails"
repeats_with recorded "$newest"

expect 1 "$drd" explore --jobs 1 --runs 1 --holds none -- sh -c "$fails"
for run in "$DRD_STORE"/runs/*.drd; do
    has_version "$run" "$newest"
done

# Before version 3, io_destroy woke no thread.
echo 'simulator 2' >second.plan
"$drd" simulate --plan second.plan -o second.drd -- "$1/tests/calls/thread_woken" >out 2>err || :
! grep -q io_getevents out && [ -f second.drd ] || wrong "an old plan gives another run"

rm new.drd
for bad in 5 -1 new ''; do
    echo "simulator $bad" >bad.plan
    refuse 129 '*not a version of this simulator*' "$drd" simulate --plan bad.plan -o new.drd -- true
done

leave
