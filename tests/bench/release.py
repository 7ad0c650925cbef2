"""This build against a build of the first release (rows of bench.py). The same load tools drive both."""
import copy
import os
import resource
import shutil
import subprocess
import sys
import time

import messages
import streams
from peer_programs import PEERS, why_missing

RELEASE = "release 092279c"
IDLE = 10_000
ROWS = 2_000_000
PYTHON_ROWS = 200_000

# Times itself from the greeting and prints no row, both of which favour it.
PYTHON_CLIENT = """
import asyncio, sys, time, streamcast
async def main(url, rows):
    async with streamcast.connect(url, offset=1) as subscription:
        began, seen = time.perf_counter(), 0
        async for _ in subscription:
            seen += 1
            if seen == rows:
                print(rows / (time.perf_counter() - began), flush=True)
                return
asyncio.run(main(sys.argv[1], int(sys.argv[2])))
"""


def sub_rate(b, url):
    began = time.perf_counter()
    subprocess.run([b.prog("sc-sub"), "-q", "--offset", "1", "--count", str(ROWS), url], stdout=subprocess.DEVNULL,
                   check=True, timeout=120)
    return ROWS / (time.perf_counter() - began)


def python_rate(b, url):
    python = os.path.join(streams.INTEROP, "venv", "bin", "python")
    child = b.spawn([python, "-c", PYTHON_CLIENT, url, str(PYTHON_ROWS)], stdout=subprocess.PIPE)
    rate = float(child.stdout.readline())
    b.stop(child)
    return rate


def serve_rows(b):
    """A server with a log of 100-byte rows, and the stream's URL."""
    log, row = b.path("rows"), b'{"n":%d,"pad":"' + b"x" * 68 + b'"}\n'
    subprocess.run([b.prog("sc-log"), "-q", "create", log], check=True)
    subprocess.run([b.prog("sc-log"), "append", "--quiet", log], check=True,
                   input=b"".join(row % n for n in range(ROWS, 2 * ROWS)))
    server, port = b.serve("--wire", "5", log)
    return server, f"ws://127.0.0.1:{port}/rows"


def beside_idle(b):
    """The latency of an in-memory row to one subscriber while IDLE others wait on another stream, and their memory."""
    scratch = b.path("idle")
    os.mkdir(scratch)
    log, connected, go = (os.path.join(scratch, name) for name in ("quiet", "connected", "go"))
    subprocess.run([b.prog("sc-log"), "-q", "create", log], check=True)
    script = 'until [ -e "$1" ]; do sleep 0.02; done; exec "$0" --secs 5 --rate 1000 --format pair --first 1'
    feeder = b.spawn(["sh", "-c", script, b.tool("pubbench"), go], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    server, port = b.serve("--max-clients", "0", *b.pairs, log, "feed=-", stdin=feeder.stdout, stderr=subprocess.DEVNULL)
    feeder.stdout.close()
    before = streams.anonymous_kb(server.pid)
    idle = b.spawn([b.tool("fanbench"), "--port", str(port), "--path", "/quiet", "--conns", str(IDLE), "--greeting",
                    "--quiet", "--ready-file", connected], stdout=subprocess.DEVNULL)
    while not os.path.exists(connected):
        if idle.poll() is not None:
            sys.exit("bench: the idle subscribers could not connect")
        time.sleep(0.05)
    kb = (streams.anonymous_kb(server.pid) - before) / IDLE
    got = b.fan(port, "/feed", "--secs", "3", "--warmup", "0.5", "--latency", "--greeting", "--ready-file", go)
    if len(os.listdir(f"/proc/{server.pid}/fd")) < IDLE:
        sys.exit("bench: the idle subscribers did not stay connected")
    for child in (idle, feeder, server):
        b.stop(child)
    shutil.rmtree(scratch)
    return {"kb": kb, **got["lat_us"]}


class Comparison:
    def __init__(self, b, record, missing):
        self.new, self.old = b, copy.copy(b)
        self.old.bin = os.path.join(PEERS, "release", "build", "bin")
        self.old.pairs = []  # its sc-serve unwraps pairs without being asked
        self.record, self.missing = record, missing

    def measure(self, once, *args):
        """Both builds' results of once(build, *args). They alternate in going first."""
        got = {self.new: [], self.old: []}
        for turn in range(self.new.rounds):
            for build in (self.new, self.old) if turn % 2 else (self.old, self.new):
                got[build].append(once(build, *args))
        return got[self.new], got[self.old]

    def row(self, what, unit, results, reach, key=None, better="more"):
        self.record(what, unit, *([one[key] if key else one for one in side] for side in results), RELEASE, reach, better)

    def fanout(self, fan_once):
        for conns in (1, 50, 1000):
            for side, name in (("durable", "durable"), ("serve", "in-memory")):
                self.row(f"{name} fan-out to {conns}, deliveries/s", "1/s", self.measure(fan_once, side, conns), 0.9)

    def streams(self):
        got = self.measure(streams.measure, "ours")
        self.row("sc-streams, durable appends/s, one stream", "1/s", got, 0.9, "one")
        self.row("sc-streams, durable appends/s, 100 streams", "1/s", got, 0.9, "many")
        self.row("sc-streams, durable appends of 1 MB, MB/s", "MB/s", got, 0.9, "large")
        self.row("sc-streams, catch-up reads, MB/s", "MB/s", got, 0.9, "read")

    def broker(self):
        for mode, what, reach in (("one", "round trips/s", 0.8), ("request", "requests/s", 0.8),
                                  ("fan", "deliveries/s to 50", None)):
            self.row("in-memory broker, " + what, "1/s", self.measure(messages.measure, "ours", mode), reach, "per_s")

    def sub(self):
        what, python = "sc-sub, replay of 100-byte rows, rows/s", "streamcast's Python client"
        server, url = serve_rows(self.new)
        got = self.measure(sub_rate, url)
        self.row(what, "rows/s", got, 0.25)
        if why := why_missing("python"):
            self.missing(what, python, why)
        else:
            self.record(what, "rows/s", got[0], [python_rate(self.new, url) for _ in got[0]], python, 1)
        self.new.stop(server)

    def idle(self):
        _, limit = resource.getrlimit(resource.RLIMIT_NOFILE)
        if limit < IDLE + 1000:
            self.missing("10,000 idle connections", RELEASE, f"ulimit -Hn is {limit}")
            return
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
        got = self.measure(beside_idle)
        self.row("in-memory row beside 10,000 idle, p50 us", "us", got, 1.1, "p50", "less")
        self.row("in-memory row beside 10,000 idle, p99 us", "us", got, None, "p99", "less")
        self.row("RssAnon per idle subscriber, KiB", "KiB", got, None, "kb", "less")
        self.record("RssAnon per idle subscriber, KiB", "KiB", [one["kb"] for one in got[0]], [4], "4 KiB", 1, "less")


def release_benches(record, missing, fan_once):
    """The groups of this file, by their names for --only."""

    def group(method, *args):
        def run(b):
            if why := why_missing("release"):
                missing(method.__name__, RELEASE, why)
            else:
                method(Comparison(b, record, missing), *args)

        return "release_" + method.__name__, run

    return dict([group(Comparison.fanout, fan_once), group(Comparison.streams), group(Comparison.broker),
                 group(Comparison.sub), group(Comparison.idle)])
