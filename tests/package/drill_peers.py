"""The peers of deb-drill.bats, on loopback: a monitor (port 8000), a mail server (25) and a WebSocket feed (9110).

The monitor appends "SECONDS PATH" to the file requests, and the mail server each message to the file mail.
The feed at /NAME appends a line to feed/NAME.connections for each request. With ?after=N, its numbers continue after N.
The file feed/NAME selects a failure:

    heartbeats   send no trades
    one-channel  send no trades of ETH
    refuse       end the connection; reply to each later login with an error, and close normally
    flap         work for 15 seconds, then respond with 503 for 30, and so on
    freeze       send nothing after the greeting, but answer pings
    cycle        cut each connection after three minutes, without a close frame
    skip         end the connection once, and omit a message's number
    ban          end the connection once, and respond with 429 until five seconds later, which Retry-After gives as a Unix time
"""

import base64
import collections
import contextlib
import hashlib
import json
import select
import socket
import socketserver
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

CLOSE, PING, PONG = 0x88, 0x89, 0x8A
NORMAL_CLOSE = b"\x88\x02\x03\xe8"
numbers = collections.Counter()
banned_until = collections.Counter()


def append(name, line):
    with open(name, "a") as file:
        print(line, file=file)


class Monitor(BaseHTTPRequestHandler):
    def do_GET(self):
        append("requests", f"{time.time():.0f} {self.path}")
        self.send_response(200)
        self.end_headers()


class Mail(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 localhost\r\n")
        for command in self.rfile:
            if command.startswith(b"DATA"):
                self.wfile.write(b"354 continue\r\n")
                append("mail", b"".join(iter(self.rfile.readline, b".\r\n")).decode())
            self.wfile.write(b"221 bye\r\n" if command.startswith(b"QUIT") else b"250 ok\r\n")


class Feed(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.path, _, after = self.path.partition("?after=")
        numbers[self.path] = max(numbers[self.path], int(after or 0))
        self.control = Path("feed" + self.path)
        self.close_connection = True
        append(f"{self.control}.connections", f"{time.time():.0f}")
        if time.time() < banned_until[self.path]:
            self.respond(429, {"Retry-After": banned_until[self.path], "Content-Length": 0})
            return
        if self.is_down():
            self.respond(503, {"Content-Length": 0})
            return
        key = hashlib.sha1(self.headers["Sec-WebSocket-Key"].encode() + b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11").digest()
        accept = base64.b64encode(key).decode()
        self.respond(101, {"Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Accept": accept})
        with contextlib.suppress(ConnectionError):
            self.converse()
            self.wfile.write(NORMAL_CLOSE)
            time.sleep(0.2)  # closing with unread input would reset the connection

    def respond(self, status, headers):
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    def failure(self):
        return self.control.read_text().strip() if self.control.exists() else ""

    def is_down(self):
        return self.failure() == "flap" and (time.time() - self.control.stat().st_mtime) % 45 < 30

    def answer_pings(self, seconds):
        """The capture's frames are masked, and shorter than 126 bytes."""
        deadline = time.monotonic() + seconds
        while select.select([self.connection], [], [], max(deadline - time.monotonic(), 0))[0]:
            header = self.connection.recv(6, socket.MSG_WAITALL)
            if len(header) < 6 or header[0] == CLOSE:
                raise ConnectionError
            masked = self.connection.recv(header[1] & 0x7F, socket.MSG_WAITALL)
            if header[0] == PING:
                self.wfile.write(bytes([PONG, len(masked), *(byte ^ header[2 + i % 4] for i, byte in enumerate(masked))]))

    def send(self, **message):
        text = json.dumps(message).encode()
        self.wfile.write(bytes([0x81, len(text)]) + text)

    def converse(self):
        began = time.monotonic()
        self.send(op="hello")
        self.send(op="login", ok=self.failure() != "refuse")
        while (failure := self.failure()) not in ("refuse", "skip", "ban"):
            if self.is_down() or (failure == "cycle" and time.monotonic() - began > 180):
                raise ConnectionError
            if failure != "freeze":
                self.send(op="heartbeat")
            for symbol in {"heartbeats": [], "freeze": [], "one-channel": ["BTC"]}.get(failure, ["BTC", "ETH"]):
                numbers[self.path] += 1
                self.send(s=symbol, n=numbers[self.path])
            self.answer_pings(1)
        if failure == "skip":
            numbers[self.path] += 1
        if failure == "ban":
            banned_until[self.path] = int(time.time()) + 5
        if failure != "refuse":
            self.control.unlink()


socketserver.ThreadingTCPServer.allow_reuse_address = True
Path("feed").mkdir(exist_ok=True)
Path("requests").touch()
for server in ThreadingHTTPServer(("127.0.0.1", 8000), Monitor), socketserver.ThreadingTCPServer(("127.0.0.1", 25), Mail):
    threading.Thread(target=server.serve_forever, daemon=True).start()
feed = ThreadingHTTPServer(("127.0.0.1", 9110), Feed)
print("listening", flush=True)
feed.serve_forever()
