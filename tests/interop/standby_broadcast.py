"""The server is that of websockets, with compression. tests/fault/broadcast.py only supplies and records the messages."""

import asyncio
import contextlib
import sys
from collections.abc import Callable

from feed_lab import Run, main, scenario
from websockets.asyncio.server import broadcast, serve


class Link:
    """A connection through the proxy. A fault strikes in the middle of the next data from the server."""

    def __init__(self) -> None:
        self.fault: str | None = None

    def cut(self) -> None:
        self.fault = "cut"

    def freeze(self) -> None:
        self.fault = "freeze"

    def write_due(self) -> None:
        """It has no backlog."""

    async def copy(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while (data := await reader.read(65536)) and not self.fault:
                writer.write(data)
            writer.write(data[: len(data) // 2])
            if self.fault == "freeze":
                await reader.read()


@scenario(Link.cut, Link.freeze)
async def through_a_proxy(run: Run, fault: Callable) -> None:
    feed = run.feed

    async def relay(from_client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
        from_server, to_server = await asyncio.open_connection(*server.sockets[0].getsockname())
        link = Link()
        feed.peers.append(link)
        await asyncio.gather(link.copy(from_server, to_client), link.copy(from_client, to_server))
        feed.peers.remove(link)

    def publish(message: bytes) -> None:
        if server.connections or feed.sent:
            feed.sent.append((0, message))
            broadcast(server.connections, message.decode())

    server = await serve(lambda connection: connection.wait_closed(), "127.0.0.1", 0, ping_interval=None)
    proxy = await asyncio.start_server(relay, "127.0.0.1", 0)
    with contextlib.closing(server), contextlib.closing(proxy):
        feed.url, feed.publish, feed.rate = f"ws://127.0.0.1:{proxy.sockets[0].getsockname()[1]}/", publish, 200
        run.start("--standby")
        await run.switch(fault, fault)
        await run.stop_exact(switches=2)


sys.exit(asyncio.run(main()))
