"""gzip_recorder.py URL FILE: the script that people write to record a feed. It never syncs."""

import asyncio
import gzip
import sys

import websockets


async def record(url: str, path: str) -> None:
    with gzip.open(path, "wt", encoding="utf-8") as out:
        async with websockets.connect(url, proxy=None, ping_interval=None) as feed:
            async for message in feed:
                out.write(f"{message!s}\n")


asyncio.run(record(*sys.argv[1:]))
