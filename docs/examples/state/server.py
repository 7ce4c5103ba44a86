"""A part of Raft that knows nothing of DRD (docs/own-raft.md): one election, and one entry.

python3 server.py ID
"""

import json
import socket
import sys


class Server:
    def __init__(self, id):
        self.id = id
        self.peers = [peer for peer in (1, 2, 3) if peer != id]
        self.current_term = 0
        self.voted_for = None
        self.role = "follower"
        self.log = []
        self.commit_index = 0
        self.copies = 0
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 7300 + id))

    def send(self, peers, *words):
        for peer in peers:
            self.socket.sendto(json.dumps([self.id, self.current_term, *words]).encode(), ("127.0.0.1", 7300 + peer))

    def stand(self):
        self.current_term += 1
        self.voted_for = self.id
        self.role = "candidate"
        self.send(self.peers, "grant")

    def grant(self, candidate):
        self.voted_for = candidate
        self.send([candidate], "lead")

    def lead(self, voter):
        if self.role == "candidate":
            self.role = "leader"
            self.log.append({"term": self.current_term, "command": "x=1"})
            self.count_copies(self.id)
            self.send(self.peers, "store", self.log)

    def store(self, leader, entries):
        self.log.extend(entries)
        self.send([leader], "count_copies")

    def count_copies(self, holder):
        self.copies += 1
        if self.copies >= len(self.peers) // 2:  # The bug: this should be >.
            self.commit_index = 1

    def serve(self, seconds):
        self.socket.settimeout(seconds)
        try:
            while True:
                sender, self.current_term, method, *words = json.loads(self.socket.recv(1000))
                getattr(self, method)(sender, *words)
        except socket.timeout:
            pass


server = Server(int(sys.argv[1]))
if server.id == 1:
    server.serve(0.5)
    server.stand()
server.serve(1)
