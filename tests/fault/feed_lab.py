"""Runs captures of broadcast.py's feed, all at once because they mostly wait, and compares them with its record."""

import asyncio
import json
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from collections import Counter, defaultdict
from collections.abc import Callable
from datetime import datetime
from pathlib import Path

import lab
from broadcast import Feed, Peer

LIMIT_S = 2 * lab.LIMIT_S
NEVER = "9999-01-01T00:00:00Z"
SCENARIOS: dict[str, tuple] = {}


def scenario(*variants: object) -> Callable:
    def add(function: Callable) -> None:
        for arguments in [(variant,) for variant in variants] or [()]:
            words = [getattr(part, "__name__", str(part)) for part in (function, *arguments)]
            SCENARIOS[" ".join(words)] = (function, arguments)

    return add


def microseconds(text: str) -> int:
    return round(datetime.fromisoformat(text).timestamp() * 1e6)


def channel_of(message: bytes) -> bytes:
    return message.partition(b",")[0]


class Run:
    def __init__(self, feed: Feed, directory: Path) -> None:
        self.feed, self.directory, self.log = feed, directory, directory / "t"
        self.process: subprocess.Popen | None = None
        self.source: list[str] = []  # the options that replace the feed's URL

    def start(self, *options: object, log: bool = True, **streams: object) -> None:
        source = [self.feed.url] if self.feed.protocol == "ws" else [self.feed.url.replace("ws:", "http:"), "--sse"]
        command = ["sc-capture", *(self.source or [*source, "--ping=none"]), "--retry-wait=500ms", *options]
        command += ["--log=t"] * log
        out, err, events = ((self.directory / name).open("ab") for name in ("out", "err", "events"))
        with out, err, events:
            self.process = subprocess.Popen(
                [*map(str, command), f"--events={events.fileno()}"],
                cwd=self.directory,
                env=lab.environment({"TERM": "xterm"}),
                pass_fds=[events.fileno()],
                **{"stdin": subprocess.DEVNULL, "stdout": out, "stderr": err, **streams},
            )

    def text(self, name: str) -> str:
        path = self.directory / name
        return path.read_text() if path.exists() else ""

    def events(self, name: str) -> list[dict]:
        return [json.loads(line) for line in self.text("events").split("\n")[:-1] if f'"event":"{name}"' in line]

    async def until(self, condition: Callable) -> None:
        deadline = time.monotonic() + LIMIT_S
        while True:
            has_ended, result = self.process.poll() is not None, condition()
            if await result if asyncio.iscoroutine(result) else result:
                return
            assert not has_ended, f"the capture ended with {self.process.returncode}"
            assert time.monotonic() < deadline, "timed out"
            await asyncio.sleep(0.2)

    async def event(self, name: str, count: int = 1) -> dict:
        await self.until(lambda: len(self.events(name)) >= count)
        return self.events(name)[count - 1]

    async def play(self, seconds: float) -> None:
        """Waits until the feed has sent that much more."""
        count = len(self.feed.sent) + seconds * self.feed.rate
        await self.until(lambda: len(self.feed.sent) >= count)

    async def switch(self, *faults: Callable[[Peer], None]) -> None:
        """Applies each fault to the active connection, once a standby is ready."""
        for fault in faults:
            count = len(self.events("standby_switch")) + 1
            await self.event("standby_ready", count)
            await self.play(0.5)
            fault(self.feed.peers[0])
            await self.event("standby_switch", count)

    async def sc_log(self, *words: str) -> bytes:
        return (await asyncio.to_thread(lab.good, "sc-log", *words, self.log)).out

    async def info(self) -> dict:
        return json.loads(await self.sc_log("info", "--json"))

    async def rows(self) -> list[bytes]:
        return lab.whole_lines(await self.sc_log("read", "--payload") if self.log.exists() else self.text("out").encode())

    async def drain(self) -> None:
        """Pauses the feed until its last message is recorded."""

        async def has_last() -> bool:
            return self.feed.sent[-1][1][1:] in b"".join(await self.rows())

        self.feed.is_paused = True
        await self.until(has_last)
        self.feed.is_paused = False

    async def ended(self, status: int = 0) -> None:
        await self.until(lambda: self.process.poll() is not None)
        assert self.process.returncode in {status, 128 - status}, f"status {self.process.returncode}"

    async def stop(self, signo: int = signal.SIGTERM) -> None:
        await self.until(lambda: self.feed.peers)
        await self.play(0.5)
        await self.drain()
        self.feed.is_paused = True
        self.process.send_signal(signo)
        await self.ended(128 + signo)

    async def check_rows(self, *own: bytes) -> None:
        """OWN are the rows that were not broadcast."""
        rows, sent = await self.rows(), [*own, *(message for _, message in self.feed.sent)]
        lost, extra = Counter(sent) - Counter(rows), Counter(rows) - Counter(sent)
        assert not lost + extra, f"{lost.total()} lost: {list(lost)[:3]}; {extra.total()} extra: {list(extra)[:3]}"
        assert sorted(rows, key=channel_of) == sorted(sent, key=channel_of), "a channel is out of order"

    async def check_no_outage(self) -> None:
        outages = [outage for outage in (await self.info())["outages"] if outage["kind"] not in {"start", "open"}]
        assert not outages, outages

    async def check_exact(self, *own: bytes) -> None:
        await self.check_rows(*own)
        if self.log.exists():
            await self.check_no_outage()

    async def stop_exact(self, *own: bytes, switches: int = 1) -> None:
        await self.stop()
        await self.check_exact(*own)
        assert len(self.events("standby_switch")) == switches

    async def check_covered(self, by_offset: bool = True) -> list[dict]:
        """Messages were missed, each during an outage that lies between its neighbours in its channel."""
        rows, outages = await self.rows(), (await self.info())["outages"]
        offsets = {row: offset for offset, row in enumerate(rows, 1)}
        assert any(message not in offsets for _, message in self.feed.sent), "nothing was missed"
        counts, channels = Counter(rows), defaultdict(list)
        for sent_us, message in self.feed.sent:
            if message in offsets:
                assert counts[message] == 1, f"{message} is repeated"
                channels[channel_of(message)].append((sent_us, offsets[message]))
        for sent_us, message in self.feed.sent:
            if message in offsets:
                continue
            channel = channels[channel_of(message)]
            before = max((offset for us, offset in channel if us < sent_us), default=0)
            after = min((offset for us, offset in channel if us > sent_us), default=len(rows) + 1)
            during = [o for o in outages if microseconds(o["began"]) <= sent_us <= microseconds(o.get("ended", NEVER))]
            assert during, f"{message} of {sent_us} is outside {outages}"
            assert not by_offset or any(before < o["next_offset"] <= after for o in during), (message, before, after, during)
        return [outage for outage in outages if outage["kind"] == "disconnect"]


async def attempt(name: str, delay_s: float) -> str:
    function, arguments = SCENARIOS[name]
    await asyncio.sleep(delay_s)
    with tempfile.TemporaryDirectory(prefix="sc-fault.") as directory:
        async with Feed() as feed:
            run = Run(feed, Path(directory))
            try:
                await function(run, *arguments)
                result, detail = "ok", ""
            except lab.Skip as reason:
                result, detail = "SKIP", f": {reason}"
            except (AssertionError, LookupError, OSError, ValueError, lab.Wrong):
                result, detail = "FAILED", f":\n{traceback.format_exc()}{run.text('err')[-2000:]}"
            finally:
                if run.process:
                    run.process.kill()
                    run.process.wait()
    print(f"{result} {name}{detail}", flush=True)
    return result


def selected() -> list[str]:
    return [name for name in SCENARIOS if any(word in name for word in sys.argv[1:] or [""])]


def summarize(results: list[str]) -> int:
    counts = Counter(results)
    print(f"{Path(sys.argv[0]).name}: {counts['ok']} passed, {counts['FAILED']} failed, {counts['SKIP']} skipped")
    return int(counts["FAILED"] > 0 or not results)


async def main() -> int:
    return summarize(await asyncio.gather(*(attempt(name, i / 10) for i, name in enumerate(selected()))))
