"""Broadcast with the server of websockets. Print its URL, and write each message to the file "sent" first."""

import asyncio
import itertools
from typing import TextIO

from websockets.asyncio.server import broadcast, serve


async def main(sent: TextIO) -> None:
    async with serve(lambda connection: connection.wait_closed(), "127.0.0.1", 0, ping_interval=None) as server:
        print(f"ws://127.0.0.1:{server.sockets[0].getsockname()[1]}/", flush=True)
        for n in itertools.count(1):
            message = f'{{"channel":"{"abc"[n % 3]}","n":{n}}}'
            print(message, file=sent, flush=True)
            broadcast(server.connections, message)
            if n % 4 == 0:
                await asyncio.sleep(0.02)


with open("sent", "w", encoding="utf-8") as record:
    asyncio.run(main(record))
