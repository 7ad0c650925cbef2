"""What plain text costs: the CPU time of a reader with --raw, against the same reader piped into jq -r (rows of bench.py)."""

import os
import random
import shlex
import subprocess
from typing import Any

from durable import Report
from options import compare
from peer_programs import why_missing
from streams import INTEROP

ROWS = 300_000
TEXT = '."$text"'


def build_log(b: Any, name: str, form: str) -> str:
    """A sealed log of requests, each of which is FORM with five random numbers."""
    log, rng = b.path(name), random.Random(1)
    lines = "".join(form % tuple(rng.randrange(limit) for limit in (256, 256, 60, 10**6, 10**5)) for _ in range(ROWS))
    subprocess.run([b.prog("sc-log"), "append", "-q", "--create", "--wrap", log], input=lines.encode(), check=True)
    subprocess.run([b.prog("sc-seal"), "-q", "--force", log], check=True)
    return log


def bench_raw(b: Any, record: Report, missing: Report) -> None:
    if why := why_missing("jq"):
        missing("--raw", "jq 1.8", why)
        return
    text = build_log(b, "text", '10.0.%d.%d - - [01/Jul/2024:12:00:%02d +0000] "GET /item/%d HTTP/1.1" 200 %d "-" "curl/8.5"\n')
    objects = build_log(b, "objects", '{"client":"10.0.%d.%d","ms":%d,"path":"/item/%d","status":200,"bytes":%d}\n')
    server, port = b.serve("--ring", "64K", "--max-replay", str(ROWS), text)
    read = [b.prog("sc-log"), "read"]
    sub = [b.prog("sc-sub"), "-q", f"ws://127.0.0.1:{port}/text", "--from", "1", "--until-end"]
    for name, reader, options, program in (
        ("sc-log read --raw", [*read, text], [], TEXT),
        ("sc-sub --raw", sub, [], TEXT),
        ("sc-log read --raw --filter .path", [*read, objects], ["--filter", ".path"], ".path"),
    ):
        jq = [os.path.join(INTEROP, "jq", "bin", "jq"), "-r", program]
        piped = ["sh", "-c", f"{shlex.join(reader)} --payload | {shlex.join(jq)}"]
        record(f"{name}, CPU ms", "ms", *compare(b, [*reader, "--raw", *options], piped), "piped into jq -r", 0.5, "less")
    b.stop(server)
