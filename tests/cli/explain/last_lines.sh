#!/bin/sh
# The first screen quotes the last lines of a node that exited, whatever follows its reason.
#   last_lines.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"

export reason='segment 7 begins at 90, and segment 6 stops at 61'
# explain NAME SCRIPT: the node runs the script, and the test fails.
explain() {
    printf 'echo booting\n%s\nexit 4\n' "$2" >node.sh
    expect 1 "$drd" record -o "$1.drd" -- sh -c 'DRD_NODE=n1 sh node.sh; echo "FAIL: 2 is not 3"; exit 1'
    "$drd" explain --no-source --no-passing "$1.drd" >whole 2>err || :
    sed '/^FAILED/,$d' whole >out
    awk 'length > 80 || NR > 23 { exit 1 }' out || wrong "$1: the screen is too large"
}
quotes() {
    explain "$@"
    grep -q "^| .*$reason" out || wrong "$1: the reason is missing"
}

quotes farewells 'printf "%s\n" "$reason" "flushing tables" "releasing the lock" "joining workers" "bye"'
[ "$(sed -n 's/^| \([a-z]*\).*/\1/p' out | xargs)" = 'booting segment flushing releasing joining bye' ] || wrong "the order"
grep -q "| $reason  n1@[0-9]" whole || wrong "the event of a line"
quotes streams 'echo "$reason"; echo bye >&2'
quotes file 'exec perl -e "open F, q(>>kv.log); print F qq($reason\nbye\n); close F; exit 4"'
quotes json 'printf "{\"level\":\"info\",\"msg\":\"%s\"}\n" "$reason" bye >&2'
quotes child 'sh -c "echo $reason; exit 4"; echo "the server is gone"'
quotes usage 'echo "$reason"; echo "Usage: kv OPTION..."; for x in a b c d e f g h i j; do echo "-$x sets $x"; done'
grep -q '10 lines omitted' out || wrong "the number of omitted lines"
quotes java 'echo "$reason"; for x in a b c d e f g h i j; do printf "\tat kv.Main.$x(Main.java:4)\n"; done; echo bye'
quotes go 'echo "$reason"; for x in a b c d e f g h; do printf "\ngoroutine 1 [select]:\nmain.$x()\n\t/kv.go:4 +0x1\n"; done'
quotes repeats 'echo "$reason"; for x in $(seq 50); do echo "closed session $x"; done'
quotes long 'for x in a b c d e f g h; do echo $x $(seq 99); done; echo "$reason"; for x in a b c d e; do echo $x $(seq 99); done'
quotes crash 'echo "$reason"; echo bye; kill -SEGV $$'

explain healthy 'echo "$reason"; exit 0'
! grep -q '| ' whole || wrong "a node that did not fail"
leave
