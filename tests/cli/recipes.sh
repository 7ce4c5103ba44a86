#!/bin/sh
# The commands of docs/own-raft.md, and its recipes for Python and C.
#   recipes.sh BUILD SCRATCH
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
. "$here/guide.inc"
. "$here/recipe.inc"
export DRD_STORE="$scratch/store" DEBUGINFOD_URLS=''

examples
follow docs/own-raft.md 'python3=>/usr/bin/python3'
for file in node.py node.js Node.java node.c node.probes; do
    is_shown $file
done

simulate_pair 'set "y"' /usr/bin/python3 "$recipes/node.py"
has_diverged 'set "y"'

cc -Wall -Wextra -Werror -o node "$recipes/node.c"
simulate_pair 'set y' ./node
has_diverged 'set y'

# The probe file alone finds the same.
sed 's/DRD state//' "$recipes/node.c" >silent.c
cc -g -o silent silent.c
cp "$recipes/node.probes" drd.probes
simulate_pair 'set z' ./silent
has_diverged 'set z'

# A file that chooses its own samples can name enumerators too, also if the role is a plain number.
sed 's/born n/sample/; s/n\.role/n.role + 0/' "$recipes/node.probes" >sampled.probes
expect 0 "$drd" probe --file sampled.probes pair.drd
grep -q 'of 2 nodes' err || wrong "the file with a sample finds no nodes"
leave
