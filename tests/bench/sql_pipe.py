"""sc-sql on a pipe of nested rows against DuckDB's read_json on the file (rows of bench.py)."""

import json
import os
import random
import subprocess
import sys
from pathlib import Path
from typing import Any

from tables import PEERS, Cost, Report, measure, record_memory

INPUT_BYTES = 200_000_000
KINDS, OBJECTS, MEMBERS = 10, 5, 14  # 700 fields, of which a row has those of its kind
QUERIES = {
    "top-level key": "SELECT count(*) n, min(id) FROM log GROUP BY type ORDER BY ALL LIMIT 1",
    "nested key": "SELECT count(*) n, sum(payload.kind3.object2.field1) FROM log GROUP BY payload.action ORDER BY ALL LIMIT 1",
}


def value(rng: random.Random, member: int) -> str | int | bool:
    if member % 2 == 0:
        return rng.randbytes(rng.randrange(2, 32)).hex()
    return rng.getrandbits(24) if member % 4 == 1 else rng.random() < 0.5


def write_events(path: Path) -> None:
    """Events of about 2.4 KB. Neither side compresses or caches values, so 1,000 payloads are reused."""
    rng, bodies = random.Random(1), []
    for kind in list(range(KINDS)) * 100:
        objects = {f"object{i}": {f"field{j}": value(rng, j) for j in range(MEMBERS)} for i in range(OBJECTS)}
        payload = {"action": rng.choice(["opened", "closed", "edited"]), f"kind{kind}": objects}
        bodies.append(f'"type":"kind{kind}","payload":' + json.dumps(payload, separators=(",", ":")))
    with path.open("w") as out:
        size = 0
        while size < INPUT_BYTES:
            size += out.write(f'{{"id":{size},{rng.choice(bodies)}}}\n')


def read_json(b: Any, path: Path, query: str) -> Cost:
    library = os.environ.get("SC_DUCKDB") or Path(b.bin).parent / "lib/sc/libduckdb.so"
    query = query.replace("FROM log", f"FROM read_json('{path}', sample_size = -1)")
    got = json.loads(subprocess.check_output([sys.executable, PEERS / "duckdb_query.py", library, query]))
    return Cost(*got["cold"])._replace(row=tuple(got["row"]))


def bench_sql_pipe(b: Any, record: Report) -> None:
    path = Path(b.path("events.jsonl"))
    write_events(path)
    for name, query in QUERIES.items():
        what, ours, theirs = f"sc-sql, 200 MB pipe, {name}", [], []
        for _ in range(b.rounds):
            theirs.append(read_json(b, path, query))
            ours.append(measure("sh", "-c", 'cat "$1" | "$0" - "$2"', b.prog("sc-sql"), path, query))
            if ours[-1].row != theirs[-1].row:
                sys.exit(f"bench: {what} returned {ours[-1].row}, and read_json {theirs[-1].row}")
        sides = ([1000 * cost.cpu for cost in side] for side in (ours, theirs))
        record(f"{what}, CPU ms", "ms", *sides, "read_json, types from all rows", 1.3, "less")
        record_memory(record, what, ours)
    path.unlink()
