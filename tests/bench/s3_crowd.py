"""Many subscribers that replay one S3 archive through sc-serve at once (rows of bench.py).

A crowd must not exhaust the server's memory, or cause more than one download of the archive for each subscriber.
"""

import re
import shutil
import subprocess
import sys
import urllib.request
from pathlib import Path
from typing import Any
from unittest.mock import patch

from durable import Report
from s3_replay import elapsed_ms, messages, start_server

SUBSCRIBERS = 200
SEGMENTS, SEGMENT_BYTES = 8, 1_000_000
CROWD = Path(__file__).parent.parent / "lib/crowd.py"


def make_history(b: Any, log: Path, bucket: Path, rows: Path) -> None:
    """Only the last segment stays in the log. ROWS gets all lines."""
    text = messages()
    text = (text * (SEGMENT_BYTES // len(text) + 1))[:SEGMENT_BYTES].rpartition(b"\n")[0] + b"\n"
    for _ in range(SEGMENTS + 1):
        subprocess.run([b.prog("sc-log"), "append", "-q", "--create", "--bare", log], input=text, check=True)
        subprocess.run([b.prog("sc-seal"), "-q", "--force", "--archive", bucket, "--keep-rows", "1", log], check=True)
    rows.write_bytes(subprocess.check_output([b.prog("sc-catchup"), log]))


def served_bytes(env: dict[str, str]) -> int:
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(env["AWS_ENDPOINT_URL"] + "/?served") as response:
        return int(response.read())


def peak_mib(pid: int) -> float:
    return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[0]) / 1024


def bench_s3_crowd(b: Any, record: Report) -> None:
    top = Path(b.path("s3-crowd"))
    log, bucket, rows = top / "t", top / "bucket", top / "rows"
    bucket.mkdir(parents=True)
    make_history(b, log, bucket, rows)
    needed_bytes = sum(file.stat().st_size for file in sorted(bucket.glob("t/sealed/*"))[:SEGMENTS])
    s3, env = start_server(b, bucket)
    with patch.dict("os.environ", env, clear=True):
        server, port = b.serve("--ping", "none", "--archive", "s3://bucket", log)
    took_ms = elapsed_ms([sys.executable, CROWD, str(port), "t", str(SUBSCRIBERS), rows], env)
    downloads = served_bytes(env) / needed_bytes
    alone_ms = elapsed_ms([sys.executable, CROWD, str(port), "t", "1", rows], env)
    record(f"{SUBSCRIBERS} subscribers replay an S3 archive, ms", "ms", [took_ms], [alone_ms], "one subscriber", None, "less")
    # Each of the server's threads also reads the archive's metadata.
    record("the same, downloads of the archive", "", [downloads], [SUBSCRIBERS], "one for each", 1.02, "less")
    record("the same, peak RSS of sc-serve, MiB", "MiB", [peak_mib(server.pid)], [256], "the limit", 1, "less")
    b.stop(server)
    b.stop(s3)
    shutil.rmtree(top)
