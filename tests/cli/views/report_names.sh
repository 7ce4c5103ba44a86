#!/bin/sh
# A page names a kept pass by an id, which outlasts later recordings. A node's exit is no earlier than its last step.
root=$(cd "$(dirname "$0")/../../.." && pwd)
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store"

# record WORD: the test prints the word, and fails for "lost".
record() {
    echo "$1" >word
    "$drd" record --keep failure -- sh -c 'cat word; ! grep -q lost word' >out 2>err || [ "$1" = lost ]
}
name_in() { sh "$root/tests/tools/page_data.sh" "$1" .name; }

record first
expect 0 "$drd" report @passed
first=$(name_in @passed.html)
expect 0 "$drd" report -o again.html "$first"
cmp -s @passed.html again.html || wrong "the id gives another page"

record second
expect 0 "$drd" log "$first"
says first
expect 0 "$drd" log @passed
says second

# The page of a failure names the pass with which it compares.
record lost
expect 0 "$drd" report -o failed.html
second=$(sed -n 's/.*<code>drd diff \([^ ]*\) .*/\1/p' failed.html)
expect 0 "$drd" log "${second:?the page compares with no pass}"
says second

# Held passes are none of the store's runs, and gc deletes only the one that was replaced.
expect 128 "$drd" log @~1
expect 0 "$drd" gc
refuse 128 "drd: no such run: $first *" "$drd" log "$first"
record third
expect 0 "$drd" log "$second"
says second
expect 0 "$drd" report @passed
expect 0 "$drd" gc
expect 0 "$drd" replay @passed

# The last requests of these runs come from a client that was not recorded.
for name in T16 T19 T21; do
    cp "$root/traces/$name.drd" .
    expect 0 "$drd" log "$name.drd"
    awk '{ node = $1; sub(/@.*/, "", node) } / exits with/ && $2 < time[node] { exit 1 } { time[node] = $2 }' out ||
        wrong "a node of $name exits before its last row"
    says 'exits with status 0'
done
leave
