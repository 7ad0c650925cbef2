"""Routine work on a log with 100,000 local segments against one with 10,000 (rows of bench.py).

A log must not slow down as it ages, so ten times the segments may cost at most twice the CPU time and memory. Only the first
append after a reboot misses that. The index is never synced, so that append rebuilds it from the end of every segment, which
takes ten times as long and three times the memory.
"""

import os
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

SEAL = ["sc-seal", "--target", "4K", "--force", "--keep-local", "20y"]
REBUILD = "append after a reboot"
WORK = {
    "append": ["sc-log", "append", "-q"],
    "sealing run": SEAL,
    "check": ["sc-log", "check"],
    "replay of an hour": ["sc-catchup", "--since", "1h"],
    "query of an hour": ["sc-sql", "--since", "1h"],
    REBUILD: ["sc-log", "append", "-q"],
}


def cost(b: Any, name: str, log: str) -> tuple[float, float]:
    """CPU ms and peak MiB. GNU time reports the peak, since that from wait4 would include this interpreter."""
    program, *args = WORK[name]
    query = ["SELECT count(*) FROM log"] if program == "sc-sql" else []
    command = ["time", "-f", "%M", "-o", b.path("peak"), b.prog(program), *args, log, *query]
    if name == REBUILD:
        os.unlink(f"{log}/index.mdb")
    elif args == SEAL[1:]:
        cost(b, "append", log)
    with open(b.path("row"), "rb") as row, subprocess.Popen(command, stdin=row, stdout=subprocess.DEVNULL) as child:
        _, failed, usage = os.wait4(child.pid, 0)
    if failed:
        raise subprocess.CalledProcessError(failed, command)
    return 1000 * (usage.ru_utime + usage.ru_stime), int(Path(b.path("peak")).read_bytes()) / 1024


def bench_local_segments(b: Any, record: Callable[..., None]) -> None:
    logs = {b.path("old"): 100_000, b.path("young"): 10_000}
    Path(b.path("row")).write_bytes(b"{}\n")
    for log, count in logs.items():
        subprocess.run([b.prog("../interop-bin/aged"), log, str(count)], check=True)
        cost(b, "sealing run", log)
    for name in WORK:
        rounds = [[cost(b, name, log) for log in logs] for _ in range(b.rounds)]
        for i, unit in enumerate(["CPU ms", "MiB"]):
            old, young = ([pair[side][i] for pair in rounds] for side in (0, 1))
            record(f"100,000 segments: {name}, {unit}", unit, old, young, "10,000 segments", 2, "less")
