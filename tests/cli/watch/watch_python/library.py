"""A Raft that the test installs in site-packages."""


class Node:
    def __init__(self, name):
        self.id, self.term, self.voted_for, self.role, self.log = name, 0, None, "follower", []

    def fail(self):
        self.term += 1
        self.log.pop()
