#!/bin/sh
# Short names of nodes: how they are chosen, and that the commands accept them as well as the long names.
# needs: gdb
root=$(cd "$(dirname "$0")/../../.." && pwd)
. "$(dirname "$0")/../lib.sh"

# Each argument is NUMBER or NUMBER=NAME. The nodes share the process, and each has its own entry at index 1.
cat >nodes.c <<'END'
#include <drd/drd.h>
#include <stdlib.h>
#include <string.h>
int main(int count, char **word)
{
    for (int i = 1; i < count; i++) {
        const char *name = strchr(word[i], '=');
        drd_mark(DRD_MARK_NODE, strtoul(word[i], NULL, 10), 0, 0, name ? name + 1 : NULL, name ? DRD_MARK_STRING : 0);
        drd_term(i);
        drd_append_entry(1, i, "x", 1);
        if (getenv("COMMITS"))
            drd_commit(1);
    }
    return 0;
}
END
cc -I"$root/include" nodes.c -o nodes || { echo "no compiler here"; exit 77; }

# named RUN NAMES: the error for an unknown node lists the short names first.
named() {
    refuse 128 "drd: no such node: nobody (the run has $2*" "$drd" log --node nobody "$1"
}

expect 0 "$drd" record -o numbers.drd -- ./nodes 10 2 7
named numbers.drd "n2, n7, n10, nodes#1"
expect 0 "$drd" record -o words.drd -- ./nodes 1=S-1 2=S-2
named words.drd "S-1, S-2, nodes#1"
expect 0 "$drd" record -o addresses.drd -- env DRD_NODE=n1 ./nodes 1=127.0.0.1:4002 2=127.0.0.1:4001
named addresses.drd "n2, n3, "
expect 0 "$drd" record -o twice.drd -- sh -c './nodes 1 2; ./nodes 1 2; true'
named twice.drd "n1.1, n2.1, n1.2, n2.2, "
expect 0 "$drd" record -o long.drd -- sh -c 'DRD_NODE=server-in-the-east ./nodes 4; DRD_NODE=west ./nodes 5; true'
named long.drd "sh#1"

# resolves EVENT SHOWN
resolves() {
    expect 0 "$drd" show "$1"
    [ "$(awk '{ print $1; exit }' out)" = "$2" ] || wrong "$1 is not $2"
}

resolves numbers.drd@n7@1 'nodes#1@1'
resolves 'numbers.drd@nodes#1/7@1' 'nodes#1@1'
resolves twice.drd@n1.2@1 'nodes#2@1'
resolves long.drd@n4@1 server-in-the-east@1
resolves addresses.drd@127.0.0.1:4001@1 n1@1
expect 0 "$drd" log twice.drd --node n2
[ "$(grep 'is in term' out | cut -d @ -f 1 | xargs)" = 'n2.1 n2.2' ] || wrong "n2 does not mean all nodes with that id"
refuse 128 "drd: no such node: n2 *" "$drd" show twice.drd@n2@1
refuse 128 "drd: no such node: n3 *" "$drd" show numbers.drd@n3@1
refuse 128 "drd: no event 99999 in node nodes#1*" "$drd" show numbers.drd@n2@99999

for name in n2 n1/127.0.0.1:4001; do
    expect 0 "$drd" replay "addresses.drd:$name"
    expect 0 "$drd" replay "addresses.drd:$name@2"
    expect 0 "$drd" replay addresses.drd --node "$name" --until "$name@2"
    refuse 5 "drd: n1 had written no file*" "$drd" checkout "addresses.drd@$name@2" files
done
expect 0 "$drd" log --all numbers.drd --node n2 --from n2@1 --to n10@2
grep -q "nodes#1/2 shares the process nodes#1" err || wrong "log does not say that it shows the whole process"
expect 0 "$drd" log --all long.drd --node n4
[ "$(cut -d @ -f 1 out | grep -v '^ ' | sort -u)" = server-in-the-east ] || wrong "log shows other nodes than n4"
expect 0 "$drd" diff long.drd:n4 long.drd:server-in-the-east
expect 0 "$drd" diff long.drd:n4 numbers.drd:n10
expect 1 "$drd" diff long.drd:n4 numbers.drd:n7
refuse 129 "drd: nodes#1 holds several Raft nodes*" "$drd" diff long.drd:n4 'numbers.drd:nodes#1'
refuse 2 "drd: no Raft at sh#1*" "$drd" diff long.drd:n4 'long.drd:sh#1'

# People read the short names, and JSON keeps the long ones.
export DRD_STORE="$scratch/store"
expect 0 env COMMITS=1 "$drd" record -- ./nodes 1 2
expect 1 "$drd" triage @
grep -q 'RUN .* n1 committed' out && ! grep -q 'nodes#' out || wrong "triage has long names"
expect 0 "$drd" replay --until "$(sed -n 's/.*--until \(.*\) --gdb/\1/p' out)"
expect 1 "$drd" triage --json @
grep -q 'nodes#1/1 committed' out || wrong "JSON has short names"
expect 0 "$drd" ls
grep -q ' 2  *0  violated' out || wrong "drd ls does not count the nodes"
refuse 128 "drd: no such run: n1; *'drd log --node n1'" "$drd" log n1
refuse 128 "drd: no such run: n3: No such file*" "$drd" log n3
for resume in '' --resume; do
    expect 1 env COMMITS=1 "$drd" explore --runs 1 $resume -- ./nodes 1 2
    grep -q 'RUN .* n1 committed' out || wrong "explore $resume has long names"
done

# The shell that starts a node is not its program.
expect 0 env DRD_NODE=n1 "$drd" record -o direct.drd -- ./nodes 1
expect 0 env DRD_NODE=n1 "$drd" record -o shell.drd -- sh -c 'exec ./nodes 1'
expect 0 "$drd" diff direct.drd shell.drd
leave
