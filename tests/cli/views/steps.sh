#!/bin/sh
# The steps of a cluster in drd log, drd show and drd sql. probe_files.sh has those of nodes in one process.
#   steps.sh BUILD SCRATCH
# needs: kv_client raftkv
root=$(cd "$(dirname "$0")/../../.." && pwd)
. "$(dirname "$0")/../lib.sh"

value() { "$drd" sql --csv "$1" "$2" | tail -n 1 | tr -d '\r'; }
cp "$root/traces/T01.drd" "$root/traces/T07.drd" .

# The story has steps, faults, lines and exits, and no system call.
expect 0 "$drd" log T01.drd
has '^n3@177 .* gets RequestVote for term 2 from n2; votes for n2 in term 2; grants it  <-- T01$'
has 'drd fault cut n1 n2'
has '^n1@5 .* \| raftkv: mistake T01a: .* gets its vote$'
has '^n2@.* exits with status 0'
lacks 'brk|pwrite'
[ "$(grep -c -- '<--' out)" -eq 1 ] || wrong "another step is marked"
expect 0 "$drd" log --node n3 --from n3@180 --to n3@200 T01.drd
has '^n3@177 '
lacks '^n[12]@|^n3@(136|201) '

# One event has one row, and the first members are reported once.
cp "$root/traces/T15.drd" "$root/traces/T20.drd" .
for run in T20 T15; do
    expect 0 "$drd" log $run.drd
    [ -z "$(awk '$4 != "|" && rows[$1]++' out)" ] || wrong "an event of $run has two rows"
    [ "$(grep -c 'has members' out)" -eq 1 ] || wrong "$run repeats its members"
done
has '^n3@359 .* starts: raftkv as follower, term 3, log ends at 2 \(term 2\)  <-- T15$'

# Folding loses no step.
expect 0 "$drd" log --node s2 T07.drd
has '\[[0-9]+ times, last at '
folded=$(awk '/ s  gets / { n += match($0, /  \[[0-9]+ (times|like this)/) ? substr($0, RSTART + 3) : 1 } END { print n }' out)
[ "$folded" = "$(value T07.drd "SELECT count(*) FROM step WHERE node = 's2' AND type IS NOT NULL")" ] ||
    wrong "the rows stand for $folded steps"

# Lines that differ only in their numbers fold in a run with a cluster, and nowhere else.
trace='for round in $(seq 50); do echo "trace round $round"; done'
expect 0 "$drd" record -o lines.drd -- sh -c "$trace"
expect 0 "$drd" log lines.drd
[ "$(grep -c '| trace round' out)" -eq 50 ] || wrong "lines are folded without a cluster"
if [ -x "$1/tests/nodes/raftkv" ]; then
    "$drd" simulate -o traced.drd -- sh -c "$trace"'; sh "$@"' sh "$root/tests/cluster/raftkv/T15b.sh" "$1" </dev/null >out 2>err || true
    expect 0 "$drd" log traced.drd
    has '\| trace round .*like this'
    lacks '\| trace round 25'
    expect 0 "$drd" log --kind output traced.drd
    has '\| trace round 25$'
fi

# Filters reach steps and events.
expect 0 "$drd" log --kind leader T01.drd
[ "$(cut -d @ -f 1 out | tr '\n' ' ')" = "n2 n1 " ] || wrong "not the two leaders"
expect 0 "$drd" log --kind vote --kind pwrite64 --node n3 T01.drd
grep -A 1 '^n3@177 ' out | grep -q '^n3@180 .*pwrite64' || wrong "steps and events are not merged"
expect 0 "$drd" log --grep 'leads term' T01.drd
expect 0 "$drd" log --json --kind leader T01.drd
[ "$(jq -sc 'map(.step.after.role) | unique' out)" = '["leader"]' ] || wrong "no steps in JSON"
refuse 129 "drd: --kind leader selects steps*" "$drd" log --graph --kind leader T01.drd

# Any event of a step shows that step, and all nodes at that moment.
expect 0 "$drd" show T01.drd@n3@180
has 'in +RequestVote from n2, sent at n2@179'
has 'before .* voted for n1'
has '^n1 +candidate +2 +n1 +1 \(term 1\)'
has '^n3 +follower +2 +n2 '
has '^n3@180 +pwrite64'
expect 0 "$drd" show --json T01.drd@n3@338
[ "$(jq -c '[.step, .cluster[].down]' out)" = '[null,true,true,false]' ] || wrong "nodes that exited are not down"
refuse 128 'drd: no such step: n3@177.9;*' "$drd" show T01.drd@n3@177.9

expect 0 "$drd" pack --redact -o redacted.drd T01.drd
expect 0 "$drd" log redacted.drd
has '^n3@177 .* votes for n2'
lacks 'x=A|mistake'

# Lines are whole, however they were written.
cat >node.sh <<'END'
printf 'in two '; printf 'writes\r\n\033[31mred\033[0m \033]0;title\a\n'
printf '%s\n%s\n' "$1" 'after a long line'
exec 3>>node.log
python3 -c 'import os, threading; threading.Thread(target=threading.Event().wait, daemon=True).start()
os.write(2, b"beside a thread\n"); os.write(3, b"2024-05-01T10:00:00.000Z [WARN] storage: a line in a file, which ends here\n")'
printf 'no end'
END
expect 0 "$drd" record -o lines.drd -- env DRD_NODE=n1 sh node.sh "$(seq -s ' ' 600)"
expect 0 "$drd" log lines.drd
has '\| in two writes$'
has '\| red \\x1b\]0;title'
has '\| no end$'
[ "$(grep -c '^n1@.* exits' out)" -eq 1 ] || wrong "a child's exit counts as the node's"
has '\| 2024.* which ends here$'
[ "$(grep -c ' 599 600$' out)" -eq 1 ] || wrong "the long line is not there once"
[ "$(grep -c '| beside a thread$' out)" -eq 1 ] || wrong "the line of a program with threads is not there once"
for text in 'after a long:line' 'in a file:ends here' 'two writes:two writes'; do
    expect 0 "$drd" log --grep "${text%:*}" lines.drd
    has "\\| .*${text#*:}\$"
done
leave
