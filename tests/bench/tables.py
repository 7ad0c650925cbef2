"""sc-sql and sc-seal --table against streamcast, DuckDB and sealing (rows of bench.py)."""

import contextlib
import json
import math
import os
import random
import shutil
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from peer_programs import why_missing
from pipeline import FIRST_US, SCHEMA
from streams import INTEROP

PEERS = Path(__file__).parent / "peers"
STEP_US = 50_000
AGGREGATE = "SELECT count(*), max(price), sum(amount) FROM log"
ROUND_ROWS, ROUND_US = 1000, 300_000_000
Report = Callable[..., None]


class Cost(NamedTuple):
    """Seconds and MiB, including child processes."""

    wall: float
    cpu: float
    rss: float = 0
    row: tuple[float, ...] = ()


def tree_rss_kb(pid: int) -> int:
    total = 0
    with contextlib.suppress(OSError):
        total = int(Path(f"/proc/{pid}/statm").read_bytes().split()[1]) * os.sysconf("SC_PAGE_SIZE") // 1024
        total += sum(tree_rss_kb(int(child)) for child in Path(f"/proc/{pid}/task/{pid}/children").read_bytes().split())
    return total


def measure(*command: str | Path, env: dict[str, str] | None = None) -> Cost:
    """wait4 reports only the largest process, so the sum over the process tree is sampled too."""
    ended, samples = threading.Event(), [0]

    def sample() -> None:
        while not ended.wait(0.05):
            samples.append(tree_rss_kb(child.pid))

    # A direct child would inherit this interpreter's peak.
    peak = tempfile.NamedTemporaryFile()
    began = time.perf_counter()
    with peak, subprocess.Popen(["/usr/bin/time", "-qf%M", "-o", peak.name, *command], stdout=subprocess.PIPE, env=env) as child:
        threading.Thread(target=sample, daemon=True).start()
        _, status, usage = os.wait4(child.pid, 0)
        wall = time.perf_counter() - began
        ended.set()
        output = child.communicate()[0]
        samples.append(int(peak.read()))
    if status:
        sys.exit(f"bench: {command[0]} failed")
    row = tuple(json.loads(output or "{}").values())
    return Cost(wall, usage.ru_utime + usage.ru_stime, max(samples) / 1024, row)


def compare(record: Report, what: str, pairs: list[tuple[Cost, Cost]], against: str, target: float | None) -> None:
    for ours, theirs in pairs:
        if not all(math.isclose(a, b) for a, b in zip(ours.row, theirs.row, strict=True)):
            sys.exit(f"bench: {what} returned {ours.row}, and {against} {theirs.row}")
    for clock in ("wall", "CPU"):
        sides = ([1000 * getattr(cost, clock.lower()) for cost in side] for side in zip(*pairs, strict=True))
        record(f"{what}, {clock} ms", "ms", *sides, against, target, "less")


def record_memory(record: Report, what: str, costs: list[Cost]) -> None:
    record(f"{what}, peak RSS MiB", "MiB", [max(cost.rss for cost in costs)], [512], "512 MiB", 1, "less")


def trades(first: int, count: int) -> bytes:
    """Trades at about 20 a second, with random prices, amounts and intervals."""
    bits = random.Random(first).getrandbits
    line = b'{"event_ts":%d,"price":%d.5,"amount":0.%08d,"side":%d}\n'
    times = range(FIRST_US + first * STEP_US, FIRST_US + (first + count) * STEP_US, STEP_US)
    return b"".join([line % (at + bits(15), 80000 + bits(12), bits(24), bits(1)) for at in times])


def make_log(b: Any, rows: int, typed: bool = True) -> Path:
    log = Path(b.path("table" if typed else "untyped"))
    subprocess.run([b.prog("sc-log"), "-q", "create", log, *(["--schema", SCHEMA] if typed else [])], check=True)
    with subprocess.Popen([b.prog("sc-log"), "append", "--quiet", log], stdin=subprocess.PIPE, pipesize=1 << 20) as child:
        assert child.stdin
        child.stdin.writelines(trades(at, min(10_000, rows - at)) for at in range(0, rows, 10_000))
    if child.returncode:
        sys.exit("bench: sc-log append failed")
    return log


def live_files(log: Path) -> list[str]:
    """Compaction keeps the files that it replaced for a while; each lies within the offsets of a live file."""
    files, end = [], 0
    ranges = ((*map(int, path.name.split("-")[:2]), path) for path in log.glob("data/*.parquet"))
    for _, last, path in sorted(ranges, key=lambda entry: (entry[0], -entry[1])):
        if last > end:
            files.append(str(path))
            end = last
    return files


def bench_aggregate(b: Any, record: Report, log: Path, size: str) -> None:
    library = os.environ.get("SC_DUCKDB") or Path(b.bin).parent / "lib/sc/libduckdb.so"
    query = AGGREGATE.replace("FROM log", f"FROM read_parquet({live_files(log)})")
    ours, theirs = [], []
    for _ in range(2 * b.rounds + 1):
        theirs.append(json.loads(subprocess.check_output([sys.executable, PEERS / "duckdb_query.py", library, query])))
        ours.append(measure(b.prog("sc-sql"), log, AGGREGATE))
    for run, against, target in (("cold", "DuckDB: load, open and query", 1.2), ("warm", "DuckDB: warm query alone", None)):
        costs = [Cost(*got[run])._replace(row=got["row"]) for got in theirs]
        compare(record, f"sc-sql, aggregate of {size}", list(zip(ours, costs, strict=True)), against, target)
    record_memory(record, f"sc-sql, aggregate of {size}", ours)


def selective_pairs(b: Any, log: Path, rows: int) -> list[tuple[Cost, Cost]]:
    """One minute of event_ts, at positions spread over the log."""
    command = [f"{INTEROP}/venv/bin/python", PEERS / "streamcast_sql.py", b.path("litelink"), *live_files(log)]
    peer = b.spawn(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    pairs, count = [], 4 * b.rounds + 1
    for position in range(count):
        start = FIRST_US + rows * position // count * STEP_US
        query = f"{AGGREGATE} WHERE event_ts >= {start} AND event_ts < {start + 60_000_000}"
        print(query, file=peer.stdin, flush=True)
        got = json.loads(peer.stdout.readline() or sys.exit("bench: streamcast failed"))
        pairs.append((measure(b.prog("sc-sql"), log, query), Cost(*got["warm"])._replace(row=got["row"])))
    b.stop(peer)
    shutil.rmtree(b.path("litelink"))
    return pairs


def bench_size(b: Any, record: Report, missing: Report, rows: int) -> None:
    """Sealing and conversion are measured once."""
    log, size = make_log(b, rows), f"{rows / 1e6:g} M"
    sealing = measure(b.prog("sc-seal"), "--force", "--level", "3", log)
    conversion = measure(b.prog("sc-seal"), "--force", "--table", "--sort-by", "event_ts", log)
    compare(record, f"conversion of {size} rows", [(conversion, sealing)], "sealing them", 1.5)
    record_memory(record, f"conversion of {size} rows", [conversion])
    bench_aggregate(b, record, log, size)
    what, against = f"sc-sql, one minute of {size}", "streamcast: warm log.sql alone"
    if why := why_missing("python"):
        missing(what, against, why)
    else:
        pairs = selective_pairs(b, log, rows)
        compare(record, what, pairs, against, 1)
        record_memory(record, what, [ours for ours, _ in pairs])
    shutil.rmtree(log)


def bench_rounds(b: Any, record: Report, rounds: int) -> None:
    """sc-seal from cron, every five minutes of a simulated clock, so that snapshots expire. No row is removed."""
    log, clock = make_log(b, 0), Path(b.path("clock"))
    env = os.environ | {"LD_PRELOAD": str(Path(b.bin).parent / "fault/clock.so"), "SC_CLOCK_FILE": str(clock)}
    if not Path(env["LD_PRELOAD"]).exists():
        sys.exit(f"bench: {env['LD_PRELOAD']} is missing; run 'make bench-tools'")

    def run_round(number: int) -> tuple[Cost, float]:
        clock.write_bytes(struct.pack("qq", time.time_ns() // 1000 + number * ROUND_US, 0))
        rows = trades(number * ROUND_ROWS, ROUND_ROWS)
        subprocess.run([b.prog("sc-log"), "append", "--quiet", log], input=rows, env=env, check=True)
        cost = measure(b.prog("sc-seal"), "--force", "--table", "--sort-by", "event_ts", log, env=env)
        return cost, sum(path.stat().st_size for path in log.glob("*metadata/*")) / 1024

    tenth = max(rounds // 10, 1)
    late = rounds - tenth
    copies = {start: Path(f"{log}-{start}") for start in (tenth, 4 * tenth, late) if start <= late}
    costs, sizes = {}, {}
    for number in range(late):
        if number in copies:
            subprocess.run(["cp", "-a", log, copies[number]], check=True)
        costs[number], sizes[number] = run_round(number)
    log.rename(copies[late])
    # The compared windows take turns, so that a change in the machine's speed affects all alike.
    for step in range(tenth):
        for start, copy in copies.items():
            copy.rename(log)
            costs[start + step], sizes[start + step] = run_round(start + step)
            log.rename(copy)

    def mean(window: range) -> Cost:
        """Not the median, which would hide compactions."""
        return Cost(statistics.mean(costs[n].wall for n in window), statistics.mean(costs[n].cpu for n in window))

    *earlier, last = (range(start, start + tenth) for start in copies)
    for early in earlier:
        what, against = (f"rounds {window.start + 1} to {window.stop}" for window in (last, early))
        compare(record, f"sc-seal --table, {what}", [(mean(last), mean(early))], against, 1.25)
        record(f"table metadata, {what}, KiB", "KiB", [sizes[n] for n in last], [sizes[n] for n in early], against, 1.25, "less")
    record_memory(record, f"sc-seal --table, {rounds} rounds", list(costs.values()))
    for copy in copies.values():
        shutil.rmtree(copy)


def bench_infer(b: Any, record: Report) -> None:
    """The same rows with a schema and without one, and a tenth of them without one.

    Only the conversion has to find the types, so it may take twice as long as with a schema, and a query on the table a tenth
    longer. Memory must not grow with the rows.
    """
    rows, seal, sql = min(b.table_rows), b.prog("sc-seal"), b.prog("sc-sql")
    size, against = f"{rows / 1e6:g} M", "a typed log"

    def sealed(count: int, typed: bool) -> Path:
        log = make_log(b, count, typed)
        subprocess.run([seal, "--force", log], check=True)
        return log

    def convert(log: Path, *options: str) -> Cost:
        return measure(seal, "--rebuild-table", *options, log)

    def peaks(log: Path) -> dict[str, float]:
        scan = measure(sql, "--infer", "--segments-only", log, AGGREGATE)
        return {"conversion": convert(log, "--infer").rss, "aggregate of segments": scan.rss}

    tenth = sealed(rows // 10, False)
    small = peaks(tenth)
    shutil.rmtree(tenth)
    typed, untyped = sealed(rows, True), sealed(rows, False)
    for what, peak in peaks(untyped).items():
        record(f"--infer, {what}, {size} rows, peak RSS MiB", "MiB", [peak], [small[what]], "a tenth of the rows", 1.25, "less")
    pairs = [(convert(untyped, "--infer"), convert(typed)) for _ in range(b.rounds)]
    compare(record, f"--infer, conversion of {size} rows", pairs, against, 2)
    pairs = [(measure(sql, "--infer", untyped, AGGREGATE), measure(sql, typed, AGGREGATE)) for _ in range(4 * b.rounds + 1)]
    compare(record, f"--infer, aggregate of {size}", pairs, against, 1.1)
    shutil.rmtree(typed)
    shutil.rmtree(untyped)


def bench_fields(b: Any, record: Report) -> None:
    """Each order id is a key and gives three fields. A linear cost grows at most as much as the fields do."""
    logs = {ids: Path(b.path(f"orders-{ids}")) for ids in (333, 33)}
    for ids, log in logs.items():
        rows = b"".join(b'{"orders":{"O%d":{"status":"open","vol":%d}}}\n' % (n % ids, n) for n in range(10_000))
        subprocess.run([b.prog("sc-log"), "append", "-q", "--create", log], input=rows, check=True)
        subprocess.run([b.prog("sc-seal"), "--force", log], check=True)
    convert = [b.prog("sc-seal"), "--rebuild-table", "--infer"]
    pairs = [(measure(*convert, logs[333]), measure(*convert, logs[33])) for _ in range(b.rounds)]
    compare(record, "conversion of 1,000 fields", pairs, "100 fields", 10)
    for log in logs.values():
        shutil.rmtree(log)


def bench_rewrite(b: Any, record: Report) -> None:
    """Rewriting is linear if its cost beside plain names, about 1.5 times their CPU time, stays the same for a longer query."""
    log, script = Path(b.path("clashing")), Path(b.path("query.sql"))
    rows = b'{"t":1,"T":2,"d":{"t":3,"T":4},"j":0}\n{"t":1,"T":2,"d":{"t":3,"T":4},"j":{"T":5}}\n'
    append = [b.prog("sc-log"), "append", "-q", "--create", "--evolve", log]
    subprocess.run(append, input=rows, stderr=subprocess.DEVNULL, check=True)

    def run(names: str, count: int) -> Cost:
        script.write_text(f"SELECT max(len([{', '.join([names] * count)}])) FROM log")
        return measure(b.prog("sc-sql"), log, "--file", script)

    for count in 100, 1000:
        pairs = [(run("T, d.T, sc_offset", count), run("t, d.t, litelink_offset", count)) for _ in range(b.rounds)]
        compare(record, f"a query with {3 * count:,} names to rewrite", pairs, "plain names", None)
    shutil.rmtree(log)


def bench_table(b: Any, record: Report, missing: Report) -> None:
    for rows in b.table_rows:
        bench_size(b, record, missing, rows)
    if b.table_rounds:
        bench_rounds(b, record, b.table_rounds)
