"""Opens and closes sessions at ZooKeeper's servers in turn. Each of both is a transaction, so it goes through the leader's log.

usage: zookeeper_client.py SECONDS PORT...
After SECONDS, each server must take one more session within a minute.
"""

import itertools
import socket
import struct
import sys
import time

CONNECT = struct.pack(">iqiqi16s", 0, 0, 2000, 0, 16, b"")  # version, last zxid, timeout, session, password
CLOSE = struct.pack(">ii", 1, -11)


def takes_session(port):
    time.sleep(0.2)
    try:
        with socket.create_connection(("127.0.0.1", port), 0.5) as server:
            for request in CONNECT, CLOSE:
                server.sendall(struct.pack(">i", len(request)) + request)
                if not server.recv(4096):
                    return False
    except OSError:
        return False
    return True


def main(seconds, *ports):
    end = time.monotonic() + seconds
    turns = itertools.cycle(ports)
    while time.monotonic() < end:
        takes_session(next(turns))
    for port in ports:
        while not takes_session(port):
            if time.monotonic() > end + 60:
                sys.exit(f"the server at port {port} takes no session")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
