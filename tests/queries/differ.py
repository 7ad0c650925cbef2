"""Check that random queries on logs with clashing keys give the same rows in sc-sql as in plain DuckDB.

    tests/queries/differ 1-10 --queries 500

DuckDB gets the same rows with distinct key names and with real sc_time and sc_offset columns. Values are compared, but not
labels. The test fails if a query differs, or if sc-sql refuses (status 65) 2% of them. Queries that DuckDB rejects are not
counted. Each report has a command that reproduces it, in a directory that is left in place.
"""

import argparse
import json
import math
import os
import random
import shlex
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

import clashing
from reference import DuckDB, Rejected
from statements import ZONES, Script, Statements
from template import for_reference, for_user

BATCH = 50  # queries with the same operands and time zone
ALONE = 2  # of those get a process each, since a statement's rewriting may depend on the rest of its script
EMPTY_KEPT = 0.4  # an empty result shows little
MARKER, MARKER_ROW = "SELECT 1 AS end_of_result", '{"end_of_result":1}\n'
REFUSED_SHARE, REJECTED_SHARE = 0.02, 0.05


@dataclass
class Case:
    script: Script
    want: list[str]

    def statements(self, undo: bool) -> list[str]:
        script = self.script
        return [for_user(sql) for sql in [*script.before, script.query.sql, *(script.after if undo else [])]]


@dataclass
class Outcome:
    verdict: str  # equal, different, refused, or rejected by DuckDB
    command: str = ""
    detail: str = ""


def rows_of(text: str, ordered: bool) -> list[str]:
    """Omits the names of columns and of struct members."""
    rows = [json.dumps(json.loads(line, object_pairs_hook=lambda pairs: [v for _, v in pairs])) for line in text.splitlines()]
    return rows if ordered else sorted(rows)


@dataclass
class Session:
    operands: list[clashing.Operand]
    zone: str

    def run(self, statements: list[str]) -> tuple[subprocess.CompletedProcess[str], str]:
        """Also returns the command, for a shell."""
        operands = [f"{operand.name}={operand.path}" for operand in self.operands]
        command = ["sc-sql", "-q", "--cache-size=0", "--threads=1", *operands, "; ".join(statements)]
        done = subprocess.run(command, capture_output=True, text=True, env=os.environ | {"TZ": self.zone}, timeout=600)
        query = '"' + command[-1].replace('"', '\\"') + '"'  # more legible than single quotes; a $ occurs only before a dot
        return done, f"cd {shlex.quote(str(Path.cwd()))} && TZ={self.zone} {shlex.join(command[:-1])} {query}"

    def judge(self, case: Case, output: str, command: str) -> Outcome:
        got = rows_of(output, case.script.query.ordered)
        if got == case.want:
            return Outcome("equal")
        same = next((i for i, (a, b) in enumerate(zip(got, case.want, strict=False)) if a != b), min(len(got), len(case.want)))
        lines = [
            f"{label}: {len(rows)} rows; from row {same + 1}: {' '.join(rows[same : same + 3])}"
            for label, rows in (("sc-sql", got), ("DuckDB", case.want))
        ]
        reference = for_reference("; ".join([*case.script.before, case.script.query.sql]))
        return Outcome("different", command, "\n".join([*lines, f"reference: {reference}"]))

    def alone(self, case: Case) -> Outcome:
        done, command = self.run(case.statements(undo=False))
        if done.returncode == 0:
            return self.judge(case, done.stdout, command)
        message = done.stderr.strip().partition("\n")[0]
        return Outcome("refused" if done.returncode == 65 else "different", command, f"status {done.returncode}: {message}")

    def together(self, cases: list[Case]) -> list[Outcome]:
        """Resumes after a query that fails. Reports a query by its own command, unless it differs only among the others."""
        outcomes: list[Outcome] = []
        while rest := cases[len(outcomes) :]:
            done, command = self.run([sql for case in rest for sql in [*case.statements(undo=True), MARKER]])
            outputs = done.stdout.split(MARKER_ROW)[:-1]
            for case, output in zip(rest, outputs, strict=False):
                outcome = self.judge(case, output, command)
                if outcome.verdict == "different" and (single := self.alone(case)).verdict == "different":
                    outcome = single
                outcomes.append(outcome)
            if len(outputs) < len(rest):
                outcome = self.alone(rest[len(outputs)])
                if done.returncode != 65 and outcome.verdict != "different":
                    outcome = Outcome("different", command, f"status {done.returncode}: {done.stderr.strip()}")
                outcomes.append(outcome)
        return outcomes


class Seed:
    """Three logs in the current directory, and their tables in DuckDB."""

    def __init__(self, seed: int, duckdb: DuckDB) -> None:
        self.rng, self.duckdb = random.Random(seed), duckdb
        self.rows = {log: clashing.make_rows(self.rng, log) for log in clashing.LOGS}
        self.generated = {log: clashing.store(log, rows) for log, rows in self.rows.items()}

    def operands(self) -> list[clashing.Operand]:
        logs = self.rng.sample(list(clashing.LOGS), self.rng.choice([1, 2, 2, 3]))
        names = self.rng.sample(["log", self.rng.choice("ttT"), "q", "x", "b"], len(logs))
        return [
            clashing.Operand(name, log, self.rng.choice(clashing.FORMS).format(log), self.generated[log])
            for name, log in zip(names, logs, strict=True)
        ]

    def answer(self, script: Script) -> list[str]:
        try:
            for statement in script.before:
                self.duckdb.run(for_reference(statement))
            return rows_of(self.duckdb.json_lines(for_reference(script.query.sql)), script.query.ordered)
        finally:
            for statement in script.after:
                self.duckdb.run(for_reference(statement))

    def batch(self, count: int, zone: str) -> list[Outcome]:
        operands = self.operands()
        clashes = clashing.clashes([operand.log for operand in operands])
        self.duckdb.run(f"ATTACH ':memory:' AS batch; USE batch; SET TimeZone = '{zone}'")
        for operand in operands:
            self.duckdb.run(clashing.reference_table(operand, self.rows[operand.log], clashes))
        cases: list[Case] = []
        rejected: list[Outcome] = []
        while len(cases) < count and len(rejected) < BATCH:
            script = Statements(self.rng, operands, zone).script()
            try:
                want = self.answer(script)
                if want or self.rng.random() < EMPTY_KEPT:
                    cases.append(Case(script, want))
            except Rejected as error:
                text = for_reference("; ".join([*script.before, script.query.sql]))
                rejected.append(Outcome("rejected", text, str(error).partition("\n")[0]))
        self.duckdb.run("USE memory; DETACH batch")
        session = Session(operands, zone)
        return rejected + [session.alone(case) for case in cases[:ALONE]] + session.together(cases[ALONE:])


def check(number: int, count: int) -> list[Outcome]:
    directory = tempfile.mkdtemp(prefix=f"differ-{number}-")
    os.chdir(directory)
    duckdb = DuckDB()
    seed = Seed(number, duckdb)
    outcomes = []
    size = min(BATCH, math.ceil(count / (2 * len(ZONES))))  # a short run also visits each zone twice
    for i, start in enumerate(range(0, count, size)):
        outcomes += seed.batch(min(size, count - start), ZONES[i % len(ZONES)])
    duckdb.close()
    if all(outcome.verdict in ("equal", "rejected") for outcome in outcomes):
        shutil.rmtree(directory)
    return outcomes


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("seeds", metavar="FIRST[-LAST]")
    parser.add_argument("--queries", type=int, default=150, help="for each seed")
    parser.add_argument("--show", type=int, default=10, metavar="N", help="print the N shortest reports of each kind")
    options = parser.parse_args()
    first, _, last = options.seeds.partition("-")
    found: dict[str, list[Outcome]] = {verdict: [] for verdict in ("equal", "different", "refused", "rejected")}
    for seed in range(int(first), int(last or first) + 1):
        for outcome in check(seed, options.queries):
            found[outcome.verdict].append(outcome)

    equal, different, refused, rejected = map(len, found.values())
    total = equal + different + refused
    generator_broken = rejected >= REJECTED_SHARE * total
    for verdict in ["rejected"] * generator_broken + ["refused", "different"]:
        for outcome in sorted(found[verdict], key=lambda outcome: len(outcome.command))[: options.show]:
            print(f"{verdict}: {outcome.command}\n{outcome.detail}\n")
    print(f"{total} queries: {equal} equal, {different} different, {refused} refused; DuckDB rejected {rejected} more")
    return int(different > 0 or refused >= REFUSED_SHARE * total or generator_broken)


if __name__ == "__main__":
    sys.exit(main())
