"""Prints a node's state for DRD (docs/own-raft.md). This stand-in for a server commits one given entry.

python3 node.py ID TERM COMMAND
"""

import json
import sys
import time
from types import SimpleNamespace


def print_state(n):
    state = dict(id=n.id, term=n.term, vote=n.voted_for, role=n.role, commit=n.commit_index)
    state["log"] = [[entry.term, entry.command] for entry in n.log]
    print("DRD state", json.dumps(state, default=str, sort_keys=True), flush=True)


node = SimpleNamespace(id=sys.argv[1], term=0, voted_for=None, role="follower", commit_index=0, log=[])
print_state(node)
node.term = int(sys.argv[2])
node.log.append(SimpleNamespace(term=node.term, command=sys.argv[3]))
print_state(node)
time.sleep(1)  # Meanwhile, the other node starts.
node.commit_index = 1
print_state(node)
