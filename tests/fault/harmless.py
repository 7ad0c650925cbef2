"""harmless.py [NAME]...: a feed that is recorded whole without --standby is recorded whole with it.

A sleep here is part of the feed's script, and never a wait for the capture.
"""

import asyncio
import contextlib
import itertools
import json
import random
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator

from broadcast import Feed, Peer, join_late
from feed_lab import Run, main, scenario

SEQUENCE = "--sequence=select(.n) | {key: .channel, last: .n}"
BOOKS, BUSY_BOOKS = 200, 5


@contextlib.contextmanager
def own_messages(feed: Feed, interval_s: float, generate: Callable[[], bytes | None]) -> Iterator[None]:
    """Each connection has its own timer, which sends what GENERATE returns."""
    timers = []

    async def repeat(peer: Peer) -> None:
        while True:
            if message := generate():
                peer.send(message)
            await asyncio.sleep(interval_s)

    async def admit(peer: Peer) -> None:
        await join_late(peer)
        timers.append(asyncio.create_task(repeat(peer)))

    feed.admit = admit
    try:
        yield
    finally:
        feed.admit = join_late
        for timer in timers:
            timer.cancel()


def heartbeat() -> bytes:
    return b'{"type":"heartbeat","time":%d}' % (time.time_ns() // 1000)


async def start_both(run: Run, *options: str) -> list[Peer]:
    run.start("--standby", *options)
    await run.until(lambda: len(run.feed.peers) == 2)
    return run.feed.peers[:]


async def check_no_alarm(run: Run) -> None:
    assert not run.events("standby_different"), "the feed was taken for a queue"
    assert len(run.events("connected")) == 1, "the capture reconnected"
    await run.check_no_outage()


async def stop_as_without_standby(run: Run, first: Peer) -> None:
    """The log has exactly what the first connection got."""
    await run.stop()
    await check_no_alarm(run)
    for offset, (row, text) in enumerate(itertools.zip_longest(await run.rows(), first.texts), 1):
        assert row == text, f"row {offset} is {row}, where the first connection got {text}"


# The connections are late, but lose nothing.


@scenario()
async def both_pause_while_a_new_connection_works(run: Run) -> None:
    run.feed.rate, run.feed.admit = 200, join_late
    active, standby = await start_both(run)
    await run.event("standby_ready")
    run.feed.refusal = lambda _: 503
    active.slow_down(0)
    await run.play(0.5)
    standby.slow_down(0)
    await run.play(3.5)
    run.feed.refusal = lambda _: None
    await run.play(9)
    active.catch_up()
    standby.catch_up()
    await run.play(4)
    await run.stop()
    await run.check_rows()


@scenario()
async def both_fall_behind_in_a_burst(run: Run) -> None:
    async def has_standby() -> bool:
        return (await run.info())["standby_connection"]["ready"]

    run.feed.rate, run.feed.admit = 100, join_late
    active, standby = await start_both(run)
    await run.event("standby_ready")
    active.slow_down(0.3)
    standby.slow_down(0.55)
    await run.play(20)
    active.catch_up()
    standby.catch_up()
    await run.play(4)
    await check_no_alarm(run)
    await run.until(has_standby)
    await run.stop()
    await run.check_exact()


# The standby's opening differs from that of the active connection.


class Books:
    """A connection gets a book's updates after its snapshot. Most books are quiet, so all their snapshots are equal."""

    def __init__(self, feed: Feed, key: str) -> None:
        self.key = key
        self.versions: Counter[int] = Counter()
        self.begun: Counter[Peer] = Counter()
        feed.messages = map(self.update, itertools.cycle(range(BUSY_BOOKS)))
        feed.admit, feed.deliver = self.admit, self.deliver

    def message(self, book: int, kind: bytes) -> bytes:
        return b'{"%s":"B%d","type":"%s","version":%d}' % (self.key.encode(), book, kind, self.versions[book])

    def update(self, book: int) -> bytes:
        self.versions[book] += 1
        return self.message(book, b"update")

    def begin_next(self, peer: Peer) -> None:
        peer.send(self.message(self.begun[peer], b"snapshot"))
        self.begun[peer] += 1

    async def admit(self, peer: Peer) -> None:
        await join_late(peer)
        opening_s = 2.4 if peer.number == 2 else 3
        for book in range(BOOKS):
            asyncio.get_running_loop().call_later(opening_s * book / BOOKS, self.begin_next, peer)

    def deliver(self, peer: Peer, message: bytes) -> None:
        if int(json.loads(message)[self.key][1:]) < self.begun[peer]:
            peer.send(message)


@scenario("symbol", "book")
async def new_standby_gets_equal_snapshots(run: Run, key: str) -> None:
    """sc knows "symbol" as the name of a channel. With "book", all snapshots are of one kind."""
    books = Books(run.feed, key)
    first, standby = await start_both(run)
    await run.play(14)
    standby.close()
    await run.until(lambda: any(peer.number > 2 and count == BOOKS for peer, count in books.begun.items()))
    for book in range(BOOKS - 8, BOOKS):  # so that the new snapshots of these are stale
        run.feed.publish(books.update(book))
    await run.play(10)
    await stop_as_without_standby(run, first)


@scenario("warn", "reconnect")
async def channel_begins_earlier_on_the_standby(run: Run, on_gap: str) -> None:
    async def admit(peer: Peer) -> None:
        peer.omits = b"quotes" if peer.number <= 2 else None
        await join_late(peer)

    run.feed.admit = admit
    first, standby = await start_both(run, SEQUENCE, f"--on-gap={on_gap}")
    await run.play(1.4)
    standby.omits = None
    await run.play(0.3)
    first.omits = None
    await run.play(10)
    await stop_as_without_standby(run, first)


# Each connection has messages of its own.


@scenario("warn", "reconnect")
async def tickers_beside_shared_trades(run: Run, on_gap: str) -> None:
    changes = random.Random(1)

    def ticker() -> bytes | None:
        return b'{"channel":"ticker","time":%d}' % (time.time_ns() // 1000) if changes.random() < 0.6 else None

    with own_messages(run.feed, 0.2, ticker):
        first, _ = await start_both(run, SEQUENCE, f"--on-gap={on_gap}")
        await run.play(20)
    await stop_as_without_standby(run, first)


@scenario()
async def rare_data_between_heartbeats(run: Run) -> None:
    run.feed.is_paused = True
    with own_messages(run.feed, 5, heartbeat):
        run.start("--standby")
        await run.until(lambda: run.feed.peers)
        first = run.feed.peers[0]
        for n, quiet_s in enumerate((24, 10, 4), 1):
            run.feed.publish(b'{"channel":"alerts","n":%d}' % n)
            await asyncio.sleep(quiet_s)
    run.feed.is_paused = False
    await stop_as_without_standby(run, first)
    assert run.feed.connections <= 2, "the standby was replaced"


async def open_the_market(run: Run, quiet_s: float) -> None:
    run.feed.is_paused = True
    run.start("--standby")
    await run.until(lambda: run.feed.peers)
    await asyncio.sleep(quiet_s)
    await check_no_alarm(run)
    run.feed.is_paused = False


@scenario((1, 10), (5, 30))
async def only_heartbeats_at_first(run: Run, seconds: tuple[int, int]) -> None:
    interval_s, quiet_s = seconds
    with own_messages(run.feed, interval_s, heartbeat):
        await open_the_market(run, quiet_s)
        await run.play(5)
        await check_no_alarm(run)
        await run.switch(Peer.cut)
        await run.stop()
    await run.check_rows(*(row for row in await run.rows() if b"heartbeat" in row))


@scenario()
async def queue_is_refused_after_only_heartbeats(run: Run) -> None:
    peers = run.feed.peers
    run.feed.deliver = lambda peer, message: peer is peers[json.loads(message)["n"] % len(peers)] and peer.send(message)
    with own_messages(run.feed, 1, heartbeat):
        await open_the_market(run, 10)
        await run.event("standby_different")
        await run.until(lambda: len(peers) == 1)
        await run.stop()
    await run.check_covered(by_offset=False)


sys.exit(asyncio.run(main()))
