#!/bin/sh
# The nodes of a recorded Procfile end with drd, even if drd or its whole process group is killed.
. "$(dirname "$0")/../lib.sh"
echo 'a: sleep 100 & echo $! >pid; wait' >Procfile

for whom in '' -; do
    rm -f pid
    setsid "$drd" record -o "killed$whom.drd" Procfile >out 2>err &
    wait_for test -s pid
    kill -KILL "$whom$!"
    wait_for sh -c "! grep -q ') [DRS] ' /proc/$(cat pid)/stat"
done

# The workload is not in the terminal's process group, so drd passes Ctrl-C on.
rm pid
{
    wait_for test -s pid
    printf '\003'
} | script -qec "exec env --default-signal=INT '$drd' record -o stopped.drd Procfile" /dev/null >out 2>err || true
wait_for sh -c "! grep -q ') [DRS] ' /proc/$(cat pid)/stat"
expect 0 "$drd" explain --exit-code stopped.drd
# The script does not end with leave. A killed recorder leaves its spool, for drd fsck --repair.
