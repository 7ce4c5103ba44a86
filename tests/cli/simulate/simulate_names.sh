#!/bin/sh
# One seed gives processes the same names and incarnations in each run, although the recorder meets them in any order.
. "$(dirname "$0")/../lib.sh"

script='for i in 1 2 3 4 5 6; do ( (echo $i) & DRD_NODE=n sh -c "echo $i"; wait) & done; wait'
for try in 1 2 3 4 5 6 7 8; do
    expect 0 "$drd" simulate --seed 1 -o $try.drd -- sh -c "$script"
    "$drd" sql $try.drd 'SELECT number, node, incarnation FROM process ORDER BY number' >$try.txt
    cmp -s 1.txt $try.txt || wrong "try $try: $(diff 1.txt $try.txt)"
done
grep -Eq ' n +6$' 1.txt || wrong "the node lacks an incarnation: $(cat 1.txt)"
leave
