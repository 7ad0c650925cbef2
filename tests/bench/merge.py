"""A merge of two logs by sc-catchup against reading each of them (rows of bench.py).

A merge only adds a comparison of times for each row, so it may take twice the CPU time of reading the logs apart. It streams, so
its memory has a fixed limit. --time-from must also parse each row, which takes about twice as long, and has no target.
"""

import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

ROWS = 1_000_000
FIRST_US = 1790038800000000


def build_log(b: Any, name: str, step_us: int) -> str:
    """A sealed log with commits of ten rows, STEP_US apart."""
    log: str = b.path(name)
    lines = "".join(
        f'[{i + 1},{FIRST_US + i // 10 * step_us},{{"at":{FIRST_US + i * step_us // 10},'
        f'"price":{80000 + i * 31 % 9000}.5,"amount":0.1{i * 7919 % 100000}5,"side":{i & 1}}}]\n'
        for i in range(ROWS)
    )
    subprocess.run([b.prog("sc-log"), "append", "-q", "--create", "--mirror", log], input=lines.encode(), check=True)
    subprocess.run([b.prog("sc-seal"), "--force", log], check=True)
    return log


def cost(b: Any, rows: int, *args: str) -> tuple[float, float]:
    """CPU seconds and peak MiB of sc-catchup. The peak from wait4 would include this interpreter."""
    peak_kb = 0
    with subprocess.Popen([b.prog("sc-catchup"), "--times", *args], stdout=subprocess.PIPE) as child:
        assert child.stdout
        while chunk := child.stdout.read(8 << 20):
            rows -= chunk.count(b"\n")
            status = Path(f"/proc/{child.pid}/status").read_text(encoding="ascii").splitlines()
            peak_kb = max([peak_kb, *(int(line.split()[1]) for line in status if line.startswith("VmHWM"))])
        _, failed, usage = os.wait4(child.pid, 0)
    if failed or rows:
        sys.exit("bench: sc-catchup failed, or printed the wrong number of rows")
    return usage.ru_utime + usage.ru_stime, peak_kb / 1024


def bench_merge(b: Any, record: Callable[..., None]) -> None:
    logs = [build_log(b, "merge-a", 1000), build_log(b, "merge-b", 1001)]
    apart, merged, by_column = [], [], []
    for _ in range(b.rounds):
        apart.append(sum(cost(b, ROWS, log)[0] for log in logs))
        merged.append(cost(b, 2 * ROWS, *logs))
        by_column.append(cost(b, 2 * ROWS, "--time-from", ".at", *logs)[0])
    cpu, peak = zip(*merged, strict=True)
    record("merge of two logs of 1 M rows, CPU s", "s", cpu, apart, "reading both with --times", 2, "less")
    record("merge of two logs of 1 M rows, peak MiB", "MiB", peak, [64], "64 MiB", 1, "less")
    record("the same with --time-from, CPU s", "s", by_column, apart, "reading both with --times", None, "less")
