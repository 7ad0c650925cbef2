"""Kills the writer or the server after a reader with a cursor, and checks that the cursor passes only stored rows.

Usage: writer_kills.py KILLS append|sc-serve|sc-streams

The logs src and copy exist and are empty.
Each victim is killed KILLS times, while the readers and the writer's options take turns.
"""

import contextlib
import itertools
import json
import random
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

LIMIT_S = 60
QUIET = {"stderr": subprocess.DEVNULL}
stack = contextlib.ExitStack()


def spawn(*command, **options):
    child = stack.enter_context(subprocess.Popen(command, **options))
    stack.callback(child.kill)
    return child


def listen(*command):
    server = spawn(*command, "-q", "--listen", "127.0.0.1:0", "--ready-fd", "1", stdout=subprocess.PIPE)
    return server, json.loads(server.stdout.readline())["port"]


class Log:
    """The copy as a log, which sc-log append writes."""

    options = (["--pairs"], ["--source", "s", "--sparse"], ["--pairs", "--commit-interval", "50ms"])
    server = None
    seen = 0

    def writer(self, options):
        return ["sc-log", "append", *options, "copy"]

    def new_rows(self):
        lines = subprocess.check_output(["sc-log", "read", "copy", "--from", str(self.seen + 1)]).splitlines()
        self.seen += len(lines)
        return [json.loads(line)[1] for line in lines]


class Served(Log):
    options = (["--pairs"], ["--producer", "p"])

    def restart(self):
        self.server, self.port = listen("sc-serve", "--publish", "copy")

    def writer(self, options):
        return ["sc-pub", "--retry", "0", *options, f"ws://127.0.0.1:{self.port}/copy"]


class Stream:
    options = (["--pairs"], ["--producer", "p"])
    offset = "-1"

    def restart(self):
        self.server, port = listen("sc-streams", "store")
        self.url = f"http://127.0.0.1:{port}/v1/stream/copy"

    def writer(self, options):
        return ["sc-pub", "--retry", "0", "--create", "application/json", *options, self.url]

    def new_rows(self):
        rows = []
        while True:
            with urllib.request.urlopen(f"{self.url}?offset={self.offset}") as response:
                rows += json.load(response)
                self.offset = response.headers["Stream-Next-Offset"]
                if response.headers["Stream-Up-To-Date"]:
                    return rows


def append(first, count):
    lines = "".join(f'{{"n":{n},"pad":"{"x" * (n % 200)}"}}\n' for n in range(first, first + count))
    subprocess.run(["sc-log", "append", "-q", "src"], input=lines.encode(), check=True)


def pipeline(reader, writer, output):
    first = spawn(*reader, "--cursor", "c", stdout=subprocess.PIPE, **QUIET)
    second = spawn(*writer, stdin=first.stdout, stdout=output, **QUIET)
    first.stdout.close()
    return first, second


def run_and_kill(copy, reader, options, victim, rng):
    """The kill follows the first acknowledged row, while the backlog is being copied."""
    with open("printed", "wb") as output:
        first, second = pipeline(reader, copy.writer(options), output)
    deadline = time.monotonic() + LIMIT_S
    while second.poll() is None and not Path("printed").stat().st_size and time.monotonic() < deadline:
        time.sleep(0.0005)
    assert Path("printed").stat().st_size, f"{second.args} has stored nothing"
    time.sleep(rng.choice((0, 0.002, 0.01)) * rng.random())
    killed = second if victim == "writer" else copy.server
    killed.kill()
    killed.wait()
    with contextlib.suppress(subprocess.TimeoutExpired):  # an idle sc-pub waits for its server
        second.wait(0.2)
    second.kill()
    second.wait()
    first.wait(LIMIT_S)
    if victim == "server":
        copy.restart()


def main(kills, kind):
    copy = {"append": Log, "sc-serve": Served, "sc-streams": Stream}[kind]()
    victims = ["writer"] if kind == "append" else ["writer", "server"]
    if kind != "append":
        copy.restart()
    _, port = listen("sc-serve", "--max-replay", "10000000", "src")
    readers = itertools.cycle((
        ["sc-log", "read", "-f", "src"],
        ["sc-sub", f"ws://127.0.0.1:{port}/src", "--start", "earliest"],
        ["sc-catchup", "src"],
    ))
    rng, stored, total = random.Random(1), set(), 0
    for victim in victims * int(kills):
        count = max(1, len(stored) + 6000 - total)
        append(total + 1, count)
        total += count
        reader, options = next(readers), rng.choice(copy.options)
        run_and_kill(copy, reader, options, victim, rng)
        stored.update(row["n"] for row in copy.new_rows())
        missing = set(range(1, int(Path("c").read_text()) + 1)) - stored
        assert not missing, f"{reader} | {options}, killed {victim}: the cursor passed {len(missing)} rows from {min(missing)}"
    for child in pipeline(["sc-log", "read", "src"], copy.writer(["--pairs"]), subprocess.DEVNULL):
        assert child.wait(LIMIT_S) == 0
    stored.update(row["n"] for row in copy.new_rows())
    assert stored == set(range(1, total + 1))


with stack:
    main(*sys.argv[1:])
