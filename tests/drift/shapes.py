"""Check that sc-sql --infer finds the same columns, answers and refusals in the indexes of segments as in their rows.

    PATH=build/bin:$PATH python3 -B tests/drift/shapes.py 1-100

The reference is a copy of the log that is never sealed. Small segments have no shapes.
"""

import argparse
import base64
import random
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from feed import Feed

PADDING_BYTES = 400_000  # incompressible, so that the shapes are under 1% of a segment


def run(directory: Path, *command: str, rows: str = "", may_refuse: bool = False) -> str:
    """The output, and the messages without their times and the name of the log."""
    done = subprocess.run(command, cwd=directory, input=rows, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0 or (may_refuse and done.returncode == 65 and "TRY_CAST" in done.stderr), (command, done.stderr)
    return done.stdout + re.sub(r"(?m)^\S+ \S+Z |(log|archive) '[^']*'", "", done.stderr)


def batch(feed: Feed, rng: random.Random) -> list[str]:
    rows = [feed.row() for _ in range(rng.randint(1, 40))]
    quoted = rng.choices(["1234567890", "12345678901", "0.5", "", "2026-01-02"], k=2)
    rows += [f'{{"quoted":"{text}","mixed":{rng.choice(["1", "1", "true"])}}}' for text in quoted]
    if rng.random() < 0.8:
        rows.insert(rng.randrange(len(rows)), f'{{"padding":"{base64.b64encode(rng.randbytes(PADDING_BYTES)).decode()}"}}')
    return rows


def compare(directory: Path, operand: str, first: int, last: int) -> None:
    options = ["--infer", f"--from={first}", f"--to={last}"]
    rows = run(directory, "sc-catchup", "scanned", *options[1:])
    for query in ["DESCRIBE log", *(f"SELECT max({key}) FROM log" for key in ("quoted", "mixed") if f'"{key}"' in rows)]:
        want, got = (run(directory, "sc-sql", log, *options, query, may_refuse="max" in query) for log in ("scanned", operand))
        assert got == want, (operand, options, query, set(got.splitlines()) ^ set(want.splitlines()))


def run_seed(seed: int, directory: Path) -> int:
    """Returns the number of segments with shapes."""
    feed, rng, count = Feed(seed), random.Random(seed), 0

    def seal(*options: str) -> None:
        run(directory, "sc-seal", "-q", "t", "--level=1", *options)

    for _ in range(4):
        rows = batch(feed, rng)
        count += len(rows)
        for log in ("t", "scanned"):
            run(directory, "sc-log", "append", "-q", "--create", log, rows="\n".join(rows) + "\n")
        seal("--force", "--compact" if rng.random() < 0.2 else "--target=600K")
    compare(directory, "t", 1, count)
    (directory / "archive").mkdir()
    seal("--archive=archive", "--target=600K")
    victim = rng.choice(sorted(directory.glob("**/*.ndjson.zst")))
    victim.chmod(0o600)
    victim.write_bytes(victim.read_bytes()[:-100] + bytes(100))
    for _ in range(2):  # the repaired copy may have other bytes than the intact one
        seal("--archive=archive", "--target=600K", "--scrub=0")
    for operand in ("t", "archive/t"):
        run(directory, "sc-catchup", "--verify", operand)
        first, last = sorted(rng.choices(range(1, count + 1), k=2))
        compare(directory, operand, first, last)
    return sum(b'\n"shapes":' in path.read_bytes() for path in directory.glob("t/sealed/*.zst"))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("seeds", help="N or FIRST-LAST")
    arguments = parser.parse_args()
    bounds = [int(number) for number in arguments.seeds.split("-")]
    segments = failed = 0
    for seed in range(bounds[0], bounds[-1] + 1):
        try:
            with tempfile.TemporaryDirectory(prefix="sc-shapes-") as directory:
                segments += run_seed(seed, Path(directory))
        except AssertionError as error:
            print(f"seed {seed}: {error!s:.2000}", flush=True)
            failed += 1
    print(f"{segments} segments with shapes, {failed} failed")
    return 1 if failed or not segments else 0


if __name__ == "__main__":
    sys.exit(main())
