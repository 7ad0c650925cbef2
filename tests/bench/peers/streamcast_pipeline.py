"""Feed to subscribers with PyPI's streamcast: streamcast_pipeline.py FEED_URL PORT DIRECTORY SCHEMA ROWS"""
import asyncio
import json
import sys
from pathlib import Path

import uvicorn
import websockets

sys.path.insert(0, str(Path(__file__).parents[2] / "interop"))
from streamcast_server import streamcast  # noqa: E402 (it adapts streamcast to Debian's SQLite)

BATCH = 1000


async def main(feed_url, port, directory, schema, rows):
    trades = streamcast.Stream.open("trades", create=True, root=directory, schema=json.loads(Path(schema).read_text()))
    app = streamcast.create_app(streamcast.BrokerConfig(maintain=False, max_backlog=int(rows)), streams=[trades])
    serving = asyncio.create_task(uvicorn.Server(uvicorn.Config(app, port=int(port), log_level="error")).serve())
    batch = []
    async with websockets.connect(feed_url, ping_interval=None) as feed:
        for left in reversed(range(int(rows))):
            message = json.loads(await feed.recv())
            if message["event"] == "trade":
                data = message["data"]
                batch.append({"event_ts": int(data["microtimestamp"]), "price": data["price"], "amount": data["amount"],
                              "side": data["type"]})
            if len(batch) == BATCH or not left:
                await trades.send_many(batch)
                batch = []
        await serving


asyncio.run(main(*sys.argv[1:]))
