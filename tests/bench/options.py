"""What ordinary options cost, as ratios of CPU time: --until, --payload, a call of libjq, and IN (rows of bench.py)."""

import filecmp
import os
import random
import subprocess
import sys
from pathlib import Path
from typing import Any

from durable import Report
from feeds import RECEIVED
from peer_programs import why_missing
from pipeline import timed
from streams import INTEROP

REPLAY_BYTES = 100_000_000
FILTER_ROWS = 100_000
FIRST_S = 1790038800
CALLS = {
    "split": '{base: (.product_id | split("-")[0]), type}',
    "join": '[.type, .product_id] | join(" ")',
}


def messages() -> list[bytes]:
    """Coinbase's recorded messages about a product, or similar ones."""
    recordings = Path(os.environ.get("SC_FEEDS", ""), "recorded.tar.zst")
    if recordings.is_file():
        text = subprocess.check_output(["tar", "--zstd", "-xOf", recordings, "--wildcards", "*/COINBASE.ws.*"])
        return [line.rstrip() for line in RECEIVED.findall(text) if b'"product_id":' in line]
    print("(SC_FEEDS does not name a directory with recorded.tar.zst: the messages are generated)")
    rng = random.Random(1)
    return [
        b'{"type":"l2update","product_id":"C%d-USD","changes":[["buy","%d.%d","0.%d"]],"time":"2021-04-17T16:43:37.%06dZ"}'
        % tuple(rng.randrange(limit) for limit in (10, 999, 9999, 10**8, 10**6))
        for _ in range(20_000)
    ]


def build_log(b: Any) -> tuple[str, int]:
    """A sealed log with a thousand rows in each second, and its number of rows."""
    log, texts = b.path("options"), messages()
    rows = REPLAY_BYTES * len(texts) // sum(map(len, texts))
    lines = b"".join(b"[%d,%d,%s]\n" % (i + 1, (FIRST_S * 1000 + i) * 1000, texts[i % len(texts)]) for i in range(rows))
    subprocess.run([b.prog("sc-log"), "append", "-q", "--create", "--mirror", log], input=lines, check=True)
    subprocess.run([b.prog("sc-seal"), "-q", "--force", log], check=True)
    return log, rows


def running_seconds(pid: int) -> float:
    """The CPU time of a process's threads, or 0 if PID is 0."""
    return sum(int(path.read_text().split()[0]) for path in Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


def compare(b: Any, ours: list[str], theirs: list[str], same: bool = True, server: int = 0) -> list[list[float]]:
    """Milliseconds of CPU time of both commands, in turns, with those of the process SERVER. SAME: in their output."""
    outputs = [b.path("ours.out"), b.path("theirs.out")]
    for command, output in zip((ours, theirs), outputs, strict=True):
        timed(command, output)
    if not os.path.getsize(outputs[0]) or (same and not filecmp.cmp(outputs[0], outputs[1], shallow=False)):
        sys.exit(f"bench: wrong output from {' '.join(ours)[:200]}")
    times: list[list[float]] = [[], []]
    for _ in range(b.rounds):
        for command, into in zip((ours, theirs), times, strict=True):
            before = running_seconds(server)
            into.append((timed(command, os.devnull)[0] + running_seconds(server) - before) * 1000)
    return times


def bench_calls(b: Any, record: Report, missing: Report, log: str, sub: list[str]) -> None:
    if why := why_missing("jq"):
        missing("--filter and --map with a call of libjq", "jq 1.8", why)
        return
    rows = b.path("options.ndjson")
    timed([b.prog("sc-log"), "read", log, "--payload", "--to", str(FILTER_ROWS)], rows)
    capture = [b.prog("sc-capture"), "-q", "--source-cmd", f"cat {rows}", "--exit-on-close", "1000"]
    for name, program in CALLS.items():
        jq = [os.path.join(INTEROP, "jq", "bin", "jq"), "-c", program, rows]
        ours = [*sub, "--from", "1", "--to", str(FILTER_ROWS), "--payload", "--filter", program]
        record(f"sc-sub --filter with {name}, CPU ms", "ms", *compare(b, ours, jq), "jq 1.8", 0.6, "less")
        ours = [*capture, "--map", program]
        record(f"sc-capture --map with {name}, CPU ms", "ms", *compare(b, ours, jq), "jq 1.8", 0.6, "less")


def bench_constants(b: Any, record: Report) -> None:
    """The cost may grow in proportion to the constants, but no faster: a long list must stay on the fast path."""
    rows = Path(b.path("symbols.ndjson"))
    rows.write_text("".join(f'{{"s":"S{i % 20_000 + 1}"}}\n' for i in range(FILTER_ROWS)))
    capture = [b.prog("sc-capture"), "-q", "--source-cmd", f"cat {rows}", "--exit-on-close", "1000", "--map"]
    long, short = ([*capture, "select(.s | IN(" + ",".join(f'"S{i + 1}"' for i in range(n)) + "))"] for n in (2000, 190))
    record("IN with 2,000 constants, CPU ms", "ms", *compare(b, long, short, same=False), "190 constants", 12, "less")


def bench_options(b: Any, record: Report, missing: Report) -> None:
    """A range of times should only add the search for its ends, and --payload at most one pass over each row."""
    log, rows = build_log(b)
    server, port = b.serve("--ring", "64K", "--max-replay", str(rows), log)
    sub = [b.prog("sc-sub"), "-q", f"ws://127.0.0.1:{port}/options"]
    last_s = rows // 1000 - 1
    by_time = [*sub, "--since", f"@{FIRST_S + 1}", "--until", f"@{FIRST_S + last_s}"]
    by_offset = [*sub, "--from", "1001", "--to", str(last_s * 1000)]
    times = compare(b, by_time, by_offset, server=server.pid)
    record("--since and --until, client and server, CPU ms", "ms", *times, "--from and --to", 1.3, "less")
    plain = [*sub, "--from", "1", "--until-end"]
    record("sc-sub --payload, CPU ms", "ms", *compare(b, [*plain, "--payload"], plain, same=False), "a plain replay", 2, "less")
    bench_calls(b, record, missing, log, sub)
    b.stop(server)
    bench_constants(b, record)
