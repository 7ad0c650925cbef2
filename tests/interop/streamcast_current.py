#!/usr/bin/env python3
"""Scenarios for the streamcast client against sc-serve; see streamcast_current.bats.

    streamcast_current.py SCENARIO URL

The stream at URL is the log data/trades. A failed assertion gives status 1.
"""

import asyncio
import json
import subprocess
import sys
from collections.abc import Awaitable
from pathlib import Path
from typing import Any

import streamcast

LOG = "data/trades"


def row(number: int) -> dict[str, Any]:
    return {"event_ts": number, "price": 1.5, "side": None}


def sc_log(*arguments: str) -> str:
    return subprocess.check_output(["sc-log", *arguments, LOG], text=True)


async def raises(kind: type[Exception], call: Awaitable[Any]) -> Any:
    try:
        await call
    except kind as error:
        return error
    raise AssertionError(f"expected {kind.__name__}")


async def connect_and_close(url: str) -> None:
    async with streamcast.connect(url), streamcast.publish(url):
        pass


async def wrong_wire(url: str) -> None:
    await raises(streamcast.ProtocolError, streamcast.connect(url))
    await raises(streamcast.ProtocolError, streamcast.publish(url))


async def exactly_once(url: str) -> None:
    first = await streamcast.publish(url, publisher="é/1")
    mark = first.info.publisher
    assert (mark.id, mark.last_seq, mark.last_offset) == ("é/1", 0, None)
    assert await first.send_many([row(1), row(2)], seq=1) == [1, 2]
    assert await first.send_many([row(2), row(3)], seq=2) == [2, 3]
    gap = await raises(streamcast.SequenceGap, first.send(row(5), seq=5))
    assert (gap.expected, gap.got) == (4, 5)
    await raises(streamcast.Rejected, first.send({"price": "high"}, seq=4))

    async with streamcast.publish(url, publisher="é/1") as second:
        assert (second.info.publisher.last_seq, second.info.publisher.last_offset) == (3, 3)
        await raises(streamcast.Superseded, first.send(row(99), seq=4))
        assert await second.send(row(3), seq=3) == 3
        assert await second.send(row(4), seq=4) == 4
    assert [json.loads(line) for line in sc_log("read").splitlines()] == [[n, row(n)] for n in range(1, 5)]
    await raises(streamcast.ExactlyOnceUnavailable, streamcast.publish(url.replace("trades", "live"), publisher="a"))


async def flood(url: str) -> None:
    """Publishes rows 1, 2, ... with many in flight, and prints each acknowledged offset."""
    async with streamcast.publish(url, publisher="a") as publication:
        for seq in range(1, 10**9):
            reply = await publication.submit(row(seq), seq=seq)
            reply.add_done_callback(lambda done: done.exception() or print(done.result(), flush=True))


async def resend(url: str) -> None:
    """Prints the stored sequence number, then sends everything again, regrouped, and 100 rows more."""
    async with streamcast.publish(url, publisher="a") as publication:
        stored = publication.info.publisher.last_seq
        print(stored)
        rows = [row(n) for n in range(1, stored + 101)]
        for start in range(0, len(rows), 37):
            await publication.send_many(rows[start:start + 37], seq=start + 1)


async def retire(url: str) -> None:
    connected = await streamcast.publish(url, publisher="a")
    assert await connected.send(row(1), seq=1) == 1
    sc_log("retire")
    for call in connected.send(row(2), seq=2), streamcast.publish(url):
        error = await raises(streamcast.StreamRetired, call)
        assert error.end_offset == 2
        assert error.at > 0
    async with streamcast.connect(url, offset=1) as subscription:
        assert (await subscription.recv())[2] == row(1)
        sc_log("revive")
        async with streamcast.publish(url, publisher="a") as revived:
            assert await revived.send(row(2), seq=2) == 2
        assert (await subscription.recv())[2] == row(2)


async def history(url: str) -> None:
    """Compares a catch-up and snapshots with the file `want`. Its last 10 rows are not in the table."""
    want = [tuple(json.loads(line)) for line in Path("want").read_text(encoding="utf-8").splitlines()]
    await raises(streamcast.NotReplayable, streamcast.connect(url, offset=1))
    async with streamcast.connect(url, offset=1, catch_up=True) as subscription:
        for offset, time, message in want:
            got = await subscription.recv()
            assert got == (offset, time, dict.fromkeys(got[2]) | message), got
        metadata = subscription.info.metadata
    for keywords, rows in (
        ({}, want[:-10]),
        ({"as_of_offset": 7}, want[:7]),
        ({"as_of_ts": want[0][1]}, [r for r in want if r[1] == want[0][1]]),
        ({"as_of_offset": streamcast.LATEST, "broker": url}, want),
    ):
        async with await streamcast.Stream.snapshot(metadata, **keywords) as snapshot:
            result = await snapshot.sql("SELECT count(*) AS n, max(event_ts) AS last FROM log").read_all()
            assert result.to_pylist() == [{"n": len(rows), "last": rows[-1][2]["event_ts"]}], keywords
    async with await streamcast.Stream.live(url) as live:
        await live.wait_for(want[-1][0])
        assert (await live.sql("SELECT count(*) AS n FROM log").read_all()).to_pylist() == [{"n": len(want)}]
    print(metadata)


if __name__ == "__main__":
    asyncio.run(asyncio.wait_for(globals()[sys.argv[1]](sys.argv[2]), 180))
