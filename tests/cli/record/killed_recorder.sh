#!/bin/sh
# What a killed recorder leaves in shared memory goes with the next recording or `drd gc`, and into its run first. What somebody
# uses stays, in whatever PID namespace he is.
#   killed_recorder.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"

spools() {
    find spool -mindepth 1 -maxdepth 1 | wc -l
}
begin() { # NAME [COMMAND...]: a recording with a node that says something and waits, started by the command
    name=$1
    shift
    "$@" "$drd" record -o "$name.drd" -- sh -c 'echo said; echo $$ >'"$name.tmp; mv $name.tmp $name.pid; exec sleep 600" >"$name.out" 2>&1 &
    recorder=$!
    wait_for test -s "$name.pid"
}
killed() {
    { kill -9 "$recorder" && wait "$recorder"; } 2>/dev/null || true
}

begin half
killed
expect 0 "$drd" record -o next.drd -- true
[ "$(spools)" -eq 1 ] || wrong "the node of a killed recorder lost its spool"
expect 2 "$drd" fsck half.drd
kill "$(cat half.pid)"
no_spool_after() {
    "$@" && [ "$(spools)" -eq 0 ]
}
wait_for no_spool_after "$drd" record -o next.drd -- true # the node may need a moment to go
expect 0 "$drd" fsck half.drd
expect 0 "$drd" log half.drd --grep said
grep -q said out || wrong "what was in the spool is not in the run"

# drd gc says what it took; its file may be gone
begin lost
killed
kill "$(cat lost.pid)"
rm lost.drd*
expect 0 "$drd" gc --dry-run
[ "$(spools)" -eq 1 ] || wrong "--dry-run removed something"
taken() {
    "$drd" gc >taken && grep -q "^removed what 1 killed recorder left in shared memory, [0-9]" taken
}
wait_for taken
[ "$(spools)" -eq 0 ] || wrong "drd gc left something"

# a recorder that lives where its number means nothing here
if unshare --pid --fork true 2>/dev/null; then
    begin there unshare --pid --fork
    expect 0 "$drd" gc
    expect 0 "$drd" record -o next.drd -- true
    [ "$(spools)" -eq 1 ] || wrong "the spool of a recorder in another PID namespace is gone"
    expect 128 "$drd" fsck --repair there.drd
    kill -9 "$(cat "/proc/$recorder/task/$recorder/children")" # and with it all that is in the namespace
    wait "$recorder" 2>/dev/null || true
    wait_for no_spool_after "$drd" gc
    expect 0 "$drd" fsck there.drd
fi
leave
