"""What --outages adds to the CPU time of a replay (rows of bench.py).

The cost should follow the number of outages, and not the rows between them: each 1,000 outages may add a tenth to the time
without the option. The cost for each outage is a small difference of two large times, so it needs an idle machine and many
rounds.
"""

import resource
import shutil
import statistics
import subprocess
import sys
from pathlib import Path
from typing import Any

from durable import Report
from fill import FEED_BYTES, RATE, RECORDERS, build_log, feed
from s3_replay import messages

FEW, MANY = 1000, 10_000


def store_outages(log: Path, rows: int, count: int) -> None:
    offsets = (2 + i * rows // count for i in range(count))
    lines = (RECORDERS["outage_line"]("disconnect", (at - 2) / RATE, (at - 1) / RATE, at, reason="closed") for at in offsets)
    new = log / "outages.new"
    new.write_bytes(b"".join(lines))
    new.replace(log / "outages.jsonl")


def cpu_ms(command: list, lines: int) -> float:
    """Of COMMAND alone, which must write that many lines to a pipe."""
    with subprocess.Popen(["wc", "-l"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as counter:
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        subprocess.run(command, stdout=counter.stdin, check=True)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        printed = int(counter.communicate()[0])
    if printed != lines:
        sys.exit(f"bench: {command[0]} printed {printed} of {lines} lines")
    return 1000 * (after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime)


def measure(b: Any, record: Report, log: Path, rows: int, command: list) -> None:
    times = {0: [], FEW: [], MANY: []}
    for _ in range(b.rounds):
        for count, samples in times.items():
            store_outages(log, rows, count or FEW)
            samples.append(cpu_ms([*command, "--outages"] if count else command, rows + count))
    for count, limit in ((FEW, 1.1), (MANY, 2)):
        record(f"{Path(command[0]).name} of 1 GB, {count:,} outages, CPU ms", "ms", times[count], times[0],
               "without --outages", limit, "less")
    plain_ms = statistics.median(times[0])
    many, few = ([1000 * (ms - plain_ms) / count for ms in times[count]] for count in (MANY, FEW))
    record("the same, us for each outage", "us", many, few, f"{FEW:,} outages", None, "less")


def bench_outages(b: Any, record: Report) -> None:
    log, sample = Path(b.path("outages")), messages().splitlines()
    seconds = FEED_BYTES * len(sample) // sum(map(len, sample)) // RATE
    build_log(b, log, feed(sample, seconds), [])
    measure(b, record, log, seconds * RATE, [b.prog("sc-catchup"), "-q", log])
    server, port = b.serve(log)
    measure(b, record, log, seconds * RATE, [b.prog("sc-sub"), "-q", f"ws://127.0.0.1:{port}/outages", "--from=1", "--until-end"])
    b.stop(server)
    shutil.rmtree(log)
