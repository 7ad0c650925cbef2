"""A broadcast feed on loopback that keeps a record of what it sent, and whose connections fail on request."""

import asyncio
import base64
import contextlib
import hashlib
import itertools
import re
import struct
import time
from collections import deque
from collections.abc import Iterator

TEXT, BINARY, CLOSE, PING, PONG = 1, 2, 8, 9, 10
TYPES = {"sse": b"text/event-stream", "jsonl": b"application/x-ndjson"}


def numbered() -> Iterator[bytes]:
    for n in itertools.count(1):
        yield b'{"channel":"trades","n":%d}' % n
        yield b'{"channel":"quotes","n":%d}' % n


class Peer:
    """One connection."""

    def __init__(self, feed: "Feed", reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.feed, self.reader, self.writer = feed, reader, writer
        self.number = feed.connections
        self.omits: bytes | None = None  # the messages that contain this
        self.requests: list[bytes] = []
        self.path = b""
        self.texts: list[bytes] = []  # every text message for this connection
        self.pace, self.slowed_s = 1.0, 0.0
        self.backlog: deque[tuple[float, bytes]] = deque()

    async def shake_hands(self) -> None:
        head = await self.reader.readuntil(b"\r\n\r\n")
        self.path = head.split()[1]
        await asyncio.sleep(self.feed.handshake_s)
        if status := self.feed.refusal(self):
            self.writer.write(b"HTTP/1.1 %d No\r\nContent-Length: 0\r\n\r\n" % status)
            raise ConnectionRefusedError
        if self.feed.protocol in TYPES:
            self.writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: %s\r\n\r\n" % TYPES[self.feed.protocol])
            return
        key = re.findall(rb"(?i)sec-websocket-key: *(\S+)", head)[0]
        proof = base64.b64encode(hashlib.sha1(key + b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11").digest())
        self.writer.write(b"HTTP/1.1 101 OK\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n")
        self.writer.write(b"Sec-WebSocket-Accept: %s\r\n\r\n" % proof)

    async def receive(self) -> bytes:
        """The next text message, which must be short."""
        while True:
            first, size, *mask = await self.reader.readexactly(6)
            masked = await self.reader.readexactly(size & 127)
            payload = bytes(byte ^ mask[i % 4] for i, byte in enumerate(masked))
            if first & 15 == CLOSE:
                self.close(1000)
            elif first & 15 == PING:
                self.send(payload, PONG)
            elif first & 15 == TEXT:
                self.requests.append(payload)
                return payload

    def write(self, data: bytes) -> None:
        if self.pace < 1:
            self.backlog.append((time.monotonic(), data))
        elif not self.writer.is_closing():
            self.writer.write(data)

    def slow_down(self, pace: float) -> None:
        """Delivers only PACE seconds of the feed each second. Pongs wait in the same backlog, and a cut discards it."""
        self.pace, self.slowed_s = pace, time.monotonic()

    def catch_up(self) -> None:
        self.pace = 1.0
        self.write_due()

    def write_due(self) -> None:
        due_s = self.slowed_s + self.pace * (time.monotonic() - self.slowed_s)
        while self.backlog and self.backlog[0][0] <= due_s and not self.writer.is_closing():
            self.writer.write(self.backlog.popleft()[1])

    def send(self, message: bytes, opcode: int = TEXT) -> None:
        if opcode == TEXT:
            self.texts.append(message)
        if self.feed.protocol in TYPES:
            self.write((b"data: %s\n\n" if self.feed.protocol == "sse" else b"%s\n") % message)
        elif len(message) < 126:
            self.write(bytes([128 | opcode, len(message)]) + message)
        elif len(message) < 65536:
            self.write(struct.pack(">BBH", 128 | opcode, 126, len(message)) + message)
        else:
            self.write(struct.pack(">BBQ", 128 | opcode, 127, len(message)) + message)

    def stall(self) -> None:
        self.omits = b""

    def cut(self) -> None:
        self.writer.close()
        if self in self.feed.peers:
            self.feed.peers.remove(self)

    def close(self, code: int = 1011) -> None:
        self.send(struct.pack(">H", code), CLOSE)
        self.cut()


async def join_late(peer: Peer) -> None:
    """For Feed.admit: a connection after the first gets its data 0.4 s after it opens, so every reconnect loses some."""
    await asyncio.sleep(0.4 * (peer.number > 1))


class Feed:
    """It begins with its first subscriber. A test replaces the hooks and settings before that."""

    def __init__(self) -> None:
        self.protocol = "ws"
        self.messages = numbered()
        self.rate, self.tick_s, self.handshake_s = 20, 0.1, 0.0
        self.is_paused = False
        self.connections = 0
        self.peers: list[Peer] = []  # the subscribers, oldest first
        self.sent: list[tuple[int, bytes]] = []  # with the time in microseconds
        self.refusal = lambda _peer: None  # an HTTP status
        self.admit = lambda _peer: asyncio.sleep(0)  # between the handshake and the first data
        self.respond = lambda _peer, _request: None
        self.deliver = Peer.send

    async def __aenter__(self) -> "Feed":
        self.server = await asyncio.start_server(self.serve, "127.0.0.1", 0)
        self.url = f"ws://127.0.0.1:{self.server.sockets[0].getsockname()[1]}/"
        self.player = asyncio.create_task(self.play())
        return self

    async def __aexit__(self, *_: object) -> None:
        self.player.cancel()
        self.server.close()

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections += 1
        peer = Peer(self, reader, writer)
        with contextlib.suppress(OSError, asyncio.IncompleteReadError, asyncio.CancelledError):
            await peer.shake_hands()
            await self.admit(peer)
            self.peers.append(peer)
            while True:
                self.respond(peer, await peer.receive())
        peer.cut()

    def publish(self, message: bytes) -> None:
        self.sent.append((time.time_ns() // 1000, message))
        for peer in self.peers:
            if peer.omits is None or peer.omits not in message:
                self.deliver(peer, message)

    async def play(self) -> None:
        due = time.monotonic()
        while True:
            due = max(due + self.tick_s, time.monotonic() - 0.1)
            await asyncio.sleep(due - time.monotonic())
            for peer in self.peers:
                peer.write_due()
            if (self.peers or self.sent) and not self.is_paused:
                for message in itertools.islice(self.messages, round(self.rate * self.tick_s)):
                    self.publish(message)
