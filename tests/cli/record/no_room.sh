#!/bin/sh
# Where DRD itself cannot write, the command runs all the same, and a line says why nothing was recorded. With --strict it is not started.
#   no_room.sh BUILD SCRATCH
set -eu
if [ -z "${INSIDE:-}" ]; then
    unshare --mount true 2>/dev/null || exit 77 # only root may
    INSIDE=1 exec unshare --mount sh "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
mkdir full small
mount -t tmpfs -o size=64k none full
dd if=/dev/zero of=full/file bs=4k count=16 2>/dev/null || true
mount -t tmpfs -o size=64k none small

# room WHERE OPTION...: COMMAND's own output and exit status, and a line.
room() {
    where=$1
    shift
    expect 3 "$@" -- sh -c 'echo ran; exit 3'
    [ "$(cat out)" = ran ] || wrong "$where: the command did not run"
    [ "$(grep -c '^drd: warning: nothing is recorded: ' err)" = 1 ] || wrong "$where: not told"
}
room "run file" "$drd" record -o full/run.drd
room "run file, with a limit" "$drd" record --timeout 60 -o full/run.drd
room "store" env DRD_STORE="$scratch/full/store" "$drd" record
room "spool" env DRD_SPOOL_BASE="$scratch/small" "$drd" record -o new.drd
[ "$(find full -type f)" = full/file ] && [ -z "$(ls small)" ] && [ ! -e new.drd ] || wrong "something is left behind: $(ls full small) $(ls new.drd 2>&1)"
expect 124 "$drd" record --timeout 1 -o full/run.drd -- sleep 60
for where in "$drd record --strict -o full/run.drd" "env DRD_SPOOL_BASE=$scratch/small $drd record --strict -o new.drd"; do
    expect 125 $where -- sh -c 'echo ran'
    [ ! -s out ] || wrong "$where: the command was started"
    grep -q '^drd: nothing can be recorded: ' err || wrong "$where: not told"
done

# If the buffer has no room at its usual place, it goes to the next one.
room "full spool" env DRD_SPOOL_BASE="$scratch/full" "$drd" record -o new.drd
expect 125 env DRD_SPOOL_BASE="$scratch/full" "$drd" simulate -o new.drd -- true
mount -t tmpfs -o size=64k none /dev/shm
dd if=/dev/zero of=/dev/shm/file bs=4k count=16 2>/dev/null || true
for command in 'record --strict' simulate; do
    for temporary in "$TMPDIR" "$scratch/full"; do
        expect 3 env -u DRD_SPOOL_BASE TMPDIR="$temporary" "$drd" $command -o moved.drd -- sh -c 'exit 3'
        expect 0 "$drd" replay moved.drd
    done
done
expect 0 env -u DRD_SPOOL_BASE "$drd" catch --runs 2 -- true
[ "$(ls /dev/shm)" = file ] || wrong "something is left in a full /dev/shm"
umount /dev/shm

# A rerun that lacks room says nothing about the failure.
expect 1 "$drd" simulate -o failed.drd -- sh -c 'echo error: wrong; exit 1'
expect 125 env DRD_STORE="$scratch/small" "$drd" shrink failed.drd
grep -q '^drd: cannot repeat the run: .*no space left' err || wrong "shrink does not name the disk"

# drd explain keeps stacks in the run if it can. With these sizes, SQLite's journal fits, but perhaps not the new pages.
printf '%s\n' '#include <stdio.h>' 'int main(void) { return fputs("error: wrong\n", stderr) >= 0; }' >fails.c
cc -g -o fails fails.c
expect 1 "$drd" simulate -o fails.drd -- ./fails
mkdir tight
for free in 0 8 12 16 20; do
    mount -t tmpfs -o size=$(($(wc -c <fails.drd) / 1024 + free))k none tight
    cp fails.drd tight
    expect 1 "$drd" explain --exit-code tight/fails.drd
    grep -q 'fails.c:2' out || wrong "with $free KiB free, explain has no place"
    expect 0 "$drd" fsck tight/fails.drd
    umount tight
done
