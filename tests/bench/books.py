"""The order book at the end of a long recording, against one near its start (rows of bench.py)."""

import json
import os
import random
import subprocess
from pathlib import Path

BOOKS = Path(__file__).resolve().parents[2] / "examples/books"
ROWS = 100_000
FIRST_US = 1_700_000_000_000_000
STEP_US = 100_000
UPDATE_LEVELS, SNAPSHOT_LEVELS = 25, 5000  # of each side
SNAPSHOT_EVERY = 600
TICKS = 8000  # the prices of each side
ZERO = "0.00000000"


class Side:
    def __init__(self, sign, rng):
        self.rng = rng
        self.prices = [f"{60_000 + sign * (1 + tick) / 100:.8f}" for tick in range(TICKS)]
        self.sizes = [self.size() for _ in range(TICKS)]

    def size(self):
        return ZERO if self.rng.random() < 0.3 else f"{self.rng.random():.5f}000"

    def update(self):
        """Most changes are near the best price."""
        ticks = set()
        while len(ticks) < UPDATE_LEVELS:
            ticks.add(int(TICKS * self.rng.random() ** 3))
        for tick in ticks:
            self.sizes[tick] = self.size()
        return [[self.prices[tick], self.sizes[tick]] for tick in sorted(ticks)]

    def snapshot(self):
        return [[price, size] for price, size in zip(self.prices, self.sizes, strict=True) if size != ZERO][:SNAPSHOT_LEVELS]


def message(n, bids, asks):
    """Row N, counted from 0. An update also uses up the number of a snapshot's row that follows it."""
    if n % SNAPSHOT_EVERY == 1:
        data = {"lastUpdateId": n, "bids": bids.snapshot(), "asks": asks.snapshot()}
        return {"snapshot": "BTCUSDT", "limit": SNAPSHOT_LEVELS, "data": data}
    last = n + 1 if n % SNAPSHOT_EVERY == 0 else n
    data = {"e": "depthUpdate", "E": (FIRST_US + n * STEP_US) // 1000, "s": "BTCUSDT", "U": n, "u": last}
    return {"stream": "btcusdt@depth@100ms", "data": data | {"b": bids.update(), "a": asks.update()}}


def build_log(b):
    """One connection to Binance spot. Returns the log, and its last bids."""
    log, rng = b.path("books"), random.Random(1)
    bids, asks = Side(-1, rng), Side(1, rng)
    with subprocess.Popen([b.prog("sc-log"), "append", "-q", "--create", "--mirror", log], stdin=subprocess.PIPE, text=True) as p:
        for n in range(ROWS):
            print(json.dumps([n + 1, FIRST_US + n * STEP_US, message(n, bids, asks)], separators=(",", ":")), file=p.stdin)
    subprocess.run([b.prog("sc-seal"), "--force", log], check=True)
    return log, bids.snapshot()


def timed(b, *command):
    """Returns the CPU seconds of the command and its children, and its output."""
    before = os.times()
    output = subprocess.check_output(command, env=os.environ | {"PATH": f"{b.bin}:{BOOKS}:{os.environ['PATH']}"})
    after = os.times()
    return after.children_user + after.children_system - before.children_user - before.children_system, json.loads(output)


def bench_books(b, record):
    log, bids = build_log(b)
    seconds, peak_kb = timed(b, "/usr/bin/time", "-f%M", "-o/dev/stdout", "book-checkpoint", "binance", log)
    top = "book-top", "binance", log, "BTCUSDT"
    assert timed(b, *top, "-n", "4000")[1]["bids"] == bids[:4000]
    first, last = [], []
    for _ in range(b.rounds):
        # Both instants are at the end of an interval between checkpoints, which is the worst case.
        for times, row in ((first, 10_000 - 10), (last, ROWS - 10)):
            times.append(1000 * timed(b, *top, "--until", str(FIRST_US + STEP_US * row))[0])
    record(f"book-top at the last of {ROWS:,} rows, CPU ms", "ms", last, first, "before the first checkpoint", 3, "less")
    record("book-checkpoint, rows per CPU second", "rows/s", [ROWS / seconds], [1e6 / STEP_US], "the feed's rate", None)
    record("the same, peak MiB of the largest process", "MiB", [peak_kb / 1024], [320], "sc-sql's default memory", 1, "less")
