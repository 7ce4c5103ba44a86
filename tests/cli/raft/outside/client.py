"""client.py REQUESTS ADDRESS ADDRESS: starts two nodes, and sends each byte of REQUESTS after the previous answer."""

import os
import socket
import subprocess
import sys
import time


def connect(node, address):
    server = subprocess.Popen(
        ["./node", node, address], stdout=subprocess.PIPE, text=True, env=os.environ | {"DRD_NODE": f"n{node}"}
    )
    own = server.stdout.readline().strip()
    connection = socket.socket(socket.AF_INET if own.isdigit() else socket.AF_UNIX)
    connection.connect(("127.0.0.1", int(own)) if own.isdigit() else own)
    return server, connection


nodes = [connect("1", sys.argv[2]), connect("2", sys.argv[3])]
for number, request in enumerate(sys.argv[1]):
    _, connection = nodes[0 if request == "r" else 1]
    connection.send(request.encode())
    connection.recv(1)
    time.sleep(0.008 if number else 0.05)
for server, connection in nodes:
    connection.close()
    server.wait()
