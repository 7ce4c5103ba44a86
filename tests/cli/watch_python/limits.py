"""Commands that differ only in their types, the cost of a long log, and logs that the hook must leave out."""

import enum
import sys

import lines

Operation = enum.Enum("Operation", {"PUT": "put"})


class Put:
    def __init__(self):
        self.operation, self.pair = Operation.PUT, ("x", {2, 1})


class Node:
    def __init__(self):
        self.id, self.term, self.voted_for, self.role, self.commit_index, self.log = 1, 1, None, "leader", 0, []

    def add(self, entry):
        self.log.append(entry)

    def replace(self, position, entry):
        self.log[position] = entry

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

node = Node()
node.add("1 x=1")
node.add("1 x=2")
assert not lines.lines[-1]["log"] and "surely their term" in lines.problems.pop()
