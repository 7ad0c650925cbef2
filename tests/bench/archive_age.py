"""The cost of routine work on a very large archive, against one of 10,000 segments (rows of bench.py).

A large archive has pages, so that routine work need not read its whole list. No job may therefore cost more than twice as much
as on the small archive, which is flat.

A segment has a minute of rows. Only one hour of them and the newest are real. The rest are stand-ins, which the S3 mock
computes on request and which are empty files in a directory, so the runs use --scrub none. Most of the group's time goes into
the one run that lists all segments and writes their pages. `--archive-segments 60000 60000` is quicker.
"""

import json
import shutil
import struct
import subprocess
import sys
import tempfile
import time
from datetime import UTC, datetime
from pathlib import Path
from resource import RUSAGE_CHILDREN, getrusage
from typing import Any

import stand_ins
from s3_query import start_mock
from stand_ins import ROWS, SEGMENT_US, first_offset, segment_key
from tables import Report, trades

SMALL, HOUR, DAY = 10_000, 60, 1440  # segments
Cost = dict[str, float]


class Archive:
    """A log whose archive has COUNT segments, under a stopped clock."""

    def __init__(self, b: Any, count: int, on_s3: bool) -> None:
        self.b, self.count, self.on_s3, self.hour = b, count, on_s3, count // 3
        self.root, self.url = Path(tempfile.mkdtemp(dir=b.dir)), "s3://bucket" if on_s3 else "s3/bucket"
        self.first_us, self.minute = int(time.time()) * 10**6 - count * SEGMENT_US, self.hour
        self.mock, self.env = start_mock(b, self.root, Path(stand_ins.__file__).resolve())
        self.env |= {"LD_PRELOAD": str(Path(b.bin).parent / "fault/clock.so"), "SC_CLOCK_FILE": "clock"}
        self.run("sc-log", "-q", "create", "t")
        for number in [*range(self.hour, self.hour + HOUR + 1), count - 1]:  # a search reads the next one too
            self.minute = number
            self.append(number)
            self.seal()
        if on_s3:
            (self.root / stand_ins.SETTINGS).write_text(json.dumps({"count": count, "template": self.hour}))
        else:
            for number in range(count):
                (self.root / self.url / segment_key(number)).touch()
        self.seal("--check-archive")

    def close(self) -> None:
        self.b.stop(self.mock)
        shutil.rmtree(self.root)

    def run(self, program: str, *arguments: str, rows: bytes = b"") -> Cost:
        """GNU time measures the memory, because a child of Python starts with its parent's peak."""
        passed_us = self.minute * SEGMENT_US
        (self.root / "clock").write_bytes(struct.pack("qqq", self.first_us + passed_us, 0, passed_us))
        (self.root / "s3.log").write_text("")
        command, before = ["time", "-f%M", "-opeak", self.b.prog(program), *arguments], getrusage(RUSAGE_CHILDREN)
        self.output = subprocess.check_output(command, input=rows, cwd=self.root, env=self.env)
        after = getrusage(RUSAGE_CHILDREN)
        cost = {
            "CPU ms": (after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime) * 1000,
            "RSS MiB": int((self.root / "peak").read_text()) / 1024,
        }
        if self.on_s3:
            requests = [line.split() for line in (self.root / "s3.log").read_text().splitlines()]
            cost |= {"requests": len(requests), "KiB": sum(int(words[2]) + int(words[3]) for words in requests) / 1024}
        return cost

    def append(self, number: int) -> None:
        pairs = enumerate(trades(0, ROWS).splitlines(), first_offset(number))
        self.run("sc-log", "append", "-q", "--mirror", "t", rows=b"".join(b"[%d,%s]\n" % pair for pair in pairs))

    def seal(self, *options: str) -> Cost:
        return self.run("sc-seal", "t", "--force", "--scrub", "none", "--keep-rows", "1", "--archive", self.url, *options)

    def sealing_run(self) -> Cost:
        self.minute += 1
        self.append(self.count)
        self.count += 1
        return self.seal()

    def daily_check(self) -> Cost:
        self.minute += DAY + 1
        return self.seal()

    def check(self) -> Cost:
        return self.run("sc-log", "check", "t")

    def replay(self) -> Cost:
        """The stand-ins of a directory are empty files, which have no times."""
        if self.on_s3:
            times = ((self.first_us + number * SEGMENT_US) // 10**6 for number in (self.hour, self.hour + HOUR))
            since, until = (datetime.fromtimestamp(seconds, UTC).isoformat() for seconds in times)
            bounds = ["--since", since, "--until", until]
        else:
            bounds = ["--from", str(first_offset(self.hour)), "--to", str(first_offset(self.hour + HOUR) - 1)]
        cost = self.run("sc-catchup", f"{self.url}/t", *bounds)
        if self.output.count(b"\n") != HOUR * ROWS:
            sys.exit("bench: the replay did not print the rows of one hour")
        return cost


JOBS = {
    "sealing run": Archive.sealing_run,
    "sc-log check": Archive.check,
    "daily check": Archive.daily_check,
    "hour": Archive.replay,
}


def bench_archive_age(b: Any, record: Report) -> None:
    if not shutil.which("time"):
        sys.exit("bench: the group archive_age needs GNU time; run 'apt install time'")
    for place, count in zip(("S3", "directory"), b.archive_segments, strict=True):
        large, small = Archive(b, count, place == "S3"), Archive(b, SMALL, place == "S3")
        for name, job in JOBS.items():
            rounds = [(job(large), job(small)) for _ in range(b.rounds)]
            for unit in rounds[0][0]:
                ours, theirs = ([costs[side][unit] for costs in rounds] for side in (0, 1))
                if any(ours + theirs):
                    what = f"{count / 1e6:g} M segments, {place}, {name}, {unit}"
                    record(what, unit, ours, theirs, "10,000 segments", 2, "less")
        large.close()
        small.close()
