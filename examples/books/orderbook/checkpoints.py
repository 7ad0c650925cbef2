"""The derived log LOG-books, which holds the books of all symbols before certain offsets of LOG.

A checkpoint before offset N has one row for each symbol, and its last row has the offset N too. A checkpoint is thus
found by offset, is complete once that row exists, and cannot be stored twice. Each row also names the previous one.
"""

from __future__ import annotations

import hashlib
from typing import Any, NamedTuple

from .book import Book
from .command import BUSY, CONFIGURATION, NOT_FOUND, REFUSED, Failure, compact, run
from .recording import Recording, first_row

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
            self.last = first_row(self.log, "--last", 1)
        except Failure as failure:
            if failure.status != NOT_FOUND:
                raise
            self.last = None

    def fingerprint(self, offset: int) -> str:
        """Identifies the recording by its row at OFFSET, with the append time."""
        row = first_row(self.recording.log, "--from", offset)
        return hashlib.sha256(compact([self.recording.venue, row]).encode()).hexdigest()[:32]

    def mismatch(self) -> Failure:
        return Failure(
            CONFIGURATION,
            f"'{self.log}' holds no checkpoints of '{self.recording.log}' for the venue {self.recording.venue}; "
            "check the venue, or move that log away and run book-checkpoint",
        )

    def find(self, offset: int) -> Checkpoint | None:
        """The last complete checkpoint up to OFFSET."""
        row = first_row(self.log, "--from", offset) if self.last and offset < self.last.offset else self.last
        if not row:
            return None
        if not isinstance(row.value, dict) or row.value.get("books_version") != VERSION:
            raise self.mismatch()
        is_usable = row.offset == Checkpoint(*row.value["checkpoint"]).before and row.offset <= offset
        found = row.value["checkpoint" if is_usable else "previous"]
        return Checkpoint(*found) if found else None

    def load(self, checkpoint: Checkpoint, symbol: str | None = None) -> dict[str, Book]:
        before = checkpoint.before
        if before < self.recording.end and self.recording.missing(before, before + 1)[0]:
            return {}  # a break follows
        if before >= self.recording.end or self.fingerprint(before) != checkpoint.fingerprint:
            raise self.mismatch()
        wanted = f".checkpoint[0] == {before}" + ("" if symbol is None else f" and .symbol == {compact(symbol)}")
        rows = run("sc-catchup", self.log, "--from", before - checkpoint.rows + 1, "--to", before, "--where", wanted)
        return {row[-1]["symbol"]: Book.load(row[-1]["book"]) for row in rows}

    def store(self, before: int, books: dict[str, Book], previous: Checkpoint | None) -> Checkpoint:
        """Appends the rows that an interrupted run has not."""
        checkpoint = Checkpoint(before, len(books), self.fingerprint(before))
        header: dict[str, Any] = {"books_version": VERSION, "checkpoint": checkpoint, "previous": previous}
        lines = "".join(
            compact([offset, header | {"symbol": symbol, "book": books[symbol].save()}]) + "\n"
            for offset, symbol in enumerate(sorted(books), before - len(books) + 1)
            if not self.last or offset > self.last.offset
        )
        try:
            list(run("sc-log", "append", self.log, "--create", "--max-message", "64M", "--mirror", "--sparse", text=lines))
        except Failure as failure:
            if failure.status != REFUSED:
                raise
            raise Failure(BUSY, f"{failure.fields['reason']} in '{self.log}'; if another run is at work, let it finish") from None
        return checkpoint
