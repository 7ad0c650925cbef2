"""The base of the feed mocks: a loopback server that a scenario drives step by step.

A mock does not enforce its vendor's deadlines. It withholds data until the client has done what the protocol requires.
"""

import asyncio
import contextlib
import json

from websockets.asyncio.server import ServerConnection, serve
from websockets.exceptions import ConnectionClosed
from websockets.frames import Opcode

SECRET = "s3cr3t"  # part of every credential
REASON = "rejected by the mock"


class Violation(Exception):
    """The client failed a step. The arguments are the step's name and the details."""


def require(condition, step, detail):
    if not condition:
        raise Violation(step, detail)


def text(value):
    return value if isinstance(value, str) else json.dumps(value, separators=(",", ":"))


def parse(message):
    """Binary messages stay bytes, so they match nothing that a mock expects."""
    if isinstance(message, str):
        with contextlib.suppress(ValueError):
            return json.loads(message)
    return message


class Connection(ServerConnection):
    def __init__(self, *args, **kwargs):
        super().__init__(*args, **kwargs)
        self.inbox = asyncio.Queue()
        self.pinged = asyncio.Event()
        self.heartbeat = asyncio.Event()

    def process_event(self, event):
        if getattr(event, "opcode", None) is Opcode.PING:
            self.pinged.set()
        super().process_event(event)


class Mock:
    path = "/"
    recipe = None  # its name, if not that of the class
    subprotocols = None
    secrets = ()  # names of environment variables
    needs = {}  # option: the step that fails without it
    limits_s = {}  # timer option: the longest interval that the vendor allows
    ping = pong = None  # the client's heartbeat and its response
    noise = None  # the server's heartbeat, if it needs no response
    farewell = None  # after this message the connection is open but useless
    lasting = {}  # cause: a message after which no retry can succeed
    temporary = {}  # cause: a message after which a new connection works
    refusals = {}  # cause: a message that refuses one subscription
    quiet = False  # a long time without rows is normal
    sequenced = False  # a missing row can be detected
    address = None  # the vendor's scheme, host and port, where a wrong one is in circulation
    resumable = False

    def __init__(self):
        self.env = {name: f"{SECRET}-{name}" for name in self.secrets}
        self.connections = asyncio.Queue()
        self.rows = []  # what the log must contain
        self.sent = 0  # how many of them the client has been sent
        self.omitted = 0  # rows that the feed has lost
        self.doomed_step = None
        self.refuses_some = self.refuses_all = False

    async def wait(self, step, awaitable):
        """Only a step that is expected to fail has a short timeout, so a slow machine fails no test."""
        try:
            return await asyncio.wait_for(awaitable, 0.5 if step == self.doomed_step else 60)
        except TimeoutError:
            raise Violation(step, "timed out") from None

    async def fresh(self, step, event):
        event.clear()
        await self.wait(step, event.wait())

    async def listen(self, stack):
        settings = {"ping_interval": None, "compression": None, "subprotocols": self.subprotocols}
        server = await stack.enter_async_context(serve(self.handle, "127.0.0.1", 0, create_connection=Connection, **settings))
        self.origin = f"ws://127.0.0.1:{server.sockets[0].getsockname()[1]}"

    async def handle(self, ws):
        self.connections.put_nowait(ws)
        with contextlib.suppress(ConnectionClosed):
            async for message in ws:
                value = parse(message)
                if self.is_heartbeat(value):
                    ws.last_heartbeat = value
                    ws.heartbeat.set()
                    await ws.send(self.encode(self.pong))
                else:
                    ws.inbox.put_nowait(value)

    def is_heartbeat(self, value):
        return self.ping is not None and value == self.ping

    def encode(self, value):
        return text(value)

    async def send(self, value):
        await self.ws.send(self.encode(value))

    async def receive(self, step):
        return await self.wait(step, self.ws.inbox.get())

    async def expect(self, step, wanted):
        value = await self.receive(step)
        require(value == wanted, step, f"received {value}, expected {wanted}")

    async def expect_nothing(self):
        """Anything that the client sent too early arrives before the pong."""
        await self.wait("pong", await self.ws.ping())
        require(self.ws.inbox.empty(), "order", self.ws.inbox)

    async def accept(self):
        self.ws = await self.wait("connect", self.connections.get())
        self.check_request(self.ws.request)
        await self.handshake()

    def check_request(self, request):
        require(request.path == self.path, "request", request.path)

    async def handshake(self):
        """Greet the client and check its login and subscription."""

    def forget_session(self):
        """Expect the next connection to begin a new one."""

    async def acknowledge(self, message):
        if self.refuses_some or self.refuses_all:
            for refusal in self.refusals.values():
                await self.send(refusal)
        if not self.refuses_all:
            await self.send(message)

    async def heartbeat(self):
        if self.ping:
            await self.fresh("heartbeat", self.ws.heartbeat)
        if self.noise:
            await self.send(self.noise)
        await self.expect_nothing()

    def produce(self, count):
        for _ in range(count):
            self.rows.append(self.row(len(self.rows) + self.omitted))

    def messages(self, rows):
        return rows

    async def flush(self):
        for message in self.messages(self.rows[self.sent :]):
            await self.send(message)
        self.sent = len(self.rows)

    async def cut(self):
        self.ws.transport.abort()

    async def close(self):
        await self.ws.close(1001)

    async def dismiss(self):
        """End the connection in the vendor's own way."""
        if self.farewell:
            await self.send(self.farewell)
            await self.wait("reconnect", self.ws.wait_closed())
        else:
            await self.ws.close(1000)

    async def reject(self, message):
        await self.accept()
        await self.send(message)

    async def interrupt(self, message):
        """Leave the connection open, so that only the recipe can end it."""
        await self.accept()
        await self.send(message)
        await self.wait("reconnect", self.ws.wait_closed())


async def serve_http(stack, handler):
    """Call handler(request line, headers, writer) for each request. Returns the server's URL."""

    async def handle(reader, writer):
        stack.callback(writer.close)
        with contextlib.suppress(asyncio.IncompleteReadError, ConnectionError):
            line, *fields = (await reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
            handler(line, {name.lower(): value.strip() for name, value in (f.split(":", 1) for f in fields)}, writer)

    server = await asyncio.start_server(handle, "127.0.0.1", 0)
    stack.callback(server.close)
    return f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
