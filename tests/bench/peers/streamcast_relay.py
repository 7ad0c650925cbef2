"""Store and serve a feed without delay, with PyPI's streamcast: streamcast_relay.py FEED_URL PORT DIRECTORY SCHEMA"""
import asyncio
import json
import sys
from pathlib import Path

import uvicorn
import websockets

sys.path.insert(0, str(Path(__file__).parents[2] / "interop"))
from streamcast_server import streamcast  # noqa: E402 (it adapts streamcast to Debian's SQLite)


async def receive(feed_url, rows):
    async with websockets.connect(feed_url, ping_interval=None) as feed:
        async for message in feed:
            rows.put_nowait(json.loads(message))


async def store(rows, stream, server):
    """Rows that arrive during a commit share the next one, as they do in sc."""
    while (first := await rows.get()) and not server.should_exit:
        await stream.send_many([first, *(rows.get_nowait() for _ in range(rows.qsize()))])


async def main(feed_url, port, directory, schema):
    trades = streamcast.Stream.open("trades", create=True, root=directory, schema=json.loads(Path(schema).read_text()))
    app = streamcast.create_app(streamcast.BrokerConfig(maintain=False), streams=[trades])
    server = uvicorn.Server(uvicorn.Config(app, port=int(port), log_level="error"))
    serving = asyncio.create_task(server.serve())
    while not server.started:
        await asyncio.sleep(0.01)
    rows = asyncio.Queue()
    await asyncio.gather(serving, receive(feed_url, rows), store(rows, trades, server))


asyncio.run(main(*sys.argv[1:]))
