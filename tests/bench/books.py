"""The order book at the end of a long recording, against one near its start (rows of bench.py)."""

import json
import os
import random
import subprocess
import time
from pathlib import Path

BOOKS = Path(__file__).resolve().parents[2] / "examples/books"
ROWS = 10_000_000
FIRST_US = 1_700_000_000_000_000
SYMBOLS, LEVELS = 2, 400


def build_log(b):
    """One connection to OKX, with a message each millisecond. Returns the log, and the last best bid of the symbol S0."""
    log, rng, best = b.path("books"), random.Random(1), None
    with subprocess.Popen([b.prog("sc-log"), "append", "-q", "--create", "--mirror", log], stdin=subprocess.PIPE, text=True) as p:
        for n in range(ROWS):
            steps = range(LEVELS) if n < SYMBOLS else [rng.randrange(LEVELS)]
            size = rng.randrange(5 * (steps[0] == 0), 1000) // 5
            bids, asks = (",".join(f'["{9000 + sign * (1 + i)}.5","{size}","0","1"]' for i in steps) for sign in (-1, 1))
            best = ["8999.5", str(size)] if n % SYMBOLS == 0 and steps[0] == 0 else best
            p.stdin.write(
                f'[{n + 1},{FIRST_US + n // 10 * 10_000},{{"arg":{{"channel":"books","instId":"S{n % SYMBOLS}"}},'
                f'"action":"{"snapshot" if n < SYMBOLS else "update"}","data":[{{"asks":[{asks}],"bids":[{bids}],'
                f'"ts":"{FIRST_US // 1000 + n}","checksum":0,"prevSeqId":{n - SYMBOLS},"seqId":{n}}}]}}]\n'
            )
    subprocess.run([b.prog("sc-seal"), "--force", log], check=True)
    return log, best


def timed(b, *command):
    began = time.monotonic()
    output = subprocess.check_output(command, env=os.environ | {"PATH": f"{b.bin}:{BOOKS}:{os.environ['PATH']}"})
    return time.monotonic() - began, json.loads(output)


def bench_books(b, record):
    log, best = build_log(b)
    seconds, peak_kb = timed(b, "/usr/bin/time", "-f%M", "-o/dev/stdout", "book-checkpoint", "okx", log)
    assert timed(b, "book-top", "okx", log, "S0")[1]["bids"][0] == best
    first, last = [], []
    for _ in range(b.rounds):
        # The last instant is a whole interval after a checkpoint, which is the worst case.
        for times, row in ((first, 100), (last, ROWS - 10)):
            times.append(1000 * timed(b, "book-top", "okx", log, "S0", "--until", str(FIRST_US + 1000 * row))[0])
    record("book-top at the last of 10 M messages, ms", "ms", last, first, "at the 100th", 3, "less")
    record("book-checkpoint of those messages, s", "s", [seconds], [ROWS / 1000], "their recording", None, "less")
    record("the same, peak MiB of the largest process", "MiB", [peak_kb / 1024], [320], "sc-sql's default memory", 1, "less")
