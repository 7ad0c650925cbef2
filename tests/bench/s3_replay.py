"""A replay from S3 with 30 ms a request, against rclone and zstdcat (rows of bench.py)."""

import os
import shutil
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from durable import Report
from feeds import RECEIVED
from streams import INTEROP
from tables import trades

DELAY_MS = 30
# The bytes of messages in a segment, and the number of segments.
ARCHIVES = {"small": (1_000_000, 200), "default": (8_000_000, 100)}
AGAINST = "rclone, 16 transfers, and zstdcat"


def messages() -> bytes:
    """More than a frame, so that repeating them does not help the compression."""
    recordings = Path(os.environ.get("SC_FEEDS", ""), "recorded.tar.zst")
    if not recordings.is_file():
        return trades(0, 5000)
    feed = subprocess.check_output(["tar", "--zstd", "-xOf", recordings, "recorded/BINANCE_FUTURES.ws.1.0"])
    return b"".join(RECEIVED.findall(feed))


def make_archive(b: Any, bucket: Path, name: str) -> None:
    (size, count), log, text = ARCHIVES[name], bucket.with_name(name), messages()
    rows = (text * (size // len(text) + 1))[:size].rpartition(b"\n")[0] + b"\n"
    for _ in range(count):
        subprocess.run([b.prog("sc-log"), "append", "-q", "--create", "--bare", log], input=rows, check=True)
        subprocess.run([b.prog("sc-seal"), "--force", "--archive", bucket, log], check=True)
    shutil.rmtree(log)


def start_server(b: Any, bucket: Path, delay_ms: int = DELAY_MS) -> tuple[Any, dict[str, str]]:
    """The process, and an environment that names it for sc and rclone."""
    server = b.spawn([sys.executable, Path(__file__).with_name("slow_s3.py"), bucket, str(delay_ms)], stdout=subprocess.PIPE)
    endpoint = f"http://127.0.0.1:{int(server.stdout.readline())}"
    return server, {
        "PATH": os.environ["PATH"],
        "AWS_ENDPOINT_URL": endpoint,
        "AWS_ACCESS_KEY_ID": "TEST",
        "AWS_SECRET_ACCESS_KEY": "TEST",
        "AWS_CONFIG_FILE": os.devnull,
        "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
        "RCLONE_CONFIG": os.devnull,
        "RCLONE_S3_PROVIDER": "Other",
        "RCLONE_S3_ENDPOINT": endpoint,
        "RCLONE_S3_ACCESS_KEY_ID": "TEST",
        "RCLONE_S3_SECRET_ACCESS_KEY": "TEST",
    }


def elapsed_ms(command: list[Any], env: dict[str, str]) -> float:
    began = time.monotonic()
    subprocess.run(command, env=env, stdout=subprocess.DEVNULL, check=True)
    return (time.monotonic() - began) * 1000


def checksum(command: list[Any], env: dict[str, str]) -> bytes:
    return subprocess.check_output(["bash", "-o", "pipefail", "-c", '"$@" | cksum', "-", *command], env=env)


def peak_mib(command: list[Any], env: dict[str, str]) -> float:
    """With a reader that waits, so that the read-ahead fills."""
    script = '/usr/bin/time -f %M "$@" | { sleep 2; cat >/dev/null; }'
    return int(subprocess.check_output(["sh", "-c", script, "-", *command], env=env, stderr=subprocess.STDOUT)) / 1024


def compare(b: Any, record: Report, rclone: Path, name: str, env: dict[str, str]) -> None:
    """With these options rclone sends one request for each object, and no HEAD."""
    copy = Path(b.path("s3-replay/copy"))
    script = '"$0" copy -q --transfers 16 --use-server-modtime --s3-no-head-object --ignore-checksum "$1" "$2" && zstdcat "$2"/*'
    peer = ["sh", "-c", script, rclone, f":s3:bucket/{name}/sealed/", copy]
    replay = [b.prog("sc-catchup"), f"s3://bucket/{name}"]
    if checksum(replay, env) != checksum(peer, env):
        sys.exit("bench: sc-catchup and zstdcat printed different rows")
    ours, theirs = [], []
    for _ in range(b.rounds):
        shutil.rmtree(copy)
        ours.append(elapsed_ms(replay, env))
        theirs.append(elapsed_ms(peer, env))
    record(f"replay of {len(list(copy.iterdir()))} {name} segments from S3, ms", "ms", ours, theirs, AGAINST, 0.9, "less")
    record("the same, peak RSS, MiB", "MiB", [peak_mib(replay, env)], [128], "the limit", 1, "less")
    shutil.rmtree(copy)


def bench_s3_replay(b: Any, record: Report, missing: Report) -> None:
    rclone = Path(INTEROP, "rclone/bin/rclone")
    if not rclone.exists():
        missing("replay from S3, ms", AGAINST, "run tests/interop/setup.sh rclone")
        return
    bucket = Path(b.path("s3-replay/bucket"))
    bucket.mkdir(parents=True)
    for name in ARCHIVES:
        make_archive(b, bucket, name)
    server, env = start_server(b, bucket)
    for name in ARCHIVES:
        compare(b, record, rclone, name, env)
    b.stop(server)
    shutil.rmtree(bucket.parent)
