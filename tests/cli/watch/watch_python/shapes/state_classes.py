"""A class for each role, the term in a dict behind setters, and a deque of namedtuples with their own indexes."""

from collections import deque, namedtuple

from story import play

Entry = namedtuple("Entry", "index term data")


class Storage:
    def __init__(self):
        self.cache = {"term": 0, "voted_for": None}

    def put(self, key, value):
        self.cache[key] = value


class Follower:
    pass


class Candidate:
    pass


class Leader:
    pass


class Node:
    def __init__(self, port):
        self.address = "127.0.0.1", port
        self.storage = Storage()
        self.entries = deque()
        self.commit_length = 0
        self.state = Follower()

    def campaign(self):
        self.storage.put("term", 1)
        self.storage.put("voted_for", list(self.address))
        self.state = Candidate()

    def lead(self):
        self.state = Leader()

    def follow(self, term, vote):
        self.state = Follower()
        self.storage.cache.update(term=term, voted_for=vote)

    def add(self, index, term, command):
        self.entries.append(Entry(index, term, command.encode()))

    def replace(self, index, term, command):
        self.entries[index - self.entries[-1].index - 1] = Entry(index, term, command)

    def cut(self, index):
        while self.entries[-1].index >= index:
            self.entries.pop()

    def advance(self, index):
        self.commit_length = index

    def compact(self, index):
        while self.entries[0].index <= index:
            self.entries.popleft()


play((Node(1), "127.0.0.1:1"), (Node(2), "127.0.0.1:2"))
