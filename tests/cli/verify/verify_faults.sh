#!/bin/sh
# drd verify on a cluster whose failure needs faults.
#   verify_faults.sh BUILD SCRATCH
# long: it finds and shrinks a violation, and repeats it some fifty times
# needs: kv_probe raftkv
here=$(cd "$(dirname "$0")" && pwd)
build=$(cd "$1" && pwd)
. "$here/../lib.sh"
export DRD_STORE="$scratch/store" SECONDS_LONG=3 VERBS=put PORT=14000
workload=$here/../../cluster/workload/explore_raftkv.sh

# Followers acknowledge entries that they have not synced, and a power failure loses one.
printf 'from 700ms\nuntil 2s\nevery 1s\n' >model
expect 1 env RAFTKV_BUG=T05b "$drd" explore --model model --jobs 1 --first 2 --runs 100 --until violation -- sh "$workload" "$build"

expect 1 env RAFTKV_BUG=T05b "$drd" verify @ -n 10 --save sync.verify
grep -q '^FAULTS ' out || wrong "names no faults"
grep -q '^step  *at .* crash' sync.verify || wrong "saved no power failure"
expect 0 "$drd" verify sync.verify -n 10
grep -q 'before: failed [1-9][0-9]* of 10   now: failed 0 of 10' out || wrong "other counts"
leave
