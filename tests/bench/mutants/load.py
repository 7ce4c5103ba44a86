"""load.py LIBRARY SHAPE PROGRAMS SECONDS: a test for `drd explore`. Exits with status 1 if clients saw harm.

It injects no fault and does not look at roles: it writes to and reads from every node in turn. SHAPE chooses the members.
"""
import select
import sys
import time

from cluster import CLUSTERS, PEER_PORT, SceneError

PAUSE = {"hashicorp": 0.02, "etcd": 0.06, "pysyncobj": 0.05}  # seconds between two puts


def elect(cluster, nodes):
    """After a fault during its start, etcd may serve no client for longer than Cluster.elect waits."""
    try:
        return cluster.elect(*nodes)
    except SceneError:
        return cluster.elect(*nodes)


def begin(cluster, library, shape):
    cluster.options = {"hashicorp": ["-snapshot=24", "-kept=16"], "etcd": ["--snapshot-count=16"], "pysyncobj": []}[library]
    cluster.size = {"four": 4, "nonvoters": 5}.get(shape, 3)
    nodes = list(range(1, cluster.size + 1))
    for node in nodes:
        cluster.start(node)
    if shape == "nonvoters":
        leader, *followers = elect(cluster, nodes)
        for node in followers[2:]:
            cluster.ask(leader, f"demote n{node}")
    if shape == "learner":
        cluster.ask(elect(cluster, nodes)[0], "cluster/member/add", peerURLs=[f"http://127.0.0.1:{PEER_PORT + 4}"], isLearner=True)
        cluster.start(4, "--initial-cluster-state=existing")
    return nodes


def apply_load(cluster, library, nodes, end):
    """Puts new keys. If reads are linearizable, each acknowledged put is read at once from the next node."""
    puts, gets = {}, {}
    due = time.monotonic()
    while due < end:
        if time.monotonic() >= due:
            cluster.offer(nodes[cluster.keys % len(nodes)])
            key, connection = cluster.unanswered.pop()
            if connection:
                puts[connection] = key
            due += PAUSE[library]
        for connection in select.select([*puts, *gets], [], [], max(0, due - time.monotonic()))[0]:
            if connection in gets:
                cluster.check_get(connection, gets.pop(connection))
                continue
            key = puts.pop(connection)
            if not cluster.put_succeeded(connection, 0.01):
                continue
            cluster.acknowledged.append(key)
            read = library == "etcd" and cluster.send_get(nodes[len(cluster.acknowledged) % len(nodes)], key)
            if read:
                gets[read] = key


def settle(cluster, nodes):
    """Returns the states of the nodes once all have a final put."""
    for _ in range(12):
        key = cluster.put(elect(cluster, nodes)[0])
        time.sleep(0.25)
        states = [cluster.dump(node) for node in nodes]
        if all(key in state for state in states):
            return states
        time.sleep(0.5)
    raise SceneError("a node does not catch up")


def main(library, shape, programs, seconds):
    end = time.monotonic() + float(seconds)
    cluster = CLUSTERS[library](programs)
    try:
        nodes = begin(cluster, library, shape)
        apply_load(cluster, library, nodes, end)
        states = settle(cluster, nodes)
    except SceneError as error:
        return f"FAIL: {error}"
    if any(key not in state for key in cluster.acknowledged for state in states):
        return "FAIL: an acknowledged put is missing"
    if any(state != states[0] for state in states):
        return "FAIL: the nodes hold different data"
    return "FAIL: a read missed an acknowledged put" if cluster.harms else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
