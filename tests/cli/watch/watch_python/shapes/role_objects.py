"""Each role's object holds the whole state, and is in a field whose name suggests nothing."""

import lines
from story import play


class Server:
    def __init__(self, name):
        self.name, self.term, self.voted_for, self.commit_index, self.log = name, 0, None, 0, []

    def turned_into(self, role):
        new = role(self.name)
        vars(new).update(vars(self))
        return new


class Follower(Server):
    pass


class Candidate(Server):
    pass


class Leader(Server):
    pass


class LeaderState:
    """Each node always has one of these, so it says nothing about the role."""


class Runtime:
    def __init__(self, name):
        self.progress = LeaderState()
        self.active = Follower(name)

    def campaign(self):
        new = self.active.turned_into(Candidate)
        new.term, new.voted_for = 1, new.name
        self.active = new

    def lead(self):
        self.active = self.active.turned_into(Leader)

    def follow(self, term, vote):
        self.active = self.active.turned_into(Follower)
        self.active.term, self.active.voted_for = term, vote

    def add(self, index, term, command):
        self.active.log.append((term, command))

    def replace(self, index, term, command):
        self.active.log[index - 1] = term, command

    def cut(self, index):
        del self.active.log[index - 1 :]

    def advance(self, index):
        self.active.commit_index = index

    def forget(self):
        self.active = Follower(self.active.name)


first = Runtime("a")
play((first, "a"), (Runtime("b"), "b"))

# A new object replaces all fields, so its assignment is the place of each change.
first.forget()
assert {"term", "vote", "commit", "log"} <= set(lines.lines[-1]["wrote"]), lines.lines[-1]
