"""sc-catchup --reverse and --last against the forward replay, on seeded histories: reversed.py ARCHIVE SEED...

A history has rows only in its archive, in local segments and in a journal, with offset gaps and rows of very different sizes.
"""

import json
import random
import subprocess
import sys
from datetime import UTC, datetime
from pathlib import Path

FIRST_S = 1_700_000_000
PARTS = 5
SELECTIONS = 12
SCHEMA = {"type": "object", "properties": {"n": {"type": "integer"}, "k": {"type": "integer"}, "pad": {"type": "string"}}}


def build(rng: random.Random, log: str, archive: str, has_schema: bool) -> list[int]:
    """Returns the offsets. Three rows share each second."""
    offsets = [0]
    Path("schema.json").write_text(json.dumps(SCHEMA))
    subprocess.run(["sc-log", "create", "-q", log, *(["--schema", "schema.json"] if has_schema else [])], check=True)
    for part in range(PARTS):
        rows, pad_bytes = rng.choice([(1, 0), (5000, 0), (3000, 300), (12, 100_000), (3, 400_000)])
        gap_share = rng.choice([0, 0, 0, 0.0005, 0.0005, 0.5])
        lines = []
        for row in range(rows):
            n, follows_gap = len(offsets), rng.random() < (gap_share if row else 0.3)
            offsets.append(offsets[-1] + (rng.choice([2, 300, 1 << 20, 1 << 36]) if follows_gap else 1))
            message = f'{{"n":{n},"k":{rng.randrange(50)},"pad":"{"x" * pad_bytes}"}}'
            lines.append(f"[{offsets[-1]},{FIRST_S + n // 3}000000,{message}]\n")
        subprocess.run(["sc-log", "append", "-q", "--mirror", "--sparse", log], input="".join(lines), text=True, check=True)
        if part < PARTS - 1:
            retention = ["--keep-rows", "1"] if part == 2 else []
            subprocess.run(["sc-seal", "-q", log, "--force", "--archive", archive, *retention], check=True)
    return offsets[1:]


def selection(rng: random.Random, offsets: list[int]) -> list[str]:
    low, high = sorted(rng.randrange(len(offsets)) for _ in range(2))
    since, until = (datetime.fromtimestamp(FIRST_S + n // 3, UTC).isoformat() for n in (low, high))
    first = max(1, offsets[low] - rng.randrange(2))
    starts = [[], ["--from", str(first)], ["--since", since], ["--last", str(len(offsets) - low)]]
    ends = [[], ["--to", str(offsets[high] + rng.randrange(2))], ["--until", until]]
    filters = [[], ["--where", ".k == 7"], ["--where", f".n <= {low + 5}"], ["--where", "[.k, 1] | add < 9"]]
    forms = [[], ["--times"], ["--payload"], ["--names"]]
    start, end, condition, form = (rng.choice(choices) for choices in (starts, ends, filters, forms))
    return [*start, *end, *condition, *form]


def replay(*arguments: str) -> tuple[int, list[bytes], list[tuple[int, int]]]:
    """The status, the rows, and the gaps; or their totals, if there are too many for a warning each."""
    done = subprocess.run(["sc-catchup", "--json", *arguments], capture_output=True, check=False, timeout=120)
    messages = [json.loads(line) for line in done.stderr.splitlines()]
    totals = [(message["gaps"], message["offsets"]) for message in messages if "gaps" in message]
    gaps = [(message["first"], message["last"]) for message in messages if message.get("why") == "gap"]
    return done.returncode, done.stdout.splitlines(), totals or gaps


def check(seed: int, archive: str) -> None:
    rng, log = random.Random(seed), f"seed{seed}"
    offsets = build(rng, log, archive, has_schema=seed % 2 == 0)
    assert len(replay(log)[1]) == len(offsets)
    selections = [[rng.choice([log, log, f"{archive}/{log}"]), *selection(rng, offsets)] for _ in range(SELECTIONS)]
    for arguments in [[log], *selections]:
        status, rows, gaps = replay(*arguments)
        got = replay(*arguments, "--reverse")
        assert got == (status, rows[::-1], gaps[::-1]), (arguments, status, len(rows), gaps, got[0], len(got[1]), got[2])
        count = rng.choice([1, 5, 700])
        assert replay(*arguments, "--reverse", "--count", str(count))[:2] == (status, rows[::-1][:count]), (arguments, count)
        if "--last" in arguments:
            at = arguments.index("--last")
            whole = replay(*arguments[:at], *arguments[at + 2:])
            assert (status, rows) == (whole[0], whole[1][-int(arguments[at + 1]):]), arguments
        elif "--from" not in arguments and "--since" not in arguments:
            got = replay(*arguments, "--last", str(count))
            assert got[:2] == (status, rows[-count:]), (arguments, count)
            assert count <= len(rows) or got[2] == gaps, (arguments, count)


for argument in sys.argv[2:]:
    check(int(argument), sys.argv[1])
