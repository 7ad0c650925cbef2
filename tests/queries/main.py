"""Check that random queries give Python's answers from every form of a log, in three time zones.

    tests/queries/run 1-100 --queries 50

The forms are journals, segments, a table, a table with unsealed rows, an archive directory, a pipe and, with --s3, an archive
in that bucket. A failed seed prints the query and the directory that it leaves.
"""

import argparse
import json
import os
import random
import shutil
import subprocess
import sys
import tempfile
from datetime import datetime
from decimal import Decimal
from pathlib import Path
from zoneinfo import ZoneInfo

import generate

ZONES = ["UTC", "America/New_York", "Asia/Kathmandu"]
ROWS, FILES = 160, 4
DRAWS_MAX = 200
SEPARATOR = '{"end_of_result":1}\n'


def run(*command, text="", **environment):
    done = subprocess.run(command, input=text, capture_output=True, text=True, env=os.environ | environment, timeout=600)
    if done.returncode:
        sys.exit(f"{command} in {Path.cwd()} exited with {done.returncode}: {done.stderr}")
    return done.stdout


def store(table, s3):
    """Returns the operands and options of each local form."""
    Path("schema").write_text(json.dumps(generate.SCHEMA))
    Path("archive").mkdir()
    lines = [json.dumps([row.offset, (row.time - generate.EPOCH) // generate.MICROSECOND, row.msg]) + "\n" for row in table]
    logs = {"journals": [], "table": ["--archive", "archive"], "mixed": []} | ({"remote": ["--archive", s3]} if s3 else {})
    for log, options in logs.items():
        run("sc-log", "create", log, "--schema", "schema")
        for part in range(FILES):
            text = "".join(lines[part * ROWS // FILES : (part + 1) * ROWS // FILES])
            run("sc-log", "append", "-q", "--mirror", "--sparse", "--evolve", log, text=text)
            if log != "journals" and (log != "mixed" or part < FILES // 2):
                run("sc-seal", "-q", "--force", "--table", *options, log)
    assert len(list(Path("table/data").glob("*.parquet"))) == FILES
    return [["journals"], ["table", "--segments-only"], ["table"], ["mixed"], ["archive/table"], ["-"]]


def equal(got, want, zone):
    if isinstance(want, list):
        return len(got) == len(want) and all(equal(a, b, zone) for a, b in zip(got, want, strict=True))
    if isinstance(want, datetime) and got:
        return datetime.fromisoformat(got).isoformat() == want.astimezone(zone).isoformat()
    return got == want


def ask(form, queries, zone, piped):
    """Returns how many Parquet files were downloaded."""
    shutil.rmtree("cache", ignore_errors=True)
    Path("script").write_text("".join(f"{sql};\nSELECT 1 AS end_of_result;\n" for sql, _ in queries))
    output = run("sc-sql", *form, "--file", "script", "--cache-dir", "cache", text=piped * (form == ["-"]), TZ=zone.key)
    for (sql, want), text in zip(queries, output.split(SEPARATOR)[:-1], strict=True):
        got = [list(json.loads(line, parse_float=Decimal).values()) for line in text.splitlines()]
        if not equal(got, want, zone):
            sys.exit(f"{form} in {Path.cwd()}, TZ={zone.key}: {sql}\n got: {got}\nwant: {want}")
    return len(list(Path("cache").rglob("*.sc-cache")))


def check(seed, count, s3):
    rng = random.Random(seed)
    table = list(generate.rows(rng, ROWS))
    forms = store(table, s3)
    piped = run("sc-log", "read", "--times", "journals")
    downloads = []
    for zone in map(ZoneInfo, ZONES):
        queries = [generate.Queries(rng, table, zone).query() for _ in range(count)]
        for form in forms:
            ask(form, queries, zone, piped)
        if s3:  # one at a time, so that no query has the files of another
            downloads += [ask([f"{s3}/remote"], [query], zone, piped) for query in queries]
    while s3 and not any(0 < files < FILES for files in downloads):  # a few queries may all need every file
        assert len(downloads) < DRAWS_MAX, f"no query skipped a file: {downloads}"
        downloads.append(ask([f"{s3}/remote"], [generate.Queries(rng, table, zone).query()], zone, piped))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("seeds", metavar="FIRST[-LAST]")
    parser.add_argument("--queries", type=int, default=6, help="for each seed and time zone")
    parser.add_argument("--s3", metavar="s3://BUCKET")
    options = parser.parse_args()
    first, _, last = options.seeds.partition("-")
    for seed in range(int(first), int(last or first) + 1):
        directory = tempfile.mkdtemp(prefix=f"queries-{seed}-")
        os.chdir(directory)
        check(seed, options.queries, options.s3 and f"{options.s3}/{Path(directory).name}")
        shutil.rmtree(directory)


if __name__ == "__main__":
    main()
