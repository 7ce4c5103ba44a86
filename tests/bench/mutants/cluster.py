"""Starts, faults and checks a cluster inside `drd simulate`. The checks use only what the servers tell their clients."""
import base64
import json
import os
import socket
import subprocess
import sys
import time

PEER_PORT = 7000
CLIENT_PORT = 7008  # hashicorp_kv serves clients 8 above its Raft port


class SceneError(Exception):
    """The cluster did not reach the state that the scene needs."""


def fault(*words):
    """Runs `drd fault`. A number stands for that node."""
    words = [f"n{word}" if isinstance(word, int) else word for word in words]
    subprocess.run(["drd", "fault", *words], check=True, stdout=subprocess.DEVNULL)


def send(node, text):
    """Returns the connection on which the reply will arrive, or None."""
    try:
        connection = socket.create_connection(("127.0.0.1", CLIENT_PORT + node))
        connection.sendall(text.encode())
        return connection
    except OSError:
        return None


def receive(connection, timeout, whole=False):
    """Returns the first line of the reply, or the whole reply. It is empty after an error or a timeout."""
    if not connection:
        return ""
    with connection, connection.makefile() as stream:
        connection.settimeout(timeout)
        try:
            return stream.read() if whole else stream.readline().strip()
        except OSError:
            return ""


class Cluster:
    """A subclass has command, send_put, put_succeeded, leads and dump."""

    def __init__(self, programs):
        self.programs = programs
        self.size = 3
        self.options = []
        self.processes = {}
        self.keys = 0
        self.unanswered = []
        self.acknowledged = []
        self.harms = []

    def begin(self, size=3, options=()):
        """Starts the nodes and commits a few entries. Returns the nodes, the leader first."""
        self.size, self.options = size, list(options)
        nodes = range(1, size + 1)
        for node in nodes:
            self.start(node)
        leader, *followers = self.elect(*nodes)
        self.put(leader, 4)
        time.sleep(0.3)
        return [leader, *followers]

    def start(self, node, *options):
        with open(f"n{node}.log", "a") as log:
            self.processes[node] = subprocess.Popen(self.command(node) + self.options + list(options), stderr=log,
                                                    env=dict(os.environ, DRD_NODE=f"n{node}"))

    def stop(self, node, how="kill"):
        if self.processes[node].poll() is None:
            fault(how, node)
        self.processes.pop(node).wait()

    def restart(self, node, *options):
        self.stop(node)
        self.start(node, *options)

    def elect(self, *nodes):
        """Waits until one of the nodes leads. Returns the nodes, the leader first."""
        deadline = time.monotonic() + 6
        while time.monotonic() < deadline:
            for node in nodes:
                if self.leads(node):
                    return [node] + [other for other in nodes if other != node]
            time.sleep(0.05)
        raise SceneError("no leader was elected")

    def offer(self, node, count=1):
        """Sends puts of new keys and does not wait for the replies."""
        for _ in range(count):
            self.keys += 1
            key = f"k{self.keys}"
            self.unanswered.append((key, self.send_put(node, key)))
        return key

    def collect(self, timeout):
        key, connection = self.unanswered.pop()
        if self.put_succeeded(connection, timeout):
            self.acknowledged.append(key)

    def put(self, node, count=1):
        """Puts new keys one after the other. Returns the last key."""
        for _ in range(count):
            key = self.offer(node)
            self.collect(0.6)
        return key

    def converge(self):
        """Returns the state of each running node once all have a final put, or after five attempts."""
        for _ in range(5):
            running = [node for node, process in self.processes.items() if process.poll() is None]
            key = self.put(self.elect(*running)[0])
            time.sleep(0.5)
            states = {node: self.dump(node) for node in running}
            if all(key in state for state in states.values()):
                break
        return {node: state for node, state in states.items() if state}

    def check(self):
        """Heals the cluster and returns the harms that its clients can see."""
        fault("heal")
        time.sleep(0.3)
        while self.unanswered:
            self.collect(0.001)
        states = self.converge()

        lost = [key for key in self.acknowledged if any(key not in state for state in states.values())]
        if lost:
            self.harms.append(f"the acknowledged put of {lost[0]} is missing")
        if any(state != other for state in states.values() for other in states.values()):
            self.harms.append("the nodes hold different data")
        self.harms += [f"n{node} crashed" for node, process in self.processes.items() if process.poll() is not None]
        return list(dict.fromkeys(self.harms))


class Hashicorp(Cluster):
    def command(self, node):
        members = ",".join(f"n{i}={PEER_PORT + i}" for i in range(1, self.size + 1))
        return [f"{self.programs}/hashicorp_kv", "serve", f"n{node}", f"n{node}", members]

    def ask(self, node, line):
        return receive(send(node, line + "\n"), 0.5)

    def send_put(self, node, key):
        return send(node, f"put {key} v\n")

    def put_succeeded(self, connection, timeout):
        return receive(connection, timeout) == "ok"

    def leads(self, node):
        return self.ask(node, "role") == "Leader"

    def dump(self, node):
        return dict(pair.split("=") for pair in self.ask(node, "dump").split())


class PySyncObj(Cluster):
    def command(self, node):
        members = ",".join(f"127.0.0.1:{PEER_PORT + i}" for i in range(1, self.size + 1))
        return [sys.executable, "-BS", f"{self.programs}/pysyncobj_node.py", str(node), f"n{node}", members, str(CLIENT_PORT + node)]

    def pairs(self, node, verb):
        return dict(pair.split("=") for pair in receive(send(node, f"0 {verb}\n"), 0.5).split()[2:])

    def send_put(self, node, key):
        return send(node, f"0 PUT {key} v\n")

    def put_succeeded(self, connection, timeout):
        return receive(connection, timeout).startswith("0 OK")

    def leads(self, node):
        return self.pairs(node, "STAT").get("role") == "leader"

    def dump(self, node):
        return self.pairs(node, "DUMP")


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Etcd(Cluster):
    """Uses etcd's JSON gateway."""

    def command(self, node):
        peer, client = f"http://127.0.0.1:{PEER_PORT + node}", f"http://127.0.0.1:{CLIENT_PORT + node}"
        members = ",".join(f"n{i}=http://127.0.0.1:{PEER_PORT + i}" for i in range(1, max(self.size, node) + 1))
        return [f"{self.programs}/etcd", f"--name=n{node}", f"--data-dir=n{node}", f"--initial-cluster={members}",
                f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--listen-client-urls={client}",
                f"--advertise-client-urls={client}", "--heartbeat-interval=50", "--election-timeout=400", "--logger=zap",
                "--log-level=error", "--strict-reconfig-check=false", "--initial-election-tick-advance=false"]

    def post(self, node, path, **fields):
        body = json.dumps(fields)
        return send(node, f"POST /v3/{path} HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}")

    def reply(self, connection, timeout):
        head, _, body = receive(connection, timeout, whole=True).partition("\n\n")
        return json.loads(body) if head.startswith("HTTP/1.0 200") else {}

    def ask(self, node, path, **fields):
        return self.reply(self.post(node, path, **fields), 0.5)

    def send_put(self, node, key):
        return self.post(node, "kv/put", key=encoded(key), value=encoded("v"))

    def put_succeeded(self, connection, timeout):
        return bool(self.reply(connection, timeout))

    def send_get(self, node, key):
        return self.post(node, "kv/range", key=encoded(key))

    def check_get(self, connection, key):
        """The put of the key must have completed before the get was sent."""
        reply = self.reply(connection, 2)
        if key in self.acknowledged and reply and "kvs" not in reply:
            self.harms.append(f"a read missed the acknowledged put of {key}")

    def member_id(self, node):
        return self.ask(node, "maintenance/status")["header"]["member_id"]

    def leads(self, node):
        status = self.ask(node, "maintenance/status")
        return bool(status) and status.get("leader") == status["header"]["member_id"]

    def dump(self, node):
        reply = self.ask(node, "kv/range", key=encoded("k"), range_end=encoded("l"), serializable=True)
        return {base64.b64decode(pair["key"]).decode(): (pair["value"], pair["mod_revision"]) for pair in reply.get("kvs", [])}


CLUSTERS = {"hashicorp": Hashicorp, "etcd": Etcd, "pysyncobj": PySyncObj}
