"""Three forked servers of a Raft without prints. Server 1 leads first, and loses its network before its third entry."""

import os
import pickle
import select
import socket
import time

SERVERS = [1, 2, 3]
TICK = 0.05


class Server:
    def __init__(self, number):
        self.number = number
        self.link = socket.socket(type=socket.SOCK_DGRAM)
        self.link.bind(("127.0.0.1", 7460 + number))
        self.term, self.voted_for, self.state = 0, None, "follower"
        self.log, self.commit_index = [], 0
        self.silence, self.ticks, self.granted = 0, 0, set()

    def broadcast(self, *message, to=SERVERS):
        is_partitioned = self.number == 1 and 6 <= self.ticks < 20
        for other in to:
            if other != self.number and not is_partitioned:
                self.link.sendto(pickle.dumps((self.number, self.term, *message)), ("127.0.0.1", 7460 + other))

    def last(self):
        return self.log[-1][0] if self.log else 0, len(self.log)

    def tick(self):
        self.ticks, self.silence = self.ticks + 1, self.silence + 1
        if self.state == "leader":
            self.log.append((self.term, f"set {self.number}.{self.ticks}"))
            self.broadcast("replicate", self.log, self.commit_index)
        elif self.silence > 3 * self.number - 1:
            self.term, self.voted_for, self.state = self.term + 1, self.number, "candidate"
            self.silence, self.granted = 0, {self.number}
            self.broadcast("request_vote", self.last())

    def request_vote(self, candidate, last):
        if self.voted_for is None and last >= self.last():
            self.voted_for, self.silence = candidate, 0
            self.broadcast("vote", to=[candidate])

    def vote(self, voter):
        self.granted.add(voter)
        if self.state == "candidate" and len(self.granted) >= 2:
            self.state = "leader"

    def replicate(self, leader, entries, commit):
        self.state, self.silence = "follower", 0
        for position, entry in enumerate(entries):
            if position < len(self.log) and self.log[position][0] != entry[0]:
                del self.log[position:]
            if position == len(self.log):
                self.log.append(entry)
        self.commit_index = max(self.commit_index, commit)
        self.broadcast("acknowledge", len(entries), to=[leader])

    def acknowledge(self, _, length):
        if self.state == "leader" and self.log[length - 1][0] == self.term:
            self.commit_index = max(self.commit_index, length)

    def serve(self):
        start = time.monotonic()
        while self.ticks < 25:
            if not select.select([self.link], [], [], max(0, start + (self.ticks + 1) * TICK - time.monotonic()))[0]:
                self.tick()
                continue
            sender, term, kind, *rest = pickle.loads(self.link.recv(65536))
            if self.number == 1 and 6 <= self.ticks < 20:
                continue
            if term > self.term:
                self.term, self.voted_for, self.state = term, None, "follower"
            if term == self.term:
                getattr(self, kind)(sender, *rest)


for number in SERVERS:
    if os.fork() == 0:
        Server(number).serve()
        os._exit(0)
for _ in SERVERS:
    os.wait()
