"""Write drifting feeds with --evolve, and check that no row is refused and every value is in SQL.

    tests/drift/run 1-1000 --writer capture

A failed seed prints its reason and the directory that it leaves, with the feed in feed.jsonl.
"""

import argparse
import base64
import hashlib
import json
import re
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
from collections import Counter
from decimal import Decimal
from pathlib import Path
from typing import Any

from feed import Feed

LIMIT_S = 120
OFFSET, TIME, OVERFLOW, MESSAGE = "litelink_offset", "streamcast_ts", "sc_overflow", "sc_message"
GUID = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"


def parse(text: str) -> Any:
    return json.loads(text, parse_float=Decimal)


def run(*command: str | Path, stdin: str = "") -> list[str]:
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=LIMIT_S, check=False)
    assert done.returncode == 0, f"{command[0]} exits with {done.returncode}: {done.stderr}"
    assert "reading segments instead" not in done.stderr, done.stderr
    return done.stdout.split("\n")[:-1]


def append(log: Path, rows: list[str]) -> tuple[int, str]:
    """A writer returns its status and its messages."""
    command = ["sc-log", "append", "-q", "--bare", "--create", "--evolve", str(log)]
    done = subprocess.run(command, input="\n".join(rows) + "\n", stderr=subprocess.PIPE, text=True, timeout=LIMIT_S, check=False)
    return done.returncode, done.stderr


def capture(log: Path, rows: list[str]) -> tuple[int, str]:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(LIMIT_S)
        url = f"ws://127.0.0.1:{listener.getsockname()[1]}/"
        command = ["sc-capture", "-q", "--log", str(log), "--evolve", "--exit-on-close", "1000", url]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as writer:
            try:
                serve(listener.accept()[0], rows)
                messages = writer.communicate(timeout=LIMIT_S)[1]
            finally:
                writer.kill()
    return writer.returncode, messages


def serve(client: socket.socket, rows: list[str]) -> None:
    """Sends each row as a WebSocket message, and closes with code 1000."""
    client.settimeout(LIMIT_S)
    with client, client.makefile("rb") as reader:
        key = b""
        while line := reader.readline().strip():
            if line.lower().startswith(b"sec-websocket-key:"):
                key = line.split()[1]
        out = b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        out += b"Sec-WebSocket-Accept: %s\r\n\r\n" % base64.b64encode(hashlib.sha1(key + GUID).digest())
        for text in (row.encode() for row in rows):
            out += (struct.pack("!BB", 0x81, len(text)) if len(text) < 126 else struct.pack("!BBH", 0x81, 126, len(text))) + text
        client.sendall(out + struct.pack("!BBH", 0x88, 2, 1000))
        reader.read(1)


def name_in(key: str, got: dict[str, Any]) -> str:
    """A name that clashes with another has its field id appended."""
    if key in got:
        return key
    renamed = re.compile(re.escape(key.replace(".", "_")) + r"(_\d+)+")
    return next((name for name in got if renamed.fullmatch(name)), key)


def compare(want: Any, got: Any, path: str) -> None:
    """A missing key equals null, and a double may be the nearest to the number that was sent."""
    if isinstance(want, dict) and isinstance(got, dict):
        rest = dict(got)
        for key, value in want.items():
            compare(value, rest.pop(name_in(key, got), None), f"{path}.{key}")
        assert all(value is None for value in rest.values()), f"{path} has values that were not sent: {got}"
    elif isinstance(want, list) and isinstance(got, list) and len(want) == len(got):
        for index, (ours, theirs) in enumerate(zip(want, got, strict=True)):
            compare(ours, theirs, f"{path}[{index}]")
    elif isinstance(got, Decimal | float) and type(want) in (int, Decimal):
        rounds = float(want) == float(got) and abs(want) <= 2**63
        assert want == got or rounds, f"{path} is {got}, expected {want}"
    else:
        assert type(want) is type(got) and want == got, f"{path} is {got!r}, expected {want!r}"


def check_sql(location: Path, stored: list[Any]) -> None:
    query = f"SELECT * EXCLUDE ({OFFSET}, {TIME}) FROM log ORDER BY {OFFSET}"
    got = [parse(line) for line in run("sc-sql", location, query)]
    assert len(got) == len(stored), f"{location.name} has {len(got)} rows in SQL, expected {len(stored)}"
    for number, (sent, row) in enumerate(zip(stored, got, strict=True), 1):
        want = sent if isinstance(sent, dict) else {MESSAGE: sent}
        overflow = row.pop(OVERFLOW, None) or {}
        assert all(row.get(key) is None for key in overflow), f"row {number} has a key twice"
        compare(want, row | overflow, f"row {number}: ")


def run_seed(seed: int, writer: str, directory: Path) -> Counter[str]:
    feed = Feed(seed)
    log, archive = directory / "log", directory / "archive"
    seal = ["--archive", str(archive)] if feed.random.random() < 0.25 else []
    sent: list[Any] = []
    archived = seals = 0
    archive.mkdir()
    for _ in range(feed.random.randint(2, 4)):
        rows = [feed.row() for _ in range(feed.random.choice([1, 5, 10, 20, 30]))]
        with (directory / "feed.jsonl").open("a") as record:
            record.write("\n".join(rows) + "\n")
        sent += map(parse, rows)
        status, messages = WRITERS[writer](log, rows)
        assert status == 0, f"the writer exits with {status}: {messages}"
        if feed.random.random() < 0.25:
            run("sc-seal", log, "--force", "--table", *seal)
            archived = len(sent) if seal else 0
            seals += 1
    check_sql(log, sent)
    if archived:
        check_sql(archive / "log", sent[:archived])
    return Counter(rows=len(sent), seals=seals)


WRITERS = {"append": append, "capture": capture}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("seeds", help="N or FIRST-LAST")
    parser.add_argument("--writer", choices=WRITERS, default="capture")
    arguments = parser.parse_args()
    bounds = [int(number) for number in arguments.seeds.split("-")]
    totals: Counter[str] = Counter()
    for seed in range(bounds[0], bounds[-1] + 1):
        directory = Path(tempfile.mkdtemp(prefix=f"sc-drift-{seed}-"))
        try:
            totals += run_seed(seed, arguments.writer, directory) + Counter(passed=1)
            shutil.rmtree(directory)
        except (AssertionError, OSError, subprocess.TimeoutExpired) as error:
            print(f"seed {seed}: {str(error).strip():.1000} (in {directory})", flush=True)
            totals["failed"] += 1
    print("{rows} rows, {seals} seals: {passed} passed, {failed} failed".format_map(totals))
    return 1 if totals["failed"] else 0


if __name__ == "__main__":
    sys.exit(main())
