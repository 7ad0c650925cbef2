#!/usr/bin/env python3
"""Measure the programs against what the machine can do, in one run.

    bench.py [--build DIR] [--rounds N] [--only all|NAME[,NAME]] [--list] [--json FILE] [--tmp DIR]

Each figure is a ratio of medians. The two sides take turns, round by round, so that a machine that is busy is busy for both.
The peers come from setup.sh, which run.sh runs first; a row whose peer is missing gives the reason.
A group that fails does not stop the others; the run then ends with its name and status 1.
Everything is on loopback and in one temporary folder (on the file system that is to be measured: --tmp).
"""
import argparse
import fnmatch
import json
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import traceback

from append import bench_append, time_appends
from archive_age import bench_archive_age
from arrow_output import bench_arrow
from cluster import bench_cluster
from channels import bench_channels
from cursor_copy import bench_cursor
from durable import PARTS, PEER_NAMES, bench_durable
from durable_ext4 import bench_durable_ext4
from everyday import bench_everyday
from feed_latency import bench_feed_latency
from feeds import bench_feeds
from fill import bench_fill
from books import bench_books
from local_segments import bench_local_segments
from merge import bench_merge
from messages import bench_messages
from options import bench_options
from outages import bench_outages
from peer_programs import free_port, unpacked, wait_for, why_missing
from pipeline import pipeline_benches
from questions import bench_questions
from raw import bench_raw
from recording import recording_benches
from replication import bench_replication
from search import bench_search
from sql_pipe import bench_sql_pipe
from standby import bench_standby
from streams import bench_streams
from subscribers import bench_idle, bench_reconnect, bench_sub
from s3_crowd import bench_s3_crowd
from s3_query import bench_s3_query
from replays import bench_replays
from s3_replay import bench_s3_replay
from tables import bench_fields, bench_infer, bench_rewrite, bench_table
from transfer import bench_transfer

SCHEMA = {
    "type": "object",
    "properties": {"event_ts": {"type": "integer"}, "price": {"type": "number"}, "amount": {"type": "number"},
                   "side": {"type": "integer", "format": "int32"}, "id": {"type": "integer"}, "sym": {"type": "string"}},
    "required": ["event_ts", "price", "amount", "side", "id", "sym"],
}
BULK_ROWS = 2_000_000
results = []


class Bench:
    """The build's programs, a folder of our own, and the processes that we started."""

    def __init__(self, build, tmp, rounds):
        self.bin = os.path.abspath(os.path.join(build, "bin"))
        self.tools = os.path.abspath(os.path.join(build, "bench"))
        self.rounds = rounds
        self.dir = tempfile.mkdtemp(prefix="sc-bench-", dir=tmp)
        self.children = []

    def path(self, name):
        return os.path.join(self.dir, name)

    def prog(self, name):
        return os.path.join(self.bin, name)

    def tool(self, name):
        return os.path.join(self.tools, name)

    def spawn(self, args, **kw):
        child = subprocess.Popen(args, start_new_session=True, **kw)
        self.children.append(child)
        return child

    def stop(self, child):
        if child.poll() is None:
            os.killpg(child.pid, signal.SIGTERM)
            try:
                child.wait(5)
            except subprocess.TimeoutExpired:
                os.killpg(child.pid, signal.SIGKILL)
        child.wait()
        self.children.remove(child)

    def close(self):
        for child in list(self.children):
            self.stop(child)
        shutil.rmtree(self.dir, ignore_errors=True)

    def run_group(self, group):
        """Whether GROUP succeeded. The processes and files of one that failed would disturb the next."""
        try:
            group(self)
            return True
        except SystemExit as failure:
            print(failure, file=sys.stderr)
        except Exception:
            traceback.print_exc()
        self.close()
        os.makedirs(self.dir, 0o700, exist_ok=True)
        return False

    def serve(self, *args, stdin=None, stderr=None):
        """Start sc-serve, wait until it listens; the process and its port."""
        read_fd, write_fd = os.pipe()
        child = self.spawn([self.prog("sc-serve"), "-q", "--listen", "127.0.0.1:0", "--ready-fd", str(write_fd), *args],
                           stdin=stdin or subprocess.DEVNULL, stderr=stderr, pass_fds=(write_fd,))
        os.close(write_fd)
        with os.fdopen(read_fd) as ready:
            line = ready.readline()
        if not line:
            sys.exit("bench: sc-serve did not start")
        return child, json.loads(line)["port"]

    def fan(self, port, path, *args):
        out = subprocess.run([self.tool("fanbench"), "--port", str(port), "--path", path, "--quiet", *args],
                             stdout=subprocess.PIPE, check=True, timeout=120).stdout
        got = json.loads(out)
        if not got["frames_s"]:
            sys.exit("bench: the subscribers of %s received nothing: %s" % (path, got))
        return got


def record(name, unit, ours, theirs, against, reach, better="more"):
    """One line of the table: medians of what each side measured, and their ratio."""
    a, b = statistics.median(ours), statistics.median(theirs)
    ratio = a / b if b else float("nan") if a else 0.0
    met = "" if reach is None else ("yes" if (ratio >= reach if better == "more" else ratio <= reach) else "NO")
    results.append({"what": name, "unit": unit, "ours": a, "theirs": b, "against": against, "ratio": ratio,
                    "reach": reach, "better": better, "met": met, "rounds": len(ours), "range": [min(ours), max(ours)]})
    print("%-50s %14s %14s  %-34s %6.2f  %s %s" % (name, fmt(a), fmt(b), against, ratio,
          "" if reach is None else ("reach %s%g" % (">=" if better == "more" else "<=", reach)), met), flush=True)


def missing(name, against, why):
    """A line of the table that cannot be filled here."""
    results.append({"what": name, "against": against, "missing": why})
    print("%-50s not measured against %s: %s" % (name, against, why), flush=True)


def fmt(value):
    return "{:,.0f}".format(value) if value >= 100 else "{:.3g}".format(value)


def publish_command(b, seconds, window, go, credit):
    return ("while [ ! -e '%s' ]; do sleep 0.02; done; exec '%s' --secs %g --credit '%s' --window %d --format pair "
            "--first 1 --size 100 2>/dev/null" % (go, b.tool("pubbench"), seconds, credit, window))


def fan_once(b, side, conns, seconds=2.0):
    """Deliveries a second of the same lines from a pipe, to CONNS subscribers. Lines are made as fast as the slowest takes them.

    SIDE is "limit" (bare epoll), "serve" (sc-serve without a log) or "durable" (sc-log append, followed by sc-serve)."""
    go, credit = b.path("go"), b.path("credit")
    for name in (go, credit):
        if os.path.exists(name):
            os.unlink(name)
    feeder = b.spawn(["sh", "-c", publish_command(b, seconds + 2, 100000, go, credit)], stdout=subprocess.PIPE)
    log, appender = b.path("feed"), None
    if side == "durable":
        subprocess.run([b.prog("sc-log"), "-q", "create", log], check=True)
        appender = b.spawn([b.prog("sc-log"), "append", "--quiet", "--pairs", log], stdin=feeder.stdout, stderr=subprocess.DEVNULL)
        server, port = b.serve("--max-clients", "0", log)
        path, more = "/feed", ["--greeting"]
    elif side == "limit":
        port = free_port()
        # It writes as much in one call as sc-serve does.
        server = b.spawn([b.tool("limit"), "--port", str(port), "--stdin", "--wait", str(conns), "--chunk", "256k"],
                         stdin=feeder.stdout, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        time.sleep(0.3)
        path, more = "/", []
    else:
        # Stopping it in mid-stream makes it report unsent input.
        server, port = b.serve("--max-clients", "0", "--pairs", "feed=-", stdin=feeder.stdout, stderr=subprocess.DEVNULL)
        path, more = "/feed", ["--greeting"]
    feeder.stdout.close()
    got = b.fan(port, path, "--conns", str(conns), "--secs", str(seconds), "--warmup", "0.5", "--credit", credit,
                "--ready-file", go, *more)
    b.stop(feeder)
    b.stop(server)
    if appender:
        b.stop(appender)
        shutil.rmtree(log)
    return got["frames_s"]


def lagging_once(b, conns, seconds=3.0):
    """Deliveries a second and the server's peak RSS in KiB, while an unthrottled appender outruns CONNS subscribers.

    The appender writes to disk at full speed for the whole run, which can take a few GB."""
    go, log = b.path("go"), b.path("feed")
    if os.path.exists(go):
        os.unlink(go)
    subprocess.run([b.prog("sc-log"), "-q", "create", log], check=True)
    feeder = b.spawn(["sh", "-c", "while [ ! -e '%s' ]; do sleep 0.02; done; exec '%s' --secs %g --format pair --first 1 "
                      "--size 100 2>/dev/null" % (go, b.tool("pubbench"), seconds + 1)], stdout=subprocess.PIPE)
    appender = b.spawn([b.prog("sc-log"), "append", "--quiet", "--pairs", log], stdin=feeder.stdout, stderr=subprocess.DEVNULL)
    feeder.stdout.close()
    server, port = b.serve("--max-clients", "0", log)
    got = b.fan(port, "/feed", "--conns", str(conns), "--secs", str(seconds), "--warmup", "1", "--ready-file", go, "--greeting")
    peak_kb = resident_kb(server.pid)
    for child in (feeder, server, appender):
        b.stop(child)
    shutil.rmtree(log)
    if got["closed"]:
        sys.exit("bench: %d lagging subscribers were disconnected" % got["closed"])
    return got["frames_s"], peak_kb


def bench_lagging(b):
    """Bare epoll has no log to lag in, so its subscribers keep up."""
    ours, theirs = [], []
    for _ in range(b.rounds):
        theirs.append(fan_once(b, "limit", 1000))
        ours.append(lagging_once(b, 1000))
    rates, peaks_kb = zip(*ours, strict=True)
    record("durable fan-out to 1000 that lag, deliveries/s", "1/s", rates, theirs, "bare epoll, in-memory", 0.6)
    record("sc-serve, 1,000 that lag, peak RSS KiB", "KiB", peaks_kb, [96 << 10], "96 MiB", 1, "less")


def peer_once(b, name, conns, seconds=2.0):
    port = free_port()
    if name == "redis":
        command, env = unpacked(name, "usr/bin/redis-server", "--port", str(port), "--bind", "127.0.0.1", "--save", "",
                                "--appendonly", "no", "--client-output-buffer-limit", "pubsub", "0", "0", "0")
    else:
        command, env = unpacked(name, "usr/sbin/nats-server", "-a", "127.0.0.1", "-p", str(port))
    server = b.spawn(command, env=env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, cwd=b.dir)
    wait_for(server, port, name)
    credit = b.path("credit-peer")
    if os.path.exists(credit):
        os.unlink(credit)
    pub = "'%s' --proto %s --port %d --secs %g --credit '%s' --window 100000 --format pair --size 100" % (
        b.tool("pubbench"), name, port, seconds + 1, credit)
    got = b.fan(port, "/", "--proto", name, "--conns", str(conns), "--secs", str(seconds), "--warmup", "0.5", "--credit",
                credit, "--pub", pub)
    b.stop(server)
    return got["frames_s"]


def disk_once(b, commit_bytes, seconds=2.0):
    """Rows a second of 100 bytes and a newline, which fsyncbench appends from memory to a new file, syncing after each COMMIT_BYTES."""
    out = subprocess.run([b.tool("fsyncbench"), "--dir", b.dir, "--sizes", str(commit_bytes), "--count", "1000000", "--secs", str(seconds)],
                         stdout=subprocess.PIPE, check=True).stdout
    return json.loads(out)["mb_s"] * 1e6 / 101


def bench_fanout(b):
    """Each side is measured once a round, so all rows for one number of subscribers share their figures."""
    peers = []
    for name in ("redis", "nats"):
        if why := why_missing(name):
            missing("durable fan-out, deliveries/s", name, why)
        else:
            peers.append(name)
    for conns, target in ((1, None), (50, 0.85), (1000, 0.95)):
        got = {side: [] for side in ("limit", "durable", "serve", *peers)}
        # The publisher's window of 10 MB holds two commits of 4 MiB: one is synced while the other is delivered or filled.
        disk = {mib: [] for mib in (1, 4) if conns == 1}
        for _ in range(b.rounds):
            for side, figures in got.items():
                figures.append((peer_once if side in peers else fan_once)(b, side, conns))
            for mib, figures in disk.items():
                figures.append(disk_once(b, mib << 20))
        what = "fan-out to %d, deliveries/s" % conns
        if disk:
            mib = max(disk, key=lambda size: statistics.median(disk[size]))
            record("durable " + what, "1/s", got["durable"], disk[mib], "write + fdatasync of %d MiB" % mib, 0.9)
        record("durable " + what, "1/s", got["durable"], got["limit"], "bare epoll, in-memory", target)
        for name in peers:
            record("durable " + what, "1/s", got["durable"], got[name], name + ", in-memory", None)
        record("in-memory " + what, "1/s", got["serve"], got["limit"], "bare epoll, in-memory", 0.8)


def bulk_file(b):
    path = b.path("bulk.ndjson")
    if not os.path.exists(path):
        with open(path, "w") as f:
            for i in range(BULK_ROWS):
                f.write('{"event_ts":%d,"price":%d.%02d,"amount":0.%08d,"side":%d,"id":%d,"sym":"btcusd"}\n' % (
                    1790038800123456 + i * 137, 80000 + i % 9000, i % 100, i * 7919 % 100000000, i & 1, 643660480 + i))
    return path


def bench_bulk(b):
    path, schema = bulk_file(b), b.path("schema.json")
    with open(schema, "w") as f:
        json.dump(SCHEMA, f)
    ours, theirs = [], []
    for _ in range(b.rounds):
        log = b.path("bulk")
        shutil.rmtree(log, ignore_errors=True)
        subprocess.run([b.prog("sc-log"), "-q", "create", log, "--schema", schema], check=True)
        t = time.perf_counter()
        subprocess.run("cat '%s' | '%s' append --quiet '%s'" % (path, b.prog("sc-log"), log), shell=True, check=True)
        ours.append(BULK_ROWS / (time.perf_counter() - t))
        t = time.perf_counter()
        subprocess.run("cat '%s' | dd of='%s' bs=1M iflag=fullblock oflag=dsync status=none" % (path, b.path("dd")),
                       shell=True, check=True)
        theirs.append(BULK_ROWS / (time.perf_counter() - t))
        os.unlink(b.path("dd"))
    record("bulk append from a pipe, rows/s", "rows/s", ours, theirs, "the lines, fdatasync each MiB", 0.5)


def bench_replay(b):
    if not os.path.isdir(b.path("bulk")):
        bench_bulk(b)
    ours, theirs = [], []
    for _ in range(b.rounds):
        server, port = b.serve("--ring", "64K", b.path("bulk"))
        got = b.fan(port, "/bulk?offset=1", "--msgs", str(BULK_ROWS), "--greeting", "--idle", "5")
        b.stop(server)
        ours.append(got["frames_s"])
        theirs.append(fan_once(b, "serve", 1))
    record("replay of a journal, rows/s", "rows/s", ours, theirs, "in-memory fan-out to one", 0.5)


def latency_once(b, side, seconds=4.0):
    go = b.path("go")
    if os.path.exists(go):
        os.unlink(go)
    lines = "while [ ! -e '%s' ]; do sleep 0.02; done; exec '%s' --secs %g --rate 1000 --format pair --size 100 2>/dev/null" % (
        go, b.tool("pubbench"), seconds + 1)
    started = []
    if side == "limit":
        port, path, more = free_port(), "/", []
        feeder = b.spawn(["sh", "-c", lines], stdout=subprocess.PIPE)
        started += [feeder, b.spawn([b.tool("limit"), "--port", str(port), "--stdin", "--wait", "50"], stdin=feeder.stdout,
                                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)]
        feeder.stdout.close()
        time.sleep(0.3)
    else:
        log = b.path("lat")
        shutil.rmtree(log, ignore_errors=True)
        subprocess.run([b.prog("sc-log"), "-q", "create", log], check=True)
        feeder = b.spawn(["sh", "-c", "{ %s; } | '%s' append --quiet --bare '%s'" % (lines, b.prog("sc-log"), log)])
        server, port = b.serve(log)
        started += [feeder, server]
        path, more = "/lat", ["--greeting"]
    got = b.fan(port, path, "--conns", "50", "--secs", str(seconds), "--warmup", "1", "--latency", "--ready-file", go, *more)
    for child in started:
        b.stop(child)
    return got


def find(tree, *names):
    for name in names:
        for key, value in tree.items():
            if key == name:
                return value
            if isinstance(value, dict):
                got = find(value, name)
                if got is not None:
                    return got
    return None


def bench_latency(b):
    commit_us = statistics.median(time_appends(b)["sc"])
    ours, theirs = {"p50": [], "p99": []}, {"p50": [], "p99": []}
    for _ in range(b.rounds):
        for side, into in (("limit", theirs), ("serve", ours)):
            got = latency_once(b, side)
            for name in ("p50", "p99"):
                value = find(got, "latency_%s_us" % name, "lat_%s_us" % name, name + "_us", name)
                into[name].append(value + (commit_us if side == "limit" else 0))
    record("row in to frame, 50 subscribers, p50 us", "us", ours["p50"], theirs["p50"], "limit --stdin plus a commit", 1.25,
           "less")
    record("row in to frame, 50 subscribers, p99 us", "us", ours["p99"], theirs["p99"], "limit --stdin plus a commit", None,
           "less")


def resident_kb(pid):
    with open("/proc/%d/status" % pid) as f:
        return next(int(line.split()[1]) for line in f if line.startswith("VmHWM"))


def memory_once(b, stalled):
    log = b.path("mem")
    shutil.rmtree(log, ignore_errors=True)
    subprocess.run([b.prog("sc-log"), "-q", "create", log], check=True)
    go = b.path("go")
    if os.path.exists(go):
        os.unlink(go)
    feeder = b.spawn(["sh", "-c", "while [ ! -e '%s' ]; do sleep 0.02; done; exec '%s' --secs 5 --rate 20000 --format pair "
                      "--size 100 2>/dev/null | '%s' append --quiet --bare '%s'" % (go, b.tool("pubbench"), b.prog("sc-log"), log)])
    server, port = b.serve("--max-clients", "0", log)
    b.fan(port, "/mem", "--conns", "1000", "--secs", "4", "--ready-file", go, "--greeting",
          *(["--stall", str(stalled)] if stalled else []))
    kb = resident_kb(server.pid)
    b.stop(feeder)
    b.stop(server)
    return kb


def bench_memory(b):
    """A subscriber that stalls catches up from the log, so the server must hold no rows for it."""
    ours, theirs = [], []
    for _ in range(max(1, b.rounds // 2)):
        theirs.append(memory_once(b, 0))
        ours.append(memory_once(b, 100))
    record("sc-serve, 1,000 subscribers, 100 stalled, KiB", "KiB", ours, theirs, "1,000 healthy ones", 1.05, "less")


def bench_scan(b):
    ours, theirs = [], []
    for _ in range(b.rounds):
        got = json.loads(subprocess.run([b.tool("scanbench")], stdout=subprocess.PIPE, check=True).stdout)
        ours.append(got["project_ns"])
        theirs.append(got["memcpy_ns"])
    record("scan and project six columns, ns", "ns", ours, theirs, "memcpy of the row", None, "less")
    record("scan and project six columns, ns", "ns", ours, [150.0] * len(ours), "150 ns", 1, "less")


def bench_segments(b):
    got = []
    for _ in range(b.rounds):
        done = subprocess.run([b.tool("sealbench"), b.dir, "1000000"], stdout=subprocess.PIPE, check=True)
        got.append(json.loads(done.stdout))

    def of(name):
        return [one[name] for one in got]

    record("seal to segments, MB/s of lines", "MB/s", of("seal_mb_s"), of("zstd_mb_s"), "zstd -9 of the same lines", 0.8)
    record("read segments, MB/s of lines", "MB/s", of("read_mb_s"), of("unzstd_mb_s"), "unpack and count lines", 0.5)
    record("a row in segments, bytes", "B", of("row_bytes"), of("zstd_row_bytes"), "zstd -9 of all lines", 1.1, "less")
    record("a row in segments, bytes", "B", of("row_bytes"), of("raw_row_bytes"), "the lines themselves", None, "less")
    record("open a segment, first row anywhere, ns", "ns", of("first_row_ns"), [5e6] * len(got), "5 ms", 1, "less")


def sealed_log(b, name, rows):
    """A log of that many rows, all of them in segments."""
    log = b.path(name)
    if os.path.isdir(log):
        return log
    path = bulk_file(b)
    subprocess.run([b.prog("sc-log"), "-q", "create", log], check=True)
    for at in range(0, rows, BULK_ROWS):
        take = min(BULK_ROWS, rows - at)
        subprocess.run("head -n %d '%s' | '%s' append --quiet '%s'" % (take, path, b.prog("sc-log"), log), shell=True, check=True)
        subprocess.run([b.prog("sc-seal"), "--force", log], check=True)
    return log


def bench_first(b):
    """The first row of a read at a random offset, in a large log and in a small one, in turns (firstbench).

    The index finds the row, so the log's size must hardly matter. A new process can miss the 5 ms, because it spends most of its
    time starting and loading shared libraries."""
    large, small = sealed_log(b, "large", 10_000_000), sealed_log(b, "small", 100_000)
    got = []
    for _ in range(b.rounds):
        done = subprocess.run([b.tool("firstbench"), b.prog("sc-log"), large, small, "400", "100"], stdout=subprocess.PIPE, check=True)
        got.append(json.loads(done.stdout))
    for how, words in (("log", "first row of 10 M, opened for it"), ("process", "first row of 10 M, sc-log read")):
        for what in ("mean", "p50", "p99", "worst"):
            ours, theirs = ([one["%s_%s" % (size, how)][what + "_us"] for one in got] for size in ("large", "small"))
            record("%s, %s us" % (words, what), "us", ours, theirs, "the same of 100,000 rows", 1.25 if what == "p50" else None, "less")
            if what in ("p50", "p99"):
                record("%s, %s us" % (words, what), "us", ours, [5000.0] * len(ours), "5 ms", 1, "less")


def lines_a_second(command, rows):
    t = time.perf_counter()
    done = subprocess.run(command, shell=True, check=True, stdout=subprocess.PIPE)
    if int(done.stdout) != rows:
        sys.exit("bench: %s of %d lines came" % (done.stdout.decode().strip(), rows))
    return rows / (time.perf_counter() - t)


def bench_sealed_replay(b):
    """All rows of a sealed log: by sc-log read, by a server, and as anybody would unpack them."""
    log, rows = sealed_log(b, "half", BULK_ROWS), BULK_ROWS
    if not shutil.which("zstdcat"):
        print("(no zstdcat here: reading segments is not compared with it)")
        return
    ours, served, theirs = [], [], []
    for _ in range(b.rounds):
        theirs.append(lines_a_second("zstdcat '%s'/sealed/*.zst | wc -l" % log, rows))
        ours.append(lines_a_second("'%s' read '%s' | wc -l" % (b.prog("sc-log"), log), rows))
        server, port = b.serve("--ring", "64K", log)
        got = b.fan(port, "/half?offset=1", "--msgs", str(rows), "--greeting", "--idle", "5")
        b.stop(server)
        served.append(got["frames_s"])
    record("sc-log read of segments, rows/s", "rows/s", ours, theirs, "zstdcat sealed/*.zst | wc -l", 0.5)
    record("replay of segments to one, rows/s", "rows/s", served, theirs, "zstdcat sealed/*.zst | wc -l", None)


class Sealing:
    """Runs sc-seal repeatedly; afterwards, held_us has the longest transaction of each run.

    A shell runs the loop, because a thread would delay the measured appends by holding Python's interpreter lock."""

    def __init__(self, b, log):
        self.b, self.log, self.held_us = b, log, []
        self.ended, self.reports = b.path("seals.ended"), b.path("seals.json")

    def __enter__(self):
        loop = 'while [ ! -e "$1" ]; do "$0" --json --force --keep-local 16MiB "$2" || exit; done >"$3"'
        self.shell = self.b.spawn(["sh", "-c", loop, self.b.prog("sc-seal"), self.ended, self.log, self.reports])
        return self

    def __exit__(self, *_):
        open(self.ended, "w").close()
        if self.shell.wait():
            sys.exit("bench: sc-seal failed")
        os.unlink(self.ended)
        with open(self.reports) as f:
            self.held_us = [json.loads(line)["held_us"] for line in f]


def append_one_by_one(child, row, seconds):
    """Row in to acknowledged line out, again and again: how long each took, in us."""
    took, end = [], time.perf_counter() + seconds
    while time.perf_counter() < end:
        t = time.perf_counter()
        child.stdin.write(row)
        child.stdout.read(65536)
        took.append((time.perf_counter() - t) * 1e6)
    return sorted(took)


def bench_pause(b):
    """Latency of single appends beside an appender of 20,000 rows a second, while sc-seal runs constantly.

    sc-seal has one thread, so the baseline runs one process that only computes. A second baseline runs neither.
    A busy core alone causes over half of the rise in p99, so the target applies to the first baseline: a seal must add little
    more by holding the log."""
    log, row = b.path("pause"), b'{"event_ts":1790038800123456,"price":85565.0,"amount":0.015,"side":0,"id":643660480,"sym":"btcusd"}\n'
    subprocess.run([b.prog("sc-log"), "-q", "create", log], check=True)
    feeder = b.spawn(["sh", "-c", "'%s' --secs %d --rate 20000 2>/dev/null | '%s' append --quiet '%s'" % (
        b.tool("pubbench"), 10 * b.rounds + 60, b.prog("sc-log"), log)])
    child = b.spawn([b.prog("sc-log"), "append", log], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
    quiet, computing, sealing, held = [], [], [], []
    append_one_by_one(child, row, 1)
    for _ in range(b.rounds):
        quiet.append(append_one_by_one(child, row, 2))
        spinner = b.spawn(["sh", "-c", "while :; do :; done"])
        computing.append(append_one_by_one(child, row, 2))
        b.stop(spinner)
        with Sealing(b, log) as seals:
            sealing.append(append_one_by_one(child, row, 2))
        held.append(max(seals.held_us))
    if feeder.poll() is not None:
        sys.exit("bench: the other appender ended")
    b.stop(child)
    b.stop(feeder)
    for name, at in (("p50", 0.5), ("p99", 0.99), ("longest", 1.0)):
        ours, busy, idle = ([one[min(int(len(one) * at), len(one) - 1)] for one in side] for side in (sealing, computing, quiet))
        what = "append of one row during seals, %s us" % name
        record(what, "us", ours, busy, "no seals, one core kept busy", 1.5 if name == "p99" else None, "less")
        record(what, "us", ours, idle, "no seals", None, "less")
    record("longest transaction of a seal, us", "us", held, [one[len(one) // 2] for one in quiet], "append of one row, p50", None, "less")


BENCHES = {"fanout": bench_fanout, "lagging": bench_lagging, "bulk": bench_bulk, "replay": bench_replay,
           "append": lambda b: bench_append(b, record, missing),
           "latency": bench_latency, "memory": bench_memory, "scan": bench_scan, "segments": bench_segments,
           "sealed_replay": bench_sealed_replay, "first": bench_first, "pause": bench_pause,
           "streams": lambda b: bench_streams(b, record, missing), "messages": lambda b: bench_messages(b, record, missing),
           "fields": lambda b: bench_fields(b, record),
           "infer": lambda b: bench_infer(b, record), "rewrite": lambda b: bench_rewrite(b, record),
           "table": lambda b: bench_table(b, record, missing), "cluster": lambda b: bench_cluster(b, record, missing),
           "replication": lambda b: bench_replication(b, record, missing),
           "s3_query": lambda b: bench_s3_query(b, record),
           "sql_pipe": lambda b: bench_sql_pipe(b, record),
           "s3_replay": lambda b: bench_s3_replay(b, record, missing),
           "replays": lambda b: bench_replays(b, record),
           "s3_crowd": lambda b: bench_s3_crowd(b, record),
           "archive_age": lambda b: bench_archive_age(b, record),
           "durable": lambda b: bench_durable(b, record, missing),
           "durable_ext4": lambda b: bench_durable_ext4(b, record, missing),
           "transfer": lambda b: bench_transfer(b, record, missing), "feeds": lambda b: bench_feeds(b, record, missing),
           **recording_benches(record, missing),
           "standby": lambda b: bench_standby(b, record, missing),
           "books": lambda b: bench_books(b, record),
           "local_segments": lambda b: bench_local_segments(b, record),
           "options": lambda b: bench_options(b, record, missing),
           "raw": lambda b: bench_raw(b, record, missing),
           "cursor": lambda b: bench_cursor(b, record),
           "search": lambda b: bench_search(b, record, missing),
           "everyday": lambda b: bench_everyday(b, record, missing),
           "questions": lambda b: bench_questions(b, record),
           "merge": lambda b: bench_merge(b, record),
           "fill": lambda b: bench_fill(b, record),
           "channels": lambda b: bench_channels(b, record),
           "outages": lambda b: bench_outages(b, record),
           "sub": lambda b: bench_sub(b, record, missing), "idle": lambda b: bench_idle(b, record, missing),
           "reconnect": lambda b: bench_reconnect(b, record, missing),
           "feed_latency": lambda b: bench_feed_latency(b, record, missing),
           "arrow": lambda b: bench_arrow(b, record, missing),
           **pipeline_benches(record, missing)}
DEFAULT_GROUPS = ("capture", "split", "standby", "append", "bulk", "cursor", "durable", "transfer", "replays", "options", "raw",
                  "search", "everyday", "s3_replay", "s3_crowd", "fill", "outages", "channels", "questions", "streams", "feed_latency",
                  "reconnect")


def main():
    p = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    p.add_argument("--build", default="build")
    p.add_argument("--tmp", default=None, help="folder on the file system to measure")
    p.add_argument("--rounds", type=int, default=5)
    p.add_argument("--only", default=",".join(DEFAULT_GROUPS),
                   help="'all', or names or globs, of %s (default: %s)" % (", ".join(BENCHES), ", ".join(DEFAULT_GROUPS)))
    p.add_argument("--list", action="store_true", help="print the selected groups instead of running them")
    p.add_argument("--json", help="write the figures to this file as well")
    p.add_argument("--table-rows", type=int, nargs="*", default=[3_000_000, 30_000_000], help="log sizes of the table group")
    p.add_argument("--table-rounds", type=int, default=1000, help="seal rounds of the table group: 0, or at least 10")
    p.add_argument("--archive-segments", type=int, nargs=2, default=[4_000_000, 200_000], metavar=("S3", "DIRECTORY"),
                   help="sizes of the large archives of the archive_age group")
    p.add_argument("--questions-mb", type=int, default=1000, help="least size of the rows of the questions group")
    p.add_argument("--durable-parts", nargs="+", choices=PARTS, default=list(PARTS), help="measurements of the durable group")
    p.add_argument("--durable-peers", nargs="+", choices=PEER_NAMES, default=list(PEER_NAMES), help="peers of the durable group")
    o = p.parse_args()
    names = []
    for pattern in o.only.replace(",", " ").split() or [o.only]:
        matches = fnmatch.filter(BENCHES, "*" if pattern == "all" else pattern)
        if not matches:
            p.error("no group is named '%s'; see --help" % pattern)
        names += [name for name in matches if name not in names]
    if o.list:
        print("\n".join(names))
        return 0
    b = Bench(o.build, o.tmp, o.rounds)
    b.table_rows, b.table_rounds = o.table_rows, o.table_rounds
    b.questions_mb = o.questions_mb
    b.archive_segments = o.archive_segments
    b.durable_parts, b.durable_peers = o.durable_parts, o.durable_peers
    seconds, failed = {}, []
    try:
        print("%-50s %14s %14s  %-34s %6s" % ("what", "ours", "theirs", "against", "ratio"))
        for name in names:
            began = time.monotonic()
            if not b.run_group(BENCHES[name]):
                failed.append(name)
            seconds[name] = round(time.monotonic() - began, 1)
            print("(group %s took %.0f s)" % (name, seconds[name]), flush=True)
        print("(total: %.1f minutes)" % (sum(seconds.values()) / 60))
    finally:
        b.close()
    if o.json:
        with open(o.json, "w") as f:
            json.dump({"cpus": os.cpu_count(), "figures": results, "seconds": seconds, "failed": failed}, f, indent=1)
    if failed:
        sys.exit("bench: these groups failed: " + ", ".join(failed))
    return 0


sys.exit(main())
