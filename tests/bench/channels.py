"""sc-log check --expect against a read of the same period with --latest, in CPU time and memory (rows of bench.py).

A monitor repeats this check often, so a healthy one may take a tenth of the read's CPU time: it can stop once it has seen every
channel. To call a channel silent, it must read the whole period, and may take 1.5 times as long as the read. Older rows should
add little to either.
"""

import random
import shutil
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from durable import Report

CHANNELS, RATE, LIMIT_S = 600, 3000, 600
NAMES = [f"coin{n}usdt@aggTrade" for n in range(CHANNELS)]
SHORT_S, LONG_S = 780, 7800


def build_log(b: Any, name: str, seconds: int) -> Path:
    """Its last minute is in journals, and the rest is sealed. The Nth channel has 1/N of the rows of the first."""
    log, rng = Path(b.path(name)), random.Random(1)
    weights = [1 / n for n in range(1, CHANNELS + 1)]
    minute = [
        b'{"stream":"%s","data":{"e":"aggTrade","a":%d,"p":"%d.%04d","q":"%d.000","m":true}}]\n'
        % (channel.encode(), n, rng.randrange(100), rng.randrange(10_000), rng.randrange(1000))
        for n, channel in enumerate(rng.choices(NAMES, weights, k=60 * RATE))
    ]
    subprocess.run([b.prog("sc-log"), "create", "-q", log], check=True)
    # Building takes time, so the last minutes, which the commands read, are dated when they are reached.
    start_us = time.time_ns() // 1000 - seconds * 10**6
    for first_s in range(0, seconds, 60):
        if seconds - first_s == SHORT_S:
            start_us = time.time_ns() // 1000 - seconds * 10**6
        if seconds - first_s == 60:
            subprocess.run([b.prog("sc-seal"), "-q", "--force", log], check=True)
        lines = b"".join(b"[null,%d,%s" % (start_us + first_s * 10**6 + n // 30 * 10_000, row) for n, row in enumerate(minute))
        subprocess.run([b.prog("sc-log"), "append", "-q", "--mirror", log], input=lines, check=True)
    return log


def cost(command: list[Any], status: int) -> tuple[float, float]:
    """CPU ms and peak MiB. A child of this large process would report its peak, so time(1) starts the command."""
    done = subprocess.run(["time", "-q", "-f", "%M", "bash", "-c", 'TIMEFORMAT="%3U %3S"; time "$@" >/dev/null', "-", *command],
                          capture_output=True, text=True, check=False)
    if done.returncode != status:
        sys.exit(f"bench: {command[1]} ended with {done.returncode}: {done.stderr}")
    user_s, system_s, peak_kb = map(float, done.stderr.split())
    return 1000 * (user_s + system_s), peak_kb / 1024


def measure(b: Any, name: str, seconds: int) -> dict[str, list[tuple[float, float]]]:
    log = build_log(b, name, seconds)
    last_us = int(subprocess.check_output([b.prog("sc-log"), "tail", "-n", "1", "--times", log]).split(b",")[1])
    costs: dict[str, list[tuple[float, float]]] = {"latest": [], "healthy": [], "silent": []}
    for _ in range(b.rounds):
        limit = f"{LIMIT_S + round(time.time() - last_us / 1e6)}s"  # always the last ten minutes of rows
        costs["latest"].append(cost([b.prog("sc-log"), "read", log, "--since", limit, "--latest", ".stream"], 0))
        for case, names, status in (("healthy", NAMES, 0), ("silent", [*NAMES, "absent"], 2)):
            listed = Path(b.path("channels.txt"))
            listed.write_text("\n".join(names))
            command = [b.prog("sc-log"), "check", log, "--max-age", limit, "--channel", ".stream", "--expect", listed]
            costs[case].append(cost(command, status))
    shutil.rmtree(log)
    return costs


def bench_channels(b: Any, record: Report) -> None:
    short, long = measure(b, "short", SHORT_S), measure(b, "long", LONG_S)
    for case, limit in (("healthy", 0.1), ("silent", 1.5)):
        (cpu_ms, peak_mib), (long_ms, long_mib) = (zip(*costs[case], strict=True) for costs in (short, long))
        record(f"check of 600 channels, {case}, CPU ms", "ms", cpu_ms, [ms for ms, _ in short["latest"]],
               "read --latest", limit, "less")
        record("the same on ten times the log, CPU ms", "ms", long_ms, cpu_ms, "the short log", None, "less")
        record("the same, peak MiB", "MiB", long_mib, peak_mib, "the short log", None, "less")
