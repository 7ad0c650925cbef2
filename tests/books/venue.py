"""Captures a feed with its recipe from a loopback server, which can omit messages and cut connections."""

import asyncio
import contextlib
import json
import os
import subprocess
import urllib.parse
from pathlib import Path

from websockets.asyncio.server import serve
from websockets.exceptions import ConnectionClosed

BOOKS = Path(__file__).resolve().parents[2] / "examples/books"
LISTED = '{"result":[],"id":1}'


class Venue:
    """Each plan lists the indexes of the messages that one connection gets. All connections but the last are cut."""

    def __init__(self, feed, log, plans):
        self.feed, self.log, self.plans = feed, log, list(plans)
        self.unfinished = len(plans)
        self.responses = {}
        self.refusals = 1
        self.stored = asyncio.Queue()

    def respond(self, connection, request):
        path, _, query = request.path.partition("?")
        if path == "/":
            return None
        assert path == ("/api/v3/depth" if self.feed.venue == "binance" else "/fapi/v1/depth")
        self.refusals -= 1
        if self.refusals >= 0:
            return connection.respond(429, "too many requests")
        return connection.respond(200, self.responses[urllib.parse.parse_qs(query)["symbol"][0]])

    async def until_stored(self, start):
        while not (await asyncio.wait_for(self.stored.get(), 50)).startswith(start):  # less than a refresh takes
            pass

    async def play(self, ws, plan):
        feed, is_binance = self.feed, "binance" in self.feed.venue
        json.loads(await ws.recv())
        if is_binance:
            await ws.send(LISTED)
            await self.until_stored(LISTED)
        started, lost = set(), set()
        for index in range(max(plan) + 1):
            message, symbol = feed.messages[index], feed.symbols.get(index)
            if index not in plan:
                lost.add(symbol)
                continue
            self.responses[symbol] = feed.rest.get(index)
            await ws.send(message)
            has_gap = symbol in lost and symbol in started
            if symbol and is_binance and (symbol not in started or (has_gap and feed.recovers)):
                await self.until_stored(message)
                await self.until_stored(f'{{"snapshot":"{symbol}"')
            elif symbol and has_gap and feed.numbered and not is_binance:
                await ws.wait_closed()  # the recipe must reconnect
            started.add(symbol)
            lost.discard(symbol)
        await (await ws.ping())

    async def handle(self, ws):
        plan = set(self.plans.pop(0))
        is_last = not self.plans
        with contextlib.suppress(ConnectionClosed):
            await self.play(ws, plan)
        self.unfinished -= 1
        if is_last:
            await ws.close(1000)
        ws.transport.abort()

    async def follow(self, reader):
        while line := await reader.stdout.readline():
            self.stored.put_nowait(line.decode().rstrip())

    async def capture(self):
        subprocess.run(["sc-log", "create", self.log], check=True)
        start = asyncio.create_subprocess_exec
        async with serve(self.handle, "127.0.0.1", 0, process_request=self.respond, compression=None) as server:
            address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
            reader = await start("sc-log", "read", self.log, "--follow", "--payload", stdout=subprocess.PIPE, limit=1 << 24)
            following = asyncio.create_task(self.follow(reader))
            capture = await start(
                *("sc-capture", "--options-file", BOOKS / f"{self.feed.venue}.options", f"ws://{address}/", "--log", self.log),
                *("--exit-on-close", "1000", "--retry-wait", "20ms", "--for", "100s"),
                env=os.environ | {"BINANCE_REST_URL": f"http://{address}", "BINANCE_REST_PAUSE": "0.05"},
                stderr=subprocess.PIPE,
            )
            errors = (await capture.communicate())[1].decode()  # ends only if binance-snapshots ends too
            reader.terminate()
            await asyncio.gather(following, reader.wait())
        assert not self.unfinished, errors
        return capture.returncode, errors


def capture(feed, log, plans):
    return asyncio.run(Venue(feed, log, plans).capture())
