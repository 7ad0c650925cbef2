"""reconnecting_client.py URL: prints a feed's messages, and reconnects at once after a disconnect."""

import asyncio
import contextlib
import sys

import websockets


async def record(url: str) -> None:
    async for feed in websockets.connect(url, proxy=None, ping_interval=None):
        with contextlib.suppress(websockets.ConnectionClosedError):
            async for message in feed:
                print(message)
            return


asyncio.run(record(sys.argv[1]))
