#!/bin/sh
# After a restart that lost a term, drd why names the file to which the term was written.
#   why_loss.sh BUILD SCRATCH
# needs: kv_client raftkv
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
[ "$(uname -m)" = x86_64 ] || exit 77
export DRD_STORE="$scratch/store"
cc -O2 -g -I"$here/../../../include" -o node "$here/../explain/source/forgetful.c"

# notes SENTENCE COMMAND...
notes() {
    sentence=$1
    shift
    "$drd" simulate -- "$@" </dev/null >out 2>err || true
    expect 0 "$drd" why --json
    jq -r '.notes[0]' out | grep -q "$sentence" || wrong "$*: $(jq .notes out)"
}

node='DRD_NODE=n1 ./node'
first="sleep 9 | DRD_NODE=n2 ./node 1 none none & sleep 1; mkdir data; $node 7 data/old"
notes 'wrote term 7 to data/old, and read nothing back from it\.$' sh -c "$first data/old; $node 2 data/new data/new"
notes 'to data/moved, and read nothing' sh -c "$first data/old; mv data/old data/moved; $node 2 data/old data/old"
notes 'to data/old, which was removed' sh -c "$first data/old; rm data/old; $node 2 data/old data/old"
notes 'to data/old, which was emptied' sh -c "$first data/old; truncate -s 0 data/old; $node 2 data/old data/old"
notes 'had term 7 .* no write' sh -c "$first nowhere/old; $node 2 data/old data/old"
notes 'had term 7 .* after an earlier restart' sh -c "$first data/old; $node 2 data/old nowhere/old; $node 2 data/new data/new"
if [ -x "$1/tests/nodes/raftkv" ]; then
    notes 'wrote term 3 to n3/vote\. The restart read n3/log, n3/vote' sh "$here/../../cluster/raftkv/T15b.sh" "$1"
fi
leave
