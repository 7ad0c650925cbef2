"""jq programs against jq, and a pipeline from feed to subscribers against PyPI's streamcast (rows of bench.py)."""
import filecmp
import os
import shutil
import subprocess
import sys
import time

from peer_programs import ROOT, free_port, wait_for, why_missing
from streams import INTEROP

SCHEMA = os.path.join(ROOT, "examples", "trades.schema.json")
MAP = 'select(.event=="trade") | .data | {event_ts:(.microtimestamp|tonumber),price,amount,side:.type}'
PROGRAMS = {"four fields": MAP, "a path": ".data", "a selection": "select(.data.type == 1 and .data.price > 85000)"}
# Every number is in its shortest form, so that jq prints the same bytes as sc.
MESSAGE = ('{{"data":{{"id":{id},"timestamp":"1790038800","amount":0.1{n}5,"amount_str":"0.1{n}5","price":{price}.5,'
           '"price_str":"{price}.5","type":{side},"microtimestamp":"{time}","buy_order_id":1587919681548289,'
           '"sell_order_id":1587919680561152}},"channel":"live_trades_btcusd","event":"trade"}}\n')
ROW = '{{"event_ts":{time},"price":{price}.5,"amount":0.1{n}5,"side":{side}}}\n'
FIRST_US = 1790038800000001


def sample(b, template, count):
    """A file of COUNT trades."""
    path = b.path(f"trades-{len(template)}-{count}")
    if not os.path.exists(path):
        with open(path, "w", encoding="ascii") as f:
            f.writelines(template.format(id=643660480 + i, n=i * 7919 % 100000, price=80000 + i * 31 % 9000, side=i & 1,
                                         time=FIRST_US + 10 * i) for i in range(count))
    return path


def timed(command, output):
    """Run a command with its output in a file. Returns its CPU time and its elapsed time."""
    with open(output, "wb") as f:
        began = time.perf_counter()
        child = subprocess.Popen(command, stdout=f)
        _, child.returncode, usage = os.wait4(child.pid, 0)
    if child.returncode:
        sys.exit(f"bench: {command[0]} failed")
    return usage.ru_utime + usage.ru_stime, time.perf_counter() - began


def against_jq(b, command, program, path):
    """The CPU times of a command and of jq, which must print the same."""
    ours, theirs = b.path("ours.out"), b.path("jq.out")
    times = timed(command, ours)[0], timed(["jq", "-c", program, path], theirs)[0]
    if not os.path.getsize(ours) or not filecmp.cmp(ours, theirs, shallow=False):
        sys.exit(f"bench: {command[0]} and jq disagree on {program}")
    return times


def start_feed(b, path, go):
    """A WebSocket server that sends the lines of a file as fast as they are read, once the file GO exists."""
    port = free_port()
    script = '{ until [ -e "$3" ]; do sleep 0.01; done; cat "$2"; exec sleep 600; } | "$0" --port "$1" --stdin'
    child = b.spawn(["sh", "-c", script, b.tool("limit"), str(port), path, go], stdout=subprocess.DEVNULL,
                    stderr=subprocess.DEVNULL)
    wait_for(child, port, "the feed")
    return child, f"ws://127.0.0.1:{port}/"


def record_rates(record, what, count, times, reach):
    record(what, "1/s", *([count / cpu for cpu in side] for side in zip(*times, strict=True)), "jq -c, from a file", reach)


def bench_map(b, record):
    count = 200_000
    path = sample(b, MESSAGE, count)
    for name, program in PROGRAMS.items():
        times = []
        for _ in range(b.rounds):
            feed, url = start_feed(b, path, path)
            times.append(against_jq(b, [b.prog("sc-capture"), "-q", url, "--until-idle", "300ms", "--map", program],
                                    program, path))
            b.stop(feed)
        record_rates(record, f"sc-capture --map, {name}, per CPU s", count, times, 4)


def make_log(b, name, path):
    log = b.path(name)
    subprocess.run([b.prog("sc-log"), "-q", "create", log, "--schema", SCHEMA], check=True)
    with open(path, "rb") as rows:
        subprocess.run([b.prog("sc-log"), "append", "--quiet", log], stdin=rows, check=True)
    return log


def bench_where(b, record):
    count, condition = 1_000_000, ".side == 1 and .price > 88000"
    path = sample(b, ROW, count)
    command = [b.prog("sc-log"), "read", make_log(b, "where", path), "--payload", "--where", condition]
    times = [against_jq(b, command, f"select({condition})", path) for _ in range(b.rounds)]
    record_rates(record, "sc-log read --where, rows per CPU s", count, times, 10)


def bench_skip(b, record):
    """The statistics of a log with a schema let --where skip segments, so it may take a tenth of a whole read's time.

    It skips less in segments without the optional `groups` statistics.
    """
    count, wanted = 3_000_000, 1000
    log = make_log(b, "skip", sample(b, ROW, count))
    subprocess.run([b.prog("sc-seal"), "--force", log], check=True)
    read, output = [b.prog("sc-log"), "read", log], b.path("ours.out")
    for name, first in (("newest", count - wanted), ("middle", count // 2)):
        condition = f".event_ts >= {FIRST_US + 10 * first} and .event_ts < {FIRST_US + 10 * (first + wanted)}"
        ours, theirs = [], []
        for _ in range(b.rounds):
            theirs.append(1000 * timed(read, os.devnull)[1])
            ours.append(1000 * timed([*read, "--where", condition], output)[1])
            with open(output, "rb") as f:
                if len(f.readlines()) != wanted:
                    sys.exit(f"bench: wrong rows for {condition}")
        record(f"the {name} 1,000 of 3 M sealed rows, ms", "ms", ours, theirs, "all rows, to /dev/null", 0.1, "less")


def start_sc(b, url, directory, _count):
    log = make_log(b, os.path.join(directory, "trades"), os.devnull)
    server, port = b.serve("--wire", "5", log)
    capture = b.spawn(["sh", "-c", '"$0" "$1" --map "$2" | "$3" append --quiet "$4"', b.prog("sc-capture"), url, MAP,
                       b.prog("sc-log"), log], stderr=subprocess.DEVNULL)
    return [capture, server], port


def start_streamcast(b, url, directory, count):
    port, script = free_port(), os.path.join(ROOT, "tests", "bench", "peers", "streamcast_pipeline.py")
    server = b.spawn([os.path.join(INTEROP, "venv", "bin", "python"), script, url, str(port), directory, SCHEMA, str(count)])
    wait_for(server, port, "streamcast")
    return [server], port


def pipeline_once(b, start, count):
    """Rows a second, from the start of the feed until each of 50 subscribers has every row."""
    directory = b.path("pipeline")
    os.mkdir(directory)
    go = os.path.join(directory, "go")
    feed, url = start_feed(b, sample(b, MESSAGE, count), go)
    children, port = start(b, url, directory, count)
    got = b.fan(port, "/trades", "--conns", "50", "--msgs", str(count), "--greeting", "--ready-file", go, "--idle", "20")
    for child in (*children, feed):
        b.stop(child)
    shutil.rmtree(directory)
    if got["per_conn_min"] != count:
        sys.exit(f"bench: a subscriber received {got['per_conn_min']} of {count} rows")
    return count / got["total_s"]


def bench_pipeline(b, record, missing):
    what, peer = "durable feed to log to 50 subscribers, rows/s", "streamcast, send_many of 1,000"
    if why := why_missing("python"):
        missing(what, peer, why)
        return
    rates = [(pipeline_once(b, start_sc, 1_000_000), pipeline_once(b, start_streamcast, 10_000)) for _ in range(b.rounds)]
    record(what, "rows/s", *zip(*rates, strict=True), peer, 100)


def capture_once(b, count, output):
    """Rows a second from a feed into a new log with a schema. OUTPUT follows sc-capture in a shell command."""
    path, log = sample(b, MESSAGE, count), make_log(b, "capture", os.devnull)
    feed, url = start_feed(b, path, path)
    command = ["sh", "-c", f'"$0" "$1" --count {count} --map "$2" {output}', b.prog("sc-capture"),
               url, MAP, b.prog("sc-log"), log]
    elapsed = timed(command, os.devnull)[1]
    b.stop(feed)
    last = subprocess.run([b.prog("sc-log"), "read", log, "--last", "1"], capture_output=True, check=True).stdout
    if not last.startswith(b"[%d," % count):
        sys.exit(f"bench: the log ends with {last}, not with row {count}")
    shutil.rmtree(log)
    return count / elapsed


def capture_cpu(b, path, count, options, expected):
    """CPU microseconds for each message of a feed, up to a durable log, which must then have the lines of EXPECTED."""
    feed, url = start_feed(b, path, path)
    log, output = b.path("split"), b.path("ours.out")
    cpu = timed([b.prog("sc-capture"), url, "--count", str(count), "--log", log, *options], os.devnull)[0]
    b.stop(feed)
    timed([b.prog("sc-log"), "read", "--payload", log], output)
    if not filecmp.cmp(output, expected, shallow=False):
        sys.exit("bench: the log does not have the messages")
    shutil.rmtree(log)
    return cpu / count * 1e6


def bench_split(b, record):
    """Messages that share a frame also share its overhead, so splitting must cost no more than separate frames."""
    count = 600_000
    separate, joined = sample(b, MESSAGE, count), b.path("joined")
    for parts in (3, 20):
        with open(separate, "rb") as lines, open(joined, "wb") as frames:
            frames.writelines(line[:-1] + b"\x1e" if number % parts else line for number, line in enumerate(lines, 1))
        rounds = [(capture_cpu(b, joined, count, ["--split", r"\x1e"], separate),
                   capture_cpu(b, separate, count, [], separate)) for _ in range(b.rounds)]
        record(f"--split, {parts} in a frame, durable, CPU us each", "us", *zip(*rounds, strict=True),
               "separate frames", 1, "less")


def bench_capture(b, record):
    """--log saves a pipe and a process, so it must be no slower. --evolve should cost nothing until a row drifts."""
    outputs = '| "$3" append --quiet "$4"', '--log "$4"', '--log "$4" --evolve'
    rounds = [[capture_once(b, 1_000_000, output) for output in outputs] for _ in range(b.rounds)]
    pipe, direct, evolving = zip(*rounds, strict=True)
    record("sc-capture --log, durable rows/s", "rows/s", direct, pipe, "a pipe into sc-log append", 1)
    record("the same with --evolve and no drift", "rows/s", evolving, direct, "without --evolve", 0.95)


def pipeline_benches(record, missing):
    """The groups of this file, by their names for --only."""
    return {"map": lambda b: bench_map(b, record), "where": lambda b: bench_where(b, record),
            "skip": lambda b: bench_skip(b, record), "capture": lambda b: bench_capture(b, record),
            "split": lambda b: bench_split(b, record), "pipeline": lambda b: bench_pipeline(b, record, missing)}
