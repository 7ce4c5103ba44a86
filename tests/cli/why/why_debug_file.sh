#!/bin/sh
# drd why finds the names and lines of a stripped program in its separate debug file.
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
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
# Without a build id, the link's checksum says whether the debug file belongs to the program.
for style in sha1 none; do
    cc -g -Wl,--build-id=$style -o whole tally.c
    objcopy --only-keep-debug whole symbols
    objcopy --strip-debug --add-gnu-debuglink=symbols whole tally
    rm whole
    expect 1 "$drd" simulate -o $style.drd -- ./tally
    cp $style.drd stale.drd
    expect 0 "$drd" why $style.drd votes
    grep -q 'tally.c:5' out || wrong "$style: the assignment has no line"

    cc -g -O1 -Wl,--build-id=$style -o symbols tally.c
    expect 125 "$drd" why stale.drd votes
done
leave
