#!/bin/sh
# drd why finds the names and lines of a stripped program in its separate debug file.
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/lib.sh"
cat >tally.c <<'EOC'
#include <unistd.h>
static long votes;
int main(int argc, char **argv)
{
    votes = 41 * argc;
    getppid();
    return votes > 3;
}
EOC
cc -g -o whole tally.c
objcopy --only-keep-debug whole symbols
objcopy --strip-debug --add-gnu-debuglink=symbols whole tally
rm whole
expect 1 "$drd" simulate -o run.drd -- ./tally
expect 0 "$drd" why run.drd votes
grep -q 'tally.c:5' out || wrong "the assignment has no line"
leave
