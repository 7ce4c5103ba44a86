#!/bin/sh
# The commands of the README's example print what the page shows.
#   readme.sh BUILD SCRATCH
# long: forty recordings, a search and a verification
here=$(cd "$(dirname "$0")" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$here/../lib.sh"
. "$here/guide.inc"
export DRD_STORE="$scratch/store" DEBUGINFOD_URLS=''

examples
mkdir manual
sh "$root/tests/tools/readme_pattern.sh" "$root/README.md" >manual/README.md
follow_in "$scratch/manual" "$drd" 'README.md#One bug, from failure to fix'

# The answer on the README's first screen has no command.
cp "$root/docs/examples/cluster/raft.c" docs/examples/cluster
{ echo '    $ drd explain @~1'; sed -n '/^An answer starts/,/^## /{/^    /p}' manual/README.md; } >manual/answer.md
grep -q 'error\[T04\]' manual/answer.md || wrong "the README's first screen has no answer"
follow_in "$scratch/manual" "$drd" answer.md

# The example's messages are msgpack. Each run has its own leader, so the passing run is no clue.
expect 1 "$drd" explain -v @~1
says 'had answered Add command="c" with AddReply entries='
# After a slow sync, the timer expires earlier than its record suggests. DRD then claims less about the random number.
says 'timeout chosen at n.@[0-9]+ with getrandom|last random number at n.@[0-9]+, from getrandom'
lacks '\\x|^PASSING|refused the connection'
expect 0 "$drd" log --all @~1
says '20 bytes Add command="a"'
says 'getrandom -> 1 byte [0-9a-f]{2} '
lacks '\\x'

# A terminal has the table on its first 30 lines, and a pass in a few.
terminal() { DRD_PAGER='' NO_COLOR=1 script -qec "stty cols 80; '$drd' $* 2>err" /dev/null </dev/null | tr -d '\r' >all; }
terminal explain @~1
head -n 30 all >out
says 'Result: .* index +n1 .* > [0-9]+ .*"b" c .*"c" c .* drd verify'
terminal explain @passed
mv all out
says '^passed: .* compared: leaders, votes, logs .* not checked: .* drd log @passed'
[ "$(wc -l <out)" -le 8 ] || wrong "the pass takes $(wc -l <out) lines"
for command in 'log @~1' 'diff @passed @~1' 'triage @~1' 'show @~1' 'why @~1' 'blame @~1 2'; do
    # shellcheck disable=SC2086
    "$drd" $command >out 2>err || true
    [ -s out ] || wrong "drd $command prints nothing"
    lacks '\\x[0-9a-f]{2}'
done
leave
