"""Run `sc-capture --options-file examples/feeds/NAME.options | sc-log append` against the mocks.

    scenarios.py SCENARIO [NAME]...

Without names, the scenario runs on every feed that it applies to. Files are written to the working directory.
"""

import asyncio
import contextlib
import os
import re
import shlex
import signal
import socket
import sys
import tempfile
from asyncio.subprocess import DEVNULL, PIPE
from pathlib import Path

import books
import resumable
import vendors
from mock import SECRET, Violation, require, serve_http, text
from websockets.exceptions import ConnectionClosed

FEEDS = Path(__file__).resolve().parents[3] / "examples/feeds"
MOCKS = vars(vendors) | vars(resumable) | vars(books)
TIMERS = {"--heartbeat-every": "50ms", "--ping": "50ms", "--idle": "1h"}
ORIGIN = re.compile(r"\w+://[\w.:-]+")


def mock_class(name):
    return MOCKS.get(name.title().replace("-", ""))


# The others run against real programs, as the table in the README lists; for "mock", see tests/package.
RECIPES = sorted(path.stem for path in FEEDS.glob("*.options") if path.stem != "mock" and mock_class(path.stem))


def read_options(path):
    """Returns [option] or [option, value] for each option."""
    options = []
    for word in shlex.split(path.read_text(), comments=True):
        if word.startswith("--"):
            options.append([])
        options[-1].append(word)
    return options


async def sc_log(*args):
    process = await asyncio.create_subprocess_exec("sc-log", *args, stdout=PIPE)
    output, _ = await process.communicate()
    assert process.returncode == 0, args
    return output.decode()


class Pipeline:
    def __init__(self, name, mock, without):
        self.mock = mock
        self.directory = Path(tempfile.mkdtemp(prefix=name, dir="."))
        self.log = self.directory / "log"
        self.stderr = self.directory / "stderr"
        self.file = FEEDS / f"{mock.recipe or name}.options"
        self.options = read_options(self.file)
        self.resume = mock.resumable and without != "--resume-from"
        self.processes = []
        if without:
            self.options = [words for words in self.options if not words[0].startswith(without)]
            self.file = self.directory / "options"
            self.file.write_text("\n".join(map(shlex.join, self.options)))

    def overrides(self):
        """Replace the address and the timers. A file with an address that cannot be replaced is not run."""
        words = ["--retry-wait", "20ms", "--pong-timeout", "1h", "--connect-timeout", "1h", "--upgrade-timeout", "1h"]
        for option, value in (words for words in self.options if len(words) == 2):
            if option == "--url":
                assert self.mock.address in (None, ORIGIN.match(value)[0]), f"{value} is retired"
                words.append(self.mock.origin + value[ORIGIN.match(value).end() :])
                continue
            for variable in self.mock.env:
                value = re.sub(rf"\$\{{{variable}:-[^}}]*\}}", "", value)
            assert not ORIGIN.search(value), f"{option} contains a fixed address"
            if option in self.mock.limits_s:
                assert int(value.removesuffix("s")) <= self.mock.limits_s[option], f"{option} {value} is too long"
            if option in TIMERS:
                words += [option, TIMERS[option]]
        return words + (["--resume-from", self.log] if self.resume else [])

    async def start(self, *extra):
        command = ["sc-capture", "-vv", "--options-file", self.file, *self.overrides(), *extra]
        spawn = asyncio.create_subprocess_exec
        read, write = os.pipe()
        with self.stderr.open("a") as stderr:
            self.append = await spawn("sc-log", "append", "--bare", self.log, stdin=read, stdout=PIPE, stderr=stderr, limit=2**24)
            self.capture = await spawn(*command, stdin=DEVNULL, stdout=write, stderr=stderr, env=os.environ | self.mock.env)
        self.processes = [self.capture, self.append]
        os.close(read)
        os.close(write)

    async def kill(self):
        for process in self.processes:
            if process.returncode is None:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(process.pid, signal.SIGKILL)
        while self.processes:
            await self.processes.pop().communicate()

    async def stored(self, count):
        """Wait until sc-log has acknowledged this many rows. Each must be the right one for its offset."""
        offset = 0
        while offset < count:
            line = (await self.mock.wait("rows", self.append.stdout.readline())).decode()
            require(line, "rows", "the pipeline ended")
            offset = int(line[1 : line.index(",")])
            wanted = f"[{offset},{text(self.mock.rows[offset - 1])}]\n"
            require(line == wanted, "rows", f"stored {line[:300]}, expected {wanted[:300]}")

    async def exchange(self):
        """Accept a connection and release three batches of rows, each in return for a heartbeat."""
        await self.mock.accept()
        for _ in range(3):
            await self.mock.heartbeat()
            self.mock.produce(5)
            await self.mock.flush()
        await self.stored(len(self.mock.rows))

    async def reported(self, cause):
        async def poll():
            while not re.search(f"warning: .*{re.escape(cause)}", self.stderr.read_text()):
                await asyncio.sleep(0.02)

        await self.mock.wait(f"report of {cause}", poll())

    async def finish(self, expected="trying again"):
        self.capture.terminate()
        await self.mock.wait("exit", self.append.communicate())
        assert await self.mock.wait("exit", self.capture.wait()) in (143, -signal.SIGTERM)
        assert self.append.returncode == 0
        rows = (await sc_log("read", "--payload", self.log)).splitlines()
        require(rows == list(map(text, self.mock.rows)), "rows", "the log differs from the feed")
        assert self.mock.connections.empty(), "an unforced reconnect"
        assert not re.search(f"sc-capture: .*warning: (?!.*({expected}))", self.stderr.read_text()), "an unexpected warning"


@contextlib.asynccontextmanager
async def running(name, *extra, without=None):
    mock = mock_class(name)()
    pipeline = Pipeline(name, mock, without)
    async with contextlib.AsyncExitStack() as stack:
        await mock.listen(stack)
        await sc_log("create", "--quiet", pipeline.log)
        stack.push_async_callback(pipeline.kill)
        await pipeline.start(*extra)
        try:
            yield mock, pipeline
            assert SECRET not in pipeline.stderr.read_text(), "a secret on stderr"
        except Exception as error:
            error.add_note(f"{name}: {pipeline.stderr.read_text()[-1500:]}")
            raise


async def disconnects(name, without=None, doomed_step=None):
    async with running(name, without=without) as (mock, pipeline):
        mock.doomed_step = doomed_step
        for disconnect in mock.dismiss, mock.cut, mock.close:
            await pipeline.exchange()
            await disconnect()
            if mock.resumable:
                mock.produce(7)
        await pipeline.exchange()
        await pipeline.finish()


async def kills(name, without=None):
    async with running(name, without=without) as (mock, pipeline):
        for moment in "unread", "in flight", "stored":
            await pipeline.exchange()
            if moment == "unread":
                os.kill(pipeline.append.pid, signal.SIGSTOP)
            mock.produce(100)
            await mock.flush()
            if moment == "unread":
                await mock.heartbeat()
            elif moment == "stored":
                await pipeline.stored(len(mock.rows))
            await pipeline.kill()
            mock.produce(7)
            await pipeline.start()
        await pipeline.exchange()
        await pipeline.finish()


async def direct(name):
    """As in the README: --log instead of the pipe."""
    mock = mock_class(name)()
    pipeline = Pipeline(name, mock, "--resume-from")

    async def stored():
        while len(rows := (await sc_log("read", "--payload", pipeline.log)).splitlines()) < len(mock.rows):
            await asyncio.sleep(0.05)
        require(rows == list(map(text, mock.rows)), "rows", "the log differs from the feed")

    async with contextlib.AsyncExitStack() as stack:
        await mock.listen(stack)
        stack.push_async_callback(pipeline.kill)
        command = ["sc-capture", "-q", "--options-file", pipeline.file, *pipeline.overrides(), "--log", pipeline.log]
        for _ in range(3):
            pipeline.processes = [await asyncio.create_subprocess_exec(*command, stdin=DEVNULL, env=os.environ | mock.env)]
            await mock.accept()
            mock.produce(5)
            await mock.flush()
            await mock.wait("rows", stored())
            await pipeline.kill()
            mock.produce(7)


async def must_fail(scenario, step, case):
    try:
        await scenario
    except Violation as violation:
        if violation.args[0] != step:
            raise
    else:
        raise AssertionError(f"{case} passed")


async def omissions(name):
    for option, step in mock_class(name).needs.items():
        await must_fail(disconnects(name, option, step), step, f"{name} without {option}")
    if mock_class(name).resumable:
        await must_fail(kills(name, "--resume-from"), "request" if name == "discord" else "rows", f"{name} without a cursor")


async def rejection(name):
    for cause, message in mock_class(name).lasting.items():
        async with running(name) as (mock, pipeline):
            await mock.reject(message)
            assert await mock.wait("exit", pipeline.capture.wait()) == 76
            assert cause in pipeline.stderr.read_text(), "the reason is not reported"
            assert mock.connections.empty(), "a retry"
            await mock.wait("exit", pipeline.append.wait())
            rows = (await sc_log("read", "--payload", pipeline.log)).splitlines()
            require(rows == list(map(text, mock.rows)), "rows", f"an error was stored: {rows}")


async def interruptions(name):
    async with running(name) as (mock, pipeline):
        for cause, message in mock.temporary.items():
            await mock.interrupt(message)
            await pipeline.reported(cause)
        await pipeline.exchange()
        await pipeline.finish()


async def gaps(name):
    async with running(name) as (mock, pipeline):
        await pipeline.exchange()
        assert "warning" not in pipeline.stderr.read_text(), "a false gap"
        mock.omitted = 2
        mock.produce(5)
        await mock.flush()
        await pipeline.stored(len(mock.rows))
        await pipeline.reported("gap")


async def silence(name):
    async def chatter(mock, ws):
        with contextlib.suppress(ConnectionClosed):
            while mock.noise:
                await ws.send(mock.encode(mock.noise))
                await asyncio.sleep(0.02)
        await ws.wait_closed()

    async with running(name, "--idle", "300ms") as (mock, pipeline):
        assert any(words[0] == "--idle" for words in pipeline.options)
        for _ in range(2):
            ws = await mock.wait("connect", mock.connections.get())
            await mock.wait("reconnect", chatter(mock, ws))


async def sessions(name):
    async with running(name) as (mock, pipeline):
        await pipeline.exchange()
        await pipeline.finish()
        await mock.expect_session_kept()
        mock.produce(7)
        await pipeline.start()
        for _ in range(2):
            await pipeline.exchange()
            await mock.invalidate()
        # With this interval, only a request causes a heartbeat.
        mock.interval_ms = 3_600_000
        await mock.accept()
        await pipeline.stored(len(mock.rows))
        mock.ws.heartbeat.clear()
        await mock.send({"op": 1})
        await mock.wait("heartbeat", mock.ws.heartbeat.wait())
        assert mock.ws.last_heartbeat == {"op": 1, "d": 1}
        await pipeline.finish()


async def dead_sessions(name):
    async with running(name) as (mock, pipeline):
        for code in 4007, 4009:
            await pipeline.exchange()
            mock.session = None
            await mock.ws.close(code)
        with socket.socket() as refusing:
            refusing.bind(("127.0.0.1", 0))
            mock.gateway = f"ws://127.0.0.1:{refusing.getsockname()[1]}"
            await pipeline.exchange()
            mock.session = mock.gateway = None
            await mock.cut()
            await pipeline.exchange()
        await pipeline.reported("cursor")
        await pipeline.finish("trying again|cursor")


async def main(scenario, *names):
    every = [*RECIPES, "jetstream-legacy"]
    run, default = {
        "disconnects": (disconnects, every),
        "kills": (kills, [name for name in every if mock_class(name).resumable]),
        "direct": (direct, [name for name in every if mock_class(name).resumable]),
        "omissions": (omissions, every),
        "rejection": (rejection, [name for name in every if mock_class(name).lasting]),
        "interruptions": (interruptions, [name for name in every if mock_class(name).temporary]),
        "gaps": (gaps, [name for name in every if mock_class(name).sequenced]),
        "dead-sessions": (dead_sessions, ["discord"]),
        "silence": (silence, ["aisstream", "certstream", "kraken"]),
        "sessions": (sessions, ["discord"]),
    }[scenario]
    await run_each(scenario, run, names or default)


async def run_each(scenario, run, names):
    assert names
    strays = []
    slots = asyncio.Semaphore(4)

    async def limited(name):
        async with slots:
            await run(name)

    def refuse(line, headers, writer):
        strays.append(line)
        writer.close()

    async with contextlib.AsyncExitStack() as stack:
        # Should an override fail, sc-capture and curl reach this proxy instead of the vendor.
        proxy = await serve_http(stack, refuse)
        for variable in [variable for variable in os.environ if variable.lower().endswith("_proxy")]:
            del os.environ[variable]
        os.environ.update(http_proxy=proxy, https_proxy=proxy, all_proxy=proxy, no_proxy="127.0.0.1")
        results = await asyncio.gather(*map(limited, names), return_exceptions=True)
    assert not strays, strays
    if failures := [result for result in results if result]:
        raise ExceptionGroup(scenario, failures)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
