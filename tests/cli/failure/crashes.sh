#!/bin/sh
# drd explain names the source line at which a program crashed, whatever it died of. Lines are found by the comments at their ends.
#   crashes.sh BUILD SCRATCH
# needs: crash_node
. "$(dirname "$0")/../lib.sh"
source=$(cd "$(dirname "$0")/../../nodes" && pwd)/crash_node.c
cp "$1/tests/nodes/crash_node" .

while read -r how signal name function comment; do
    line=$(grep -n "/[*] $comment [*]/\$" "$source" | cut -d : -f 1)
    [ "$comment" != anywhere ] || line='[0-9]*' # the stack may end at any line of the function
    expect $((128 + signal)) "$drd" record -o "$how.drd" -- ./crash_node "$how"
    expect 2 "$drd" explain --no-passing "$how.drd"
    grep -q "^FAILED .* was killed by $name after .*, in $function, crash_node.c:$line  " out ||
        wrong "$how: not where it was"
    grep -q "^SOURCE     $function  crash_node.c:$line " out || wrong "$how: not its line"
done <<'EOT'
divide 8 SIGFPE divide divides
recurse 11 SIGSEGV recurse anywhere
abort 6 SIGABRT give_up aborts
trap 4 SIGILL trap traps
call 11 SIGSEGV call_nothing calls
touch 11 SIGSEGV touch_nothing touches
thread 8 SIGFPE divide divides
EOT
expect 2 "$drd" explain --json --no-passing divide.drd
grep -q '"place": *"[^"]*crash_node.c:[0-9]*"' out || wrong "JSON has no place"

leave
