"""Commands that differ only in their types, the cost of a long log, and logs that the hook must leave out."""

import enum
import sys

import lines
from drd_watch import output

Operation = enum.Enum("Operation", {"PUT": "put"})


class Put:
    def __init__(self):
        self.operation, self.pair = Operation.PUT, ("x", {2, 1})


class Log(list):
    def put(self, position, entry):
        self[position] = entry


class Node:
    def __init__(self, term=1):
        self.id, self.term, self.voted_for, self.role, self.commit_index, self.log = 1, term, None, "leader", 0, []

    def add(self, entry):
        self.log.append(entry)

    def replace(self, position, entry):
        self.log[position] = entry

    def put(self, position, entry):
        self.log.put(position, entry)

    def compact(self):
        self.commit_index = 2
        self.log = self.log[2:]


def text_of(command):
    Node().add({"term": 1, "command": command})
    return lines.lines[-1]["log"][-1][1]["e.command"]


def calls_of_writes(node):
    """Counts the calls inside the hook, also those of C functions."""
    events = []
    sys.setprofile(lambda *_: events.append(None))
    node.add((1, "new"))
    node.replace(-2, (1, "other"))
    sys.setprofile(None)
    return len(events)


assert text_of(Put()) == text_of({"pair": ["x", [1, 2]], "operation": "put"})
long_texts = {text_of("\0" * 100 + end) for end in "ab"}
assert len(long_texts) == 2 and max(map(len, long_texts)) == 80

node, counts = Node(), []
for length in 10, 1000:
    while len(node.log) < length:
        node.add((1, "old"))
    counts.append(calls_of_writes(node))
assert counts[1] <= counts[0], counts
assert max(len(line.get("log", [])) for line in lines.lines) == 3
assert not lines.problems

node = Node()
for command in "abc":
    node.add((1, command))
node.compact()
node.add((1, "d"))
assert lines.lines[-1]["log"] == [[1, {"e[1]": "c"}]] and "n.log starts after a compaction" in lines.problems.pop()

# The same holds if the compaction leaves nothing.
output.problems.clear()
node = Node()
for command in "ab":
    node.add((1, command))
node.compact()
node.add((1, "c"))
assert "n.log starts after a compaction" in lines.problems.pop()

# But a node may empty its log, and append the same entries again.
output.problems.clear()
node = Node()
for command in "abab":
    if len(node.log) == 2:
        node.compact()
    node.add((1, command))
assert not lines.problems and len(lines.nodes[lines.lines[-1]["node"]]["entries"]) == 2

# A subclass may replace an entry in its own method.
node = Node()
node.log = Log([None, {"index": 1, "term": 1}, {"index": 2, "term": 1}, {"index": 3, "term": 1}])
node.add({"index": 4, "term": 1})
node.put(2, {"index": 2, "term": 2})
assert lines.lines[-1]["first"] == 1 and [term for term, _ in lines.lines[-1]["log"]] == [1, 2, 1, 1]

node = Node()
node.add("1 x=1")
node.add("1 x=2")
assert not lines.lines[-1]["log"] and "surely their term" in lines.problems.pop()


class Restarted:
    def __init__(self):
        self.id, self.term, self.voted_for, self.role = 1, 1, None, "follower"
        self.journal, self.snapshot_index = [], 0
        self.journal.append((1, "after the snapshot"))
        self.snapshot_index = 40

    def follow(self):
        self.role = "follower"


# A node may load its entries before the index at which they start.
count = len(lines.lines)
Restarted().follow()
assert [(line["first"], line["snapshot"]) for line in lines.lines[count:] if line.get("log")] == [(41, "40")]

# If terms start at -1, an entry of term 0 is no placeholder.
node = Node(term=-1)
node.add((0, "first"))
assert (lines.lines[-1]["first"], lines.lines[-1]["log"]) == (1, [[0, {"e[1]": "first"}]])
