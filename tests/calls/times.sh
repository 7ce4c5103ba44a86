#!/bin/sh
# An event after a wait carries the time after it: each word of time_waits stands in the run at least 30 ms behind the one before.
#   times.sh BUILD SCRATCH
# needs: call_time_waits
. "$(dirname "$0")/../cli/lib.sh"
expect 0 "$drd" record -o run.drd -- "$1/tests/calls/time_waits"
mv out words
expect 0 "$drd" log --json --kind write run.drd
sed 's/.*"time_ns": *\([0-9]*\).*/\1/' out >times
paste words times | awk '
    NR > 1 && $2 - before < 30000000 { print $1 " stands " ($2 - before) / 1000000 " ms behind the word before"; wrong = 1 }
    { before = $2 }
    END { if (NR != 10) { print NR " writes, not 10"; wrong = 1 } exit wrong }' || wrong "the times of the writes"
