"""Check that sc-sql gives the same results from narrowed views (lib/sql/narrow.h) as from full ones.

    tests/queries/narrow 1-10 --scripts 20 [--bucket s3://BUCKET]

A script that begins a transaction keeps the full views, so that is the reference. Rows, labels, types, warnings, errors,
statuses and written files are compared. The logs are created in the current directory.
"""

import argparse
import json
import os
import random
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

BATCHES, BATCH_ROWS = 4, 300  # the last batch stays unsealed
START_S = 1704067200
STATEMENTS = 8  # in a script
INTEGERS = ["data.t", "data.T", 'data."T"', "data.o.n", "data.o.N", "data.late", "data.o.deep.k", "n", "main.n"]
INTEGERS += ["main.late.k"]  # no json member makes the full view cast this struct
FIELDS = [
    *INTEGERS,
    *["data.s", "data.x", "data.p::DOUBLE", "data.b", "data.b[0]", "(data.b->>'$.T')", "data.b.T", "data.l", "data.l[1].T"],
    *["data.o", "data.o.deep", "data.ok", "data.unset", 'data."a ""b"', "DATA.O.deep.K", "data['t']", "(data).s"],
    *["data.s.upper()", "data.o.to_json()", "data.o IS NULL", "data IS NULL", "sc_time"],
    "list_transform([1], lambda i: i + data.t)",
]
# F and G are fields, I is an integer field, C and D are conditions, and E is an equality.
USUAL = [
    "SELECT sc_offset, {F}, {G}, typeof({F}) FROM log WHERE {C}",
    "SELECT {F} AS T, {G} AS other FROM log WHERE {C}",
    "SELECT {F}, count(*), sum({I}) FROM log WHERE {C} GROUP BY ALL ORDER BY ALL",
    "FROM log WHERE {C}",
    "SELECT count(*) FROM log WHERE {C}",
    "SELECT sc_offset, {F} FROM log WHERE {E}",
    "SELECT count({F}) FROM log WHERE {E} AND {C}",
]
UNUSUAL = [
    "SELECT count(*), (SELECT count(*) FROM log WHERE {C}) FROM log WHERE {E}",
    "SELECT log.{I}, log FROM log WHERE {C}",
    "SELECT r.{I}, r FROM log r WHERE {C}",
    "SELECT {I}, data.* FROM log WHERE {C}",
    "SELECT {I}, unnest(data.o) FROM log WHERE {C}",
    "SELECT {I}, COLUMNS('^d') FROM log WHERE {C}",
    "SELECT {I}, #3, #4 FROM log WHERE {C}",
    "SELECT {I}, (SELECT count(*) FROM query_table('log')) FROM log WHERE {C}",
    "SELECT {I}, (SELECT count(*) FROM main.log) FROM log WHERE {C}",
    "SELECT max({I}), (SELECT count(*) FROM information_schema.columns) FROM log",
    "SELECT {I} FROM log r(streamcast_ts, litelink_offset) WHERE litelink_offset > 900",
    "SELECT {F} FROM (FROM log WHERE {C}) WHERE {D}",
    "SELECT whole.s, k FROM (SELECT data AS whole, {I} AS k FROM log WHERE {C})",
    "WITH w AS (SELECT {F} AS f FROM log WHERE {C}) FROM w",
    "WITH log AS (SELECT 1000 - litelink_offset AS litelink_offset, {I} AS i FROM log) FROM log WHERE litelink_offset < 50",
    "SELECT {I} FROM log WHERE {C} UNION ALL SELECT data.t FROM log WHERE {D}",
    "SELECT {F} FROM log WHERE {C} AND {I} IN (SELECT data.T FROM log WHERE {D})",
    "SELECT a.data.s FROM log a WHERE a.sc_offset < 90 AND EXISTS (SELECT 1 FROM log WHERE a.data.t = 5 AND {I} = a.n)",
    "SELECT a.{I}, z.data.s FROM log a ASOF JOIN log z ON a.sc_offset > z.sc_offset WHERE z.sc_offset < 50",
    "SELECT count(a.{I}) FROM log a JOIN log z USING (data)",
    "SELECT count(a.{I}) FROM log a NATURAL JOIN log z",
    "SELECT {I}, lag({F}) OVER (ORDER BY sc_offset) FROM log QUALIFY {C}",
    "SELECT {F}, sc_offset FROM log WHERE {C} ORDER BY {I} DESC, sc_offset LIMIT 5",
    "SELECT sum(data.b::INT) FROM log WHERE data.s = 'trade' AND data.b::INT > 3 AND {C}",
]
# S is a query with a star, and R reads it as w.
STARS = [
    *["SELECT * FROM log", "FROM log WHERE {D}", "SELECT r.* FROM log r", "FROM (FROM log WHERE {D}) WHERE {E}"] * 3,
    "SELECT *, {G} AS g FROM log",
    "SELECT * EXCLUDE (n), 1 AS n FROM log",
    "SELECT * REPLACE (1300 - litelink_offset AS litelink_offset) FROM log",
    "SELECT * RENAME (n AS litelink_offset, litelink_offset AS n) FROM log",
    "SELECT DISTINCT * FROM log WHERE {D}",
    "FROM log ORDER BY litelink_offset DESC LIMIT 400",
    "FROM log ORDER BY 4, 3, 1 LIMIT 400",
    "FROM log QUALIFY row_number() OVER (ORDER BY litelink_offset) % 7 = 0",
    "FROM log WHERE {D} UNION FROM log WHERE {E}",
    "FROM log JOIN 'files/kinds.csv' ON data.s = kind",
]
READERS = [
    *(template.replace("FROM log", "FROM w") for template in USUAL),
    "SELECT {I}, w FROM w WHERE {C}",
    "SELECT {I}, data.* FROM w WHERE {C}",
    "SELECT {I}, #3, #4 FROM w WHERE {C}",
    "SELECT {F} FROM (FROM w WHERE {C})",
    "SELECT {I}, unnamed_subquery FROM (FROM w WHERE {C})",
    "SELECT a, c FROM w r(a, b, c) WHERE a > 900",
    "SELECT count(a.{I}) FROM w a NATURAL JOIN w z",
    "SELECT data.s, data_1.x FROM (FROM w a JOIN w z USING (litelink_offset))",
    "SELECT count(data.s) FROM (SELECT DISTINCT * EXCLUDE (litelink_offset, streamcast_ts) FROM w)",
    "SELECT count({F}), (SELECT count({G}) FROM w WHERE {C}) FROM w WHERE {E}",
]
INDIRECT = [
    *["WITH w AS ({S}) {R}", "WITH v AS MATERIALIZED ({S}), w AS (FROM v) {R}"] * 3,
    "SELECT {F}, weight FROM log JOIN 'files/kinds.csv' ON data.s = kind WHERE {C}",
    "PIVOT (SELECT data.s, {I} AS i FROM log WHERE {C}) ON s IN ('trade', 'depth') USING sum(i)",
    "SELECT one, {I} FROM log PIVOT (count(*) FOR n IN (1 AS one))",
]
PIVOTS = [
    "PIVOT (SELECT data.s, {F} AS f FROM log WHERE {C} OR sc_offset < 9) ON s USING count(f)",
    "PIVOT (SELECT data.s, data.ok, n, {I} AS i FROM log) ON s, ok USING sum(i) GROUP BY n",
    "WITH w AS (FROM log WHERE sc_offset < 400) PIVOT (SELECT n, {F} AS f FROM w) ON n USING count(f)",
    "PIVOT (FROM log WHERE sc_offset > 900 AND data.t > 0) ON n USING count(*)",
]
# Q is any query, P is a PIVOT, and N is a number for new names.
SCRIPTS = [
    "{P}",
    "CREATE TABLE c{N} AS {P}; FROM c{N}",
    "CREATE TABLE c{N} AS {Q}; FROM c{N}; DESCRIBE c{N}",
    "CREATE OR REPLACE TEMP TABLE kept AS ({Q}); INSERT INTO kept {Q}; FROM kept; DROP TABLE kept",
    "CREATE TABLE c{N} (i INT); INSERT INTO c{N} (i) SELECT {I} FROM log WHERE {C}; SELECT {F} FROM log SEMI JOIN c{N} ON i = n",
    "CREATE TABLE c{N} (i BIGINT); INSERT INTO c{N} BY NAME SELECT {I} AS i FROM log WHERE {C} RETURNING i",
    "COPY ({Q}) TO 'files/{N}.csv'",
    "COPY ({Q}) TO 'files/same.json' (FORMAT json)",
    "COPY ({Q}) TO 'files/{N}.parquet' (COMPRESSION zstd); FROM 'files/{N}.parquet'; DESCRIBE FROM 'files/{N}.parquet'",
    "COPY (SELECT n, {F} AS f FROM log WHERE {C}) TO 'files/parts' (FORMAT csv, PARTITION_BY n, APPEND)",
    "CREATE OR REPLACE VIEW w AS {S}; {R}; DESCRIBE w",
    "CREATE VIEW v{N} AS {S}; CREATE OR REPLACE VIEW w AS FROM v{N}; CREATE TABLE c{N} AS {R}; FROM c{N}",
    "CREATE TEMP VIEW v{N} (f, g) AS SELECT {F}, {G} FROM log WHERE {C}; SELECT g, (SELECT max(n) FROM log WHERE {D}) FROM v{N}",
    "CREATE VIEW v{N} AS {Q}; COPY v{N} TO 'files/{N}.csv' (DELIMITER '|')",
    "SET VARIABLE most = (SELECT max({I}) FROM log WHERE {C}); SELECT getvariable('most')",
]
# sc-sql refuses these in a script that names a key with several spellings.
WITHOUT_CLASHES = [
    "UNPIVOT (SELECT sc_offset AS o, {I} AS a, data.t AS b FROM log WHERE {C}) ON a, b",
    "SELECT name, data.x FROM (UNPIVOT log ON streamcast_ts, litelink_offset)",
    "SELECT column_type, min, max, count FROM (SUMMARIZE SELECT {I} FROM log WHERE {C})",
    "CREATE VIEW v{N} AS {S}; SELECT max({I}) FROM v{N}; SELECT data_type FROM duckdb_columns WHERE table_name = 'v{N}'",
]
# These may fail, or keep the full views for later statements.
LAST = [
    "SELECT {I}, (SELECT count(*) FROM (DESCRIBE log)) FROM log WHERE {C}",
    "SELECT data.absent FROM log WHERE {C}",
    "SELECT data.s::INT FROM log WHERE data.s = 'trade'",
    "SELECT {F} FROM log WHERE sc_time > 'never'",
    "CREATE MACRO m() AS (SELECT count(data.x) FROM log); SELECT {I}, m() FROM log WHERE {C}",
    "SELECT data.last, {F} FROM log WHERE {C}",
    "SELECT {F} FROM log WHERE data.last = 12 AND {C}",
    "CREATE TABLE c AS SELECT {F} AS f, {G} AS g FROM log WHERE {C}; SELECT *, typeof(f) FROM c",
    "PIVOT (SELECT data.s, {F} AS f FROM log WHERE {C}) ON s USING count(f)",
    "COPY ({P}) TO 'files/pivot.csv'",
    "CREATE TABLE c AS SELECT data.s::INT FROM log WHERE data.s = 'trade'",
    "CREATE TEMP TABLE log AS FROM log WHERE {D}; {Q}",
    "CREATE TABLE c AS FROM log WHERE {D}; CREATE OR REPLACE VIEW log AS FROM c; {Q}",
    "CREATE VIEW v AS FROM log; ALTER VIEW v RENAME TO u; SELECT {I}, (SELECT count(data.x) FROM u) FROM log WHERE {C}",
    *USUAL,
]


def message(rng: random.Random, batch: int) -> str:
    """Later batches have more keys. Keys are shuffled, and may be absent, null, escaped or repeated."""

    def some(members: dict[str, object]) -> dict[str, object]:
        keys = rng.sample(list(members), len(members))
        return {key: members[key] if rng.random() < 0.9 else None for key in keys if rng.random() < 0.9}

    def number() -> int:
        return rng.randrange(10) + 3 * batch

    kind = rng.choice(["trade", "depth", "it's }é"])
    data: dict[str, object] = {
        "t": number(),
        "T": number(),
        "s": kind,
        "p": f"{number()}.5",
        "x": rng.choice([-0.0, 0.1, 2.5]),
        "b": number() if kind == "trade" else rng.choice([[["1", "]"]], {"T": 1}, "text"]),
        "l": [some({"t": 1, "T": number()})],
        "o": some({"n": number(), "N": number(), **({"deep": {"k": number()}} if batch else {})}),
        "ok": rng.random() < 0.5,
        rng.choice(['a "b', "c", "d"]): number(),
        "unset": None,
    }
    if batch >= 1:
        data["late"] = number()
    if batch == BATCHES - 1:
        data["last"] = number()
    late = {"late": some({"j": 1, "k": number()})} if batch else {}
    row = some({"n": number(), "data": some(data), "main": {"n": number(), "s": kind, **late}})
    text = json.dumps(row, ensure_ascii=rng.random() < 0.3, separators=rng.choice([(",", ":"), (" , ", " : ")]))
    old, new = rng.choice([('"t"', r'"\u0074"'), ('"T"', '"T":99,"T"'), ('"o"', '"o":{"n":98},"o"'), ('"data"', r'"d\u0061ta"')])
    return text.replace(old, new) if rng.random() < 0.3 else text


def create_logs(rng: random.Random, seed: int, bucket: str) -> list[str]:
    """Returns the operands. Three rows share each append time, and the offsets have gaps."""
    plain, table, declared = f"plain{seed}", f"table{seed}", f"declared{seed}"
    archive = ["--archive", bucket] if bucket else []
    for batch in range(BATCHES):
        first = 1 + batch * (BATCH_ROWS + 10)
        rows = {offset: message(rng, batch) for offset in range(first, first + BATCH_ROWS)}
        if batch == BATCHES - 1 and seed % 4 == 0:  # the table's files then have another type
            rows[first] = '{"data":{"unset":{"k":1}}}'
        lines = "".join(f"[{offset},{(START_S + offset // 3) * 10**6},{row}]\n" for offset, row in rows.items())
        for log, options in [(plain, []), (table, ["--table", "--infer", *archive]), (declared, ["--table"])]:
            evolve = ["--evolve"] if log == declared else []
            subprocess.run(["sc-log", "append", "-q", "--create", "--mirror", *evolve, log], input=lines, text=True, check=True)
            if batch < BATCHES - 1:
                subprocess.run(["sc-seal", "-q", log, "--force", *options], check=True)
    if bucket:
        subprocess.run(["sc-log", "trim", "-q", table, "--before", str(2 * BATCH_ROWS + 21)], check=True)
    return [table, plain, table, declared]


def condition(rng: random.Random, depth: int = 2) -> str:
    if depth and rng.random() < 0.4:
        operator = rng.choice(["AND", "AND", "OR", "AND NOT"])
        return f"({condition(rng, depth - 1)} {operator} {condition(rng, depth - 1)})"
    offset = rng.choice([rng.randrange(-5, 1300), rng.randrange(BATCHES + 1) * (BATCH_ROWS + 10) + rng.randrange(-11, 3)])
    second, number = offset // 3, rng.randrange(20)
    times = [
        f"to_timestamp({START_S + second})",
        f"TIMESTAMPTZ '2024-01-01 00:00:00Z' + INTERVAL ({second}) SECOND",
        f"'2024-01-01 09:0{number % 8}:00'",
        rng.choice(["now() - INTERVAL 1 HOUR", "current_date", "'infinity'", "NULL"]),
    ]
    field, values = rng.choice(
        [
            ("sc_time", times),
            ("sc_offset", [str(offset), f"{offset} + 40", f"{offset}.5", f"'{offset}'", "n * 50"]),
            (rng.choice(INTEGERS), [str(number), f"{number} - -2", f"{number}.5", f"'{number}'", "n"]),
            rng.choice([("data.s", ["'trade'", "'it''s }é'", "'TRADE' COLLATE NOCASE"]), ("data.x", ["0", "0.1", "25e-1"])]),
        ]
    )
    a, b = rng.choices(values, k=2)
    operator = rng.choice(["=", "=", "<", "<=", ">", ">=", "<>"])
    rare = [f"{field} NOT BETWEEN {a} AND {b}", f"{field} IN ({a}, {b})", f"{field} IS NULL", f"{field} IS NOT NULL"]
    return rng.choice([f"{field} {operator} {a}", f"{a} {operator} {field}", f"{field} BETWEEN {a} AND {b}", rng.choice(rare)])


def statement(rng: random.Random, templates: list[str]) -> str:
    f, g = rng.choices(FIELDS, k=2)
    number = rng.choice(["12", "012", "1_2", "'12'", "12.0", "0"])
    text = rng.choice(["'trade'", "'it''s }é'", "$$trade$$", r"e'tr\x61de'"])
    equality = rng.choice([f"{rng.choice(INTEGERS)} = {number}", f"{text} = data.s"])
    parts = {"F": f, "G": g, "I": rng.choice(INTEGERS), "C": condition(rng), "D": condition(rng), "E": equality}
    template = rng.choice(templates)
    for name, inner in [("S", STARS), ("R", READERS), ("P", PIVOTS), ("Q", rng.choice([USUAL, UNUSUAL, INDIRECT]))]:
        if f"{{{name}}}" in template:
            parts[name] = statement(rng, inner)
    return template.format(N=rng.getrandbits(32), **parts)


def random_script(rng: random.Random, without_clashes: bool) -> str:
    kinds = [USUAL, UNUSUAL, INDIRECT, SCRIPTS, WITHOUT_CLASHES if without_clashes else SCRIPTS]
    statements: list[str] = []
    while len(statements) < STATEMENTS:
        text = statement(rng, LAST if len(statements) == STATEMENTS - 1 else rng.choice(kinds))
        if not (without_clashes and re.search(r"\b([TnN]|NATURAL|NAME)\b", text)):
            statements.append(text)
    return "; SELECT 1 AS end_of_result;\n".join(statements)


def written_lines() -> list[str]:
    """The script itself reads its Parquet files. The files of a partition have random names."""
    paths = [path for path in Path("files").rglob("*.*") if path.suffix != ".parquet"]
    names = {path: path.parent if "=" in str(path) else path for path in paths}
    return sorted(f"{names[path]}: {line}" for path in paths for line in path.read_text().splitlines())


def outcome(command: list[str]) -> tuple[int, str, list[list[str]], list[str]]:
    """The status, the messages without times, each statement's sorted rows, and the files."""
    shutil.rmtree("files", ignore_errors=True)
    Path("files").mkdir()
    Path("files/kinds.csv").write_text("kind,weight\ntrade,1\ndepth,2\n")
    done = subprocess.run(command, capture_output=True, text=True, check=False, env={**os.environ, "TZ": "Asia/Tokyo"})
    results = [sorted(result.splitlines()) for result in done.stdout.split('{"end_of_result":1}\n')]
    return done.returncode, re.sub(r"[-\d]+T[:.\d]+Z |__pivot_enum_[-\w]*", "", done.stderr), results, written_lines()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seeds")
    parser.add_argument("--scripts", type=int, default=20)
    parser.add_argument("--bucket", default="")
    args = parser.parse_args()
    first, _, last = args.seeds.partition("-")
    scripts = completed = different = 0
    for seed in range(int(first), int(last or first) + 1):
        rng = random.Random(seed)
        logs = create_logs(rng, seed, args.bucket)
        for number in range(args.scripts):
            script = random_script(rng, without_clashes=number % 3 == 2)
            options = [logs[number % len(logs)], "--infer", "--allow-dir", "files", "--cache-dir", f"cache{seed}-{number}"]
            options += rng.choice([[], [], ["--from", "150"], ["--to", "920"]])
            got = outcome(["sc-sql", *options, script])
            want = outcome(["sc-sql", *options, f"BEGIN; {script}"])
            scripts += 1
            completed += len(want[2])
            if got != want:
                different += 1
                places = [i + 1 for i, (a, b) in enumerate(zip(got[2], want[2], strict=False)) if a != b]
                print(f"TZ=Asia/Tokyo {shlex.join(['sc-sql', *options, script])}")
                print(f"other rows in lines {places}; same files: {got[3] == want[3]}\ngot  {got[:2]}\nwant {want[:2]}\n")
    print(f"{completed} of {scripts * STATEMENTS} statements ran; {different} scripts differ")
    return 1 if different or completed < scripts * STATEMENTS / 2 else 0


if __name__ == "__main__":
    sys.exit(main())
