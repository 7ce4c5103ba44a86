"""A node that only a file can describe: odd names, entries as text, and getters that take the writer's lock."""

import threading

import lines

BOSS = 9


class Disk:
    def __init__(self):
        self.guard = threading.Lock()
        self.cells = {"gen": 0}

    def generation(self):
        with self.guard:
            return self.cells["gen"]

    @property
    def choice(self):
        self.guard.acquire()
        try:
            return self.cells.get("choice", -1)
        finally:
            self.guard.release()

    def store(self, key, value):
        with self.guard:
            self.cells[key] = value


class Replica:
    def __init__(self):
        self.number, self.disk, self.rank, self.done, self.history = 1, Disk(), 0, 0, []
        self.friends = [{"at": 2}, {"at": 3}]

    def work(self, generation):
        self.disk.store("gen", generation)
        self.disk.store("choice", self.number)
        self.rank = BOSS
        self.history.append(f"{generation} x {generation}")
        self.done += 1


replica = Replica()
for generation in range(1, 9):
    replica.work(generation)
for node in lines.nodes.values():
    print(*(lines.best(node, key)[1] for key in ("id", "term", "vote", "role", "commit", "members") if key in node))
    print(*(f"{index}:{term}:{''.join(parts.values())}" for index, (term, parts) in node["entries"].items()))
print(*lines.problems, sep="\n")
