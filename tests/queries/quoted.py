"""Check random queries over quoted numbers against Python's Decimal, from every form of a log. Run it in an empty directory.

    quoted.py FIRST[-LAST]

The fields that hold only numbers must give the right value. A field with a word, or with more decimals than the cast has,
must give the right value or status 65, and the same in every form.
"""

import contextlib
import decimal
import json
import operator
import random
import subprocess
import sys
from decimal import Decimal
from pathlib import Path

ROWS, QUERIES = 60, 25
OPERATORS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge, "=": operator.eq, "<>": operator.ne}
CLEAN = ["p", "q", "n", "d.x", "d.levels[1][2]"]
END = '{"end_of_result":1}\n'


def run(*command, text=""):
    return subprocess.run(command, input=text, capture_output=True, text=True, check=True).stdout


def spell(rng, places):
    """A number as a feed may quote it."""
    value = Decimal(rng.randrange(-(10**2), 10 ** rng.randint(1, 6))).scaleb(-rng.randint(0, places))
    if not places:
        return str(value)
    return rng.choice([f"{value:f}", f"{value:.8f}", f"{value:.14f}", f"{value:e}"])


def make_rows(rng):
    def field(places):
        return rng.choices([spell(rng, places), "", None], [18, 1, 1])[0]

    rows = [
        {"i": i, "p": field(4), "q": field(8), "n": field(0), "d": {"x": field(2), "levels": [[field(2), field(6)]]}}
        | {"word": spell(rng, 2), "fine": spell(rng, 2)}
        for i in range(ROWS)
    ]
    rng.choice(rows)["word"] = "N/A"
    rng.choice(rows)["fine"] = "0.000000000004"
    return rows


def value_of(row, field):
    text = {"d.x": row["d"]["x"], "d.levels[1][2]": row["d"]["levels"][0][1]}.get(field, row.get(field))
    return None if text in ("", None, "N/A") else Decimal(text)


def make_query(rng, rows, fields):
    """Returns SQL and the values of its one column."""
    a, b = rng.choice(fields), rng.choice(CLEAN)
    present = [(value_of(row, a), row["i"]) for row in rows if value_of(row, a) is not None]
    values = [value for value, _ in present]
    pairs = [(x, y) for row in rows if None not in (x := value_of(row, a), y := value_of(row, b))]
    sign = rng.choice(["<", "<=", ">", ">="])
    any_sign = rng.choice(list(OPERATORS))
    low, high = sorted(rng.sample(values, 2))
    quote = rng.choice(["", "'"])
    return rng.choice(
        [
            (f"SELECT max({a}) FROM log", [max(values)]),
            (f"SELECT min(v) FROM (SELECT {a} AS v FROM log)", [min(values)]),
            (f"SELECT i FROM log ORDER BY {a} DESC, i LIMIT 9", [i for _, i in sorted(present, key=lambda x: (-x[0], x[1]))[:9]]),
            (f"SELECT {a} FROM log ORDER BY 1 LIMIT 9", sorted(values)[:9]),
            (f"SELECT count(*) FROM log WHERE {a} {sign} {quote}{low:f}{quote}", [sum(OPERATORS[sign](x, low) for x in values)]),
            (f"SELECT count(*) FROM log WHERE {a} BETWEEN {low:f} AND {high:f}", [sum(low <= x <= high for x in values)]),
            (f"SELECT count(*) FROM log WHERE {a} {sign} {b}", [sum(OPERATORS[sign](x, y) for x, y in pairs)]),
            (f"SELECT count(*) FROM log WHERE {a} - {b} {any_sign} 0", [sum(OPERATORS[any_sign](x, y) for x, y in pairs)]),
            (f"SELECT sum({a} * {b}) FROM log", [sum(x * y for x, y in pairs)]),
            (f"SELECT sum({a}) FROM log WHERE {a} <> 0", [sum(values)]),
        ]
    )


def store(rows):
    """Returns the arguments of each form."""
    lines = "".join(json.dumps(row) + "\n" for row in rows)
    Path("archive").mkdir()
    for log, options in {"journals": [], "table": [], "declared": ["--evolve"]}.items():
        run("sc-log", "append", "-q", "--create", *options, log, text=lines)
    run("sc-seal", "-q", "--force", "--table", "--infer", "--archive", "archive", "table")
    run("sc-seal", "-q", "--force", "--archive", "archive", "declared")
    logs = [["journals"], ["table", "--segments-only"], ["table"], ["archive/table"], ["declared"], ["archive/declared"]]
    return [*logs, ["-"]], lines


def ask(form, queries, lines):
    """Returns whether the script was refused."""
    script = "".join(f"{sql};\nSELECT 1 AS end_of_result;\n" for sql, _ in queries)
    done = subprocess.run(["sc-sql", "--infer", *form, script], input=lines, capture_output=True, text=True, check=False)
    if done.returncode == 65 and "TRY_CAST" in done.stderr:
        return True
    if done.returncode or done.stderr:
        sys.exit(f"{form} in {Path.cwd()} exited with {done.returncode}: {done.stderr}")
    for (sql, want), text in zip(queries, done.stdout.split(END)[:-1], strict=True):
        got = [value for line in text.splitlines() for value in json.loads(line, parse_float=Decimal).values()]
        if got != want:
            sys.exit(f"{form} in {Path.cwd()}: {sql}\n got: {got}\nwant: {want}")
    return False


def check(seed):
    rng = random.Random(seed)
    rows = make_rows(rng)
    forms, lines = store(rows)
    # In a script, one use of a field decides for all others. So one query also runs alone.
    for script in ([make_query(rng, rows, CLEAN) for _ in range(count)] for count in (QUERIES, 1)):
        for form in forms:
            if ask(form, script, lines):
                sys.exit(f"{form} in {Path.cwd()} refused one of {[sql for sql, _ in script]}")
    query = make_query(rng, rows, ["word", "fine"])
    if len({ask(form, [query], lines) for form in forms}) > 1:
        sys.exit(f"only some forms in {Path.cwd()} refused {query[0]}")


def main():
    decimal.getcontext().prec = 60
    first, _, last = sys.argv[1].partition("-")
    for seed in range(int(first), int(last or first) + 1):
        directory = Path(f"seed-{seed}")
        directory.mkdir()
        with contextlib.chdir(directory):
            check(seed)


main()
