"""changes.py FIRST[-LAST]: import a generated feed through inputs that change between runs, with the sc-log in PATH.

Each run is judged by the rows that it adds. The last lines count, for each kind of change, the rows that were lost, those that
were stored twice, and the refusals. Only a loss that tests/known-faults.md lists is allowed. A feed whose rows all differ in time
must also have no repeat and no refusal, once its log is long enough for a match to count.
"""

import json
import random
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from typing import NamedTuple

import feed
import oracle

REFUSED = 65
MATCH_ROWS = 11
JSON = ["--time-from", ".t"]
TEXT = ["--wrap", "--time-from", '."$text" | capture("^(?<t>[0-9]{13}) ").t | tonumber']


class Run(NamedTuple):
    text: str
    whole: range  # the rows of the feed that it has in their final form
    extra: str | None = None  # a cut or provisional last row


def ends(rng, rows):
    """Where each of a few runs ends. Each has a dated row."""
    first = next(i for i, row in enumerate(rows, 1) if row.time_ms)
    return sorted({*(rng.randint(first, len(rows)) for _ in range(4)), len(rows)})


def text_of(lines):
    return "".join(f"{line}\n" for line in lines)


def cut(rng, rows):
    lines = [f"{row.time_ms} {row.line} é" if row.time_ms else row.line[1:-1] for row in rows]
    for end in ends(rng, rows):
        rest = lines[end].encode() if end < len(rows) else b""
        piece = rest[: rng.randrange(len(rest) or 1)].decode(errors="surrogateescape")
        yield Run(text_of(lines[:end]) + piece, range(end), piece or None), lines


def revised(rng, rows):
    lines = [row.line for row in rows]
    for end in ends(rng, rows):
        extra = f'{lines[end][:-1]},"open":true}}' if end < len(rows) else None
        yield Run(text_of(lines[:end] + [extra] * bool(extra)), range(end), extra), lines


def inclusive(rng, rows):
    lines, start = [row.line for row in rows], 0
    for end in ends(rng, rows):
        if oracle.times_of(rows[start:end]):
            yield Run(text_of(lines[start:end]), range(start, end)), lines
            start = end - 1


def retyped(rng, rows):
    lines = [row.line for row in rows]
    for end in ends(rng, rows):
        form = rng.choice(['"v":{}}}', '"v":{}.0}}', '"v":"{}"}}', '"v":{},"w":null}}'])
        parts = (line[:-1].partition('"v":') for line in lines[:end])
        yield Run(text_of(head + (form.format(value) if value else "}") for head, _, value in parts), range(end)), lines


def unsorted(rng, rows):
    """Polls of 50 tickers each, whose times are scattered over 30 seconds."""
    polls = max(len(rows) // 2000, 1) + 2
    rows[:] = [feed.Row("", feed.LAST_MS + 60_000 * (n // 50) + rng.randrange(30_000)) for n in range(50 * polls)]
    lines = [f'{{"t":{row.time_ms},"v":{n}}}' for n, row in enumerate(rows)]
    for start in range(0, len(rows), 50):
        yield Run(text_of(lines[start : start + 50]), range(start, start + 50)), lines


def plain_form(line, is_text):
    """A row without the differences that retyping makes."""
    if is_text:
        return line
    members = {key: value for key, value in json.loads(line).items() if value is not None}
    return json.dumps({key: int(float(value)) if key == "v" else value for key, value in members.items()})


def read(log, is_text):
    output = subprocess.check_output(["sc-log", "read", "-q", "--payload", "--raw" if is_text else "--no-raw", log])
    return Counter(plain_form(line, is_text) for line in output.decode(errors="surrogateescape").split("\n")[:-1])


def play(kind, seed, log, counts):
    """Returns what is wrong, or ""."""
    rng, is_text = random.Random(f"{kind.__name__} {seed}"), kind is cut
    rows, stored, before = feed.generate(rng), 0, Counter()
    is_plain = kind is unsorted or len(oracle.times_of(rows)) == len(rows)
    subprocess.run(["sc-log", "create", log], check=True)
    for run, lines in kind(rng, rows):
        command = ["sc-log", "append", "-q", *(TEXT if is_text else JSON), log]
        result = subprocess.run(command, input=run.text.encode(errors="surrogateescape"), capture_output=True, check=False)
        now = read(log, is_text)
        due = Counter(plain_form(line, is_text) for line in lines[stored : run.whole.stop])
        lost, surplus = due - (now - before), now - before - due
        repeated = max(surplus.total() - bool(run.extra), 0)
        is_plain &= not stored or stored >= MATCH_ROWS or kind is inclusive and stored > 1
        if result.returncode not in (0, REFUSED):
            return f"status {result.returncode}: {result.stderr!r}"
        if result.returncode and (lost or not run.extra):  # a cut line alone may be refused
            counts["refusals"] += 1
            return f"refused: {result.stderr!r}" if is_plain else ""
        listed = oracle.may_be_taken_for_the_last_row(rows, stored, run.whole) and lost.total() == 1
        listed = listed or oracle.may_be_taken_for_the_first_file(rows, stored, run.whole)
        counts.update({"listed losses" if listed else "lost rows": lost.total(), "repeated rows": repeated, "runs": 1})
        if lost and not listed or repeated and is_plain:
            return f"the run of rows {run.whole} lost {lost.total()} and repeated {repeated}"
        if lost or repeated:
            return ""  # the log no longer follows the feed
        stored, before = run.whole.stop, now
    return ""


def main():
    first, _, last = sys.argv[1].partition("-")
    counts, wrong = defaultdict(lambda: Counter({"lost rows": 0, "repeated rows": 0, "refusals": 0})), 0
    for seed in range(int(first), int(last or first) + 1):
        with tempfile.TemporaryDirectory() as directory:
            for kind in cut, revised, inclusive, retyped, unsorted:
                if fault := play(kind, seed, f"{directory}/{kind.__name__}", counts[kind.__name__]):
                    wrong += 1
                    print(f"seed {seed}, {kind.__name__}: {fault}")
    for kind, found in counts.items():
        print(f"{kind}:", ", ".join(f"{count} {name}" for name, count in sorted(found.items())))
    return bool(wrong)


if __name__ == "__main__":
    sys.exit(main())
