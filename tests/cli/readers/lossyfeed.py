#!/usr/bin/env python3
"""lossyfeed.py COUNT: a WebSocket feed of COUNT numbered messages, without replay, for the clients /a and /b.

Prints its port. It cuts the clients in turn, and each misses what is sent meanwhile, 100 messages.
/b receives everything 300 messages late. At the end both are closed normally.
"""

import base64
import hashlib
import socket
import struct
import sys
import time

TEXT, CLOSE = 1, 8
GUID = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
BATCH, PERIOD = 100, 1000
LAG = {"/a": 0, "/b": 300}
CUT = {"/a": 100, "/b": 900}  # the position in each period; what one misses, the other receives


def frame(opcode: int, payload: bytes) -> bytes:
    return struct.pack("!BB", 0x80 | opcode, len(payload)) + payload


def accept(listener: socket.socket) -> tuple[str, socket.socket]:
    client = listener.accept()[0]
    with client.makefile("rb") as reader:
        path = reader.readline().split()[1].decode()
        key = b""
        while line := reader.readline().strip():
            if line.lower().startswith(b"sec-websocket-key:"):
                key = line.split()[1]
    client.sendall(
        b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        b"Sec-WebSocket-Accept: %s\r\n\r\n" % base64.b64encode(hashlib.sha1(key + GUID).digest())
    )
    return path, client


def main() -> None:
    count = int(sys.argv[1])
    listener = socket.create_server(("127.0.0.1", 0))
    print(listener.getsockname()[1], flush=True)
    clients: dict[str, socket.socket] = {}
    for position in range(0, count + max(LAG.values()), BATCH):
        while len(clients) < len(LAG):
            clients.update([accept(listener)])
        for path, lag in LAG.items():
            first = position - lag
            if not 0 <= first < count:
                continue
            if position % PERIOD == CUT[path]:
                clients.pop(path).close()
            else:
                clients[path].sendall(b"".join(frame(TEXT, b'{"n":%d}' % n) for n in range(first + 1, first + BATCH + 1)))
        time.sleep(0.01)
    for client in clients.values():
        client.sendall(frame(CLOSE, struct.pack("!H", 1000)))
        client.recv(64)


main()
