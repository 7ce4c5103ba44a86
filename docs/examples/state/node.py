"""Prints a node's state for DRD (docs/own-raft.md). This stand-in for a server commits one given entry.

python3 node.py ID TERM COMMAND
"""

import json
import sys
import time
import traceback
from types import SimpleNamespace


def plain(x):
    """Gives equal commands equal text in every process."""
    if isinstance(x, dict) or type(x).__name__ == "frozendict":
        return {str(plain(key)): plain(value) for key, value in x.items()}
    if isinstance(x, (set, frozenset)):
        return sorted(json.dumps(plain(item), sort_keys=True) for item in x)
    if isinstance(x, (list, tuple)):
        return [plain(item) for item in x]
    if isinstance(x, (bytes, bytearray, memoryview)):
        return str(bytes(x))
    if x is None or isinstance(x, (str, int, float)):
        return x
    if " at 0x" not in str(x):
        return str(x)
    slots = {name: getattr(x, name, None) for name in getattr(x, "__slots__", ())}
    return {type(x).__name__: plain(getattr(x, "__dict__", slots))}


def print_state(n):
    state = dict(id=n.id, term=n.term, vote=n.voted_for, role=n.role, commit=n.commit_index)
    state["log"] = [[entry.term, plain(entry.command)] for entry in n.log]
    state["at"] = traceback.format_stack(limit=6)
    print("DRD state", json.dumps(state, default=str, sort_keys=True), flush=True)


node = SimpleNamespace(id=sys.argv[1], term=0, voted_for=None, role="follower", commit_index=0, log=[])
print_state(node)
node.term = int(sys.argv[2])
node.log.append(SimpleNamespace(term=node.term, command=sys.argv[3]))
print_state(node)
time.sleep(1)  # Meanwhile, the other node starts.
node.commit_index = 1
print_state(node)
