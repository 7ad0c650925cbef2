"""Readers of an archive give the rows that were appended, or fail.

Runs every sequence of up to SC_ABSENT_DEPTH operations:
    S ships two rows      F seals two rows               K applies a local limit
    T trims all rows      R restores from the archive    B restores from a new backup
Without damage, every reader prints all rows, and the check passes. Each archived object is then deleted in turn:
status 0 must mean complete, and a passing check must mean readable. The one exception is that an archive
alone cannot know of its newest piece.
"""

import json
import os
import shutil
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from pathlib import Path

from lab import Done, Lab, check, good, run, sanitized

DEPTH = int(os.environ.get("SC_ABSENT_DEPTH", "3" if sanitized() else "4"))
SEAL = ("sc-seal", "t", "--archive", "A", "--ship")
lab = Lab()
Rows = list[bytes]
Snapshot = dict[Path, bytes | None]


def save() -> Snapshot:
    return {path: None if path.is_dir() else path.read_bytes() for path in sorted(Path().rglob("*"))}


def load(snapshot: Snapshot) -> None:
    for name in os.listdir():
        shutil.rmtree(name)
    for path, data in snapshot.items():
        if data is None:
            path.mkdir()
        else:
            path.write_bytes(data)


def next_offset() -> int:
    return int(json.loads(good("sc-log", "info", "t", "--json").out)["next"])


def read_restored() -> Done:
    done = run("sc-log", "restore", "copy/t", "--archive", "A", "--copy")
    return done if done.status else run("sc-catchup", "copy/t")


def read_all(rows: Rows) -> dict[str, tuple[Done, Rows]]:
    """What each reader gave, and what it should give."""
    return {
        "log": (run("sc-catchup", "t"), rows),
        "log --last": (run("sc-catchup", "t", "--last", 3), rows[-3:]),
        "archive": (run("sc-catchup", "A/t"), rows),
        "archive --last": (run("sc-catchup", "A/t", "--last", 3), rows[-3:]),
        "archive --since": (run("sc-catchup", "A/t", "--since", "2001-01-01"), rows),
        "restore": (read_restored(), rows),
    }


class Enumeration:
    def __init__(self, directory: str, sparse: bool = False) -> None:
        self.sparse = sparse
        self.wrong = 0
        self.sequences = 0
        self.deletions = 0
        os.chdir(directory)
        os.mkdir("A")
        good("sc-log", "create", "t", "--journal-size", "4K")

    def append(self, value: int) -> Rows:
        if not self.sparse:
            return list(good("sc-log", "append", "t", input=b"%d\n%d\n" % (value, value + 1)).out.split())
        first = next_offset() + 500
        rows = [b"[%d,%d]" % (first, value), b"[%d,%d]" % (first + 3, value + 1)]
        good("sc-log", "append", "t", "--mirror", input=b"\n".join(rows) + b"\n")
        return rows

    def apply(self, operation: str, rows: Rows) -> Rows:
        if operation in "SF":
            rows = rows + self.append(len(rows))
        if operation in "SFK":
            good(*SEAL, *{"S": [], "F": ["--force"], "K": ["--keep-rows", "1"]}[operation])
        elif operation == "T":
            good("sc-log", "trim", "t", "--before", next_offset())
        elif operation == "R":
            shutil.rmtree("t")
            good("sc-log", "restore", "t", "--archive", "A")
        else:
            good("sc-log", "backup", "t", "backup/t")
            shutil.rmtree("t")
            good("sc-log", "restore", "t", "--backup", "backup/t")
            shutil.rmtree("backup")
        return rows

    def note(self, what: str, done: Done) -> None:
        self.wrong += 1
        print(f"{what}: status {done.status}, {done.out[-200:]!r}, {done.err[-300:]!r}", flush=True)

    def judge_intact(self, path: str, rows: Rows) -> None:
        self.sequences += 1
        for reader, (done, expected) in read_all(rows).items():
            if done.status or done.out.split() != expected:
                self.note(f"{path}, {reader}", done)
        done = run("sc-log", "check", "t")
        if done.status:
            self.note(f"{path}, check", done)

    def judge_deleted(self, path: str, rows: Rows, victim: Path) -> None:
        self.deletions += 1
        victim.unlink()
        last = int(victim.name.split("-")[1][:20])
        is_newest_piece = victim.suffix == ".blocks" and last == json.loads(rows[-1])[0]
        for reader, (done, expected) in read_all(rows).items():
            is_excused = is_newest_piece and not reader.startswith("log")
            is_short = done.status == 0 and done.out.split() != expected
            if (is_short and not is_excused) or done.status not in (0, 65, 66, 79):
                self.note(f"{path} without {victim.name}, {reader}", done)
        run(*SEAL)
        if run("sc-log", "check", "t").status == 0:
            done = run("sc-catchup", "A/t")
            if done.status or done.out.split() != rows:
                self.note(f"{path} without {victim.name}, check", done)

    def visit(self, path: str, rows: Rows) -> None:
        snapshot = save()
        objects = sorted(Path().glob("A/t/*/0*"))
        self.judge_intact(path, rows)
        for victim in objects:
            load(snapshot)
            self.judge_deleted(path, rows, victim)
        if len(path) == DEPTH:
            return
        for operation in "SFKTRB":
            has_no_segment = operation == "K" and "F" not in path
            has_nothing_to_delete = operation in "KT" and path[-1] in (operation, "T")
            if not has_no_segment and not has_nothing_to_delete:
                load(snapshot)
                self.visit(path + operation, self.apply(operation, rows))

    def branch(self, directory: Path, snapshot: Snapshot, operation: str) -> bool:
        """Visits the sequences that begin with OPERATION. True if all were right."""
        directory.mkdir()
        os.chdir(directory)
        load(snapshot)
        self.visit(operation, self.apply(operation, []))
        print(f"{operation}: {self.sequences} sequences, {self.deletions} deletions", flush=True)
        return self.deletions > 0 and not self.wrong

    def run(self) -> None:
        snapshot = save()
        with ProcessPoolExecutor(2, get_context("fork")) as pool:
            branches = [pool.submit(self.branch, Path.cwd() / first, snapshot, first) for first in "SF"]
        check(all(branch.result() for branch in branches), "see the results above")


@lab.test
def a_new_log(directory: str) -> None:
    Enumeration(directory).run()


@lab.test
def a_trimmed_log(directory: str) -> None:
    enumeration = Enumeration(directory)
    enumeration.append(-2)
    good("sc-seal", "t", "--force")
    enumeration.apply("T", [])
    enumeration.run()


@lab.test
def a_sparse_mirror(directory: str) -> None:
    Enumeration(directory, sparse=True).run()


lab.main("/dev/shm" if os.access("/dev/shm", os.W_OK) else None)
