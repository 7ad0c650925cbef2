"""The derived log LOG-books, which holds the books of all symbols before certain offsets of LOG.

A checkpoint before offset N has one row for each symbol, and its last row has the offset N too. A checkpoint is thus
found by offset, is complete once that row exists, and cannot be stored twice. Each row also names the previous one.
"""

from __future__ import annotations

import functools
import hashlib
from typing import Any, NamedTuple

from .book import Book
from .command import BUSY, CONFIGURATION, NOT_FOUND, REFUSED, Failure, compact, run
from .recording import Recording, Row, first_row

VERSION = 1


class Checkpoint(NamedTuple):
    before: int
    rows: int
    fingerprint: str


class Checkpoints:
    def __init__(self, recording: Recording) -> None:
        self.recording = recording
        self.log = f"{recording.log}-books"
        try:
            self.exists, self.last = True, first_row(self.log, "--last", 1)
        except Failure as failure:
            if failure.status != NOT_FOUND:
                raise
            self.exists, self.last = False, None

    def fingerprint(self, offset: int) -> str:
        """Identifies the recording by its row at OFFSET, with the append time."""
        row = first_row(self.recording.log, "--from", offset)
        return hashlib.sha256(compact([self.recording.dialect, row]).encode()).hexdigest()[:32]

    def mismatch(self) -> Failure:
        return Failure(
            CONFIGURATION,
            f"'{self.log}' holds no checkpoints of '{self.recording.log}' for this SQL of {self.recording.venue}; "
            "check the venue, or move that log and its archive away and run book-checkpoint",
        )

    def row_from(self, offset: int) -> Row | None:
        """The first row from OFFSET that has not expired, or else the last row."""
        try:
            row = first_row(self.log, "--from", offset) if self.last and offset < self.last.offset else self.last
        except Failure as failure:
            if failure.fields.get("why") != "evicted":
                raise
            row = first_row(self.log)
        if row and (not isinstance(row.value, dict) or row.value.get("books_version") != VERSION):
            raise self.mismatch()
        return row

    def up_to(self, offset: int) -> Checkpoint | None:
        """The last complete checkpoint up to OFFSET."""
        row = self.row_from(offset)
        if not row:
            return None
        is_usable = row.offset == Checkpoint(*row.value["checkpoint"]).before and row.offset <= offset
        found = row.value["checkpoint" if is_usable else "previous"]
        return Checkpoint(*found) if found else None

    def after(self, offset: int) -> Checkpoint | None:
        row = self.row_from(offset)
        return Checkpoint(*row.value["checkpoint"]) if row and row.offset >= offset else None

    def load(self, checkpoint: Checkpoint, symbol: str | None = None) -> dict[str, Any] | None:
        """The saved books by symbol, or None if the checkpoint or its row of the recording is gone."""
        before = checkpoint.before
        if before < self.recording.end and self.recording.missing(before, before + 1)[0]:
            return None
        if before >= self.recording.end or self.fingerprint(before) != checkpoint.fingerprint:
            raise self.mismatch()
        wanted = f".checkpoint[0] == {before}" + ("" if symbol is None else f" and .symbol == {compact(symbol)}")
        rows = run("sc-catchup", self.log, "--from", before - checkpoint.rows + 1, "--to", before, "--where", wanted)
        try:
            return {row[-1]["symbol"]: row[-1]["book"] for row in rows}
        except Failure as failure:
            if failure.fields.get("why") != "evicted":
                raise
            return None

    @functools.cached_property
    def free_offset(self) -> int:
        """After retention or a restore, it does not follow the last row."""
        return int(list(run("sc-log", "info", self.log))[0]["next"]) if self.exists else 1

    def store(self, before: int, books: dict[str, Book], previous: Checkpoint | None) -> Checkpoint | None:
        """Appends the rows that an interrupted run has not, and returns the last complete checkpoint."""
        if before < self.free_offset:
            return previous
        checkpoint = Checkpoint(before, len(books), self.fingerprint(before))
        first = start = before - len(books) + 1
        if self.last and self.last.value["checkpoint"] == list(checkpoint):
            start = self.last.offset + 1
        if start < self.free_offset:
            return previous
        header: dict[str, Any] = {"books_version": VERSION, "checkpoint": checkpoint, "previous": previous}
        lines = "".join(
            compact([offset, header | {"symbol": symbol, "book": books[symbol].save()}]) + "\n"
            for offset, symbol in enumerate(sorted(books), first)
            if offset >= start
        )
        try:
            list(run("sc-log", "append", self.log, "--create", "--max-message", "64M", "--mirror", "--sparse", text=lines))
        except Failure as failure:
            if failure.status != REFUSED:
                raise
            raise Failure(BUSY, f"{failure.fields['reason']} in '{self.log}'; if another run is at work, let it finish") from None
        return checkpoint
