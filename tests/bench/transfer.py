"""What it costs to move stored rows through sc-sub: CPU time, bytes on the wire, and a new mirror (rows of bench.py)."""

import json
import os
import resource
import select
import shlex
import shutil
import socket
import subprocess
import sys
from pathlib import Path
from typing import Any

from durable import Report
from durable_peers import sub_command, ticks, wall_seconds

ROWS = 2_000_000


def subscriber(b: Any, port: int) -> list[str]:
    return sub_command(b, f"ws://127.0.0.1:{port}/transfer", ROWS)


def cpu_ns_per_row(command: list[str]) -> float:
    """User and system time of a command that prints ROWS rows."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    wall_seconds(command)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return (after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime) * 1e9 / ROWS


def bench_cpu(b: Any, record: Report, port: int, form: str, compressed: list[str]) -> None:
    ours, theirs = [], []
    for _ in range(b.rounds):
        ours.append(cpu_ns_per_row(subscriber(b, port)))
        theirs.append(cpu_ns_per_row(["zstd", "-dc", *compressed]))
    record(f"sc-sub, CPU for a row from {form}, ns", "ns", ours, theirs, "zstd -dc of the same lines", 1.5, "less")


def relay(client: socket.socket, server: socket.socket) -> int:
    """Forwards both directions until one side closes, and returns the number of bytes."""
    total = 0
    while True:
        for source in select.select([client, server], [], [])[0]:
            try:
                if not (data := source.recv(1 << 20)):
                    return total
                total += len(data)
                (server if source is client else client).sendall(data)
            except ConnectionError:
                return total


def bench_wire(b: Any, record: Report, port: int) -> None:
    printed = Path(b.path("printed"))
    with socket.create_server(("127.0.0.1", 0)) as listener, printed.open("wb") as output:
        listener.settimeout(20)
        child = b.spawn(subscriber(b, listener.getsockname()[1]), stdout=output)
        with listener.accept()[0] as client, socket.create_connection(("127.0.0.1", port)) as server:
            total = relay(client, server)
    if child.wait():
        sys.exit("bench: sc-sub failed behind the relay")
    b.stop(child)
    record("bytes on the wire for a sealed row", "B", [total / ROWS], [printed.stat().st_size / ROWS], "its line", 0.3, "less")
    printed.unlink()


def append(b: Any, source: list[str], log: str, *options: str) -> float:
    """Pipes SOURCE into a new log, and returns rows per second."""
    subprocess.run([b.prog("sc-log"), "-q", "create", log], check=True)
    appender = [b.prog("sc-log"), "append", "--quiet", *options, log]
    return ROWS / wall_seconds(["sh", "-c", f"{shlex.join(source)} | {shlex.join(appender)}"])


def proof(b: Any, log: str) -> tuple[int, str]:
    report = json.loads(subprocess.check_output([b.prog("sc-log"), "verify", "--json", log]))
    return report["rows"], report["hash"]


def bench_mirror(b: Any, record: Report, port: int, messages: str, log: str) -> None:
    """sc-log append needs the same CPU time for a mirror as for a bulk append, so a mirror should reach 0.8 of that rate.

    On two cores it reaches about 0.7, because it shares them with a decompressing sc-sub, which needs more than cat.
    """
    copy, expected = b.path("copy"), proof(b, log)
    ours: list[float] = []
    theirs: list[float] = []
    for _ in range(b.rounds):
        for rates, source, options in ((ours, subscriber(b, port), ["--mirror"]), (theirs, ["cat", messages], [])):
            rates.append(append(b, source, copy, *options))
            if proof(b, copy) != expected:
                sys.exit("bench: a copy differs from its log")
            shutil.rmtree(copy)
    record("a new mirror of a sealed log, rows/s", "rows/s", ours, theirs, "bulk append from a pipe", 0.8)


def bench_transfer(b: Any, record: Report, missing: Report) -> None:
    """Uses trades with random fields, because all figures depend on how well rows compress."""
    if not shutil.which("zstd"):
        missing("CPU, wire bytes and mirror of sc-sub", "zstd -dc", "zstd is not installed")
        return
    log, messages, compressed = b.path("transfer"), b.path("transfer.ndjson"), b.path("transfer.zst")
    with open(messages, "wb") as file:
        subprocess.run([*ticks(b, ROWS), "--json", os.devnull], stdout=file, check=True)
    append(b, ["cat", messages], log)
    subprocess.run(["zstd", "-q", "-o", compressed], input=subprocess.check_output([b.prog("sc-log"), "read", log]), check=True)
    os.sync()
    server, port = b.serve("--ring", "64K", log)  # the smallest ring makes a replay read the files
    bench_cpu(b, record, port, "journals", [compressed])
    b.stop(server)
    subprocess.run([b.prog("sc-seal"), "--force", log], check=True)
    server, port = b.serve("--ring", "64K", log)
    bench_cpu(b, record, port, "segments", sorted(map(str, Path(log, "sealed").glob("*.zst"))))
    bench_wire(b, record, port)
    bench_mirror(b, record, port, messages, log)
    b.stop(server)
