"""Migrate a log step by step in an empty directory, and read both of its tables with each engine after every step."""

import json
import os
import shutil
import subprocess
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any

from pyiceberg.conversions import from_bytes
from pyiceberg.utils.datetime import datetime_to_micros
from table_engines import ENGINES, OFFSET, open_table
from table_values import DOUBLE, INT, TEXT, Json, nullable

LOG, TABLES = "log", ["log", "archive/log"]
DECIMALS = {"d4": (4, 2), "d9": (9, 0), "d18": (18, 18), "d20": (20, 1), "d38": (38, 10)}


def own(name: str) -> Json:
    return nullable("string") | {"x-sc-type": name}


def struct(**fields: Json) -> Json:
    return nullable("object", properties=fields)


def run(*command: str, stdin: str = "") -> None:
    subprocess.run(command, input=stdin.encode(), check=True, timeout=120)


def step(subcommand: str, columns: Json, rows: list[Json]) -> None:
    run("sc-log", subcommand, "-q", LOG, "--schema", "-", stdin=json.dumps({"type": "object", "properties": columns}))
    run("sc-log", "append", "-q", LOG, stdin="".join(json.dumps(row) + "\n" for row in rows))


def seal() -> None:
    run("sc-seal", "-q", LOG, "--force", "--table", "--sort-by", "n", "--archive", "archive")


def check(want: dict[str, list[Any]]) -> None:
    for table in TABLES:
        for engine, read in ENGINES.items():
            rows = read(table)
            for name, values in want.items():
                got = [row[name] for row in rows]
                assert got == values, f"{engine} on {table}: {name} is {got}"
                assert list(map(type, got)) == list(map(type, values)), f"{engine} on {table}: {name} is {got}"


def check_bounds(want: dict[str, list[Any]]) -> None:
    """The newest file has the least and the greatest value of each column."""
    table = open_table(LOG)
    file = max((task.file for task in table.scan().plan_files()), key=lambda file: file.file_path)
    for name, values in want.items():
        field = table.schema().find_field(name)
        got = [from_bytes(field.field_type, bounds[field.field_id]) for bounds in (file.lower_bounds, file.upper_bounds)]
        assert got == [datetime_to_micros(v) if isinstance(v, datetime) else v for v in values], f"{name} has bounds {got}"


def retyped_fields() -> Json:
    def columns(n: Json, any_value: Json, guess: Json, **more: Json) -> Json:
        user = struct(id=n, **more)
        return {
            "n": n,
            "any": any_value,
            "late": guess,
            "user": user,
            "sizes": nullable("array", items=n),
            "fills": nullable("array", items=user),
            "by_key": nullable("object", additionalProperties=user),
        }

    def row(n: float, any_value: Any, late: Any, **more: str) -> Json:
        user = {"id": n, **more}
        return {"n": n, "any": any_value, "late": late, "user": user, "sizes": [n], "fills": [user], "by_key": {"k": user}}

    def expect(numbers: list[Any], texts: list[str], late: list[Any], names: list[Any]) -> dict[str, list[Any]]:
        users = [{"id": n, "name": name} for n, name in zip(numbers, names, strict=True)]
        nested = {"sizes": [[n] for n in numbers], "fills": [[u] for u in users], "by_key": [{"k": u} for u in users]}
        return {"n": numbers, "any": texts, "late": late, "user": users, **nested}

    step("create", columns(INT, TEXT, own("none")), [row(1, "a", None)])
    seal()
    step("migrate", columns(INT, TEXT, own("none"), name=TEXT), [row(2, "b", None, name="x")])
    seal()
    before = expect([1, 2], ["a", "b"], [None, None], [None, "x"])
    check(before)
    last = columns(DOUBLE, own("json"), INT, name=TEXT)
    step("migrate", last, [row(0.5, [1, "c"], 7)])
    check(before)
    seal()
    check(expect([1.0, 2.0, 0.5], ['"a"', '"b"', '[1, "c"]'], [None, None, 7], [None, "x", None]))
    for engine, read in ENGINES.items():
        assert [found[OFFSET] for found in read(LOG, "n >= 1")] == [1, 2], engine
    return last


def new_types(columns: Json) -> None:
    times = [datetime(1969, 12, 31, 23, 59, 59, 999000, UTC), datetime(2026, 1, 2, 3, 4, 5, 678000, UTC)]
    want: dict[str, list[Any]] = {"text_ts": times, "ms": times}
    rows: list[Json] = [{"text_ts": time.isoformat(), "ms": datetime_to_micros(time) // 1000} for time in times]
    columns |= {"text_ts": own("timestamp"), "ms": nullable("integer") | {"x-sc-type": "timestamp(ms)"}}
    for name, (precision, scale) in DECIMALS.items():
        columns[name] = own(f"decimal({precision},{scale})")
        want[name] = [Decimal((sign, (9,) * precision, -scale)) for sign in (1, 0)]
        for row, value in zip(rows, want[name], strict=True):
            row[name] = str(value)
    step("migrate", columns, rows)
    seal()
    check({name: [None] * 3 + values for name, values in want.items()})
    check_bounds(want)
    conditions = {"pyiceberg": "ms > '2026-01-01T00:00:00+00:00'", "clickhouse": "ms > '2026-01-01 00:00:00'"}
    for engine, read in ENGINES.items():
        for condition, offset in ((conditions[engine], 5), ("d4 < -1.00", 4), ("d20 > 1.0", 5)):
            assert [found[OFFSET] for found in read(LOG, condition)] == [offset], f"{engine} where {condition}"


def first_values() -> None:
    """The first file has only nulls in the fields that the second row gives a type."""

    def row(number: int | None, inner: Json | None) -> Json:
        order = {"id": 1, "fee": number, "tip": inner}
        return {"fee": number, "tip": inner, "order": order, "fills": [order], "by_price": {"1": order}}

    def add(name: str, rows: list[Json]) -> None:
        for each in rows:
            run("sc-log", "append", "-q", "--create", name, stdin=json.dumps(each) + "\n")
            run("sc-seal", "-q", name, "--force", "--table", "--infer")
        for engine, read in ENGINES.items():
            got = [{key: found[key] for key in rows[0]} for found in read(name)]
            # ClickHouse has no null struct.
            assert json.dumps(got).replace('{"n": null}', "null") == json.dumps(rows), f"{engine} on {name}: {got}"

    add("kept", [row(None, None), row(5, {"n": 6})])
    assert len(os.listdir("kept/data")) == 2
    # A move discards the snapshot that tells an engine the first file's schema.
    shutil.copytree("kept", "moved")
    run("sc-seal", "-q", "moved")
    for engine, read in ENGINES.items():
        assert read("moved") == read("kept"), engine
        for condition, offset in (("fee IS NULL", 1), ("fee IS NOT NULL", 2), ("fee > 4", 2)):
            assert [found[OFFSET] for found in read("kept", condition)] == [offset], f"{engine} where {condition}"
    add("list", [{"sizes": []}, {"sizes": [1]}])
    add("member", [{"order": {"fee": None}}, {"order": {"fee": 1}}])


os.mkdir("archive")
new_types(retyped_fields())
first_values()
