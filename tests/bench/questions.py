"""What common questions cost on a recording without a schema, with and without a table (rows of bench.py)."""

import json
import math
import os
import random
import re
import resource
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from s3_query import start_mock
from tables import PEERS, Report, live_files

FIRST_S, PERIOD_S = 1704067200, 4 * 86400
ROW_BYTES = 300  # a little below the mean
UNSEALED_ROWS = 5000
CLASHING_ROWS = 6  # the first rows also have a top-level E, as REST snapshots do
SYMBOLS, SYMBOL = 200, 7
SCAN_ROUNDS_MAX = 3
TRADES = '.data.e == "trade" and .data.s == "S7"'
BARS = """SELECT count(*) bars, sum(o) o, sum(h) h, sum(l) l, sum(c) c, sum(v) v FROM (
    SELECT arg_min(data.p::DOUBLE, data.t) o, max(data.p::DOUBLE) h, min(data.p::DOUBLE) l,
        arg_max(data.p::DOUBLE, data.t) c, sum(data.q::DOUBLE) v
    FROM log WHERE data.e = 'trade' AND data.s = 'S7' GROUP BY data.T // 60000)"""
TWO_FIELDS = "SELECT count(data.q) n, sum(data.q::DOUBLE) v FROM log WHERE data.s = 'S7'"
TRADE_COUNT = "SELECT count(data.q) n FROM log WHERE data.e = 'trade'"
SINCE, UNTIL = (datetime.fromtimestamp(FIRST_S + PERIOD_S // 3 + seconds, UTC).isoformat() for seconds in (0, 3600))
HOUR_COUNT = f"SELECT count(data.t) n FROM log WHERE sc_time >= '{SINCE}' AND sc_time < '{UNTIL}'"
JOINED_COUNT = "SELECT count(data.q) n FROM log JOIN {} ON data.s = symbol WHERE data.e = 'trade'"


class Spelling(NamedTuple):
    script: str
    select: str = TRADE_COUNT  # which has the same answer
    log: str = "table"
    cpu_target: float = 1.5


SPELLINGS = {
    "COPY of an hour, no table": Spelling(f"COPY ({HOUR_COUNT}) TO 'count.csv'; FROM 'count.csv'", HOUR_COUNT, "plain"),
    "COPY": Spelling(f"COPY ({TRADE_COUNT}) TO 'count.csv'; FROM 'count.csv'"),
    "CREATE TABLE AS": Spelling(f"CREATE TABLE c AS {TRADE_COUNT}; FROM c"),
    "INSERT": Spelling(f"CREATE TABLE c (n BIGINT); INSERT INTO c {TRADE_COUNT}; FROM c"),
    "PIVOT": Spelling(
        "PIVOT (SELECT data.e AS kind, data.q FROM log WHERE data.e = 'trade') ON kind USING count(q)", cpu_target=2.5
    ),
    "WITH": Spelling(f"WITH x AS (SELECT * FROM log) {TRADE_COUNT.replace('FROM log', 'FROM x')}"),
    "CREATE VIEW": Spelling("CREATE VIEW v AS SELECT data.e, data.q FROM log; SELECT count(q) FROM v WHERE e = 'trade'"),
    "SELECT after CREATE TABLE": Spelling(f"CREATE TABLE c (n BIGINT); {TRADE_COUNT}"),
    "JOIN with a file": Spelling(JOINED_COUNT.format("'symbols.csv'"), JOINED_COUNT.format("read_csv('symbols.csv')")),
}
# Each program selects the rows of the equality beside it, and has a target.
FILTERS = {
    "IN": ('.data.s | IN("S7", "T7")', '.data.s == "S7"', 1.5),
    "startswith": ('.stream | startswith("s7@")', '.data.s == "S7"', 1.5),
    "$ENV": (".data.s == $ENV.SYMBOL", '.data.s == "S7"', 1.5),
    "test": ('.stream | test("^[st]7@")', '.data.s == "S7"', 3),
    "has": ('.data | has("t")', '.data.e == "trade"', 1.5),
    "arithmetic": (f".data.E * 1000 - 5 == {FIRST_S * 10**6 - 5}", f".data.E == {FIRST_S * 1000}", 1.5),
}


class Result(NamedTuple):
    cpu_ms: float
    answer: Any


def time_us(row: int, sealed_rows: int) -> int:
    return FIRST_S * 10**6 + row * PERIOD_S * 10**6 // sealed_rows


def lines(rows: range, sealed_rows: int) -> Iterator[bytes]:
    """Binance's shapes: a tenth are trades, a fifth tickers and the rest depth updates. `b` and `a` are strings or lists."""
    rng = random.Random(rows.start)
    bits = rng.getrandbits
    levels = [b'["%d.%02d","%d.%03d"]' % (60000 + bits(8), bits(6), bits(2), bits(9)) for _ in range((1 << 16) + 16)]
    for row in rows:
        at_us, symbol = time_us(row, sealed_rows), bits(16) % SYMBOLS
        if row >= sealed_rows and symbol == SYMBOL:
            symbol += 1  # DuckDB alone sees only the table, and has to give the same answer
        if row % 10 == 0:
            kind = b"trade"
            rest = b'"t":%d,"p":"%d.%02d","q":"0.%04d","T":%d' % (row, 60000 + bits(8), bits(6), bits(13), at_us // 1000)
        elif row % 10 < 3:
            kind, price = b"bookTicker", 60000 + bits(8)
            rest = b'"u":%d,"b":"%d.10","B":"1.%03d","a":"%d.20","A":"2.%03d"' % (row, price, bits(9), price, bits(9))
        else:
            kind = b"depthUpdate"
            bids, asks = (b",".join(levels[at : at + 3 + bits(3)]) for at in (bits(16), bits(16)))
            rest = b'"U":%d,"u":%d,"b":[%s],"a":[%s]' % (row - 1, row, bids, asks)
        data = b'{"e":"%s","E":%d,"s":"S%d",%s}' % (kind, at_us // 1000, symbol, rest)
        clash = b',"E":%d' % (at_us // 1000) if row < CLASHING_ROWS else b""
        yield b'[%d,%d,{"stream":"s%d@%s","data":%s%s}]\n' % (row + 1, at_us, symbol, kind, data, clash)


def children_cpu_ms() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return 1000 * (usage.ru_utime + usage.ru_stime)


def numbers(output: bytes) -> list[float]:
    return list(json.loads(output).values())


def agree(what: str, ours: Any, theirs: Any) -> None:
    """Answers are output, or lists of numbers whose sums may differ in order."""
    if isinstance(ours, list):
        is_same = all(math.isclose(a, b) for a, b in zip(ours, theirs, strict=True))
    else:
        is_same = ours == theirs
    if not is_same or not any(ours):
        sys.exit(f"bench: {what}: the answers are empty or differ: {ours[:200]!r} and {theirs[:200]!r}")


def price_of(output: bytes) -> list[float]:
    return [float(json.loads(output)[1]["data"]["p"])]


def bars_of(output: bytes) -> list[float]:
    """The answer to BARS, from the trades."""
    minutes: dict[int, list[float]] = {}
    volume = 0.0
    for line in output.splitlines():
        trade = json.loads(line)[1]["data"]
        minutes.setdefault(trade["T"] // 60000, []).append(float(trade["p"]))
        volume += float(trade["q"])
    bars = [(prices[0], max(prices), min(prices), prices[-1]) for prices in minutes.values()]
    return [len(bars), *(sum(column) for column in zip(*bars, strict=True)), volume]


class Recording:
    """The same rows in two logs, `plain` and `table`, each with an archive in the S3 mock."""

    def __init__(self, b: Any, root: Path, env: dict[str, str]) -> None:
        self.b, self.root, self.env = b, root, env | {"SYMBOL": f"S{SYMBOL}", "TZ": "UTC"}
        self.rows: int = b.questions_mb * 10**6 // ROW_BYTES
        self.append("plain/feed", range(self.rows))
        self.run("sc-seal", "-q", "--force", "plain/feed")
        shutil.copytree(root / "plain", root / "table")
        for name, options in (("plain", []), ("table", ["--table", "--infer"])):
            self.run("sc-seal", "-q", "--force", f"{name}/feed", "--archive", f"s3://bucket/{name}", *options)
            self.append(f"{name}/feed", range(self.rows, self.rows + UNSEALED_ROWS))
        self.parquet = live_files(root / "table/feed")
        self.columns: bytes = self.sql("table/feed", "DESCRIBE log", bytes).answer

    def append(self, log: str, rows: range) -> None:
        (self.root / log).parent.mkdir(exist_ok=True)
        command = [self.b.prog("sc-log"), "append", "-q", "--create", "--mirror", self.root / log]
        with subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=1 << 20, pipesize=1 << 20, env=self.env) as child:
            assert child.stdin
            child.stdin.writelines(lines(rows, self.rows))
        if child.returncode:
            sys.exit("bench: sc-log append failed")

    def run(self, program: str, *arguments: str, parse: Callable[[bytes], Any] = bytes) -> Result:
        began_ms = children_cpu_ms()
        output = subprocess.check_output([self.b.prog(program), *arguments], env=self.env, cwd=self.root)
        return Result(children_cpu_ms() - began_ms, parse(output))

    def sql(self, log: str, query: str, parse: Callable[[bytes], Any] = numbers, options: Sequence[str] = ()) -> Result:
        return self.run("sc-sql", "-q", "--cache-dir", "cache", "--infer", *options, log, query, parse=parse)

    def search(self, where: str, *options: str, parse: Callable[[bytes], Any] = bytes) -> Result:
        return self.run("sc-catchup", "plain/feed", "--where", where, *options, parse=parse)

    def duckdb(self, query: str) -> Result:
        """In Parquet, the key T has a generated name."""
        library = os.environ.get("SC_DUCKDB") or Path(self.b.bin).parent / "lib/sc/libduckdb.so"
        query = query.replace("data.T", "data." + re.findall(r"\bT_\d+", self.columns.decode())[0])
        query = query.replace("FROM log", f"FROM read_parquet({self.parquet})")
        got = json.loads(subprocess.check_output([sys.executable, PEERS / "duckdb_query.py", library, query]))
        return Result(1000 * got["cold"][1], got["row"])

    def downloaded_kib(self, name: str, query: str, expected: Any, options: Sequence[str] = ()) -> float:
        shutil.rmtree(self.root / "cache", ignore_errors=True)
        requests = self.root / "s3.log"
        requests.write_text("")
        parse = numbers if isinstance(expected, list) else bytes
        agree(query, self.sql(f"s3://bucket/{name}/feed", query, parse, options).answer, expected)
        return sum(int(line.split()[3]) for line in requests.read_text().splitlines()) / 1024


def in_turns(what: str, rounds: int, *sides: Callable[[], Result]) -> list[list[float]]:
    """The CPU times of each side. All have to give the same answer."""
    times = []
    for _ in range(rounds):
        results = [side() for side in sides]
        for result in results[1:]:
            agree(what, results[0].answer, result.answer)
        times.append([result.cpu_ms for result in results])
    return [list(side) for side in zip(*times, strict=True)]


def bench_queries(log: Recording, record: Report, scan_rounds: int) -> None:
    trade = log.rows // 30 * 10
    for what, query, where, parse, target in (
        ("one trade id", f"SELECT data.p::DOUBLE p FROM log WHERE data.t = {trade}", f".data.t == {trade}", price_of, 2),
        ("minute bars", BARS, TRADES, bars_of, 1.5),
    ):
        times = in_turns(what, log.b.rounds, partial(log.sql, "table/feed", query), partial(log.duckdb, query))
        record(f"{what}, on the table, CPU ms", "ms", *times, "DuckDB on the same Parquet", target, "less")
        times = in_turns(what, scan_rounds, partial(log.sql, "plain/feed", query), partial(log.search, where, parse=parse))
        record(f"{what}, without a table, CPU ms", "ms", *times, "sc-catchup --where", 2, "less")


def bench_spellings(log: Recording, record: Report) -> None:
    """Every statement must read only the fields and rows that its plain SELECT reads, so both of its ratios have the target 1.5.

    PIVOT scans twice, and may take more CPU time.
    """
    (log.root / "symbols.csv").write_text("symbol,weight\n" + "".join(f"S{n},1\n" for n in range(SYMBOLS)))
    options = ["--allow-dir", "."]
    for name, spelling in SPELLINGS.items():
        sql = partial(log.sql, f"{spelling.log}/feed", options=options)
        queries = (spelling.script, spelling.select)
        sql(spelling.select)  # this also verifies the files after the cache was emptied
        times = in_turns(name, log.b.rounds, *(partial(sql, query) for query in queries))
        record(f"{name}, CPU ms", "ms", *times, "the plain SELECT", spelling.cpu_target, "less")
        answer = log.sql(f"s3://bucket/{spelling.log}/feed", spelling.select, options=options).answer  # of the sealed rows
        sizes = [[log.downloaded_kib(spelling.log, query, answer, options)] for query in queries]
        record(f"{name}, KiB from S3", "KiB", *sizes, "the plain SELECT", 1.5, "less")


def bench_filters(log: Recording, record: Report, rounds: int) -> None:
    """Each of these must stay on the fast path. A program that needs libjq takes many times as long as an equality."""
    for equality in dict.fromkeys(entry[1] for entry in FILTERS.values()):
        names = [name for name, entry in FILTERS.items() if entry[1] == equality]
        programs = [equality, *(FILTERS[name][0] for name in names)]
        theirs, *times = in_turns(equality, rounds, *(partial(log.search, program) for program in programs))
        for name, ours in zip(names, times, strict=True):
            record(f"--where with {name}, CPU ms", "ms", ours, theirs, "==", FILTERS[name][2], "less")


def bench_reverse(log: Recording, record: Report) -> None:
    """The other side is told where the oldest match is."""
    what = "last 10 trades of a symbol, --reverse"
    last = log.search(TRADES).answer.splitlines()[-10:]
    ours = partial(log.search, TRADES, "--reverse", "--count", "10", parse=lambda output: b"".join(output.splitlines(True)[::-1]))
    theirs = partial(log.search, TRADES, "--from", str(json.loads(last[0])[0]))
    record(f"{what}, CPU ms", "ms", *in_turns(what, log.b.rounds, ours, theirs), "--from the oldest of them", None, "less")


def bench_downloads(log: Recording, record: Report) -> None:
    segments_kib = sum(path.stat().st_size for path in log.root.glob("plain/feed/sealed/*.zst")) / 1024
    table_kib = sum(Path(path).stat().st_size for path in log.parquet) / 1024
    trades = log.search('.data.e == "trade"', "--since", SINCE, "--until", UNTIL).answer.count(b"\n")
    for what, query, expected in (
        ("DESCRIBE with --infer", "DESCRIBE log", log.columns),
        ("one hour in WHERE", HOUR_COUNT, [trades]),
    ):
        kib = log.downloaded_kib("plain", query, expected)
        record(f"{what}, KiB from S3", "KiB", [kib], [segments_kib], "all segments", 0.05, "less")
    kib = log.downloaded_kib("table", TWO_FIELDS, log.duckdb(TWO_FIELDS).answer)
    record("two fields of the table, KiB from S3", "KiB", [kib], [table_kib], "the table's Parquet files", 0.2, "less")


def bench_questions(b: Any, record: Report) -> None:
    root, scan_rounds = Path(b.path("questions")).absolute(), min(b.rounds, SCAN_ROUNDS_MAX)
    root.mkdir()
    mock, env = start_mock(b, root)
    log = Recording(b, root, env)
    info = json.loads(log.run("sc-log", "info", "--json", "plain/feed").answer)
    print(f"({info['rows']:,} rows, {info['bytes'] / 1e6:,.0f} MB)", flush=True)
    bench_queries(log, record, scan_rounds)
    bench_spellings(log, record)
    bench_filters(log, record, scan_rounds)
    bench_reverse(log, record)
    bench_downloads(log, record)
    b.stop(mock)
    shutil.rmtree(root)
