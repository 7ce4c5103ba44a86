"""Private names, numbers with named constants, and tuples after a placeholder. Snapshots keep a placeholder.

Annotations and `super()` in a method without a write affect how Python compiles the other methods."""

from story import play

FOLLOWER, CANDIDATE, LEADER, LEADER_TIMEOUT = 0, 1, 2, 150


class Server:
    def __init__(self, name):
        self.__whoami = name
        self.__peers = {"x": 7001, "y": 7002}
        self.__currentTerm, self.__votedFor = 0, None
        self.__state = FOLLOWER
        self.__log = [(None, 0)]
        self.__commitIndex = self.__lastIncludedIndex = 0

    def __repr__(self) -> str:
        return "Raft " + super().__repr__()

    def campaign(self) -> None:
        self.__currentTerm += 1
        self.__votedFor = self.__whoami
        self.__state = CANDIDATE

    def lead(self):
        self.__state = LEADER

    def follow(self, term, vote):
        self.__currentTerm, self.__votedFor, self.__state = term, vote, FOLLOWER

    def add(self, index, term, command):
        self.__log += [(command, term)]

    def replace(self, index, term, command):
        self.__log[index - self.__lastIncludedIndex] = [command, term]

    def cut(self, index):
        del self.__log[index:]

    def advance(self, index: int) -> None:
        self.__commitIndex = index

    def compact(self, index):
        self.__log = [(None, 1)] + self.__log[index + 1 :]
        self.__lastIncludedIndex = index


play((Server("a"), "a"), (Server("b"), "b"), members=["x", "y"])
