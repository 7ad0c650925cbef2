"""Check random queries over quoted numbers against Python's Decimal, from every form of a log. Run it in an empty directory.

    quoted.py FIRST[-LAST]

The fields that hold only numbers must give the right value. A field with a word, or with more decimals than the cast has,
must give the right value or status 65, and the same in every form. So must a query that the tracer does not follow, and one that
extracts text from msg. The latter must work with the advised cast.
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

    def plain():
        return f"{rng.uniform(0, 10 ** rng.randint(1, 4)):.2f}"

    rows = [
        {"i": i, "p": field(4), "q": field(8), "n": field(0), "d": {"x": field(2), "levels": [[field(2), field(6)]]}}
        | {"word": spell(rng, 2), "fine": spell(rng, 2), "even": f"{rng.uniform(100, 999):.2f}", "plain": plain()}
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


def make_untraced(rng, rows, a):
    """Returns each query that hides the ordered field A, with the values of its one column."""
    present = sorted((value_of(row, a), row["i"]) for row in rows if value_of(row, a) is not None)
    top = [present[-1][0]]
    return [
        (f"WITH x AS (SELECT {a} FROM log) FROM x ORDER BY {rng.choice(['1', 'ALL'])} DESC LIMIT 1", top),
        (f"SELECT max(x) FROM (UNPIVOT log ON {a} INTO NAME k VALUE x)", top),
        (f"SELECT max(x) FROM (SELECT * RENAME ({a} AS x) FROM log)", top),
        (f"SELECT max(x) FROM (PIVOT (SELECT i, {a}, 'x' AS k FROM log) ON k IN ('x') USING first({a}) GROUP BY i)", top),
        (f"SELECT max({a}) FROM query_table('log')", top),
        (f"SELECT max(x) FROM (FROM (SELECT i, {a} FROM log)) u(j, x)", top),
        (f"CREATE MACRO same(x) AS x; SELECT max(same({a})) FROM log", top),
        (f"SELECT i FROM log ORDER BY ({a}, i) LIMIT 1", [present[0][1]]),
    ]


def make_extraction(rng, rows, field):
    """Returns a query that orders text from msg, and the same with a cast, each with its values."""
    values = [value for row in rows if (value := value_of(row, field)) is not None]
    low = rng.choice(values)
    text = rng.choice([f"msg->>'{field}'", f"msg->>'$.{field}'", f"json_extract_string(msg, '/{field}')"])
    sql, want = rng.choice(
        [
            ("SELECT max(@)::DOUBLE FROM log", [max(values)]),
            ("SELECT v::DOUBLE FROM (SELECT @ AS v FROM log ORDER BY v DESC LIMIT 1)", [max(values)]),
            (f"SELECT count(*) FROM log WHERE @ > '{low:f}'", [sum(x > low for x in values)]),
        ]
    )
    return [(sql.replace("@", operand), want) for operand in (text, f"TRY_CAST({text} AS DOUBLE)")]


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
    done = subprocess.run(["sc-sql", *form, script], input=lines, capture_output=True, text=True, check=False)
    if done.returncode == 65 and ("TRY_CAST" in done.stderr or "::DOUBLE" in done.stderr):
        return True
    if done.returncode or done.stderr:
        sys.exit(f"{form} in {Path.cwd()} exited with {done.returncode}: {done.stderr}")
    for (sql, want), text in zip(queries, done.stdout.split(END)[:-1], strict=True):
        got = [value for line in text.splitlines() for value in json.loads(line, parse_float=Decimal).values()]
        if got != want:
            sys.exit(f"{form} in {Path.cwd()}: {sql}\n got: {got}\nwant: {want}")
    return False


def check_untraced(rng, rows, forms, lines):
    """Fractions of varying length may be versions, so only those may be refused."""
    for fields, may_refuse in (["n", "plain"], False), (["p", "q"], True):
        for query in make_untraced(rng, rows, rng.choice(fields)):
            form = rng.choice(forms)
            if ask(form, [query], lines) and not may_refuse:
                sys.exit(f"{form} in {Path.cwd()} refused {query[0]}")


def check_extractions(rng, rows, forms, lines):
    for field in rng.choice(["p", "n"]), "plain", "even":
        as_text, with_cast = make_extraction(rng, rows, field)
        for form in rng.sample(forms, 2):
            if ask(form, [as_text], lines) and (field == "even" or ask(form, [with_cast], lines)):
                sys.exit(f"{form} in {Path.cwd()} refused {as_text[0]} needlessly, or also with a cast")


def check(seed):
    rng = random.Random(seed)
    rows = make_rows(rng)
    plain_forms, lines = store(rows)
    forms = [["--infer", *form] for form in plain_forms]
    # In a script, one use of a field decides for all others. So one query also runs alone.
    for script in ([make_query(rng, rows, CLEAN) for _ in range(count)] for count in (QUERIES, 1)):
        for form in forms:
            if ask(form, script, lines):
                sys.exit(f"{form} in {Path.cwd()} refused one of {[sql for sql, _ in script]}")
    query = make_query(rng, rows, ["word", "fine"])
    if len({ask(form, [query], lines) for form in forms}) > 1:
        sys.exit(f"only some forms in {Path.cwd()} refused {query[0]}")
    check_untraced(rng, rows, forms, lines)
    check_extractions(rng, rows, [form for form in plain_forms if "declared" not in form[0]], lines)


def main():
    decimal.getcontext().prec = 60
    first, _, last = sys.argv[1].partition("-")
    for seed in range(int(first), int(last or first) + 1):
        directory = Path(f"seed-{seed}")
        directory.mkdir()
        with contextlib.chdir(directory):
            check(seed)


main()
