"""The replay rate of sc-sub, and the memory of idle subscribers (rows of bench.py)."""
import os
import resource
import shutil
import subprocess
import sys
import time

import streams
from durable_peers import sub_command, wall_seconds
from peer_programs import why_missing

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


def python_rate(b, url):
    python = os.path.join(streams.INTEROP, "venv", "bin", "python")
    child = b.spawn([python, "-c", PYTHON_CLIENT, url, str(PYTHON_ROWS)], stdout=subprocess.PIPE)
    rate = float(child.stdout.readline())
    b.stop(child)
    return rate


def serve_rows(b, name, rows):
    """A server with a log of the given lines, and the stream's URL."""
    log = b.path(name)
    subprocess.run([b.prog("sc-log"), "-q", "create", log], check=True)
    subprocess.run([b.prog("sc-log"), "append", "--quiet", log], check=True, input=rows)
    server, port = b.serve("--wire", "5", log)
    return server, f"ws://127.0.0.1:{port}/{name}"


def idle_kb(b):
    """The server's anonymous memory for each of IDLE subscribers that wait on an empty log."""
    scratch = b.path("idle")
    os.mkdir(scratch)
    log, connected = (os.path.join(scratch, name) for name in ("quiet", "connected"))
    subprocess.run([b.prog("sc-log"), "-q", "create", log], check=True)
    server, port = b.serve("--max-clients", "0", log, stderr=subprocess.DEVNULL)
    before = streams.anonymous_kb(server.pid)
    idle = b.spawn([b.tool("fanbench"), "--port", str(port), "--path", "/quiet", "--conns", str(IDLE), "--greeting",
                    "--quiet", "--ready-file", connected], stdout=subprocess.DEVNULL)
    while not os.path.exists(connected):
        if idle.poll() is not None:
            sys.exit("bench: the idle subscribers could not connect")
        time.sleep(0.05)
    kb = (streams.anonymous_kb(server.pid) - before) / IDLE
    if len(os.listdir(f"/proc/{server.pid}/fd")) < IDLE:
        sys.exit("bench: the idle subscribers did not stay connected")
    for child in (idle, server):
        b.stop(child)
    shutil.rmtree(scratch)
    return kb


def bench_sub(b, record, missing):
    what, python = "sc-sub, replay of 100-byte rows, rows/s", "streamcast's Python client"
    if why := why_missing("python"):
        missing(what, python, why)
        return
    row = b'{"n":%d,"pad":"' + b"x" * 68 + b'"}\n'
    server, url = serve_rows(b, "rows", b"".join(row % n for n in range(ROWS, 2 * ROWS)))
    ours, theirs = [], []
    for _ in range(b.rounds):
        ours.append(ROWS / wall_seconds(sub_command(b, url, ROWS)))
        theirs.append(python_rate(b, url))
    b.stop(server)
    record(what, "rows/s", ours, theirs, python, 1)


def bench_idle(b, record, missing):
    _, limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    what = "RssAnon per idle subscriber, KiB"
    if limit < IDLE + 1000:
        missing(what, "4 KiB", f"ulimit -Hn is {limit}")
        return
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    record(what, "KiB", [idle_kb(b) for _ in range(b.rounds)], [4], "4 KiB", 1, "less")
