"""put.py SECONDS VALUE PORT...: commits a setting through whichever controller leads, and prints that controller's port.

It sends IncrementalAlterConfigs (version 0) for the default of all brokers. Exit status 1: nobody accepted it in time.
"""

import socket
import struct
import sys
import time

seconds, value, *ports = sys.argv[1:]
texts = ["put.py", "", "log.retention.ms", value]
client, resource, name, setting = (struct.pack(">h", len(text)) + text.encode() for text in texts)
header = struct.pack(">hhi", 44, 0, 7) + client
body = struct.pack(">ib", 1, 4) + resource + struct.pack(">i", 1) + name + b"\0" + setting + b"\0"


def is_accepted(port):
    try:
        with socket.create_connection(("127.0.0.1", int(port)), timeout=min(3, float(seconds))) as link:
            link.sendall(struct.pack(">i", len(header + body)) + header + body)
            response = link.recv(18, socket.MSG_WAITALL)
    except OSError:
        return False
    return len(response) == 18 and struct.unpack_from(">h", response, 16) == (0,)


deadline = time.monotonic() + float(seconds)
while time.monotonic() < deadline:
    for port in ports:
        if is_accepted(port):
            print(port)
            sys.exit(0)
    time.sleep(0.5)
sys.exit(1)
