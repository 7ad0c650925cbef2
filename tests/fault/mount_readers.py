"""mount_readers.py: readers and a follower through a mount, beside an appender, seals and trims on the host.

Goal    the log keeps every acknowledged row once, the appender never stops, every read is a true prefix, and none reports damage.
Method  the seed gives each offset its row, and chooses the reads. Seals and trims are paced by the reads, so that a slow machine
        has as many of them in a read. SC_MOUNT_READS is the number of reads for each mount, and SC_MOUNT_SEED the seed.
"""

import collections
import contextlib
import json
import os
import random
import re
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, os.path.dirname(__file__))
from lab import (BUILD, LIMIT_S, ROOT, Lab, Program, Skip, Wrong, check, good, offset_of, read_all, run, tagged, until, verify,
                 whole_lines)

lab = Lab()
MOUNT = os.path.join(ROOT, "tests/lib/mount.sh")
READS = int(os.environ.get("SC_MOUNT_READS", "500"))
SEED = int(os.environ.get("SC_MOUNT_SEED", "1"))
ROWS_PER_S = 300
HAS_SQL = os.path.exists(os.environ.get("SC_DUCKDB", os.path.join(BUILD, "lib/sc/libduckdb.so")))
BUSY, OVERTAKEN = 75, 79
ADVICE = ("sc-serve", "dir_cache=no", "sc-log verify")
ALARMS = re.compile(r"damage|corrupt|\blost\b|missing|reindex|--scrub|--accept-loss")


def message(offset):
    return b'{"n":%d,"pad":"%s"}' % (offset, b"x" * (offset * (SEED * 2 + 7919) % 211))


def line(offset):
    return b"[%d,%s]" % (offset, message(offset))


def lines(first, last):
    return [line(offset) for offset in range(first, last + 1)]


@contextlib.contextmanager
def mounted(kind, directory, mountpoint):
    able = subprocess.run([MOUNT, "--check"], capture_output=True, text=True, check=False)
    if able.returncode:
        raise Skip(able.stdout.strip())
    mountpoint.mkdir()
    said = mountpoint.with_suffix(".err")
    with said.open("wb") as errors:
        daemon = subprocess.Popen([MOUNT, kind, directory, mountpoint], stdin=subprocess.DEVNULL, stderr=errors)
    try:
        until(lambda: mountpoint.is_mount() or daemon.poll() is not None, f"{kind} is mounted")
        check(mountpoint.is_mount(), "cannot mount", kind, said.read_text())
        yield
    finally:
        subprocess.run(["umount", "-l", mountpoint], capture_output=True, check=False)
        daemon.kill()
        daemon.wait()


class Host:
    """The log's own machine. The rows from `floor` on are there; a trim that is under way may raise it to `floor_max`."""

    def __init__(self, folder, log):
        good("sc-log", "create", "--journal-size", "64K", log)
        self.log, self.fed, self.floor, self.floor_max = log, 0, 1, 1
        self.floors, self.done = {1}, collections.Counter()
        self.stopping = threading.Event()
        self.appender = Program(folder, "appender", "sc-log", "append", log, stdin=subprocess.PIPE)
        self.began = time.monotonic()
        self.feeder = threading.Thread(target=self.feed)
        self.feeder.start()

    def feed(self):
        with contextlib.suppress(BrokenPipeError), self.appender.process.stdin as pipe:
            while not self.stopping.wait(1 / ROWS_PER_S):
                while self.fed < (time.monotonic() - self.began) * ROWS_PER_S:
                    self.fed += 1
                    pipe.write(message(self.fed) + b"\n")
                pipe.flush()

    def acknowledged(self):
        with open(self.appender.out_path, "rb") as f:
            f.seek(max(0, f.seek(0, os.SEEK_END) - 1024))
            last = whole_lines(f.read())[-1:]
        return offset_of(last[0]) if last else 0

    def check_rows(self, last):
        held = read_all(self.log, "--from", self.floor, "--to", last)
        check(held == lines(self.floor, last), f"the host lacks acknowledged rows between {self.floor} and {last}")

    def seal(self):
        good("sc-seal", "--force", self.log)
        self.done["seals"] += 1

    def trim(self, kept):
        floor = max(self.floor + 1, self.acknowledged() - kept)
        self.check_rows(floor - 1)
        self.floors.add(floor)
        self.floor_max = floor
        good("sc-log", "trim", self.log, "--before", floor)
        self.floor = floor
        self.done["trims"] += 1

    def stop_feed(self):
        self.stopping.set()
        self.feeder.join(LIMIT_S)

    def finish(self):
        self.stop_feed()
        check(self.appender.wait() == 0 and not self.appender.err(), "the appender failed:", self.appender.err())
        check(whole_lines(self.appender.out()) == lines(1, self.fed), "the appender did not acknowledge each row once")
        check(read_all(self.log) == lines(self.floor, self.fed), "the log does not have each acknowledged row once")
        verify(self.log)
        report = run("sc-log", "check", self.log)
        check(report.status == 0, "the host's check fails:", report.out.decode())


def check_advice(text):
    check(all(words in text for words in ADVICE), "status 75 lacks its advice")


class Read:
    """One command through the mount. Its method runs it and judges what it printed."""

    WEIGHTS = {"read": 20, "tail": 25, "info": 14, "verify": 14, "check": 14, "catchup": 11, "sql": 2 if HAS_SQL else 0}

    def __init__(self, host, log, rng):
        self.host, self.log = host, log
        self.name = rng.choices(list(self.WEIGHTS), list(self.WEIGHTS.values()))[0]
        self.count, self.has_start = rng.randint(1, 100), rng.random() < 0.3
        self.floor, self.acknowledged = host.floor, host.acknowledged()
        self.argv, self.status, self.out, self.err = (), None, b"", ""

    def judge(self):
        try:
            getattr(self, self.name)()
            if self.status == BUSY:
                check_advice(self.err)
            elif self.status == OVERTAKEN:
                check(self.host.floor_max > self.floor, "no trim overtook it")
            else:
                check(self.status == 0, "it failed")
                check(not ALARMS.search(self.err), "it warned of damage")
        except Wrong as e:
            command = " ".join(map(str, self.argv))
            raise Wrong(f"{command}: {e}; status {self.status}, {self.err.strip()!r}, output ending {self.out[-600:]!r}") from e

    def run(self, *argv):
        self.argv = argv
        done = run(*argv)
        self.status, self.out, self.err = done.status, done.out, done.err.decode()
        return self.status == 0

    def check_first(self, first):
        check(first in self.host.floors, f"the log never began at {first}")

    def check_last(self, last):
        check(last <= self.host.fed, f"row {last} was never appended")
        check(last >= self.acknowledged, f"it ends at {last}, but {self.acknowledged} was acknowledged before it began")

    def printed_range(self):
        """The first and last offset, or None if a read that failed printed nothing."""
        printed = whole_lines(self.out)
        if not printed:
            check(self.status != 0, "it printed no row")
            return None
        first = offset_of(printed[0])
        last = first + len(printed) - 1
        check(printed == lines(first, last), "its rows are not those of the log")
        if self.status == 0:
            self.check_last(last)
        return first, last

    def replay(self, *argv):
        start = max(self.floor, self.acknowledged - self.count * 3)
        self.run(*argv, *(("--from", start) if self.has_start else ()))
        if (printed := self.printed_range()) and self.has_start:
            check(printed[0] == start, "it begins at", printed[0])
        elif printed:
            self.check_first(printed[0])

    def read(self):
        self.replay("sc-log", "read", self.log)

    def catchup(self):
        self.replay("sc-catchup", self.log)

    def tail(self):
        self.run("sc-log", "tail", "-n", self.count, self.log)
        if (printed := self.printed_range()) and printed[1] - printed[0] + 1 < self.count and self.status == 0:
            self.check_first(printed[0])

    def check_totals(self, first, last, rows):
        self.check_first(first)
        self.check_last(last)
        check(rows == last - first + 1, "its number of rows is wrong")

    def check_problems(self, report):
        check(not report["problems"], "it reports", report["problems"])

    def info(self):
        if self.run("sc-log", "info", "--json", self.log):
            report = json.loads(self.out)
            self.check_totals(report["first"], report["last"], report["rows"])
            self.check_problems(report)
            check(not report.get("damage") and not report["losses"], "it reports damage")

    def verify(self):
        if self.run("sc-log", "verify", self.log):
            first, last, rows, size = map(int, re.fullmatch(rb"\w{32} (\d+)-(\d+) (\d+) rows? (\d+) bytes\n", self.out).groups())
            self.check_totals(first, last, rows)
            check(size == sum(len(row) + 1 for row in lines(first, last)), "its number of bytes is wrong")

    def check(self):
        self.run("sc-log", "check", "--json", self.log)
        check(self.status in (0, 2, 3), "it failed")
        report = json.loads(self.out)
        if self.status == 3:  # a monitor's UNKNOWN, which stands for every error
            self.status, self.err = BUSY, self.err + self.out.decode()
        else:
            self.check_problems(report)

    def sql(self):
        query = """SELECT min(litelink_offset) AS first, max(litelink_offset) AS last, count(*) AS total,
                   count(DISTINCT litelink_offset) FILTER ((msg->>'n')::BIGINT = litelink_offset) AS good FROM log"""
        if self.run("sc-sql", self.log, query):
            result = json.loads(self.out)
            self.check_totals(result["first"], result["last"], result["total"])
            check(result["good"] == result["total"], "its rows are not those of the log")


class Follower:
    """sc-log read -f, which is started again where it ended."""

    def __init__(self, folder, host, log, may_give_up):
        self.folder, self.host, self.log, self.may_give_up = folder, host, log, may_give_up
        self.next, self.rows, self.ends = 1, 0, collections.Counter()
        self.start()

    def start(self):
        self.next = max(self.next, self.host.floor)
        name = f"follower{self.ends.total()}"
        self.program = Program(self.folder, name, "sc-log", "read", "--follow", "--from", self.next, self.log)

    def collect(self):
        printed = whole_lines(self.program.out())
        check(printed == lines(self.next, self.next + len(printed) - 1), "the follower's rows are not those of the log")
        self.next += len(printed)
        self.rows += len(printed)

    def judge_end(self):
        status, said = self.program.wait(), self.program.err()
        self.collect()
        self.ends[status] += 1
        if status == BUSY and self.may_give_up:
            check_advice(said)
        else:
            check(status == OVERTAKEN and self.next < self.host.floor_max, f"the follower ended with {status}: {said}")

    def keep_running(self):
        if not self.program.running():
            self.judge_end()
            self.start()

    def finish(self):
        last = line(self.host.fed) + b"\n"
        until(lambda: self.program.out().endswith(last) or not self.program.running(), "the follower has the last row")
        if self.program.running():
            self.collect()
            check(not self.program.err(), "the follower warned:", self.program.err())
        else:
            self.judge_end()


def read_beside_maintenance(host, follower, log, counts):
    rng, faults = random.Random(SEED), []
    with ThreadPoolExecutor(1) as maintenance:
        job = maintenance.submit(host.seal)
        for number in range(1, READS + 1):
            if number % 25 == 0:
                job.result()
                job = maintenance.submit(host.seal) if number % 75 else maintenance.submit(host.trim, rng.randint(200, 1000))
            read = Read(host, log, rng)
            try:
                read.judge()
            except Wrong as e:
                faults.append(str(e))
            counts[read.name][read.status] += 1
            check(host.appender.running(), "the appender stopped:", host.appender.err())
            if number % 5 == 0:
                follower.keep_running()
        job.result()
    check(not faults, len(faults), "reads were wrong, the first of them:\n  " + "\n  ".join(faults[:8]))


def statuses(counter):
    return ", ".join(f"{count} with status {status}" for status, count in sorted(counter.items(), key=str)) or "none"


def try_mount(folder, kind):
    directory, remote = Path(folder, "host"), Path(folder, "remote")
    directory.mkdir()
    counts = collections.defaultdict(collections.Counter)
    with mounted(kind, directory, remote), contextlib.ExitStack() as cleanup:
        host = Host(folder, directory / "t")
        cleanup.callback(host.stop_feed)
        cleanup.callback(host.appender.kill)
        until(lambda: host.acknowledged() >= 100, "the first rows are acknowledged")
        index = cleanup.enter_context((host.log / "index.mdb").open("rb"))
        follower = Follower(folder, host, remote / "t", may_give_up=kind != "bindfs")
        cleanup.callback(lambda: follower.program.kill())
        until(lambda: follower.program.out() or not follower.program.running(), "the follower prints its first rows")
        try:
            read_beside_maintenance(host, follower, remote / "t", counts)
            host.finish()
            follower.finish()
        finally:
            total = sum(counts.values(), collections.Counter())
            print(f"{kind}, seed {SEED}: {host.fed} rows at {ROWS_PER_S} a second, {host.done['seals']} seals, "
                  f"{host.done['trims']} trims, {total.total()} reads: {statuses(total)}")
            for name, counter in sorted(counts.items()):
                print(f"    {name}: {statuses(counter)}")
            print(f"    follower: {follower.rows} rows; ends: {statuses(follower.ends)}", flush=True)
        check(os.fstat(index.fileno()).st_nlink == 1, "the host's index was replaced")
    check(follower.rows > 0, "the follower printed nothing")
    check(kind == "sshfs" or total[BUSY] * 100 < READS, f"{total[BUSY]} of {READS} reads ended with status 75")


@lab.test
def through_bindfs(folder):
    try_mount(folder, "bindfs")


@lab.test
@tagged("release")
def through_sshfs_with_its_cache(folder):
    try_mount(folder, "sshfs")


@lab.test
@tagged("release")
def through_sshfs_without_its_cache(folder):
    try_mount(folder, "sshfs-uncached")


lab.main()
