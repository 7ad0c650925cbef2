"""What sc-sql downloads and computes for one minute of a table in S3 (rows of bench.py)."""

import json
import os
import shutil
import struct
import subprocess
import sys
import time
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from pipeline import FIRST_US, SCHEMA
from tables import AGGREGATE, STEP_US, Report, live_files, measure, trades

MOCK = Path(__file__).parent.parent / "interop/s3mock.py"
MINUTE_US = 60_000_000
POSITIONS = 3


def start_mock(b: Any, root: Path, program: Path = MOCK) -> tuple[Any, dict[str, str]]:
    """The process, and an environment that names it."""
    ready = root / "ready"
    ready.touch()
    (root / "s3.rules").write_text("{}")
    (root / "s3/bucket").mkdir(parents=True)
    mock = b.spawn([sys.executable, "-B", program, "--ready", ready], cwd=root)
    while not ready.read_text():
        if mock.poll() is not None:
            sys.exit("bench: the S3 mock did not start")
        time.sleep(0.05)
    return mock, {key: value for key, value in os.environ.items() if not key.startswith(("AWS_", "SC_S3_"))} | {
        "AWS_ENDPOINT_URL": f"http://127.0.0.1:{json.loads(ready.read_text())['port']}",
        "AWS_ACCESS_KEY_ID": "TEST",
        "AWS_SECRET_ACCESS_KEY": "secret/of+TEST",
        "AWS_CONFIG_FILE": os.devnull,
        "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
    }


def make_log(b: Any, log: Path, rows: int) -> None:
    """A simulated clock spreads the append times like the events, and ends them before the present."""
    clock, first_us = log.with_name("clock"), time.time_ns() // 1000 - (rows + 100_000) * STEP_US
    env = os.environ | {"LD_PRELOAD": str(Path(b.bin).parent / "fault/clock.so"), "SC_CLOCK_FILE": str(clock)}
    if not Path(env["LD_PRELOAD"]).exists():
        sys.exit(f"bench: {env['LD_PRELOAD']} is missing; run 'make bench-tools'")
    clock.write_bytes(struct.pack("qq", first_us, 0))
    subprocess.run([b.prog("sc-log"), "-q", "create", log, "--schema", SCHEMA], env=env, check=True)
    append = subprocess.Popen([b.prog("sc-log"), "append", "--quiet", log], stdin=subprocess.PIPE, env=env)
    with append, clock.open("r+b") as now:
        assert append.stdin
        for at in range(0, rows, 1000):
            os.pwrite(now.fileno(), struct.pack("q", first_us + at * STEP_US), 0)
            append.stdin.write(trades(at, min(1000, rows - at)))
    if append.returncode:
        sys.exit("bench: sc-log append failed")


def minute_queries(b: Any, log: Path, offset: int) -> dict[str, list[str]]:
    """The arguments for the minute that begins at OFFSET, in each form."""
    row = subprocess.check_output([b.prog("sc-sql"), log, "--from", str(offset), "--to", str(offset), "FROM log"])
    event_us, append_us = FIRST_US + offset * STEP_US, json.loads(row)["streamcast_ts"]
    since, until = (datetime.fromtimestamp(us // 10**6, UTC).isoformat() for us in (append_us, append_us + MINUTE_US))
    return {
        "event_ts": [f"{AGGREGATE} WHERE event_ts >= {event_us} AND event_ts < {event_us + MINUTE_US}"],
        "sc_time": [f"{AGGREGATE} WHERE sc_time >= '{since}' AND sc_time < '{until}'"],
        "--since": ["--since", since, "--until", until, AGGREGATE],
    }


def bench_s3_query(b: Any, record: Report) -> None:
    """Every response counts, with an empty cache. The figure is the worst of several positions."""
    rows, root = max(b.table_rows), Path(b.path("s3-query"))
    root.mkdir()
    log, (mock, env) = root / "trades", start_mock(b, root)
    make_log(b, log, rows)
    subprocess.run([b.prog("sc-seal"), "--force", "--table", "--archive", "s3://bucket", log], env=env, check=True)
    files = live_files(log)
    # The worst case is a minute in two files.
    offsets = [rows * n // POSITIONS + rows // 7 for n in range(POSITIONS)] + [int(Path(files[0]).name.split("-")[1]) - 300]
    costs: dict[str, list[int]] = {}
    cpu_ms: dict[str, float] = {}
    for offset in offsets:
        for form, arguments in minute_queries(b, log, offset).items():
            (root / "s3.log").write_text("")
            shutil.rmtree(root / "cache", ignore_errors=True)
            sql = [b.prog("sc-sql"), "--cache-dir", root / "cache"]
            got = measure(*sql, "s3://bucket/trades", *arguments, env=env)
            local = measure(*sql, log, *arguments, env=env)
            if not 0 < got.row[0] == local.row[0]:
                sys.exit(f"bench: the archive returned {got.row}, and the log {local.row}")
            cpu_ms[form] = max(cpu_ms.get(form, 0), 1000 * got.cpu)
            costs.setdefault(form, []).append(sum(int(line.split()[3]) for line in (root / "s3.log").read_text().splitlines()))
    size = sum(Path(file).stat().st_size for file in files)
    for form, downloads in costs.items():
        what = f"sc-sql, a minute of {rows / 1e6:g} M in S3 by {form}"
        record(f"{what}, KiB", "KiB", [max(downloads) / 1024], [size / 1024], "the table's Parquet files", 0.02, "less")
        if form != "--since":
            record(f"{what}, CPU ms", "ms", [cpu_ms[form]], [cpu_ms["--since"]], "by --since", None, "less")
    b.stop(mock)
    shutil.rmtree(root)
