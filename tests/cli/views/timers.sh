#!/bin/sh
# The timers of steps in drd log, drd diff and the report.
#   timers.sh BUILD SCRATCH
# needs: timed_node
root=$(cd "$(dirname "$0")/../../.." && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"

expect 0 python3 "$root/tests/cli/views/timers.py" "$1"

expect 0 "$drd" log timerfd1.drd
has ' s  times out after [0-9]+ ms \(set at n.@[0-9]+, drawn at n.@[0-9]+\); is candidate in term 2$'
expect 1 "$drd" diff poll1.drd poll2.drd
has '^TIMERS Different nodes win election [0-9]+\. Timeouts can differ by chance\.$'
has '^n.@[0-9]+ times out after [0-9]+ ms +n.@[0-9]+ times out after [0-9]+ ms$'
has 'has [0-9]+ of [0-9]+ ms left'
expect 0 "$drd" report -o race.html poll1.drd poll2.drd
grep -Eq '<td>n.@[0-9]+ times out after' race.html || wrong "the report lacks the timers"

# libraft has a tick of 50 ms, and draws its timeout with rand.
cp "$root/traces/T01.drd" "$root/traces/T07.drd" .
expect 0 "$drd" log T07.drd
has '^s1@3757 .* times out 50. ms after its last election and 3992 ms after it last heard from a leader \(last random number at s1@3187\);'
lacks 'times out after'
has '^s0@524 .* is partitioned from s1$'
lacks 'partitioned.*\['

# The test tells these nodes to campaign. n1's timer for reconnecting is due at that moment.
expect 0 "$drd" log T01.drd
has '^n1@194 .* starts an election [0-9]+ ms after it started;'
lacks 'times out'
leave
