"""A cluster that speaks no Raft, and a test that fails it.

clues.py SCENE          the test
clues.py --id N ...     a server; it obeys the lines on its standard input
"""
import fcntl
import mmap
import os
import socket
import subprocess
import sys
import threading
import time


def accept(listener, held, accepted):
    while True:
        held.append(listener.accept()[0])
        accepted.release()


def serve(name):
    listener = socket.create_server(("127.0.0.1", 0))
    errors = os.dup(2)
    held = []
    accepted = threading.Semaphore(0)
    threading.Thread(target=accept, args=(listener, held, accepted), daemon=True).start()
    print(listener.getsockname()[1], flush=True)
    for line in sys.stdin:
        verb, _, rest = line.strip().partition(" ")
        if rest == "forever":
            print("begun", flush=True)
        if verb == "accept":
            accepted.acquire()
        elif verb == "dial":
            held.append(socket.create_connection(("127.0.0.1", int(rest))))
        elif verb == "log":
            with open(name + ".log", "a") as log:
                log.write(rest + "\n")
        elif verb == "copy":
            os.write(errors, rest.encode() + b"\n")
        elif verb == "device":
            with open("/dev/stderr", "a") as device:
                device.write(rest + "\n")
        elif verb == "quit":
            os.write(2, b"starting\n")
            os.write(errors, rest.encode() + b"\n")
            os._exit(3)
        elif verb == "send":
            held[0].send(rest.encode())
        elif verb == "lock":
            held.append(open("shared.lock", "w"))
            fcntl.flock(held[-1], fcntl.LOCK_EX)
        elif verb == "flood":
            while True:
                os.write(errors, b"." * 999 + b"\n")
        elif verb == "touch":
            with open("journal", "w+b") as journal:
                journal.truncate(16384)
                pages = mmap.mmap(journal.fileno(), 16384)
                journal.truncate(100)
                pages[8200] = 1
        print("done", flush=True)


class Node:
    def __init__(self, name, *options):
        self.process = subprocess.Popen([sys.executable, "-S", __file__, "--id", name, *options],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                        text=True, env={**os.environ, "DRD_NODE": name})
        self.port = int(self.process.stdout.readline())

    def tell(self, line):
        print(line, file=self.process.stdin, flush=True)
        self.process.stdout.readline()

    def dial(self, other):
        self.tell(f"dial {other.port}")
        other.tell("accept")

    def block(self, verb):
        """Returns when the node sleeps in a call that never ends."""
        self.tell(verb + " forever")
        while True:
            with open(f"/proc/{self.process.pid}/stat") as stat:
                if stat.read().rpartition(") ")[2].startswith("S"):
                    return
            time.sleep(0.01)


def test(scene):
    nodes = [Node("n1"), Node("n2")]
    if scene == "settings":
        nodes.append(Node("n3", f"--advertise=127.0.0.1:{nodes[0].port}"))
    else:
        nodes.append(Node("n3"))
    n1, n2, n3 = nodes
    n1.dial(n2)
    n2.dial(n3)
    n1.tell("send " + "x" * 300 + "needle")

    if scene == "said":
        n1.tell("log 2024-05-01T10:00:00Z INFO ready to serve")
        for attempt in range(4):
            n3.tell(f"log 2024-05-01T10:00:0{attempt}Z ERROR join {attempt} rejected by 127.0.0.1:{n1.port}: "
                    + "the realm of this node " * 8 + "does not match")
    elif scene == "rare":
        for node in nodes:
            node.tell("log 2024-05-01T10:00:00Z INFO elected leader 1, ready to serve")
        time.sleep(0.4)
        for number in range(40):
            n1.tell(f"log 2024-05-01T10:00:02Z INFO served request {number}")
        n2.tell("log 2024-05-01T10:00:02Z INFO removed the route to the archive")
    elif scene == "onset":
        for node in nodes:
            node.tell("log 2024-05-01T10:00:00Z INFO opened the archive")
            node.tell("log 2024-05-01T10:00:00Z WARN dropping an orphaned table")
        for _ in range(11):
            n1.tell("log 2024-05-01T10:00:01Z ERROR no such key in the ring")
            time.sleep(0.5)
    elif scene == "copies":
        for _ in range(4):
            n2.tell("copy error: the peer's certificate has expired")
            n3.tell("device error: the peer's key is too short")
    elif scene == "quits":
        n2.tell("quit the directory belongs to another member")
        n2.process.wait()
    elif scene == "minority":
        for node in n2, n3:
            node.process.kill()
            node.process.wait()
    elif scene == "lock":
        n1.tell("lock")
        n2.block("lock")
    elif scene == "awaited":
        n1.tell("lock")
        n2.block("lock")
        client = socket.create_connection(("127.0.0.1", n2.port))
        client.send(b"get x\n")
    elif scene == "pipe":
        n2.block("flood")
    elif scene == "fault":
        n2.tell("touch")
    time.sleep(6 if scene in ("lock", "awaited", "pipe", "minority") else 0.1)
    if scene != "healthy":
        print("FAIL: the cluster does not answer", flush=True)
    for node in reversed(nodes):  # n2 is killed in the call in which it waits for n1
        node.process.kill()
        node.process.wait()
    sys.exit(scene != "healthy")


if sys.argv[1] == "--id":
    serve(os.environ["DRD_NODE"])
else:
    test(sys.argv[1])
