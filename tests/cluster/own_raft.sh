#!/bin/sh
# DRD's answers about a small Raft match the logs that its nodes really held. tests/bench/own_raft.sh runs more seeds.
#   own_raft.sh BUILD SCRATCH
# long: thirty clusters, and a compiler for the shaped ones
# needs: cxx gdb own_raft own_raft_cluster
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../cli/lib.sh"

# In seed 259407, a term has two leaders, so a message that gives only the term of an entry does not show its content.
# In seed 806735, a snapshot without a term follows one whose term DRD knew.
# In seed 6245123, nodes replace a committed entry, and their commit index stays the same.
expect 0 python3 -B "$here/own_raft/check.py" "$1" 1-16 259407 806735 6245123 --keep runs
cat out
# The comparison means nothing unless bugs make logs diverge, and DRD shows entries.
grep -q "^with every node's state: [1-9]" out || wrong "no logs diverged"
grep -q '^[1-9][0-9]* seen entries' out || wrong "no entry was compared"
# Seed 4 sends datagrams.
expect 0 python3 -B "$here/../tools/agreement.py" "$drd" runs/[1-4]/run.drd

# In seed 6, nodes overwrite a committed entry, and mark no new commit index.
expect 0 python3 -B "$here/own_raft/pairs.py" "$1" 3 6
grep -q '^[1-9] pairs are twins whose logs part' out || wrong "no twins were compared"

# DRD guesses the state of these shapes.
if [ "$(uname -m)" = x86_64 ]; then
    expect 0 python3 -B "$here/own_raft/check.py" "$1" 8 16 20 44 38289 38405 167618 167631 --shapes --keep shaped
    cat out
    grep -q "^with every node's state: [1-9]" out || wrong "no shaped logs diverged"
fi
leave
