"""Prints what a program could notice of the hook. The output must be the same with and without it."""

import asyncio
import builtins
import gc
import multiprocessing
import os
import random
import sys
import threading
import traceback
import weakref

import library

calls = []


class Touchy:
    """Notes each call of its special methods."""

    def __getattr__(self, name):
        calls.append(name)
        raise AttributeError(name)

    @property
    def __class__(self):
        calls.append("__class__")
        return Touchy


for special in "eq bool len iter getitem repr str hash index".split():
    setattr(Touchy, f"__{special}__", lambda *_, special=special: calls.append(special))


class Entry:
    def __init__(self, term, command):
        self.term, self.command = term, command


class Node:
    def __init__(self, name, log):
        self.id, self.peers, self.state, self.transport = name, [Touchy()], Touchy(), Touchy()
        self.term, self.voted_for, self.role, self.commit_index = 0, None, "follower", 0
        self.log = log

    @property
    def current_term(self):
        calls.append("getter")

    def add(self, command):
        self.term += 1
        self.log.append(Entry(self.term, command))
        return sorted(locals())

    def drop(self):
        del self.log[-1:]

    def fail(self):
        self.log[7] = self.log.pop()

    async def add_later(self, command):
        await asyncio.sleep(0)
        self.log.append(Entry(self.term, command))

    def __del__(self):
        self.role = "stopped"


def in_child(name):
    Node(name, []).add("in a child")


def main():
    random.seed(1)
    shared = []
    node = Node("main", shared)
    print(node.add(Touchy()), node.log is shared, type(node.log), list(vars(node)))

    entry = weakref.ref(shared[-1])
    node.drop()
    print("a deleted entry is freed:", entry() is None)
    gc.disable()
    short_lived = weakref.ref(Node("short", []))
    print("a node is freed:", short_lived() is None)

    for fails in node.fail, library.Node("installed").fail:
        try:
            fails()
        except IndexError:
            traceback.print_exc(file=sys.stdout)

    asyncio.run(node.add_later("in a task"))
    thread = threading.Thread(target=node.add, args=["in a thread"])
    thread.start()
    thread.join()
    for method in "fork", "spawn":
        child = multiprocessing.get_context(method).Process(target=in_child, args=[method])
        child.start()
        child.join()

    # Like a daemon, close all descriptors. Then put a file where the hook's descriptor was.
    os.closerange(900, 1000)
    with open("own file", "w+") as file:
        os.dup2(file.fileno(), 900)
        node.add("after closing")
        print("a descriptor is free:", file.fileno(), "and unused:", os.path.getsize("own file"))

    print(calls, random.random(), sys.path, len(sys.meta_path), sorted(vars(builtins)), sorted(globals()))
    print(sys.gettrace(), sys.getprofile(), getattr(sys.modules.get("sitecustomize"), "OWNER", None))
    return node


if __name__ == "__main__":
    survivor = main()  # Its __del__ writes the role while Python shuts down.
