"""The replay rate of sc-sub, the memory of idle subscribers, and a crowd that reconnects (rows of bench.py)."""
import json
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
SMALL_CROWD, LARGE_CROWD = 2_000, 9_000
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


def raise_file_limit():
    _, limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    return limit


def bench_idle(b, record, missing):
    what = "RssAnon per idle subscriber, KiB"
    if (limit := raise_file_limit()) < IDLE + 1000:
        missing(what, "4 KiB", f"ulimit -Hn is {limit}")
        return
    record(what, "KiB", [idle_kb(b) for _ in range(b.rounds)], [4], "4 KiB", 1, "less")


def reconnect_ms(b, count, tls_options):
    """The time until COUNT subscribers have joined a new server's live stream, divided by COUNT."""
    log = b.path("live")
    subprocess.run([b.prog("sc-log"), "-q", "create", log], check=True)
    feeder = b.spawn(["sh", "-c", '"$0" --rate 50 --secs 600 --format tick --json /dev/null | "$1" append --quiet "$2"',
                      b.tool("pubbench"), b.prog("sc-log"), log])
    server, port = b.serve("--ping", "none", *tls_options, log)  # crowdbench sends no Pong
    got = json.loads(subprocess.check_output([b.tool("crowdbench"), str(port), "/live", str(count)], timeout=500))
    if feeder.poll() is not None:
        sys.exit("bench: the stream did not stay live")
    for child in (feeder, server):
        b.stop(child)
    shutil.rmtree(log)
    print(f"({count:,} subscribers: {got['secs']:.1f} s, {got['attempts']:,} attempts, {got['timeouts']:,} timed out)")
    return got["secs"] * 1000 / count


def bench_reconnect(b, record, missing):
    """After a restart, all subscribers return at once. In a large crowd, each may take twice as long as in a small one.

    It takes longer because the server also sends rows to those that have connected, and because the last ones wait out their
    backoff. They have the time limits and backoff of sc-sub.
    """
    what, against = f"{LARGE_CROWD:,} TLS reconnects on a live stream, ms each", f"{SMALL_CROWD:,} reconnects"
    if (limit := raise_file_limit()) < LARGE_CROWD + 1000:
        missing(what, against, f"ulimit -Hn is {limit}")
        return
    cert, key = b.path("cert.pem"), b.path("key.pem")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost",
                    "-out", cert, "-keyout", key], check=True, capture_output=True)
    rounds = [[reconnect_ms(b, count, ["--cert", cert, "--key", key]) for count in (LARGE_CROWD, SMALL_CROWD)]
              for _ in range(b.rounds)]
    record(what, "ms", *zip(*rounds, strict=True), against, 2, "less")
