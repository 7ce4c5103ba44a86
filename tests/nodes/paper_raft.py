"""paper_raft.py calls|letters SECONDS ID...: nodes of a Raft with three members, which no adapter knows.

Each message has a thread and a connection of its own, so messages overtake each other. With "calls", a reply comes
back on its request's connection. With "letters", it is a message like any other, and names its request in a way that
DRD does not know. The first entry has index 0. BUG=forgets loads no state at a restart.
"""
import json
import os
import random
import socket
import sys
import threading
import time

PORT = 7400
HAS_CALLS = sys.argv[1] == "calls"


def spawn(function, *arguments):
    def run():
        try:
            function(*arguments)
        except (OSError, ValueError):
            pass

    threading.Thread(target=run, daemon=True).start()


def write(connection, message):
    body = json.dumps(message).encode()
    connection.sendall(len(body).to_bytes(4, "big") + body)


def read(connection):
    stream = connection.makefile("rb")
    return json.loads(stream.read(int.from_bytes(stream.read(4), "big")))


class Node:
    def __init__(self, name):
        self.name, self.others = name, {1, 2, 3} - {name}
        self.lock = threading.Lock()
        self.term, self.vote, self.log = self.saved = 0, None, []
        self.role, self.commit, self.matched = "follower", -1, {}
        self.journal = open(f"state{name}", "a+")
        self.journal.seek(0)
        for line in [] if os.environ.get("BUG") == "forgets" else self.journal:
            if line.endswith("]]\n"):
                self.term, self.vote, self.log = json.loads(line)
        self.listener = self.listen()
        self.wait()

    def listen(self):
        return socket.create_server((b"127.0.0.1", PORT + self.name))

    def wait(self):
        self.deadline = time.monotonic() + random.uniform(0.3, 0.6)

    def save(self):
        state = json.dumps([self.term, self.vote, self.log])
        if state != self.saved:
            print("\n" + state, file=self.journal, flush=True)
            os.fsync(self.journal)
        self.saved = state

    def term_at(self, index):
        return self.log[index]["term"] if 0 <= index < len(self.log) else 0

    def message(self, kind, **fields):
        self.save()
        return {"kind": kind, "from": self.name, "body": {"term": self.term, **fields}}

    def send(self, to, message):
        with socket.socket() as connection:
            connection.settimeout(2)
            connection.connect((b"127.0.0.1", PORT + to))
            write(connection, message)
            if HAS_CALLS:
                self.receive(connection)

    def handle(self, message):
        with self.lock:
            if message["body"]["term"] > self.term:
                self.term, self.vote, self.role = message["body"]["term"], None, "follower"
            return getattr(self, message["kind"])(message["from"], **message["body"])

    def receive(self, connection):
        with connection:
            message = read(connection)
            reply = self.handle(message)
            if reply and HAS_CALLS:
                write(connection, reply)
            elif reply:
                self.send(message["from"], reply)

    def ask(self, sender, term, lastLogIndex, lastLogTerm):
        last = len(self.log) - 1
        is_free = term == self.term and self.vote in (None, sender)
        is_granted = is_free and (lastLogTerm, lastLogIndex) >= (self.term_at(last), last)
        if is_granted:
            self.vote = sender
            self.wait()
        return self.message("ballot", granted=is_granted)

    def ballot(self, sender, term, granted):
        if granted and term == self.term and self.role == "candidate":
            self.role, self.matched = "leader", dict.fromkeys(self.others, len(self.log) - 1)

    def store(self, sender, term, prevIndex, prevTerm, entries, commit):
        if term == self.term:
            self.role = "follower"
            self.wait()
        if term < self.term or self.term_at(prevIndex) != prevTerm:
            return self.message("stored", ok=False, upto=-1)
        for index, entry in enumerate(entries, prevIndex + 1):
            if self.term_at(index) != entry["term"]:
                self.log[index:] = [entry]
        self.commit = max(self.commit, min(commit, prevIndex + len(entries)))
        return self.message("stored", ok=True, upto=prevIndex + len(entries))

    def stored(self, sender, term, ok, upto):
        if term == self.term and self.role == "leader":
            self.matched[sender] = upto
            if ok and self.term_at(upto) == term:
                self.commit = max(self.commit, upto)

    def tick(self):
        last = len(self.log) - 1
        if self.role == "leader":
            if random.random() < 0.5:
                self.log.append({"term": self.term, "command": f"x={self.name}.{last + 1}"})
            for to, index in self.matched.items():
                fields = dict(prevIndex=index, prevTerm=self.term_at(index), entries=self.log[index + 1:])
                spawn(self.send, to, self.message("store", commit=self.commit, **fields))
        elif time.monotonic() > self.deadline:
            self.term, self.vote, self.role = self.term + 1, self.name, "candidate"
            self.wait()
            for to in self.others:
                spawn(self.send, to, self.message("ask", lastLogIndex=last, lastLogTerm=self.term_at(last)))

    def serve(self):
        while True:
            spawn(self.receive, self.listener.accept()[0])

    def run(self):
        spawn(self.serve)
        while True:
            time.sleep(0.1)
            with self.lock:
                self.tick()


if __name__ == "__main__":
    for node in [Node(int(name)) for name in sys.argv[3:]]:
        spawn(node.run)
    time.sleep(float(sys.argv[2]))
    os._exit(0)
