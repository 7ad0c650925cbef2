"""Scenarios of table.bats, run in an empty directory: table_cases.py SCENARIO ARCHIVE

After each step, both engines and sc-sql read the local table and the archive's. The expected rows come from the segments.
"""

import contextlib
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from time import time_ns
from typing import Any

from clock import WALL, Clock
from pyiceberg.conversions import from_bytes
from pyiceberg.table import StaticTable
from table_engines import ENGINES, OFFSET, open_table
from table_values import COLUMNS, INT, TEXT, Json, row, typed

LOG, ARCHIVE = "trades", sys.argv[2]
REMOTE = f"{ARCHIVE}/{LOG}"
TIME = "streamcast_ts"
BATCH = 40
TYPES = {OFFSET: INT, TIME: INT, "msg": TEXT, "key": INT} | {name: spec for name, (spec, _) in COLUMNS.items()}


def run(*command: str, stdin: str = "") -> list[str]:
    output = subprocess.run(command, input=stdin.encode(), stdout=subprocess.PIPE, check=True, timeout=120).stdout
    return output.decode().split("\n")[:-1]


def seal(*options: str) -> None:
    """The small target keeps segments from being merged, so retention can remove single batches."""
    run("sc-seal", LOG, "--force", "--target", "16K", "--archive", ARCHIVE, *options)


def same(what: str, got: list[Json], want: list[Json]) -> None:
    """Compares repr(), which distinguishes -0.0 from 0.0 and True from 1."""
    assert want, f"{what}: the test expects no row"
    assert [r[OFFSET] for r in got] == [r[OFFSET] for r in want], f"{what}: {len(got)} rows, expected {len(want)}"
    for ours, theirs in zip(want, got, strict=True):
        assert ours.keys() == theirs.keys(), f"{what}: columns {list(theirs)}"
        for name, value in ours.items():
            assert repr(theirs[name]) == repr(value), (
                f"{what}: {name} at {ours[OFFSET]} is {theirs[name]!r:.200}, expected {value!r:.200}"
            )


def as_read_by(engine: str, rows: list[Json]) -> list[Json]:
    return [{name: typed(TYPES[name], value, engine) for name, value in r.items()} for r in rows]


def bound(table: StaticTable, bounds: dict[int, bytes], name: str) -> Any:
    field = next(field for field in table.schema().fields if field.name == name)
    return from_bytes(field.field_type, bounds[field.field_id]) if field.field_id in bounds else None


def rows_by_file(table: StaticTable, rows: list[Json]) -> dict[str, list[Json]]:
    """Also checks each file's statistics, since a wrong bound makes every engine lose rows."""
    files = {}
    for file in (task.file for task in table.scan().plan_files()):
        first, last = bound(table, file.lower_bounds, OFFSET), bound(table, file.upper_bounds, OFFSET)
        files[file.file_path] = inside = [r for r in rows if first <= r[OFFSET] <= last]
        assert file.record_count == len(inside)
        for field in table.schema().fields:
            values = [typed(TYPES[field.name], r[field.name]) for r in inside if r[field.name] is not None]
            lower, upper = bound(table, file.lower_bounds, field.name), bound(table, file.upper_bounds, field.name)
            assert lower is None or lower <= min(values), field
            assert upper is None or upper >= max(values), field
            assert file.null_value_counts.get(field.field_id) in (None, len(inside) - len(values)), field
    return files


@contextlib.contextmanager
def removed(table: StaticTable, paths: list[str]) -> Iterator[None]:
    """Local files are renamed, which preserves their links and modes."""
    saved = {}
    for path in paths:
        if path.startswith("s3://"):
            with table.io.new_input(path).open() as source:
                saved[path] = source.read()
            table.io.delete(path)
        else:
            os.rename(path.removeprefix("file://"), path.removeprefix("file://") + ".removed")
    yield
    for path in paths:
        if path in saved:
            with table.io.new_output(path).create() as target:
                target.write(saved[path])
        else:
            os.rename(path.removeprefix("file://") + ".removed", path.removeprefix("file://"))


def check_pruning(step: str, location: str, rows: list[Json], column: str) -> None:
    """A query for one file's range succeeds without the other files, and a full scan does not."""
    table = open_table(location)
    files = rows_by_file(table, rows)
    want = files.pop(min(files, key=lambda path: files[path][0][OFFSET]))
    assert files, f"{step}: {location} has only one file"
    condition = f"{column} >= {min(r[column] for r in want)} and {column} <= {max(r[column] for r in want)}"
    with removed(table, list(files)):
        for engine, read in ENGINES.items():
            same(f"{step}: {engine} on {location} where {condition}", read(location, condition), as_read_by(engine, want))
            with contextlib.suppress(OSError, RuntimeError):
                read(location)
                sys.exit(f"{step}: {engine} does not notice missing files")


class Log:
    """The log under test, with every column that it has had."""

    def __init__(self) -> None:
        self.current: list[str] = []
        self.columns: set[str] = set()
        self.untyped = 0  # leading rows without a schema
        self.appended = 0

    def set_schema(self, subcommand: str, names: list[str]) -> None:
        self.current = names
        self.columns |= {"key", *names}
        schema = {"type": "object", "properties": {name: TYPES[name] for name in ["key", *names]}}
        run("sc-log", subcommand, LOG, "--schema", "-", stdin=json.dumps(schema))

    def add_file(self) -> None:
        """Keys fall as offsets rise, so sorting by key reorders every file. The first ten files are a day apart."""
        age_days = 10 - self.appended // BATCH
        numbers = range(self.appended, self.appended + BATCH)
        self.appended += BATCH
        lines = [json.dumps({"key": -n} | row(n, self.current), ensure_ascii=n % 2 == 0) for n in numbers]
        form = "--mirror" if age_days > 0 and not self.untyped else "--bare"
        if form == "--mirror":
            time_us = time_ns() // 1000 - age_days * 86_400_000_000
            lines = [f"[{n + 1},{time_us},{line}]" for n, line in zip(numbers, lines, strict=True)]
        run("sc-log", "append", "--quiet", form, LOG, stdin="\n".join(lines) + "\n")
        seal()

    def rows(self, location: str) -> list[Json]:
        rows = []
        for line in run(*(["sc-log", "read", "--archive", "none"] if location == LOG else ["sc-catchup"]), "--times", location):
            offset, time, values = json.loads(line)
            if offset <= self.untyped:
                values = {"msg": line[:-1].split(",", 2)[2]}
            rows.append(dict.fromkeys(self.columns) | values | {OFFSET: offset, TIME: time})
        return rows

    def check(self, step: str) -> None:
        history = as_read_by("sc-log", self.rows(REMOTE))  # sc-sql reads a log together with its archive
        for location in (LOG, REMOTE):
            rows = self.rows(location)
            for engine, read in ENGINES.items():
                same(f"{step}: {engine} on {location}", read(location), as_read_by(engine, rows))
            lines = run("sc-sql", location, f"FROM log ORDER BY {OFFSET}")
            got = [json.loads(line) for line in lines]
            same(f"{step}: sc-sql on {location}", as_read_by("sc-sql", got), history)
            check_pruning(step, location, rows, OFFSET if self.untyped else "key")
        run("sc-log", "verify", LOG)


def check_filters(rows: list[Json]) -> None:
    """Conditions at the bounds of each type, and on columns that some files lack."""
    conditions = {
        "flag = true": True,
        "i32 <= -2147483648": -(2**31),
        "i64 >= 9223372036854775807": 2**63 - 1,
        "f32 > 20000000": 3.4028234e38,
        "f64 < -1": -sys.float_info.max,
        "zero >= 0": 0,
        "short > 'z'": "é",
        "text > '\U0010ffff'": "\U0010ffff" * 40,
        "absent is null": None,
        "added = 6": 6,
        "added is null": None,
        "dropped is not null": "old",
    }
    for condition, value in conditions.items():
        want = [r for r in rows if r[condition.split()[0]] == value]
        for engine, read in ENGINES.items():
            same(f"{engine} where {condition}", read(REMOTE, condition), as_read_by(engine, want))


def file_count(location: str) -> int:
    return len(list(open_table(location).scan().plan_files()))


def life_cycle(log: Log) -> None:
    log.set_schema("create", [name for name in COLUMNS if not name.startswith("added")])
    log.add_file()
    seal("--table", "--sort-by", "key")
    log.add_file()
    log.check("backfill")

    log.set_schema("migrate", [name for name in reversed(COLUMNS) if name != "dropped"])
    log.add_file()
    log.check("migration")
    check_filters(log.rows(REMOTE))

    for _ in range(7):
        log.add_file()
    assert max(file_count(LOG), file_count(REMOTE)) < log.appended // BATCH
    log.check("compaction")

    # The two floors differ, and both lie inside the merged file.
    seal("--keep-local", "132h", "--keep-archive", "180h")
    assert 1 < log.rows(REMOTE)[0][OFFSET] < log.rows(LOG)[0][OFFSET] < 8 * BATCH
    log.check("retention")

    shutil.rmtree(LOG)
    run("sc-log", "restore", LOG, "--archive", ARCHIVE)
    seal()
    log.add_file()
    assert log.rows(LOG)[-1][OFFSET] > 2**20
    log.check("restore")

    if not ARCHIVE.startswith("s3://"):  # S3 rejects requests from a skewed clock
        clock = Clock(".", WALL)
        os.environ.update(clock.env)
        for _ in range(2):
            clock.advance(2 * 86_400)
            log.add_file()
        assert len(os.listdir(f"{REMOTE}/data")) == file_count(REMOTE)
        log.check("expiry")


def no_schema(log: Log) -> None:
    messages = ['{"a":1.10,"a":1e400}', "null", '"é\\u0000\\ud834\\udd1e"', "[1,[2]]", "18446744073709551616", "{}"]
    run("sc-log", "create", LOG)
    log.columns.add("msg")
    for _ in range(2):
        run("sc-log", "append", "--quiet", "--bare", LOG, stdin="\n".join(messages) + "\n")
        log.untyped += len(messages)
        seal("--table")
    assert [r["msg"] for r in log.rows(LOG)] == 2 * messages
    log.check("no schema")

    log.set_schema("migrate", ["i64", "bids"])
    log.add_file()
    log.check("first schema")


{"life_cycle": life_cycle, "no_schema": no_schema}[sys.argv[1]](Log())
