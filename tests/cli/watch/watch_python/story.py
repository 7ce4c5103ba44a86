"""Takes two nodes through the steps of a Raft, and compares the hook's lines with the truth after each step.

A shape counts as its program does, and the story counts from 1. At the end, the story prints the guess as a file."""

import lines

KEYS = "term", "vote", "role", "commit"


class Story:
    def __init__(self, node, name, shift):
        self.node, self.name, self.shift = node, name, shift
        self.truth = [0, None, "follower", 0]  # With the names of these fields, the story would look like a node.
        self.entries = {}

    def seen(self):
        return next(node for node in lines.nodes.values() if lines.best(node, "id")[1] == self.name)

    def step(self, method, *arguments, **changes):
        count = len(lines.lines)
        getattr(self.node, method)(*arguments)
        self.truth = [changes.get(key, value) for key, value in zip(KEYS, self.truth)]
        assert not lines.problems, lines.problems
        assert len(lines.lines) > count, (method, lines.lines[-1])
        assert f", in {method}\n" in lines.lines[-1]["at"], lines.lines[-1]
        assert changes.keys() <= {key for line in lines.lines[count:] for key in line["wrote"]}, method
        seen = [lines.best(self.seen(), key)[1] for key in KEYS]
        seen[-1] -= self.shift
        assert seen == self.truth, (method, seen)
        entries = self.seen()["entries"].items()
        seen = {index - self.shift: (term, "".join(parts.values())) for index, (term, parts) in entries}
        assert seen == self.entries, (method, seen)

    def store(self, method, index, term, command):
        self.entries[index] = term, command
        self.step(method, index, term, command)

    def play(self, other):
        self.step("campaign", term=1, vote=self.name, role="candidate")
        self.step("lead", role="leader")
        for index in range(1, 7):
            self.store("add", index, 1, f"a{index}")
        self.step("follow", 2, other, term=2, vote=other, role="follower")
        self.store("replace", 3, 2, "b3")
        del self.entries[5], self.entries[6]
        self.step("cut", 5)
        self.store("add", 5, 2, "b5")
        self.step("advance", 3, commit=3)
        if hasattr(self.node, "compact"):
            self.node.compact(2)
            self.store("add", 6, 2, "b6")
            self.store("replace", 5, 2, "c5")
            assert lines.lines[-1]["first"] == 4 + self.shift

    def file(self):
        node = self.seen()
        parts = list(node["entries"][4 + self.shift][1])
        text = [line + f", {parts[0]}" if line.startswith("entry") else line for line in node["file"].split("\n")]
        keys = [key for key in ("id", *KEYS, "members") if key in node]
        return "\n".join(text + [f"{key} {lines.best(node, key)[0]}" for key in keys]).split("\n")


def play(*nodes, shift=0, members=None):
    """Each node comes with its id. `shift` is -1 if the program counts from 0."""
    stories = [Story(node, name, shift) for node, name in nodes]
    for story in stories:
        story.play("other")
    assert len(lines.nodes) == len(nodes)
    assert members is None or lines.best(stories[0].seen(), "members")[1] == members
    for number, line in enumerate(stories[0].file(), 1):
        print(number, line)
