"""Two ends of hashicorp/raft's protocol over OpenSSL. The client sends AppendEntries, and each connection has its own term.

    node.py fork|asyncio    a server: prints its port. `fork` has a child and a socket BIO per connection, `asyncio` memory BIOs.
    node.py client          reads the port
"""
import asyncio
import os
import socket
import ssl
import struct
import sys

CIPHERS = [None, "ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-ECDSA-AES256-GCM-SHA384", "ECDHE-ECDSA-CHACHA20-POLY1305"]
CIPHERS = os.environ["CIPHERS"].split() if "CIPHERS" in os.environ else CIPHERS  # None is TLS 1.3
CONNECTIONS = 2 * len(CIPHERS)  # the second of each resumes the session
END = b"\xa4Term"  # the last key of a request, before its value of one byte
SWITCH = b"\x03"  # asks for TLS, as in Consul


def text(value):
    return bytes([0xA0 + len(value)]) + value.encode()


def fields(**values):
    return bytes([0x80 + len(values)]) + b"".join(text(key) + value for key, value in values.items())


def request(term):
    """The entry is longer than a TLS record, so a record ends within the secret."""
    data = ("clear" + "word" + os.environ.get("TEST_TOKEN", "-" * 20) * 2000).encode()
    entry = fields(Data=b"\xda" + struct.pack(">H", len(data)) + data, Index=b"\x01", Term=b"\xcc\x01", Type=b"\x00")
    return b"\x00" + fields(Entries=b"\x91" + entry, Leader=text("127.0.0.1:1"), Term=bytes([term]))


def is_whole(got):
    return got[-6:-1] == END and got[-1] < 0x80


def answer(got):
    return text("") + fields(LastLog=b"\x00", Success=b"\xc2", Term=got[-1:])


def server_context():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("cert.pem", "key.pem")
    context.set_ciphers("ALL")
    return context


def listen():
    server = socket.create_server(("127.0.0.1", 0))
    os.write(1, b"%d\n" % server.getsockname()[1])
    return server


def serve_forking():
    context, server = server_context(), listen()
    for _ in range(CONNECTIONS):
        connection = server.accept()[0]
        assert connection.recv(1) == SWITCH
        if os.fork() == 0:
            secure, got = context.wrap_socket(connection, server_side=True), b""
            while not is_whole(got):
                got += secure.recv(1000) or os._exit(1)
            secure.sendall(answer(got))
            os._exit(0)
        connection.close()
        os.wait()


async def serve_asyncio():
    loop, context, server = asyncio.get_running_loop(), server_context(), listen()
    for _ in range(CONNECTIONS):
        connection, reader, got = server.accept()[0], asyncio.StreamReader(), b""
        assert connection.recv(1) == SWITCH
        transport, _ = await loop.connect_accepted_socket(lambda: asyncio.StreamReaderProtocol(reader), connection, ssl=context)
        while not is_whole(got):
            got += await reader.read(1000) or os._exit(1)
        transport.write(answer(got))
        await reader.read()
        transport.close()


def ask():
    port, term = int(sys.stdin.readline()), 0
    for cipher in CIPHERS:
        context, session = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), None
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        if cipher:
            context.maximum_version = ssl.TLSVersion.TLSv1_2
            context.set_ciphers(cipher)
        for _ in range(2):
            term += 1
            connection = socket.create_connection(("127.0.0.1", port), timeout=60)
            connection.sendall(SWITCH)
            with context.wrap_socket(connection, session=session) as secure:
                secure.sendall(request(term))
                assert secure.recv(100)[-1] == term
                session = secure.session


{"fork": serve_forking, "asyncio": lambda: asyncio.run(serve_asyncio()), "client": ask}[sys.argv[1]]()
