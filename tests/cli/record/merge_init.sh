#!/bin/sh
# The recorder as PID 1 of a container: SIGTERM ends the recording cleanly, and SIGKILL leaves a run that merges.
#   merge_init.sh BUILD SCRATCH
unshare --pid --fork --mount-proc true 2>/dev/null || exit 77 # only root may
. "$(dirname "$0")/../lib.sh"

# start NAME SCRIPT: $recorder is PID 1 in there.
start() {
    DRD_NODE=$1 unshare --pid --fork --mount-proc "$drd" record -o "$1.drd" -- sh -c "$2" 2>"$1.err" &
    outer=$!
    wait_for test -e "$1.ready"
    recorder=$(pgrep -P $outer)
}
has_no_zombie() { ! pgrep -r Z -P "$recorder"; }

# The entry point is a shell, which dies of SIGTERM and does not pass it on. It also leaves an orphan.
start stopped '(true &); sh -c "trap \"echo >stopped.clean; exit 0\" TERM; echo >stopped.ready; sleep 600 & wait"; true'
wait_for has_no_zombie
kill -TERM "$recorder"
expect 143 wait $outer
[ -e stopped.clean ] || wrong "the server got no SIGTERM"
expect 0 "$drd" show stopped.drd
grep -q '^state  *complete' out || wrong "the run is incomplete"

# The spool is lost with the container. The process is far from filling a chunk.
start killed 'echo "the last words"; echo >killed.ready; exec sleep 600' >/dev/null
is_stored() { cp killed.drd copy.drd && "$drd" show copy.drd | grep -q '^killed  *1  *sleep .* [1-9][0-9]* *[0-9.]* KiB'; }
wait_for is_stored
kill -KILL "$recorder"
wait $outer || true
rm -rf spool/*
expect 0 "$drd" merge --force -o all.drd stopped.drd killed.drd
grep -q 'killed.drd: its recorder was killed' err || wrong "no warning"
expect 0 "$drd" log --all --node killed all.drd
grep -q 'the last words' out || wrong "the events before the kill are lost"
expect 0 "$drd" fsck all.drd
expect 0 "$drd" replay all.drd
leave
