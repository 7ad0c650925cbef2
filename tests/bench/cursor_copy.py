"""The CPU time of a copy by a reader with a cursor, against a release that did not wait for the writer (rows of bench.py)."""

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

UNPACED = "4321d9b1"
ROWS = 500_000
ROOT = Path(__file__).resolve().parents[2]
PROGRAMS = ("sc-log", "sc-pub")


def build_unpaced() -> Path | None:
    """The directory of that release's programs, or None if the source has no history."""
    tree = ROOT / "build" / "peers" / f"sc-{UNPACED}"
    if not tree.is_dir():
        source = subprocess.run(["git", "-C", ROOT, "archive", UNPACED], capture_output=True, check=False)
        if source.returncode:
            return None
        tree.mkdir(parents=True)
        subprocess.run(["tar", "-x", "-C", tree], input=source.stdout, check=True)
    targets = [f"build/bin/{name}" for name in PROGRAMS]
    make = ["env", "-u", "MAKEFLAGS", "make", "-s", "-C", str(tree), f"-j{os.cpu_count()}", "CFLAGS=-O2", "WERROR=", *targets]
    subprocess.run(make, stdout=subprocess.DEVNULL, check=True)
    return tree / "build" / "bin"


def copy_ms(b: Any, programs: Path, writer: str) -> float:
    """Copies the source to a new log, and returns the CPU time of the reader, the writer and any server."""
    directory = Path(b.path("cursor-run"))
    shutil.rmtree(directory, ignore_errors=True)
    copy = str(directory / "copy")
    directory.mkdir()
    subprocess.run([programs / "sc-log", "create", copy], check=True)
    read = [str(programs / "sc-log"), "read", b.path("cursor-source"), "--cursor", str(directory / "cursor")]
    write = [str(programs / "sc-log"), "append", "-q", "--pairs", copy]
    server = None
    if writer == "sc-pub":
        server, port = b.serve("--publish", copy)
        write = [str(programs / "sc-pub"), "-q", "--pairs", f"ws://127.0.0.1:{port}/copy"]
    seconds = timed(["bash", "-o", "pipefail", "-c", f"{shlex.join(read)} | {shlex.join(write)}"], os.devnull)[0]
    if server:
        seconds += running_seconds(server.pid)
        b.stop(server)
    if not subprocess.check_output([b.prog("sc-log"), "tail", "-n", "1", copy]).startswith(b"[%d," % ROWS):
        sys.exit(f"bench: the copy through {writer} is incomplete")
    return float(seconds * 1000)


def bench_cursor(b: Any, record: Report, missing: Report) -> None:
    unpaced = build_unpaced()
    if not unpaced:
        missing("a copy with a cursor", f"sc {UNPACED}", "this is no git clone")
        return
    rows = b"".join(b'{"id":%d,"price":%d.25,"text":"%s"}\n' % (n, n % 9973, b"x" * (n % 200)) for n in range(ROWS))
    subprocess.run([b.prog("sc-log"), "append", "-q", "--create", b.path("cursor-source")], input=rows, check=True)
    for writer in ("sc-log append", "sc-pub"):
        ours: list[float] = []
        theirs: list[float] = []
        for _ in range(b.rounds):
            ours.append(copy_ms(b, Path(b.bin), writer))
            theirs.append(copy_ms(b, unpaced, writer))
        record(f"sc-log read --cursor | {writer}, CPU ms", "ms", ours, theirs, f"sc {UNPACED}", 1, "less")
