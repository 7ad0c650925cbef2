"""Three logs whose keys clash in different ways, stored in each form and as tables of plain DuckDB."""

import json
import random
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from template import distinct

LOGS = {
    "trades": ["s", "t", "T", "n", "us", "data", "j", "m"],
    "quotes": ["s", "T", "b", "B", "n", "j"],
    "book": ["s", "T", "t", "n", "data", "l"],
}
MEMBERS = {("trades", "data"): "tT", ("book", "data"): "Tt", ("book", "l"): "vV"}
FORMS = ["{}-journals", "{}-table", "{}.parquet", "{}.json"]
UNIQUE = {"litelink_offset", "streamcast_ts", "sc_offset", "sc_time", "t", "T"}  # and never null, so ASOF has no ties
ROWS = 12
LIMIT = 20  # all integers are below it, so that any two columns can match
START_US = 1_762_027_200_000_000  # 2025-11-01 20:00 UTC, 10 hours before New York's clocks go back
STEP_US = 3_000_000_000

Row = dict[str, Any]


@dataclass(frozen=True)
class Operand:
    name: str
    log: str
    path: str
    generated: dict[str, str]  # such as T: T_4, and data.T: T_7


def clashes(logs: list[str]) -> set[str]:
    keys = {member for log in logs for key in LOGS[log] for member in [key, *MEMBERS.get((log, key), "")]}
    return {key for key in keys if key.swapcase() in keys}


def make_rows(rng: random.Random, log: str) -> list[Row]:
    """The first row has no nulls. The last has a number in j, so that a JSON export keeps that column as JSON."""

    def numbers(keys: str) -> Row:
        return {key: rng.randrange(LIMIT) for key in keys}

    offsets, steps = (sorted(rng.sample(range(1, LIMIT), ROWS)) for _ in range(2))
    unique = {key: rng.sample(range(LIMIT), ROWS) for key in "tT"}
    rows = []
    for i in range(ROWS):
        values = numbers("bBn") | {
            "s": rng.choice(["a", "t", "T"]),
            "us": START_US + rng.randrange(LIMIT) * STEP_US,
            "data": numbers(MEMBERS.get((log, "data"), "")),
            "l": [numbers("vV") for _ in range(rng.randint(1, 2))],
        }
        values = {key: None if i and rng.random() < 0.1 else value for key, value in values.items()}
        values |= {"t": unique["t"][i], "T": unique["T"][i], "m": numbers("tT"), "j": numbers("tTbB") if i < ROWS - 1 else 7}
        built_in = {"litelink_offset": offsets[i], "streamcast_ts": START_US + steps[i] * STEP_US}
        rows.append(built_in | {key: values[key] for key in LOGS[log]})
    return rows


def schema(log: str) -> Row:
    integer = {"type": ["integer", "null"]}

    def record(properties: Row) -> Row:
        return {"type": ["object", "null"], "properties": properties, "additionalProperties": False}

    def column(key: str) -> Row:
        struct = record(dict.fromkeys(MEMBERS.get((log, key), ""), integer))
        types: dict[str, Row] = {
            "s": {"type": ["string", "null"]},
            "data": struct,
            "l": {"type": ["array", "null"], "items": struct},
            "j": {"x-sc-type": "json"},
            "m": {"type": ["object", "null"], "additionalProperties": integer},
        }
        return types.get(key, integer)

    return record({key: column(key) for key in LOGS[log]}) | {"type": "object"}


def run(*command: str, text: str = "") -> bytes:
    return subprocess.run(command, input=text.encode(), stdout=subprocess.PIPE, check=True, timeout=600).stdout


def store(log: str, rows: list[Row]) -> dict[str, str]:
    """Stores the log in every form, and returns its generated names."""
    journals, table, parquet, export = (form.format(log) for form in FORMS)
    lines = [json.dumps([row["litelink_offset"], row["streamcast_ts"], {key: row[key] for key in LOGS[log]}]) for row in rows]
    for path in journals, table:
        run("sc-log", "create", "-q", path, "--schema", "-", text=json.dumps(schema(log)))
        run("sc-log", "append", "-q", "--mirror", "--sparse", path, text="\n".join(lines) + "\n")
    run("sc-seal", "-q", "--force", "--table", table)
    for path, output_format in (parquet, "parquet"), (export, "json"):
        Path(path).write_bytes(run("sc-sql", "-q", journals, "--format", output_format, "FROM log ORDER BY litelink_offset"))

    first = json.loads(Path(export).read_text().splitlines()[0])
    names = dict(zip(rows[0], first, strict=True))
    for key in LOGS[log]:
        if members := MEMBERS.get((log, key)):
            struct = first[key][0] if key == "l" else first[key]
            names |= {f"{key}.{member}": label for member, label in zip(members, struct, strict=True)}
    return {path: label for path, label in names.items() if label != path.rpartition(".")[2]}


def literal(value: Any) -> str:
    if isinstance(value, dict):
        return f"({', '.join(map(literal, value.values()))})"
    if isinstance(value, list):
        return f"[{', '.join(map(literal, value))}]"
    return "NULL" if value is None else repr(value)


def reference_table(operand: Operand, rows: list[Row], names: set[str]) -> str:
    """The statements that create a table with distinct names, and with sc_offset and sc_time as real columns."""
    table, log = distinct(operand.name, names), operand.log

    def column(key: str) -> str:
        struct = f"STRUCT({', '.join(f'{distinct(member, names)} BIGINT' for member in MEMBERS.get((log, key), ''))})"
        types = {"s": "VARCHAR", "data": struct, "l": f"{struct}[]", "j": "JSON", "m": "MAP(VARCHAR, BIGINT)"}
        return f"{distinct(key, names)} {types.get(key, 'BIGINT')}"

    def values(row: Row) -> str:
        special = {"j": repr(json.dumps(row.get("j"))), "m": f"MAP {row.get('m')}"}
        keys = ", ".join(special.get(key) or literal(value) for key, value in row.items())
        return f"({keys}, {row['litelink_offset']}, to_timestamp({row['streamcast_ts'] // 1_000_000}))"

    return (
        f"CREATE TABLE {table} ({', '.join(map(column, rows[0]))}, sc_offset BIGINT, sc_time TIMESTAMPTZ);"
        f"INSERT INTO {table} VALUES {', '.join(map(values, rows))}"
    )
