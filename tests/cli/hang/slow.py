"""A store that speaks HTTP, lines and a binary protocol, and its clients.

slow.py serve DIRECTORY     the server; it prints its port
slow.py SCENE               the test; it starts its own server
"""
import fcntl
import os
import socket
import sys
import time
from _thread import allocate_lock, start_new_thread

PUT, FETCH = 1, 2
busy = allocate_lock()
news = allocate_lock()
arrived = allocate_lock()


def write(path, data):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "ab") as file:
        file.write(data)


def compact(home):
    with busy:
        os.write(2, b"INFO rewriting the table\n")
        write(home + "/table.new", b"")
        arrived.acquire()
        for _ in range(10):
            write(home + "/table.new", bytes(300000))
            time.sleep(0.1)
        os.rename(home + "/table.new", home + "/table")


def obey(home, request):
    words = request.split()
    if b"/compact" in request:
        compact(home)
    elif b"unlucky" in request:
        arrived.release()
    elif b"/next" in request and b"empty" in request:
        news.acquire()
    elif b"/announce" in request:
        news.release()
        time.sleep(0.05)
    elif b"guarded" in request:
        with open(home + ".lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
    elif b"late" in request:
        time.sleep(1.1)
    with busy:
        return not (b"lost" in request or words[0] == b"NOTE")


def talk(home, connection):
    while request := connection.recv(4096):
        if obey(home, request):
            connection.send(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n" if b"HTTP/" in request else b"ok\n")


def serve(home):
    listener = socket.create_server(("127.0.0.1", 0))
    news.acquire()
    arrived.acquire()
    print(listener.getsockname()[1], flush=True)
    while True:
        start_new_thread(talk, (home, listener.accept()[0]))


servers = {}


def start(name):
    reader, writer = os.pipe()
    servers[name] = os.posix_spawn(sys.executable, [sys.executable, "-S", __file__, "serve", name],
                                   {**os.environ, "DRD_NODE": name}, file_actions=[(os.POSIX_SPAWN_DUP2, writer, 1)])
    return int(os.read(reader, 16))


def stop(name):
    os.kill(servers[name], 9)
    os.waitpid(servers.pop(name), 0)


def finish(message):
    print("FAIL:", message, flush=True)
    for name in list(servers):
        stop(name)
    sys.exit(1)


def dial(port):
    return socket.create_connection(("127.0.0.1", port))


def ask(connection, request, times=1):
    for _ in range(times):
        begin = time.monotonic()
        connection.send(request)
        connection.recv(4096)
    return time.monotonic() - begin


def http(line, body=""):
    return f"{line} HTTP/1.1\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()


def binary(operation, number, body):
    return len(body).to_bytes(4, "big") + bytes([0, operation, 0, operation, 0, 0, 0, number]) + body


def copy(port):
    client, admin = dial(port), dial(port)
    ask(client, http("POST /kv/put"), 10)
    admin.send(http("POST /admin/compact"))
    while not os.path.exists("n1/table.new"):
        time.sleep(0.01)
    duration = ask(client, http("POST /kv/put", "unlucky"))
    admin.recv(4096)
    finish(f"a write took {duration:.3f} s")


def lock(port):
    client = dial(port)
    for number in range(10):
        ask(client, binary(PUT, number, b"guarded"))
    with open("n1.lock", "w") as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        begin = time.monotonic()
        client.send(binary(PUT, 10, b"guarded"))
        time.sleep(1.5)
    client.recv(4096)
    finish(f"a write took {time.monotonic() - begin:.3f} s")


def lost(port):
    client = dial(port)
    ask(client, b"SET key value\r\n", 10)
    client.send(b"SET key lost\r\n")
    time.sleep(1)
    finish("no answer within 1 s")


def waits(port):
    """Each of these takes a second, and the server is right to take it."""
    client, poller, fetcher, watcher, notes, first = (dial(port) for _ in range(6))
    first.send(http("POST /first", "late"))
    ask(poller, http("GET /next"), 10)
    ask(watcher, http("GET /kv/a?wait=1s"), 10)
    for number in range(20):
        ask(fetcher, binary(FETCH, number, b"data"))
    poller.send(http("GET /next", "empty"))
    watcher.send(http("GET /kv/a?wait=1s", "late"))
    fetcher.send(binary(FETCH, 20, b"late"))
    notes.send(b"NOTE this\r\n")
    for connection in first, watcher, fetcher:
        connection.recv(4096)
    ask(first, http("POST /first"), 10)
    ask(client, http("POST /announce"))
    poller.recv(4096)
    finish("a value is wrong")


if sys.argv[1] == "serve":
    serve(sys.argv[2])
else:
    globals()[sys.argv[1]](start("n1"))
