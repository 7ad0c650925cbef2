"""Finds rows in the files of logs and archives (sc-format(5)), without the programs under test.

A file is damaged only if the model has damaged it. The tables below recognize it by its content, wherever it is copied.
"""

import json
import os
import re
import struct
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path

LINE = re.compile(rb'\[\d+,\{"id":"r\d+"[^\n\0]*\}\](?=\n)')
TIERS = {"local": ("--keep-local", "--keep-rows"), "archive": ("--keep-archive",)}
AGES = {"1h": 3600, "1d": 86400, "7d": 7 * 86400}
SIZES = {"1K": 1024, "2K": 2048}
BLOCK_MAGIC, BLOCK_HEADER = b"\xffSCJBLK\x01", 88

ORIGINALS: dict[object, str] = {}  # for the identity of a damaged file, the path of an intact copy
DAMAGED_BLOCKS: set[bytes] = set()  # a journal grows, so its identity does not last
DELETED: dict[tuple[str, int, int], set] = {}  # the rows of deleted archive objects, by stream, first and last offset


def forget_damage() -> None:
    for table in (ORIGINALS, DAMAGED_BLOCKS, DELETED):
        table.clear()


def count_damage() -> tuple[int, ...]:
    return len(ORIGINALS), len(DAMAGED_BLOCKS), len(DELETED)


def directory(url: str) -> str:
    """Where the objects of a path or URL are, relative to the working directory."""
    return os.path.relpath(url.replace("s3://", "s3/").removeprefix("file://"))


def url(path: str) -> str:
    return path.replace("s3/", "s3://", 1) if on_s3(path) else path


def on_s3(path: str) -> bool:
    return path.startswith("s3/")


def identity(path: str) -> object:
    """A file's content; if it is empty, its name and time; if it is missing, its path."""
    try:
        with open(path, "rb") as file:
            return file.read() or (os.path.basename(path), os.stat(path).st_mtime_ns)
    except FileNotFoundError:
        return path


def read(path: str) -> tuple[bytes, bool]:
    """What a file held before any damage, and whether it still does."""
    found = identity(path)
    if isinstance(found, tuple) and found not in ORIGINALS and path.endswith((".zst", ".blocks")):
        namesakes = [known for known in ORIGINALS if isinstance(known, tuple) and known[0] == found[0]]
        found = namesakes[-1] if namesakes else found  # --move-archive copies an emptied object without its time
    if found in ORIGINALS:
        return Path(ORIGINALS[found]).read_bytes(), False
    return found if isinstance(found, bytes) else b"", True


def load(path: str) -> dict:
    return json.loads(read(path)[0] or "{}")


def numbered(path: str, suffix: str) -> list[str]:
    """The files in the directory PATH that are named after an offset, in order."""
    names = os.listdir(path) if os.path.isdir(path) else []
    return [f"{path}/{name}" for name in sorted(names) if name[0].isdigit() and name.endswith(suffix)]


def below(path: str) -> list[str]:
    return sorted(f"{parent}/{name}" for parent, _, names in os.walk(path) for name in names)


def fingerprint(path: str) -> frozenset:
    """Changes when a file below PATH is created, written or deleted."""
    return frozenset((name, stat.st_size, stat.st_mtime_ns) for name in below(path) for stat in [os.stat(name)])


@cache
def decompress(segment: bytes) -> bytes:
    return segment and subprocess.run(["zstd", "-dc"], input=segment, capture_output=True, check=True).stdout


def blocks(journal: bytes) -> Iterator[bytes]:
    """The blocks before the first damaged or incomplete one, which breaks the chain of hashes."""
    start = 0
    while journal.startswith(BLOCK_MAGIC, start) and start + BLOCK_HEADER <= len(journal):
        end = start + BLOCK_HEADER + sum(struct.unpack_from("<II", journal, start + 76))
        if end > len(journal) or journal[start:end] in DAMAGED_BLOCKS:
            return
        yield journal[start:end]
        start = end


@dataclass(frozen=True)
class Limits:
    """The retention in a log.json. The stamp only tells equal limits apart: World.newest knows their true order."""

    stream: str | None
    stamp: int
    tiers: tuple[tuple[str, tuple[tuple[str, str], ...]], ...]

    @staticmethod
    def of(settings: dict) -> "Limits":
        words = {("age_us", seconds * 10**6): word for word, seconds in AGES.items()}
        words |= {("bytes", size): word for word, size in SIZES.items()}

        def option(tier: str, kind: str, value: int) -> tuple[str, str]:
            return "--keep-rows" if kind == "rows" else f"--keep-{tier}", words.get((kind, value), str(value))

        tiers = sorted(settings.get("retention", {}).items())
        tiers = tuple((tier, tuple(option(tier, *limit) for limit in values.items())) for tier, values in tiers)
        return Limits(settings.get("stream_id"), settings.get("retention_us", 0), tiers)

    @property
    def options(self) -> dict[str, dict[str, str]]:
        return {tier: dict(options) for tier, options in self.tiers}

    def over(self, given: dict) -> dict:
        """The options that apply to a command with the options GIVEN."""
        replaced = [name for tier in self.options for name in TIERS[tier]]
        kept = {name: value for name, value in given.items() if name not in replaced}
        return kept | {name: value for _, options in self.tiers for name, value in options}


class Files:
    """What a log and an archive have in common. KNOWN maps lines to the model's rows."""

    def __init__(self, path: str, known: dict, floor: int, skipped: tuple[range, ...] = ()) -> None:
        def rows_in(data: bytes, ignored: tuple[range, ...] = ()) -> set:
            rows = filter(None, (known.get(line.decode()) for line in LINE.findall(data)))
            return {row for row in rows if row.offset >= floor and not any(row.offset in offsets for offsets in ignored)}

        self.path, self.floor = path, floor
        # The rows of each file. A segment of the model has one frame, so any damage affects all its rows.
        self.segments, self.pieces, self.damaged = {}, {}, {}
        self.starts_at = floor  # or lower, if a segment still has rows that were trimmed
        for name in numbered(f"{path}/sealed", ".zst"):
            data, intact = read(name)
            if rows := rows_in(decompress(data)):
                (self.segments if intact else self.damaged)[name] = rows
                self.starts_at = min(self.starts_at, int(os.path.basename(name)[:20]))
        for name in numbered(f"{path}/journal", ".blocks"):
            data, intact = read(name)
            if rows := rows_in(data, skipped):
                (self.pieces if intact else self.damaged)[name] = rows
        self.journals = numbered(f"{path}/journal", ".journal")
        journaled = (rows_in(block) for name in self.journals for block in blocks(Path(name).read_bytes()))
        self.sealed = set().union(*self.segments.values())
        self.journaled = set().union(*self.pieces.values(), *journaled)
        self.rows = self.sealed | self.journaled  # the intact ones
        self.broken = set().union(*self.damaged.values()) - self.rows
        self.tip = last(self.rows | self.broken)

    def is_truncated(self, name: str) -> bool:
        return os.path.getsize(name) != len(read(name)[0])


def last(rows: set):
    return max(rows, key=lambda row: (row.offset, row.line), default=None)


def message_ids(paths: list[str]) -> set[str]:
    return {name for path in paths for name in re.findall(r"\br\d{5}\b", read(path)[0].decode())}


def born_us(path: str) -> int:
    seconds = subprocess.check_output(["stat", "--dereference", "--format=%.6W", path], env={"LC_ALL": "C"})
    return int(seconds.replace(b".", b""))


def is_plain_copy(path: str, record: dict) -> bool:
    """Whether the claim in RECORD is that of another directory, whose place has a log. The model has one host name."""
    home = str(record.get("home", "")).partition(":")[2]
    if not os.path.exists(f"{home}/archive.json"):
        return "copied" in record
    if os.path.samefile(home, path):
        return False
    return born_us(path) != record.get("home_born_us")


class LogFiles(Files):
    """A log's directory now."""

    def __init__(self, path: str, known: dict) -> None:
        settings, record = load(f"{path}/log.json"), load(f"{path}/archive.json")
        super().__init__(path, known, settings.get("floor", {}).get("offset", 1))
        self.stream, self.limits, self.retired = settings.get("stream_id"), Limits.of(settings), "retired" in settings
        self.aside = message_ids([f"{path}/refused.jsonl", f"{path}/refused.recovering.jsonl"])
        self.skipped_to = settings.get("next", 0)
        self.reached = max([self.skipped_to, *(int(Path(name).stem) for name in self.journals)])
        self.archive = directory(record["archive"]) if record else None
        self.owner, self.epoch = record.get("owner"), record.get("epoch", 0)
        self.is_plain_copy = is_plain_copy(path, record)
        self.expiring = record.get("expiring", 0)  # the archive's new floor, if its disk had no space for that
        end = max([self.reached, *(row.offset + 1 for row in self.rows)])
        self.is_backup = 0 < end <= record.get("backup_next", 0)  # from sc-log backup, and neither restored nor appended to
        self.is_trial = not self.epoch and max((row.offset for row in self.rows), default=0) < record.get("backup_next", 0)
        self.has_inherited_limit = 0 < end <= settings.get("backup_next", 0)  # the same, with or without an archive
        shared = load(f"{path}/archive-shared.json")
        self.shared_archive = directory(shared["archive"]) if shared else None
        self.shared_owner, self.shared_epoch, self.shared_end = shared.get("owner"), shared.get("epoch", 0), shared.get("end", 0)
        self.follows_store = False  # its archive is one that it has only heard of
        self.known_epoch = max(self.epoch, record.get("seen_epoch", 0), shared.get("epoch", 0))


def pages(archive: str) -> list[str]:
    """The files that the head of a paged archive names."""
    return [f"{archive}/pages/{page[1]:020}-{page[9]}.json" for page in load(f"{archive}/list.json").get("pages", [])]


def deleted_rows(stream: str | None, first: int, last: int) -> set:
    """Those of an entry of an archive's list. After a partial repair, it lists only the rest of the deleted object."""
    if (stream, first, last) in DELETED:
        return DELETED[stream, first, last]
    around = [rows for (of, start, end), rows in DELETED.items() if of == stream and start <= first and last <= end]
    return {row for rows in around for row in rows if first <= row.offset <= last}


class ArchiveFiles(Files):
    """An archive's directory now. It has no stream if there is no archive."""

    def __init__(self, path: str, known: dict) -> None:
        epoch = load(f"{path}/epoch.json")
        self.gaps = tuple(range(*burned[1:3]) for burned in epoch.get("burned", []))  # of restores and takeovers
        super().__init__(path, known, epoch.get("floor", 1), self.gaps)
        self.stream, self.owner, self.epoch = epoch.get("stream_id"), epoch.get("owner"), epoch.get("epoch", 0)
        settings = load(f"{path}/log.json")
        self.replicated, self.limits = "replica" in settings, Limits.of(settings)
        self.reached = max([settings.get("next", 0), *(burned[2] for burned in epoch.get("burned", []))])
        self.fingerprint = fingerprint(path)
        pieces = load(f"{path}/refused.json").get("pieces", [])
        self.aside = message_ids([f"{path}/refused/{piece[5]:016x}.jsonl" for piece in pieces])
        spoiled = {row for row in known.values() if row.was_damaged and not self.covers(row)}
        lists = [f"{path}/list.json", *pages(path)] if DELETED or spoiled else []
        listed = [entry for name in lists for entry in load(name).get("segments", [])]
        stored = [name for name in [*self.segments, *self.damaged] if name.endswith(".zst")]
        present = {tuple(map(int, re.findall(r"\d{20}", name))) for name in stored}  # perhaps of another timeline
        listed = [entry for entry in listed if tuple(entry[:2]) not in present]
        # A takeover disowns the missing segments at the end that it cannot compare, and its log archives its own rows there.
        disowned = [burned[3] for burned in epoch.get("burned", []) if burned[0] > load(f"{path}/list.json").get("epoch", 0)]
        listed = [entry for entry in listed if all(entry[1] < start for start in disowned)]
        deleted = set().union(*(deleted_rows(self.stream, *entry[:2]) for entry in listed))
        self.gone = [(entry[0], entry[1]) for entry in listed]
        self.absent = {row for row in deleted - self.rows if row.offset >= self.floor}  # deleted, and still listed
        self.unreadable = self.broken | self.absent
        # The owner lists the rows that it could not upload, with a size of 0.
        self.unsent = {row for row in spoiled for first, end, size, *_ in listed if not size and first <= row.offset <= end}
        self.tip = last(self.rows | self.unreadable)
        # A routine run does not look at the objects of a page, unless the head records a loss in it.
        bounds = [page[:2] for page in load(f"{path}/list.json").get("pages", []) if not page[5]] if self.unreadable else []
        self.unwatched = {row for row in self.unreadable if any(first <= row.offset <= end for first, end in bounds)}

    def loss_state(self, row) -> str | None:
        """By its latest record of a loss at that offset."""
        entries = map(json.loads, read(f"{self.path}/outages.jsonl")[0].splitlines())
        losses = [entry["key"] for entry in entries if entry["kind"] == "loss"]
        return next((loss["state"] for loss in reversed(losses) if loss["first"] <= row.offset <= loss["last"]), None)

    def has_accepted(self, row) -> bool:
        return self.loss_state(row) == "accepted"

    def covers(self, row) -> bool:
        """The archive has the row intact, or --keep-archive has expired it."""
        return row in self.rows or row.offset < self.floor


def store_archive(path: str) -> str | None:
    """The archive that a store records."""
    records = [load(str(file)) for file in Path(path).glob("data/*/archive.json")]
    return directory(records[0]["archive"]) if records else None
