"""outage_chain.py: outages reach a script through two mirrors, although every hop is killed.

Each seed of SC_CHAIN_SEEDS captures a numbered feed through cuts, kills and sequence gaps. Around each of those, it kills
and restarts some of the servers, mirrors and the script. The feed's own record shows what is missing.
"""

import asyncio
import contextlib
import json
import os
import random
import signal
import subprocess
import sys

import lab
from broadcast import Peer, join_late
from feed_lab import Run, attempt, microseconds, scenario, selected, summarize

PARALLEL_SEEDS = 2
LATE_MESSAGES = 12
SCRIPT = r"""if [ -n "$SC_OUTAGE" ]; then printf '{"sc_outage":%s}\n' "$SC_OUTAGE"; else cat; fi >>got"""


def subscribe(log: str) -> str:
    return f"sc-sub ws+unix:{log}.socket:/{log} --retry=-1 --retry-wait=200ms --cursor {log}.cursor --outages"


def mirror(log: str, copy: str) -> str:
    return f'{subscribe(log)} --after "$(sc-log source {copy} feed)" | sc-log append --source feed --mirror --quiet {copy}'


HOPS = [*(f"sc-serve --listen unix:{log}.socket {log}" for log in ("t", "m1", "m2")), mirror("t", "m1"), mirror("m1", "m2"),
        f'{subscribe("m2")} --start 1 --exec-rows 20 --exec "$SCRIPT"']


class Hop:
    def __init__(self, run: Run, command: str) -> None:
        self.run, self.command = run, command
        self.start()

    def start(self) -> None:
        with (self.run.directory / "err").open("ab") as err:
            self.process = subprocess.Popen(["sh", "-c", self.command], cwd=self.run.directory, start_new_session=True,
                                            env=lab.environment({"SCRIPT": SCRIPT}), stdin=subprocess.DEVNULL,
                                            stdout=subprocess.PIPE, stderr=err)

    def check_running(self) -> None:
        assert self.process.poll() is None, f"{self.command} ended with {self.process.returncode}"

    def kill(self) -> None:
        """Its output closes when all its processes have ended."""
        if not self.process.stdout.closed:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
            self.process.communicate()


def deliver(peer: Peer, message: bytes) -> None:
    """After a reconnect, the quotes begin late, so the capture revises an outage that the mirrors may have passed."""
    if peer.number == 1 or b"trades" in message or len(peer.texts) >= LATE_MESSAGES:
        peer.send(message)


async def settle(run: Run) -> None:
    """Waits for that revision: a restarted capture does not know of the quotes before, and could not record their loss."""
    await run.until(lambda: run.feed.peers and len(run.feed.peers[0].texts) > LATE_MESSAGES + 4)
    (peer,) = run.feed.peers
    withheld_us = max((us for us, message in run.feed.sent if b"quotes" in message and message not in peer.texts), default=0)
    await run.until(lambda: any(o["kind"] != "gap" and microseconds(o["ended"]) >= withheld_us
                                for o in parse(run.text("t/outages.jsonl"))))
    await run.drain()  # outages have times of receipt, which are compared with times of sending


async def cut(run: Run) -> None:
    for peer in run.feed.peers[:]:
        peer.cut()


async def kill(run: Run) -> None:
    run.process.kill()
    run.process.wait()
    await cut(run)
    start_capture(run)


async def skip(run: Run) -> None:
    (peer,) = run.feed.peers
    peer.omits = b"trades"
    await run.play(0.1)
    peer.omits = None


def start_capture(run: Run) -> None:
    run.start("--no-standby", '--sequence=select(.channel == "trades").n')


async def disturb(run: Run, hops: list[Hop], rng: random.Random) -> None:
    async def restart(hop: Hop, after_s: float, down_s: float) -> None:
        await asyncio.sleep(after_s)
        hop.check_running()
        hop.kill()
        await asyncio.sleep(down_s)
        hop.start()

    for _ in range(2):
        victims = rng.sample(hops, len(hops))
        for i, fault in enumerate(rng.sample([cut, kill, skip], 3)):
            await settle(run)
            await fault(run)
            async with asyncio.TaskGroup() as group:
                for hop in victims[i::3]:
                    group.create_task(restart(hop, rng.uniform(0, 1.5), rng.uniform(0.1, 1)))


def parse(text: str) -> list:
    return [json.loads(line) for line in text.split("\n")[:-1]]


def outages_in(lines: list) -> list[dict]:
    return [line["sc_outage"] for line in lines if isinstance(line, dict)]


def unmarked(line: dict | list) -> dict | list:
    """A reader that was restarted may omit `continued`."""
    if isinstance(line, list):
        return line
    return {name: value for name, value in line["sc_outage"].items() if name != "continued"}


def periods(outages: list[dict]) -> dict[tuple, int]:
    """The latest end of each outage."""
    return dict(sorted(((o["next_offset"], o["kind"], microseconds(o["began"])), microseconds(o["ended"])) for o in outages))


def check_script(run: Run, source: list) -> None:
    """When a row arrives, the script knows every outage before it. In the end, they cover all that it missed."""
    rows, known = [], []
    expected = periods(outages_in(source))
    for line in parse(run.text("got")):
        for outage in outages_in([line]):
            is_new = outage["kind"] != "gap" and all(o["began"] != outage["began"] for o in known if o["kind"] != "gap")
            assert not (is_new and "continued" in outage), outage
            known.append(outage)
        if isinstance(line, dict) or line in rows:
            continue
        rows.append(line)
        here = {key for key in periods(known) if key[0] == line[0]}
        assert here == {key for key in expected if key[0] == line[0]}, f"{line} follows only {here}"
    assert rows == [line for line in source if isinstance(line, list)]
    assert periods(known) == expected, (known, expected)
    received = [message for _, message in rows]
    missed = [(sent_us, message) for sent_us, message in run.feed.sent if json.loads(message) not in received]
    assert missed
    for sent_us, message in missed:
        assert any(began_us <= sent_us <= ended_us for (*_, began_us), ended_us in expected.items()), (sent_us, message, known)


def seeds() -> range:
    first, _, last = os.environ.get("SC_CHAIN_SEEDS", "1-2").partition("-")
    return range(int(first), int(last or first) + 1)


@scenario(*seeds())
async def seed(run: Run, number: int) -> None:
    def has_arrived() -> bool:
        for hop in hops:
            hop.check_running()
        got = [*map(unmarked, parse(run.text("got")))]
        return all(unmarked(line) in got for line in source)

    run.feed.admit, run.feed.deliver = join_late, deliver
    for log in ("t", "m1", "m2"):
        lab.good("sc-log", "create", run.directory / log)
    hops = [Hop(run, command) for command in HOPS]
    try:
        start_capture(run)
        await run.until(lambda: run.text("got"))
        await disturb(run, hops, random.Random(number))
        await settle(run)
        await run.stop()
        source = parse((await run.sc_log("read", "--outages")).decode())
        await asyncio.to_thread(lab.until, has_arrived, "the script has every line of the source")
    finally:
        for hop in hops:
            hop.kill()
    assert {outage["kind"] for outage in outages_in(source)} == {"start", "disconnect", "gap"}
    assert "revised_offset" in run.text("t/outages.jsonl")
    check_script(run, source)
    assert parse(lab.good("sc-log", "read", "--outages", run.directory / "m2").out.decode()) == source
    table = parse(lab.good("sc-sql", run.directory / "m2", "--json", "FROM log_outages").out.decode())
    assert periods(table) == periods(outages_in(source)), table


async def main() -> int:
    slots = asyncio.Semaphore(PARALLEL_SEEDS)

    async def in_turn(name: str) -> str:
        async with slots:
            return await attempt(name, 0)

    return summarize(await asyncio.gather(*map(in_turn, selected())))


sys.exit(asyncio.run(main()))
