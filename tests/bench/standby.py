"""What sc-capture --standby saves and costs (rows of bench.py)."""

import asyncio
import itertools
import re
import runpy
import shutil
import subprocess
import sys
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

from durable import Report
from recording import cpu_ms, load_messages
from streams import INTEROP

HERE = Path(__file__).resolve().parent
Feed = runpy.run_path(str(HERE.parent / "fault/broadcast.py"))["Feed"]
SCRIPT = [f"{INTEROP}/venv/bin/python", str(HERE / "peers/reconnecting_client.py")]
DISCONNECTS = 20
READY_S = 4  # from one disconnect to the next
CPU_S = 8


def new_feed(messages: list[bytes], rate: int) -> Any:
    feed = Feed()
    feed.messages = (b'{"n":%d,%s' % (n, message[1:]) for n, message in enumerate(itertools.cycle(messages)))
    feed.rate, feed.tick_s, feed.handshake_s = rate, max(1 / rate, 0.001), 0.1
    return feed


async def until(condition: Callable[[], object]) -> None:
    for _ in range(600):
        if condition():
            return
        await asyncio.sleep(0.05)
    sys.exit("bench: a recorder does not connect, switch or end")


async def finish(feed: Any, recorder: subprocess.Popen) -> None:
    feed.is_paused = True
    feed.peers[0].close(1000)
    await until(lambda: recorder.poll() is not None)


def capture(b: Any, *options: str) -> list[str]:
    return [b.prog("sc-capture"), "--quiet", "--exit-on-close=1000", "--ping=none", *options]


async def count_errors(b: Any, messages: list[bytes], command: list[str]) -> dict[str, int]:
    path = Path(b.path(Path(command[0]).name + ".out"))
    async with new_feed(messages, 300) as feed:
        with path.open("wb") as out:
            recorder = b.spawn([*command, feed.url], stdout=out)
        for _ in range(DISCONNECTS):
            await until(lambda: feed.peers)
            await asyncio.sleep(READY_S)
            feed.peers[0].cut()
        await asyncio.sleep(1)
        await finish(feed, recorder)
    sent, got = Counter(message for _, message in feed.sent), Counter(path.read_bytes().splitlines())
    return {"lost": (sent - got).total(), "repeated": (got - sent).total()}


async def measure_cost(b: Any, messages: list[bytes], option: str) -> tuple[list[float], float]:
    """The CPU ms of each round, and the peak MiB. The latter includes a stall, in which the standby keeps every message."""
    log, used_ms = b.path("log" + option), []
    async with new_feed(messages, 3000) as feed:
        recorder = b.spawn(capture(b, feed.url, option, "--log", log, "--commit-interval=100ms"))
        await asyncio.sleep(READY_S)
        for _ in range(b.rounds):
            before_ms = cpu_ms(recorder.pid)
            await asyncio.sleep(CPU_S)
            used_ms.append(cpu_ms(recorder.pid) - before_ms)
        if option == "--standby":
            active = feed.peers[0]
            active.stall()
            await until(lambda: active not in feed.peers)
            await asyncio.sleep(0.5)
        peak_kib = int(re.findall(rb"VmHWM:\s*(\d+)", Path(f"/proc/{recorder.pid}/status").read_bytes())[0])
        await finish(feed, recorder)
    if subprocess.check_output([b.prog("sc-log"), "read", "--payload", log]).splitlines() != [m for _, m in feed.sent]:
        sys.exit("bench: the log does not have the messages")
    shutil.rmtree(log)
    return used_ms, peak_kib / 1024


async def measure(b: Any, record: Report, missing: Report) -> None:
    messages, against = load_messages(), "websockets, reconnecting at once"
    if Path(SCRIPT[0]).exists():
        ours, theirs = await asyncio.gather(*(count_errors(b, messages, c) for c in (capture(b, "--standby"), SCRIPT)))
        for what, count in ours.items():
            record(f"standby, messages {what} in {DISCONNECTS} disconnects", "", [count], [theirs[what]], against, 0, "less")
    else:
        missing("standby, messages lost and repeated", against, "run tests/interop/setup.sh python")
    costs = await asyncio.gather(*(measure_cost(b, messages, option) for option in ("--standby", "--no-standby")))
    (two_ms, two_mib), (one_ms, one_mib) = costs
    record("standby, 3000 messages/s, CPU ms", "ms", two_ms, one_ms, "one connection", 2, "less")
    record("standby, 3000 messages/s, added peak RSS MiB", "MiB", [two_mib - one_mib], [32], "32 MiB", 1, "less")


def bench_standby(b: Any, record: Report, missing: Report) -> None:
    asyncio.run(measure(b, record, missing))
