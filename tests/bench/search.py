"""A local replay against zstdcat, and a search against rg -z, in wall time (rows of bench.py)."""

import os
import random
import shlex
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from durable import Report
from feeds import RECEIVED
from peer_programs import unpacked, why_missing

ROWS = 1_000_000
FIRST_US = 1790038800000000
STEP_US = 3333  # 300 messages a second


def messages() -> list[bytes]:
    """Binance's recorded messages, or similar ones. They fill more than a frame, so repeating them compresses no better."""
    recordings = Path(os.environ.get("SC_FEEDS", ""), "recorded.tar.zst")
    if recordings.is_file():
        return RECEIVED.findall(subprocess.check_output(["tar", "--zstd", "-xOf", recordings, "--wildcards", "*/BINANCE*.ws.*"]))
    print("(SC_FEEDS does not name a directory with recorded.tar.zst: the messages are generated)")
    rng = random.Random(1)
    return [
        b'{"stream":"btcusdt","data":{"e":"%s","E":%d,"b":[%s]}}\n'
        % (b"depthUpdate" if i % 20 else b"aggTrade", i, b",".join(b'["7.%d","1"]' % rng.randrange(9999) for _ in range(12)))
        for i in range(5000)
    ]


def build_log(b: Any) -> str:
    """A sealed log without a schema, in which every row has its own time, as in a recording."""
    log: str = b.path("search")
    texts = [text.rstrip() for text in messages()]
    lines = b"".join(b"[%d,%d,%s]\n" % (i + 1, FIRST_US + i * STEP_US, texts[i % len(texts)]) for i in range(ROWS))
    subprocess.run([b.prog("sc-log"), "append", "-q", "--create", "--mirror", log], input=lines, check=True)
    subprocess.run([b.prog("sc-seal"), "-q", "--force", log], check=True)
    return log


def compare(b: Any, ours: list[str], theirs: list[str], sink: str, env: dict[str, str] | None = None) -> list[list[float]]:
    """Milliseconds of both commands, in turns. SINK follows each in a shell, and has to print the same."""
    times: list[list[float]] = [[], []]
    outputs = set()
    for _ in range(b.rounds):
        for command, into in zip((ours, theirs), times, strict=True):
            start = time.monotonic()
            outputs.add(subprocess.check_output(["bash", "-o", "pipefail", "-c", f"{shlex.join(command)} {sink}"], env=env))
            into.append((time.monotonic() - start) * 1000)
    if len(outputs) != 1:
        sys.exit(f"bench: sc-catchup and {theirs[0]} printed different numbers of rows")
    return times


def bench_search(b: Any, record: Report, missing: Report) -> None:
    log = build_log(b)
    segments = sorted(str(path) for path in Path(log, "sealed").glob("*.zst"))
    replay = [b.prog("sc-catchup"), log]
    for sink in (">/dev/null", "| wc -l"):
        record(f"replay of 1 M rows {sink}, ms", "ms", *compare(b, replay, ["zstdcat", *segments], sink), "zstdcat", 0.6, "less")
    what = "search of 1 M rows without a schema, ms"
    if why := why_missing("ripgrep"):
        missing(what, "rg -z", why)
        return
    rg, env = unpacked("ripgrep", "usr/bin/rg", "-z", "--no-filename", "-F", '"e":"aggTrade"', *segments)
    search = [*replay, "--where", '.data.e == "aggTrade"']
    record(what, "ms", *compare(b, search, rg, "| wc -l", env), "rg -z", 0.9, "less")
