"""A dataclass and slots, and an enum and a list in fields with unusual names. The program counts from 0."""

import enum
from dataclasses import dataclass, field

from story import play

Role = enum.Enum("Role", "FOLLOWER CANDIDATE LEADER")


class Entry:
    __slots__ = "term", "command", "committed"

    def __init__(self, term, command):
        self.term, self.command, self.committed = term, command, False


class Wrapper:
    def __init__(self):
        self._items = []

    def push(self, entry):
        self._items.append(entry)

    def drop(self):
        return self._items.pop()

    def __getitem__(self, index):
        return self._items[index]


@dataclass
class Durable:
    current_term: int = 0
    voted_for: object = None
    log: Wrapper = field(default_factory=Wrapper)


@dataclass
class Peer:
    node_id: str


class Node:
    def __init__(self, me):
        self.me = me
        self.peers = [Peer("x")]
        self.durable = Durable()
        self.kind = Role.FOLLOWER
        self.commit_index = -1

    def campaign(self):
        self.durable.current_term += 1
        self.durable.voted_for = self.me
        self.kind = Role.CANDIDATE

    def lead(self):
        self.kind = Role.LEADER

    def follow(self, term, vote):
        durable = self.durable
        durable.current_term, durable.voted_for = term, Peer(vote)
        self.kind = Role.FOLLOWER

    def add(self, index, term, command):
        self.durable.log.push(Entry(term, command))

    def replace(self, index, term, command):
        entry = self.durable.log[index - 1]
        entry.command = command
        entry.term = term

    def cut(self, index):
        self.durable.log.drop()
        self.durable.log.drop()

    def advance(self, index):
        self.commit_index = index - 1


play((Node(Peer("a")), "a"), (Node(Peer("b")), "b"), shift=-1, members=["x"])
