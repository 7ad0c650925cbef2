"""Record with each file of examples/feeds and examples/books through the events of an ordinary week.

    week.py SCENARIO [NAME]...

The name of examples/books/okx.options is books-okx.
"""

import asyncio
import contextlib
import os
import sys
from asyncio.subprocess import DEVNULL

from mock import Violation, text
from scenarios import FEEDS, RECIPES, Pipeline, mock_class, run_each, sc_log
from websockets.exceptions import ConnectionClosed

BOOKS = sorted(f"books-{path.stem}" for path in FEEDS.parent.glob("books/*.options"))
POLL_S = 0.05
LASTING_STATUS = 78


class Recorder(Pipeline):
    """A capture with --log, as the service runs it."""

    async def start(self, *extra):
        command = ["sc-capture", "--options-file", self.file, *self.overrides(), "--log", self.log, *extra]
        env = os.environ | self.mock.env | {"SC_LASTING_ERRORS": str(FEEDS.parent / "systemd/lasting-errors")}
        with self.stderr.open("a") as stderr:
            self.capture = await asyncio.create_subprocess_exec(*command, stdin=DEVNULL, stderr=stderr, env=env)
        self.processes = [self.capture]

    async def stored(self, count):
        """The book recipes also store acknowledgements, which are ignored here."""
        wanted = list(map(text, self.mock.rows[:count]))

        async def poll():
            while [row for row in (await sc_log("read", "--payload", self.log)).splitlines() if row in wanted] != wanted:
                await asyncio.sleep(POLL_S)

        await self.mock.wait("rows", poll())

    def has_outage(self):
        outages = self.log / "outages.jsonl"
        return outages.exists() and '"disconnect"' in outages.read_text()


@contextlib.asynccontextmanager
async def recording(name, *extra):
    mock = mock_class(name)()
    recorder = Recorder(name, mock, "--resume-from")
    async with contextlib.AsyncExitStack() as stack:
        await mock.listen(stack)
        stack.push_async_callback(recorder.kill)
        await recorder.start(*extra)
        try:
            yield mock, recorder
        except Exception as error:
            error.add_note(f"{name}: {recorder.stderr.read_text()[-1500:]}")
            raise


async def until(condition):
    while not condition():
        await asyncio.sleep(POLL_S)


async def freeze(mock):
    """Serve one connection: some rows, and then only heartbeats."""
    try:
        await mock.accept()
        mock.produce(2)
        await mock.flush()
        while True:
            await mock.heartbeat()
            await asyncio.sleep(POLL_S)
    except ConnectionClosed:
        pass
    except Violation:
        mock.forget_session()  # the client may have left before it learned of it


async def freeze_each(mock, recorder):
    """On a slow machine, --idle can end a connection at any step, so the next one cancels it."""
    while not recorder.has_outage():
        await until(lambda: not mock.connections.empty())
        async with asyncio.TaskGroup() as group:
            serving = group.create_task(freeze(mock))
            await asyncio.sleep(POLL_S)
            await until(lambda: recorder.has_outage() or not mock.connections.empty())
            while serving.cancel():  # before Python 3.12, wait_for can swallow a cancellation
                await asyncio.sleep(0)


async def stall(name):
    """A feed that may be quiet needs the option that its comment advises."""
    advised = ["--idle-rows"] if mock_class(name).quiet else []
    async with recording(name, "--idle", "500ms", *advised) as (mock, recorder):
        options = {words[0] for words in recorder.options}
        assert "--idle-rows" not in options if mock.quiet else "--idle" in options
        await mock.wait("outage", freeze_each(mock, recorder))


async def restart(name):
    """A symbol is delisted during the restart, if the feed can refuse one."""
    async with recording(name) as (mock, recorder):
        await recorder.exchange()
        await mock.dismiss()
        mock.refuses_some = True
        await recorder.exchange()
        await mock.wait("outage", until(recorder.has_outage))
        for cause in mock.refusals:
            await recorder.reported(cause)
        assert mock.connections.empty(), "an unforced reconnect"
        assert "failed on a message" not in recorder.stderr.read_text()


async def refusal(name):
    """The end of a connection decides whether it had a subscription."""
    async with recording(name) as (mock, recorder):
        mock.refuses_some = True
        for mock.refuses_all in False, True:
            await mock.accept()
            await mock.close()
        assert await mock.wait("exit", recorder.capture.wait()) == LASTING_STATUS
        assert mock.connections.empty(), "a retry"


async def main(scenario, *names):
    every = RECIPES + BOOKS
    run, default = {
        "stall": (stall, every),
        "restart": (restart, every),
        "refusal": (refusal, [name for name in every if mock_class(name).refusals]),
    }[scenario]
    await run_each(scenario, run, names or default)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
