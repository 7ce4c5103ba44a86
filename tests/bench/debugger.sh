#!/bin/bash
# Times gdb on a node of a recorded hashicorp/raft cluster whose program has DWARF: from an event back into the library,
# to the previous change of term, and one line back.
#   debugger.sh DRD RUN EVENT
set -eu
script=$(mktemp)
trap 'rm -f "$script"' EXIT
cat >"$script" <<'END'
python
import time
def timed(command):
    began = time.time()
    gdb.execute(command)
    print("TIME %.2f s  %s" % (time.time() - began, command))
end
break github.com/hashicorp/raft.(*Raft).processRPC
python timed("reverse-continue")
print r.raftState.currentTerm
print r.raftState.state
drd-watch r.raftState.currentTerm
delete 1
python timed("reverse-continue")
bt 4
delete
python timed("reverse-stepi")
python timed("reverse-finish")
python timed("reverse-next")
END
time "$1" replay "$2" --until "$3" --gdb --gdb-args "-batch -x $script"
