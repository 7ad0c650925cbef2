"""The CPU time of a copy by a reader with a cursor, against the same copy without one (rows of bench.py).

A reader with a cursor waits until the writer has stored each piece (SC_PACING_PIECE in lib/cli/pacing.h), so the writer syncs
more often. That takes 1.3 to 1.5 times the CPU time, and the pieces must stay large enough that it never takes twice as much.
"""

import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

from durable import Report
from options import running_seconds
from pipeline import timed

ROWS = 500_000
TARGET = 2


def copy_ms(b: Any, writer: str, has_cursor: bool) -> float:
    """Copies the source to a new log, and returns the CPU time of the reader, the writer and any server."""
    directory = Path(b.path("cursor-run"))
    shutil.rmtree(directory, ignore_errors=True)
    copy = str(directory / "copy")
    directory.mkdir()
    subprocess.run([b.prog("sc-log"), "create", copy], check=True)
    read = [b.prog("sc-log"), "read", b.path("cursor-source")]
    if has_cursor:
        read += ["--cursor", str(directory / "cursor")]
    write = [b.prog("sc-log"), "append", "-q", "--pairs", copy]
    server = None
    if writer == "sc-pub":
        server, port = b.serve("--publish", copy)
        write = [b.prog("sc-pub"), "-q", "--pairs", f"ws://127.0.0.1:{port}/copy"]
    seconds = timed(["bash", "-o", "pipefail", "-c", f"{shlex.join(read)} | {shlex.join(write)}"], os.devnull)[0]
    if server:
        seconds += running_seconds(server.pid)
        b.stop(server)
    if not subprocess.check_output([b.prog("sc-log"), "tail", "-n", "1", copy]).startswith(b"[%d," % ROWS):
        sys.exit(f"bench: the copy through {writer} is incomplete")
    return float(seconds * 1000)


def bench_cursor(b: Any, record: Report) -> None:
    rows = b"".join(b'{"id":%d,"price":%d.25,"text":"%s"}\n' % (n, n % 9973, b"x" * (n % 200)) for n in range(ROWS))
    subprocess.run([b.prog("sc-log"), "append", "-q", "--create", b.path("cursor-source")], input=rows, check=True)
    for writer in ("sc-log append", "sc-pub"):
        ours: list[float] = []
        theirs: list[float] = []
        for _ in range(b.rounds):
            ours.append(copy_ms(b, writer, has_cursor=True))
            theirs.append(copy_ms(b, writer, has_cursor=False))
        record(f"sc-log read --cursor | {writer}, CPU ms", "ms", ours, theirs, "without --cursor", TARGET, "less")
