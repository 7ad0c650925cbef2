"""The size of default segments on recordings of real feeds (a row of bench.py)."""

import os
import re
import subprocess
from pathlib import Path
from typing import Any

from durable import Report

RECEIVED = re.compile(rb"^[0-9.]+: (.*\n)", re.MULTILINE)


def bench_feeds(b: Any, record: Report, missing: Report) -> None:
    """Each feed is one log, and one file for gzip."""
    what, against = "recorded feeds, sealed, bytes", "gzip of the bare messages"
    recordings = Path(os.environ.get("SC_FEEDS", ""), "recorded.tar.zst")
    if not os.environ.get("SC_FEEDS") or not recordings.is_file():
        missing(what, against, "SC_FEEDS does not name a directory with recorded.tar.zst")
        return
    subprocess.run(["tar", "--zstd", "-xf", recordings, "-C", b.dir], check=True)
    sealed = gzipped = 0
    for feed in Path(b.path("recorded")).glob("*.ws.*"):
        messages, log = b"".join(RECEIVED.findall(feed.read_bytes())), b.path(feed.name.split(".")[0])
        subprocess.run([b.prog("sc-log"), "append", "-q", "--create", "--bare", log], input=messages, check=True)
        subprocess.run([b.prog("sc-seal"), "--force", log], check=True)
        sealed += sum(segment.stat().st_size for segment in Path(log, "sealed").iterdir())
        gzipped += len(subprocess.check_output(["gzip"], input=messages))
    record(what, "B", [sealed], [gzipped], against, 0.95, "less")
