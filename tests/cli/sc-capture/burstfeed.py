#!/usr/bin/env python3
"""burstfeed.py COUNT [LAST]: a WebSocket feed for one client.

Prints its port, sends COUNT numbered messages of 2 KB and a ping, and prints `read` at the pong.
At the client's close frame it sends the message LAST, if given, closes, and prints `closed`.
"""

import base64
import hashlib
import socket
import struct
import sys

TEXT, CLOSE, PING, PONG = 1, 8, 9, 10
GUID = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"


def frame(opcode: int, payload: bytes = b"") -> bytes:
    if len(payload) < 126:
        return struct.pack("!BB", 0x80 | opcode, len(payload)) + payload
    return struct.pack("!BBH", 0x80 | opcode, 126, len(payload)) + payload


def main() -> None:
    listener = socket.create_server(("127.0.0.1", 0))
    print(listener.getsockname()[1], flush=True)
    client = listener.accept()[0]
    reader = client.makefile("rb")
    key = b""
    while line := reader.readline().strip():
        if line.lower().startswith(b"sec-websocket-key:"):
            key = line.split()[1]
    client.sendall(
        b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        b"Sec-WebSocket-Accept: %s\r\n\r\n" % base64.b64encode(hashlib.sha1(key + GUID).digest())
    )
    for n in range(1, int(sys.argv[1]) + 1):
        client.sendall(frame(TEXT, b'{"n":%d,"pad":"%s"}' % (n, b"x" * 2000)))
    client.sendall(frame(PING))
    while header := reader.read(2):
        reader.read(4 + (header[1] & 127))
        if header[0] & 15 == PONG:
            print("read", flush=True)
        elif header[0] & 15 == CLOSE:
            last = b"".join(frame(TEXT, text.encode()) for text in sys.argv[2:])
            client.sendall(last + frame(CLOSE, struct.pack("!H", 1000)))
            print("closed", flush=True)


main()
