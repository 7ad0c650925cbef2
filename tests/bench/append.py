"""One durable row, against a bare write and fdatasync of as many bytes into zeros (rows of bench.py).

Also an import with --time-from, against a plain append.
"""

import json
import os
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

Report = Callable[..., None]
Step = Callable[[], None]

ROW = b'{"event_ts":1790038800123456,"price":85565.0,"amount":0.015,"side":0,"id":643660480,"sym":"btcusd"}\n'
COMMIT_BYTES = len(ROW) + 5 + 96  # with its offset and the block's header
COMMITS = 1000  # in a round
TARGET = 1.15
BARE = "write into zeros + fdatasync"
IMPORT_ROWS = 200_000


@contextmanager
def echoing(b: Any, *command: str) -> Iterator[Step]:
    """A step that sends COMMAND one row and waits for its line."""
    child = b.spawn(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def step() -> None:
        child.stdin.write(ROW)
        if not child.stdout.read(65536):
            raise SystemExit(f"bench: {command[0]} ended")

    yield step
    b.stop(child)


@contextmanager
def appending(b: Any) -> Iterator[Step]:
    log = b.path("single")
    subprocess.run([b.prog("sc-log"), "-q", "create", log], check=True)
    with echoing(b, b.prog("sc-log"), "append", log) as step:
        yield step
    shutil.rmtree(log)


@contextmanager
def syncing(b: Any) -> Iterator[Step]:
    data = b"x" * COMMIT_BYTES
    with open(b.path("floor"), "wb", buffering=0) as file:
        file.write(bytes(COMMIT_BYTES * COMMITS * b.rounds))
        os.fsync(file)
        file.seek(0)

        def step() -> None:
            file.write(data)
            os.fdatasync(file)

        yield step


def time_appends(b: Any) -> dict[str, list[float]]:
    """Microseconds for each step. The sides alternate row by row."""
    with appending(b) as append, syncing(b) as sync, echoing(b, "cat") as echo:
        steps = {"sc": append, "bare": sync, "pipes": echo}
        took: dict[str, list[float]] = {side: [] for side in steps}
        for _ in range(COMMITS * b.rounds):
            for side, step in steps.items():
                began = time.perf_counter()
                step()
                took[side].append((time.perf_counter() - began) * 1e6)
    return took


def device_writes(stat: Path, step: Step) -> float:
    """The device's count for each step, which includes cache flushes and the writes of other processes."""
    os.sync()
    before = int(stat.read_text().split()[4])
    for _ in range(COMMITS):
        step()
    return (int(stat.read_text().split()[4]) - before) / COMMITS


def write_recording(path: str, rows: int, spell_time: Callable[[int], str]) -> None:
    """Each row has a time of its own, which is the most that an import can cost."""
    with open(path, "wb") as file:
        for i in range(rows):
            file.write(ROW.replace(b"1790038800123456", spell_time(1700000000_000000 + i * 7013).encode()))


def as_date(us: int) -> str:
    return f'"{datetime.fromtimestamp(us / 1e6, UTC):%Y-%m-%dT%H:%M:%S.%fZ}"'


def append_cost(b: Any, recording: str, *options: str) -> tuple[float, float]:
    """CPU seconds and peak MiB. The peak from wait4 would include this interpreter."""
    log, peak_kb = b.path("import"), 0
    with open(recording, "rb") as rows:
        child = subprocess.Popen([b.prog("sc-log"), "append", "-q", "--create", *options, log], stdin=rows)
    while not os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT):
        status = Path(f"/proc/{child.pid}/status").read_text(encoding="ascii").splitlines()
        peak_kb = max([peak_kb, *(int(line.split()[1]) for line in status if line.startswith("VmHWM"))])
        time.sleep(0.005)
    _, child.returncode, usage = os.wait4(child.pid, 0)
    if child.returncode:
        raise SystemExit("bench: sc-log append failed")
    shutil.rmtree(log)
    return usage.ru_utime + usage.ru_stime, peak_kb / 1024


def bench_import(b: Any, record: Report) -> None:
    """An import only adds the parsing of one field, so it may take twice the CPU time of a plain append.

    Its memory must not grow with the input, which may be far larger.
    """
    recording = b.path("recording")
    peaks = {}
    for form, spell_time, rows in ("dates", as_date, IMPORT_ROWS), ("epoch", str, IMPORT_ROWS), ("epoch", str, 10 * IMPORT_ROWS):
        write_recording(recording, rows, spell_time)
        plain, dated = zip(*((append_cost(b, recording), append_cost(b, recording, "--time-from", ".event_ts"))
                             for _ in range(b.rounds)), strict=True)
        record(f"import of {rows:,} rows by {form}, CPU s", "s", [cpu for cpu, _ in dated], [cpu for cpu, _ in plain],
               "a plain append", 2, "less")
        peaks[rows] = [peak for _, peak in dated]
    record("import of ten times the rows, peak MiB", "MiB", peaks[10 * IMPORT_ROWS], peaks[IMPORT_ROWS],
           "the smaller import", 1.2, "less")
    os.unlink(recording)


def bench_append(b: Any, record: Report, missing: Report) -> None:
    bench_import(b, record)
    took = time_appends(b)
    record("one durable append, pipe to pipe, us", "us", took["sc"], took["bare"], BARE, TARGET, "less")
    record("one durable append, pipe to pipe, us", "us", took["sc"], took["pipes"], "the pipes alone (cat)", None, "less")
    got = [json.loads(subprocess.check_output([b.tool("appendbench"), b.dir, "1", str(COMMITS)])) for _ in range(b.rounds)]
    record("one durable append, library call, us", "us", [one["p50_us"] for one in got], [one["floor_p50_us"] for one in got],
           BARE, TARGET, "less")

    device = os.stat(b.dir).st_dev
    stat = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    if not stat.exists():
        missing("device writes for each commit", BARE, "this file system has no block device; use --tmp")
        return
    with appending(b) as append, syncing(b) as sync:
        ours, theirs = zip(*((device_writes(stat, append), device_writes(stat, sync)) for _ in range(b.rounds)), strict=True)
    record("device writes for each commit", "writes", ours, theirs, BARE, 1.05, "less")
