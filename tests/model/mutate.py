#!/usr/bin/env python3
"""Checks that the tests of .ci/run notice the loss of each guard in guards.txt.

It builds one copy of the sources, in which each guard has a switch. Run `make all duckdb slatedb` first.
A guard is noticed if a case passes with it, and twice fails without it alone.
"""

import argparse
import os
import random
import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent

# Where a guard without a test of its own is looked for, as arguments of tests/run.sh, likeliest first.
STORAGE_TESTS = """
    unit/log/ unit/archive/ unit/maintain/round fault/segment fault/powercut fault/full cli/damage cli/sc-seal/gate
    cli/sc-seal/journal-damage cli/sc-seal/last-copies cli/sc-seal/side-copies cli/sc-seal/spare-pieces cli/losses
    cli/sc-seal/archive- cli/sc-log/backup-rules cli/sc-seal/former-owners cli/sc-seal/expiry cli/readers/consumer-files
    cli/log- cli/sc-log/sc-log cli/sc-seal/sc-seal cli/replication cli/sc-seal/s3-providers""".split()
MODULE_TESTS = {
    "log": STORAGE_TESTS,
    "archive": STORAGE_TESTS,
    "pipe": """unit/pipe/ cli/readers/consumer- cli/readers/local-cursor cli/sc-sub/sc-sub-cursor
        cli/sc-pub/sc-pub fault/consumer_""".split(),
    "net": "unit/net/http/ cli/common/token-prefix cli/common/server-access cli/common/server-reload".split(),
}
# What "unsynced" and "unchecked" switch off.
MUTED = [
    ("base/sys.c", "sc_sys_fsync", "if (guard_unsynced) return 0;"),
    ("base/sys.c", "sc_sys_fdatasync", "if (guard_unsynced) return 0;"),
    ("log/format/block.c", "sc_block_check", "if (guard_unchecked) return true;"),
]


@dataclass(eq=False)
class Guard:
    number: int
    file: str
    function: str
    expression: str
    replacement: str
    test: str = ""

    def __str__(self):
        return f"{self.file} {self.function} | {self.expression}"

    def is_redundant(self):
        return self.test.startswith("redundant:")

    def module_tests(self):
        return MODULE_TESTS[self.file.split("/")[0]]

    def switch(self):
        """The start of the macro call that encloses the expression."""
        if self.replacement == "unsynced":
            return f"GUARD_MUTE({self.number}, guard_unsynced, true, "
        if self.replacement == "unchecked":
            is_used = "guard_result == SC_E_DATA" if self.expression.startswith("sc_walk_next") else "true"
            return f"GUARD_MUTE({self.number}, guard_unchecked, {is_used}, "
        is_used = "true" if " = " in self.replacement else f"guard_result != ({self.replacement})"
        return f"GUARD_REPLACE({self.number}, {self.replacement}, {is_used}, "


def read_guards():
    guards = []
    for line in (HERE / "guards.txt").read_text().splitlines():
        if line.startswith(" "):
            guards[-1].test = line.strip()
        elif line and not line.startswith("#"):
            place, expression, replacement = line.split(" | ")
            guards.append(Guard(len(guards), *place.split(), expression, replacement))
    return guards


def find_body(source, function):
    match = re.search(rf"^\w[^\n(]*\b{function}\([^;{{]*^{{(.*?)^}}", source, re.M | re.S)
    return match.span(1) if match else (0, 0)


def find_expression(source, guard):
    text, _, occurrence = guard.expression.partition(" #")
    pattern = r"(?<!\w)" + r"\s+".join(map(re.escape, text.removesuffix("...)").split()))
    matches = list(re.compile(pattern).finditer(source, *find_body(source, guard.function)))
    index = int(occurrence or 1) - 1
    if index >= len(matches) or (len(matches) > 1 and not occurrence):
        sys.exit(f"mutate: '{guard}' has {len(matches)} matches; correct tests/model/guards.txt")
    start, end = matches[index].span()
    while source.count("(", start, end) > source.count(")", start, end):
        end += 1
    return start, end


def switched_sources(guards):
    sources = {}
    for file in {guard.file for guard in guards} | {file for file, _, _ in MUTED}:
        source = (ROOT / "lib" / file).read_text()
        insertions = [(find_body(source, function)[0], text) for name, function, text in MUTED if name == file]
        for guard in guards:
            if guard.file == file:
                start, end = find_expression(source, guard)
                insertions += [(start, guard.switch()), (end, ")")]
        for at, text in sorted(insertions, reverse=True):
            source = source[:at] + text + source[at:]
        sources[file] = '#include "../tests/model/mutate.h"\n' + source
    return sources


class Copy:
    def __init__(self, directory, guards):
        self.directory = directory
        self.guards = guards

    def create(self):
        subprocess.run([HERE / "copy-sources", self.directory], check=True)
        for file, source in switched_sources(self.guards).items():
            (self.directory / "lib" / file).write_text(source)

    def run(self, test, disabled):
        """Returns the cases of TEST that fail, and the guards that it uses."""
        file, _, case = test.partition(": ")
        command = ["tests/run.sh", "--tier", "quick,long", *(["--case", case] if case else []), file]
        with tempfile.NamedTemporaryFile("r", dir=self.directory) as used:
            digits = "".join("1" if guard in disabled else "0" for guard in self.guards)
            environment = dict(os.environ, SC_BUILD="build", SC_GUARDS_OFF=digits, SC_GUARDS_USED=used.name)
            result = subprocess.run(command, cwd=self.directory, env=environment, capture_output=True, errors="replace")
            failures = failed_cases(result.stdout, case)
            if result.returncode and not failures:
                sys.exit(f"mutate: cannot run '{test}':\n{result.stdout}{result.stderr}")
            return failures, {self.guards[int(line)] for line in used}

    def find_noticed(self, test, guards):
        """Disables GUARDS together. For each case that then fails, it finds those whose loss alone suffices."""
        noticed = {}
        for case in self.run(test, guards)[0]:
            rest = [guard for guard in self.guards if guard in guards and guard not in noticed]
            if not rest:
                break
            if noticed and not self.run(case, rest)[0]:
                continue
            failures, used = self.run(case, [])
            if failures:
                print(f"mutate: '{case}' also fails with all guards, so it shows nothing", file=sys.stderr)
            elif len(guards) == 1:
                noticed[guards[0]] = case
            else:
                # A guard that only has side effects does not count as used.
                found = self.bisect(case, [guard for guard in rest if guard in used])
                noticed |= dict.fromkeys(found or self.bisect(case, [guard for guard in rest if guard not in used]), case)
        # A single failure may be a time-out on a busy machine.
        return {guard: case for guard, case in noticed.items() if self.run(case, [guard])[0]}

    def bisect(self, case, guards):
        found = []
        for half in guards[: len(guards) // 2], guards[len(guards) // 2 :]:
            if half and self.run(case, half)[0]:
                found += half if len(half) == 1 else self.bisect(case, half)
        return found


def failed_cases(output, selected):
    failures = []
    for file, report in re.findall(r"^FAIL (\S+): .*\n((?: .*\n)*)", output, re.M):
        cases = re.findall(r"^ +\| (?:FAILED|not ok \d+) (.*?)(?: # .*)?$", report, re.M) or [selected]
        failures += [f"{file}: {case}" if case else file for case in cases]
    return failures


def draw(guards, draws):
    drawn = rest = guards
    for count, seed in draws:
        drawn = random.Random(seed).sample(rest, count)
        rest = [guard for guard in rest if guard not in drawn]
    return drawn


def find_unnoticed(copy, guards):
    pending = list(guards)
    trials = [(guard.test, [guard]) for guard in guards if guard.test]
    for test in dict.fromkeys(test for guard in guards for test in guard.module_tests()):
        trials.append((test, [guard for guard in guards if test in guard.module_tests()]))
    for test, candidates in trials:
        if disabled := [guard for guard in candidates if guard in pending]:
            for guard, case in copy.find_noticed(test, disabled).items():
                print(f"{guard}\n    {case}", flush=True)
                pending.remove(guard)
    return pending


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("text", nargs="?", default="", help="only the guards whose file, function or expression contains it")
    parser.add_argument("--draw", nargs=2, type=int, action="append", default=[], metavar=("COUNT", "SEED"),
                        help="only a random sample; a further --draw replaces it with one from the rest")
    parser.add_argument("--list", action="store_true", help="check the list against the sources, and print the selection")
    options = parser.parse_args()
    guards = read_guards()
    chosen = [guard for guard in draw(guards, options.draw) if options.text in str(guard)]
    if not chosen:
        parser.error(f"no guard matches '{options.text}'")
    if options.list:
        switched_sources(guards)
        print(*chosen, sep="\n")
        return 0
    needed = [guard for guard in chosen if not guard.is_redundant()]
    with tempfile.TemporaryDirectory() as directory:
        copy = Copy(Path(directory), guards)
        copy.create()
        unnoticed = find_unnoticed(copy, needed)
    for guard in unnoticed:
        print(f"{guard}\n    NOT NOTICED")
    print(f"{len(needed) - len(unnoticed)} noticed, {len(unnoticed)} not noticed, {len(chosen) - len(needed)} redundant")
    return 1 if unnoticed else 0


if __name__ == "__main__":
    sys.exit(main())
