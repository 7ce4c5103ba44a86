"""parcel_raft.py TRANSPORT SECONDS: the nodes of paper_raft.py without connections, as forked processes without names.

After half of the time, all nodes are killed, and two are restarted. GARBLE=entry|position|request|verdict|reply makes
that part of some messages unreadable for DRD. STATE=1 makes the nodes print their state.
BUG=shortens loads only the first entry at a restart.
"""

import json
import os
import random
import select
import socket
import sys
import time

import paper_raft

TRANSPORT, SECONDS = sys.argv[1], float(sys.argv[2])
NAMES = (1, 2, 3)
FAMILY = {"unix": socket.AF_UNIX, "sendmsg": socket.AF_INET6}.get(TRANSPORT, socket.AF_INET)
GARBLED = {
    "entry": (b'[{"term"', b'[{"epoch"'),
    "position": (b'"prevTerm": ', b'"prevTerm": "?", "hidden": '),
    "request": (b'"prevIndex"', b"'prevIndex'"),
    "verdict": (b'"ok": true', b'"ok": "yes"'),
    "reply": (b'"ok": true', b'"ok": True'),
}.get(os.environ.get("GARBLE"), (b"", b""))


def encode(message):
    line = json.dumps(message).encode() + b"\n"
    return line.replace(*GARBLED) if random.random() < 0.3 else line


def decode(line):
    return json.loads(line.replace(*reversed(GARBLED)))


class Node(paper_raft.Node):
    def save(self):
        super().save()
        if os.environ.get("STATE"):
            state = dict(id=self.name, term=self.term, vote=self.vote, role=self.role, commit=self.commit)
            os.write(2, f"DRD state {json.dumps(dict(state, first=0, log=self.log))}\n".encode())

    def serve(self):
        for line in self.listener:
            message = decode(line)
            reply = self.handle(message)
            if reply:
                self.send(message["from"], reply)


class Datagrams(Node):
    """The kernel chooses the ports, and the parent keeps them for the next life."""

    def listen(self):
        return iter(lambda: inboxes[self.name].recv(65536), None)

    def send(self, to, message):
        if TRANSPORT == "sendmsg":
            inboxes[self.name].sendmsg([encode(message)], [], 0, addresses[to])
        elif TRANSPORT == "throwaway":
            with socket.socket(FAMILY, socket.SOCK_DGRAM) as once:
                once.connect(addresses[to])
                once.send(encode(message))
        else:
            inboxes[self.name].sendto(encode(message), addresses[to])


class Calls(Datagrams):
    """A reply goes back to the unbound socket of its request."""

    def send(self, to, message):
        with socket.socket(FAMILY, socket.SOCK_DGRAM) as once:
            once.settimeout(0.2)
            once.sendto(encode(message), addresses[to])
            self.handle(decode(once.recv(65536)))

    def serve(self):
        while True:
            line, source = inboxes[self.name].recvfrom(65536)
            inboxes[self.name].sendto(encode(self.handle(decode(line))), source)


class Pipes(Node):
    def listen(self):
        return open(inboxes[self.name][0], "rb")

    def send(self, to, message):
        os.write(inboxes[to][1], encode(message))


class Routed(Node):
    def listen(self):
        return sys.stdin.buffer

    def send(self, to, message):
        os.write(1, encode(dict(message, dest=to)))


def inbox(name):
    if TRANSPORT == "fifo":
        os.mkfifo(f"inbox{name}")
        return f"inbox{name}", os.open(f"inbox{name}", os.O_RDWR)
    if TRANSPORT == "socketpair":
        return [end.detach() for end in socket.socketpair()]
    if TRANSPORT in ("pipe", "router"):
        return os.pipe()
    bound = socket.socket(FAMILY, socket.SOCK_DGRAM)
    bound.bind({socket.AF_UNIX: f"inbox{name}", socket.AF_INET6: (b"::1", 0)}.get(FAMILY, (b"127.0.0.1", 0)))
    own = bound.getsockname()
    addresses[name] = own if FAMILY == socket.AF_UNIX else (own[0].encode(), own[1])
    return bound


def start(name):
    if TRANSPORT == "router":
        inboxes[name] = os.pipe()
    pid = os.fork()
    if pid:
        return pid
    if TRANSPORT == "router":
        os.dup2(inboxes[name][0], 0)
        os.dup2(outbox[1], 1)
    kind = {"router": Routed, "calls": Calls}.get(TRANSPORT, Datagrams if addresses else Pipes)
    node = kind(name)
    if os.environ.get("BUG") == "shortens":
        del node.log[1:]
    node.run()


def route(seconds):
    """Loses some messages, duplicates others, and adds a field to each."""
    end = time.monotonic() + seconds
    while select.select([outbox[0]], [], [], max(0, end - time.monotonic()))[0]:
        for line in os.read(outbox[0], 65536).splitlines():
            message = dict(decode(line), id=random.getrandbits(30))
            os.write(inboxes[message["dest"]][1], encode(message) * random.choice([0, 1, 1, 1, 1, 2]))


addresses = {}
inboxes = {name: inbox(name) for name in NAMES}
outbox = os.pipe()
for names in NAMES, NAMES[:2]:
    children = [start(name) for name in names]
    route(SECONDS / 2)
    for child in children:
        os.kill(child, 9)
        os.waitpid(child, 0)
