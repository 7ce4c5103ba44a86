#!/bin/sh
# The commands of the README's example print what the page shows.
#   readme.sh BUILD SCRATCH
# long: forty recordings, a search and a verification
here=$(cd "$(dirname "$0")" && pwd)
[ "$(uname -m)" = x86_64 ] || exit 77
. "$here/lib.sh"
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
says 'had answered Add command="c" with AddReply entries=' 'timeout chosen at n.@[0-9]+ with getrandom'
lacks '\\x|^PASSING|refused the connection'
expect 0 "$drd" log --all @~1
says '20 bytes Add command="a"' 'getrandom -> 1 byte [0-9a-f]{2} '
lacks '\\x'
leave
