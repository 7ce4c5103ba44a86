#!/bin/sh
# /dev/stdin, /dev/stdout, /dev/stderr and /dev/fd/N lead to a process's own descriptors, as in Linux.
. "$(dirname "$0")/../lib.sh"
cat >streams.sh <<'EOS'
for name in /dev/stdin /dev/fd/0 /proc/self/fd/0; do
    echo pipe | { test -p $name && test -r $name && cat $name; }
    printf 'first\nsecond\n' >lines
    { read -r line && cat $name; } <lines
    cat $name
done
echo console >/dev/stdout
echo both 1<>/dev/stdout
{ echo piped >/dev/stderr; } 2>&1 | tr a-z A-Z
{ echo appended >>/dev/stdout; } >>lines
cat lines
(echo lost >/dev/stdout) >&- 2>/dev/null || echo closed
cat /dev/fd/7 7<&- 2>/dev/null || echo missing
echo last >/dev/stderr
EOS
expect 0 "$drd" simulate -o run.drd -- sh streams.sh
grep -qx last err || wrong "/dev/stderr is not the console"
sh streams.sh </dev/null 2>/dev/null | diff - out || wrong "Linux gives other lines"
expect 0 "$drd" replay run.drd
leave
