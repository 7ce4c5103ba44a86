#!/bin/sh
# A thread that stalls in a file call lets the others run. The run shows the call, replays, and gives the right files.
#   frozen_disk.sh BUILD SCRATCH
# long: it needs e2fsprogs, which has timers and services
# needs: e2fsprogs stalls
PATH=$PATH:/usr/sbin:/sbin
if [ -z "${OWN_MOUNTS:-}" ]; then
    unshare --mount true 2>/dev/null || { echo "needs a mount namespace"; exit 77; }
    OWN_MOUNTS=1 exec unshare --mount sh "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
node=$1/tests/nodes/stalls
mkdir disk
touch out err
{ mkfs.ext4 -q image 8M && mount -o loop image disk; } >/dev/null 2>&1 || { echo "needs ext4 and a loop device"; exit 77; }
thaw() { fsfreeze -u disk 2>/dev/null || true; }
trap 'thaw; umount disk' EXIT
trap 'exit 1' INT TERM

# start NAME MODE: returns when the program has printed its line.
start() {
    rm -rf disk/folder
    DRD_NODE=n "$drd" record --timeout 60 -o "$1.drd" -- "$node" disk "$2" >"$1.out" 2>"$1.err" &
    wait_for test -s "$1.out"
}

# finish NAME: leaves the run's events in NAME.log.
finish() {
    thaw
    wait $! || true
    expect 0 "$drd" replay "$1.drd"
    "$drd" log "$1.drd" --all >"$1.log"
}

for way in both long; do
    DRD_GATE=$way start $way calls
    finish $way
    [ "$(cat $way.out)" = "11 signals, new" ] || wrong "$way: $(cat $way.out $way.err)"
    for call in write writev pwrite64 ftruncate fallocate openat rename unlink mkdir close fsync; do
        grep -q "enter.* $call" $way.log || wrong "$way: $call has no enter"
    done
    last=$(grep ' end ' $way.log | tail -n 1 | grep -o 'n@[0-9]*')
    expect 0 "$drd" checkout "$way.drd@$last" "$way.files"
    for file in log data; do
        cmp "$way.files/$file" "disk/$file" || wrong "$way: checkout has another $file"
    done
done

# Calls that never return.
start exit exit
wait_for grep -q ') Z ' "/proc/$(cat exit.out)/stat"
finish exit
grep pwrite64 exit.log | tail -n 1 | grep -q enter || wrong "exit: the stalled write is not the last one"

for mode in alone:mkdir large:pwrite64; do
    name=${mode%:*}
    start "$name" "$name"
    wait_for grep -q ') D ' "/proc/$(cat "$name.out")/stat"
    kill -KILL "$(cat "$name.out")"
    finish "$name"
    tail -n 1 "$name.log" | grep -q "${mode#*:}" || wrong "$name: the run does not end in the stalled call"
done

# The command ends while its child is still stalled.
DRD_NODE=n "$drd" record -o left.drd -- sh -c '"$0" disk alone >left.out &
    until [ -s left.out ] && grep -q ") D " /proc/$!/stat; do sleep 0.02; done' "$node" 2>err || wrong "left: not recorded"
thaw
wait_for sh -c "! grep -q ') [DRS] ' /proc/$(cat left.out)/stat"
"$drd" log --all left.drd | grep -q 'mkdir.*\.\.\.' || wrong "left: the stalled call is missing"
leave
