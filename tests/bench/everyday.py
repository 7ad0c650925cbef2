"""Everyday commands against their peers: searches, exports, filters that need libjq, --wrap and imports (rows of bench.py).

SC_BENCH_SCALE multiplies the numbers of rows. A small value only shows that the group works.
"""

import filecmp
import json
import os
import random
import shlex
import shutil
import statistics
import subprocess
import sys
from collections.abc import Iterable
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

from durable import Report
from options import messages
from peer_programs import unpacked, why_missing
from pipeline import timed
from streams import INTEROP

JQ = os.path.join(INTEROP, "jq", "bin", "jq")
# Each has ripgrep's options for the same search, and a target.
SEARCHES = {
    "all strings": ('.. | strings | test("error"; "i")', ["-i", "error"], 3),
    "all strings with test?": ('.. | test("error"; "i")?', ["-i", "error"], 2),
    "all strings for $ENV": ('.. | strings | test($ENV.WORD; "i")', ["-i", "error"], 2),
    "tostring with test": ('tostring | test("error"; "i")', ["-i", "error"], 3),
    "tostring with contains": ('tostring | contains("Error")', ["Error"], 3),
    "tostring with ascii_downcase": ('tostring | ascii_downcase | contains("error")', ["-i", "error"], 5),
}
EXPORTS = {
    "a template": r'"\(.time) \(.product_id) \(.type)"',
    "@csv": "[.time, .side, .sequence] | @csv",
    "@tsv": "[.time, .side, .sequence] | @tsv",
}
ACCESS_TIME = r'."$text" | capture("\\[(?<t>[^]]+)").t'
LOCAL_TIME = '.time | values + " local"'
ZONE = "Europe/Berlin"
FIRST_MOMENT = datetime(2024, 7, 1, 12)
LIBJQ_PROGRAMS = {
    "del": "del(.time)",
    "@sh": "[.time, .product_id, .type] | @sh",
    "a new member": '. + {venue: "coinbase"}',
    "an update": ".product_id |= ascii_downcase",
    "keys": "keys",
    "to_entries": 'to_entries | map(select(.value | type == "string")) | from_entries',
    "sub": '{type, time: (.time // "" | sub("T"; " "))}',
}
CPU, WALL = 0, 1  # in the result of timed


def scaled(rows: int) -> range:
    return range(round(rows * float(os.environ.get("SC_BENCH_SCALE", "1"))))


def request(rng: random.Random, moment: datetime = FIRST_MOMENT) -> str:
    """A line of an access log. One in a thousand mentions an error."""
    page = "Error" if rng.randrange(1000) == 0 else "item"
    return (
        f"10.0.{rng.randrange(256)}.{rng.randrange(256)} - - [{moment:%d/%b/%Y:%T} +0000] "
        f'"GET /{page}/{rng.randrange(10**6)} HTTP/1.1" 200 {rng.randrange(10**5)} "-" "curl/8.5"'
    )


def journal_entry(rng: random.Random) -> str:
    """A line of journalctl -o json."""
    unit, pid = rng.choice(("nginx", "postgres", "sshd", "cron")), rng.randrange(32768)
    time_us = 1790038800000000 + rng.randrange(10**9)
    fields = {
        "__CURSOR": f"s=8f1c07d2a6b34e59;i={rng.getrandbits(24):x};t={time_us:x};x={rng.getrandbits(64):x}",
        "__REALTIME_TIMESTAMP": time_us,
        "__MONOTONIC_TIMESTAMP": time_us % 10**11,
        "_BOOT_ID": "5b0e2c41d7f94a6c8e3b9a17c2d4f680",
        "_MACHINE_ID": "c3a91e7b50d24f86b1e4d8027a6f395c",
        "_HOSTNAME": "web1",
        "_TRANSPORT": "stdout",
        "_RUNTIME_SCOPE": "system",
        "_STREAM_ID": "0d6f48b2e91c4735a8c05e2b7d13f9a4",
        "_PID": pid,
        "_UID": 33,
        "_GID": 33,
        "_COMM": unit,
        "_EXE": f"/usr/sbin/{unit}",
        "_CMDLINE": f"/usr/sbin/{unit} -f",
        "_CAP_EFFECTIVE": 0,
        "_SELINUX_CONTEXT": "unconfined\n",
        "_SYSTEMD_CGROUP": f"/system.slice/{unit}.service",
        "_SYSTEMD_UNIT": f"{unit}.service",
        "_SYSTEMD_SLICE": "system.slice",
        "PRIORITY": 6,
        "SYSLOG_FACILITY": 3,
        "SYSLOG_IDENTIFIER": unit,
        "MESSAGE": request(rng),
    }
    return json.dumps({key: str(value) for key, value in fields.items()}, separators=(",", ":"))


def write_lines(path: str, lines: Iterable[str]) -> str:
    with open(path, "w", encoding="utf-8") as f:
        f.writelines(line + "\n" for line in lines)
    return path


def append_command(b: Any, log: str, rows: str, *options: str) -> list[str]:
    append = shlex.join([b.prog("sc-log"), "append", "-q", "--create", *options, log])
    return ["sh", "-c", f"exec {append} <{shlex.quote(rows)}"]


def sealed_log(b: Any, name: str, rows: str) -> str:
    log: str = b.path(name)
    subprocess.run(append_command(b, log, rows, "--wrap"), check=True)
    subprocess.run([b.prog("sc-seal"), "-q", "--force", log], check=True)
    return log


def segments(log: str) -> list[str]:
    return sorted(str(path) for path in Path(log, "sealed").glob("*.zst"))


def compare(b: Any, ours: list[str], theirs: list[str], clock: int, rounds: int = 0) -> list[list[float]]:
    """Milliseconds of both commands by CLOCK, in turns. They have to print the same."""
    outputs = [b.path("ours.out"), b.path("theirs.out")]
    times: list[list[float]] = [[], []]
    for _ in range(rounds or b.rounds):
        for command, output, into in zip((ours, theirs), outputs, times, strict=True):
            into.append(timed(command, output)[clock] * 1000)
    if not os.path.getsize(outputs[0]) or not filecmp.cmp(outputs[0], outputs[1], shallow=False):
        sys.exit(f"bench: wrong output from {shlex.join(ours)}")
    return times


def bench_string_search(b: Any, record: Report, missing: Report) -> None:
    """ripgrep decompresses in a child process, whose CPU time is included. With one thread, it keeps the files in order."""
    for name, make_line, rows in (("journal", journal_entry, 200_000), ("text", request, 1_000_000)):
        if why := why_missing("ripgrep"):
            missing(f"searches, {name}, CPU ms", "rg -z", why)
            continue
        rng = random.Random(1)
        log = sealed_log(b, f"everyday-{name}", write_lines(b.path("lines"), (make_line(rng) for _ in scaled(rows))))
        for form, (condition, options, target) in SEARCHES.items():
            rg, env = unpacked("ripgrep", "usr/bin/rg", "-z", "-j1", "--no-filename", *options, *segments(log))
            ours = ["env", "WORD=error", b.prog("sc-log"), "read", log, "--where", condition]
            theirs = ["env", f"LD_LIBRARY_PATH={env['LD_LIBRARY_PATH']}", *rg]
            record(f"search of {form}, {name}, CPU ms", "ms", *compare(b, ours, theirs, CPU), "rg -z", target, "less")


def bench_filters(b: Any, record: Report, missing: Report) -> None:
    """For the exports, sc reads a journal and jq a plain file. For the other programs, both decompress the same segments."""
    if why := why_missing("jq"):
        missing("--filter with exports, and with libjq", "jq 1.8", why)
        return
    texts = [text.decode() for text in messages()]
    rows = write_lines(b.path("lines"), (texts[i % len(texts)] for i in scaled(200_000)))
    log = b.path("everyday-feed")
    subprocess.run(append_command(b, log, rows), check=True)
    read = [b.prog("sc-log"), "read", log]
    for name, program in EXPORTS.items():
        times = compare(b, [*read, "--raw", "--filter", program], [JQ, "-r", program, rows], CPU)
        record(f"--filter with {name}, CPU ms", "ms", *times, "jq 1.8", 0.25, "less")
    subprocess.run([b.prog("sc-seal"), "-q", "--force", log], check=True)
    results = []
    for name, program in LIBJQ_PROGRAMS.items():
        piped = f"{shlex.join(['zstdcat', *segments(log)])} | {shlex.join([JQ, '-c', '.[1] | ' + program])}"
        times = compare(b, [*read, "--payload", "--filter", program], ["sh", "-c", piped], WALL, rounds=min(b.rounds, 3))
        record(f"--filter with {name}, ms", "ms", *times, "zstdcat | jq 1.8", None, "less")
        results.append(times)
    results.sort(key=lambda times: statistics.median(times[0]) / statistics.median(times[1]))
    record("--filter with libjq, the median program, ms", "ms", *results[len(results) // 2], "zstdcat | jq 1.8", 0.7, "less")


def compare_appends(b: Any, ours: list[str], theirs: list[str]) -> list[list[float]]:
    """CPU milliseconds of two appends, in turns. Each is given as its file and its options, and they have to store the same."""
    logs = [b.path("everyday-ours"), b.path("everyday-theirs")]
    times: list[list[float]] = [[], []]
    for _ in range(b.rounds):
        for log, arguments, into in zip(logs, (ours, theirs), times, strict=True):
            shutil.rmtree(log, ignore_errors=True)
            into.append(timed(["env", f"TZ={ZONE}", *append_command(b, log, *arguments)], os.devnull)[CPU] * 1000)
    if len({subprocess.check_output([b.prog("sc-log"), "read", log]) for log in logs}) != 1:
        sys.exit(f"bench: append {shlex.join(ours[1:])} stored other rows")
    return times


def bench_appends(b: Any, record: Report) -> None:
    rng = random.Random(1)
    moments = [FIRST_MOMENT + timedelta(milliseconds=100 * i) for i in scaled(1_000_000)]
    lines = [request(rng, moment) for moment in moments]
    text = write_lines(b.path("lines"), lines)
    objects = write_lines(b.path("objects"), (json.dumps({"$text": line}, separators=(",", ":")) for line in lines))
    record("append --wrap, CPU ms", "ms", *compare_appends(b, [text, "--wrap"], [objects]), "the same rows as JSON", 2, "less")
    times = compare_appends(b, [text, "--wrap", "--time-from", ACCESS_TIME], [text, "--wrap"])
    record("import of an access log, CPU ms", "ms", *times, "append --wrap", 4, "less")
    rows = ({"time": f"{moment:%F %T.%f}", "request": line} for moment, line in zip(moments, lines, strict=True))
    objects = write_lines(b.path("objects"), (json.dumps(row, separators=(",", ":")) for row in rows))
    times = compare_appends(b, [objects, "--time-from", LOCAL_TIME], [objects])
    record("import of local times, CPU ms", "ms", *times, "a plain append", 5, "less")


def bench_everyday(b: Any, record: Report, missing: Report) -> None:
    bench_string_search(b, record, missing)
    bench_filters(b, record, missing)
    bench_appends(b, record)
