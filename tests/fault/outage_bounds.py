"""outage_bounds.py [NAME]...: an outage covers what was missed, even if other messages arrived meanwhile."""

import asyncio
import itertools
import json
import sys
import time

from broadcast import Peer, join_late
from feed_lab import Run, main, microseconds, scenario

SYMBOLS = 200


async def cut_and_reconnect(run: Run) -> None:
    last = run.feed.connections
    for peer in run.feed.peers[:]:
        peer.cut()
        await run.play(0.1)
    await run.until(lambda: any(peer.number > last for peer in run.feed.peers))


@scenario("--no-standby", "--standby")
async def dropped_while_behind(run: Run, option: str) -> None:
    run.feed.rate, run.feed.admit = 100, join_late
    run.start(option, "--ping=1s")
    if option == "--standby":
        await run.event("standby_ready")
    await run.play(3)
    for peer in run.feed.peers:
        peer.slow_down(0.2)
    await run.play(10)
    await cut_and_reconnect(run)
    await run.stop()
    await run.check_covered()


@scenario()
async def symbols_begin_over_seconds(run: Run) -> None:
    joined_s = {}

    def deliver(peer: Peer, message: bytes) -> None:
        age_s = time.monotonic() - joined_s.setdefault(peer, time.monotonic())
        if peer.number == 1 or age_s > 5 * int(json.loads(message)["symbol"][1:]) / SYMBOLS:
            peer.send(message)

    run.feed.messages = (b'{"symbol":"S%d","n":%d}' % (n % SYMBOLS, n) for n in itertools.count())
    run.feed.rate, run.feed.admit, run.feed.deliver = SYMBOLS, join_late, deliver
    run.start()
    await run.play(5)
    for _ in range(2):
        await run.drain()
        await cut_and_reconnect(run)
        await run.play(8)
    await run.stop()
    await run.check_covered()


@scenario("info", "welcome")
async def greeting_precedes_the_data(run: Run, word: str) -> None:
    async def admit(peer: Peer) -> None:
        peer.send(b'{"event":"%s","version":2}' % word.encode())
        await asyncio.sleep(3 * (peer.number > 1))

    run.feed.admit = admit
    run.start()
    await run.play(3)
    await run.drain()
    await cut_and_reconnect(run)
    await run.stop()
    await run.check_covered()


# The data contains a word that other feeds use in their replies. "trade" is no such word.


def start_with_word(run: Run, variant: str) -> None:
    word, source = variant.split()
    run.feed.messages = (b'{"%s":{"n":%d}}' % (word.encode(), n) for n in itertools.count(1))
    run.feed.rate, run.feed.protocol = 10, "ws" if source == "ws" else "jsonl"
    if source == "command":
        run.source = ["--source-cmd", f"curl -qsN --noproxy '*' {run.feed.url.replace('ws:', 'http:')}"]
    run.start()


@scenario("result command", "result http", "subscribe ws", "success ws", "trade command")
async def heartbeats_hide_no_stall(run: Run, variant: str) -> None:
    start_with_word(run, variant)
    await run.play(3)
    await run.drain()
    (peer,) = run.feed.peers
    peer.stall()
    for _ in range(8):
        peer.send(b'{"type":"heartbeat"}')
        await run.play(1)
    await cut_and_reconnect(run)
    await run.stop()
    await run.check_covered()


@scenario("result command", "result ws", "trade command")
async def recorded_data_is_no_outage(run: Run, variant: str) -> None:
    async def admit(peer: Peer) -> None:
        await join_late(peer)
        peer.send(b'{"book":[1,2]}')

    run.feed.admit = admit
    start_with_word(run, variant)
    await run.play(7)
    recorded_us = run.feed.sent[-1][0]
    await run.play(3)
    await run.drain()
    await cut_and_reconnect(run)
    await run.stop()
    (outage,) = await run.check_covered()
    assert microseconds(outage["began"]) > recorded_us, f"{outage} begins over 3 s before the last row"


sys.exit(asyncio.run(main()))
