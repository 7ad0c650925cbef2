"""A symbol's book at a position in a recording, and its changes from there."""

from __future__ import annotations

import contextlib
import itertools
from collections.abc import Iterator
from typing import NamedTuple

from .book import DOUBT_MAX_US, Book
from .checkpoints import Checkpoint, Checkpoints
from .command import PARTIAL, REFUSED, Failure, warn
from .recording import Break, Event, Message, Recording
from .side import Level


class Change(NamedTuple):
    time: int
    offset: int
    venue_time: int | None
    levels: list[Level]
    snapshot: bool = False
    gap: str | None = None  # why the book is unknown from now until the next snapshot


def is_update(event: Event) -> bool:
    return isinstance(event, Message) and not event.rest_limit and not event.subscribed


def is_stream_snapshot(event: Event) -> bool:
    return isinstance(event, Message) and is_update(event) and event.snapshot


class History:
    def __init__(self, recording: Recording, symbol: str, start: int, stop: int) -> None:
        """`book` is the book before offset START. The caller will read up to STOP."""
        self.recording, self.symbol = recording, symbol
        self.book = Book()
        self.checkpoints: Checkpoints | None = None
        self.due: Checkpoint | None = None
        offset = max((outage.offset for outage in recording.outages if outage.offset < start and not outage.symbol), default=1)
        with self.optional_checkpoints():
            self.checkpoints = Checkpoints(recording)
            checkpoint = self.checkpoints.up_to(min(start, recording.end - 1))
            if checkpoint and checkpoint.before > offset and self.restore(checkpoint):
                if self.book.outdated and not recording.missing(offset, checkpoint.before)[0]:
                    self.book = Book()  # an outdated checkpoint is used only in place of missing rows
                    warn(
                        f"warning: the checkpoint of '{symbol}' depends on an earlier release, so this query is slower; "
                        f"to rebuild it, move '{self.checkpoints.log}' and its archive away and run book-checkpoint"
                    )
                else:
                    offset = checkpoint.before
        self.events = recording.events(offset, stop, symbol)
        for event in self.events_before(start):
            self.book.apply(event)

    @contextlib.contextmanager
    def optional_checkpoints(self) -> Iterator[None]:
        try:
            yield
        except Failure as failure:
            warn(f"warning: checkpoints are not used: {failure}")
            self.checkpoints = None

    def restore(self, checkpoint: Checkpoint) -> bool:
        saved = self.checkpoints.load(checkpoint, self.symbol) if self.checkpoints else None
        if saved:
            self.book.restore(saved[self.symbol] | {"resets": self.book.resets + 1}, self.recording.venue)
        return saved is not None

    def bridge(self, event: Event) -> None:
        """After rows that have expired or are lost, the next checkpoint serves as a snapshot."""
        if self.due and event.offset >= self.due.before:
            if self.book.doubt():
                with self.optional_checkpoints():
                    self.restore(self.due)
            self.due = None
        if isinstance(event, Break) and event.resumes and self.checkpoints:
            with self.optional_checkpoints():
                self.due = self.checkpoints.after(event.resumes)

    def events_before(self, stop: int) -> Iterator[Event]:
        for event in self.events:
            if event.offset >= stop:
                self.events = itertools.chain([event], self.events)
                return
            self.bridge(event)
            yield event

    def unconfirmed(self) -> str | None:
        """Reads on to the symbol's next update, which alone shows that none was lost before it. This changes `book`."""
        resets = self.book.resets
        for event in self.events:
            self.book.apply(event)
            if self.book.resets != resets:
                return self.book.cause
            if is_update(event):
                return None
        return "the end of the recording"

    def refusal(self, reason: str) -> Failure:
        return Failure(REFUSED, f"no reliable book of '{self.symbol}' in '{self.recording.log}': {reason}")

    def doubtful(self) -> Failure:
        advice = "choose another time" if self.book.offset else "check the venue, the symbol and the time"
        return self.refusal(f"{self.book.doubt()}; {advice}")


class Replay(History):
    def __init__(self, venue: str, log: str, symbol: str, since: str | None, until: str | None, best_only: bool = False) -> None:
        recording = Recording(venue, log)
        self.since, self.until, self.best_only = since, until, best_only
        self.stop = recording.offset_at(until) if until is not None else recording.end
        self.start = recording.offset_at(since) if since is not None else 1
        self.status = 0
        super().__init__(recording, symbol, self.start, self.stop)
        if self.start > self.stop or self.start == recording.end:
            raise self.refusal("the log has no rows in that period; check the times")

    def report(self, text: str) -> None:
        warn(f"the book of '{self.symbol}' in '{self.recording.log}' is unknown {text}")
        self.status = PARTIAL

    def report_unreadable(self) -> None:
        for side in self.book.sides.values():
            if side.unreadable:
                where = f"beyond the {side.name} {side.top()[-1][1]} at offset {self.book.offset}"
                self.report(f"{where}: the snapshot has no valid size for the next level")

    def gap(self, last: Change, reason: str) -> Change:
        self.report(f"after offset {last.offset}: {reason}")
        return Change(last.time, last.offset, last.venue_time, [], gap=reason)

    def current(self, levels: list[Level] | None = None) -> Change:
        """Without LEVELS, a snapshot."""
        book = self.book
        if levels is None and not self.best_only:
            self.report_unreadable()
        return Change(book.time, book.offset, book.venue_time, book.levels() if levels is None else levels, levels is None)

    def first_snapshot(self) -> Change:
        """Reads up to the first known book, and reports what precedes it, except the usual wait at a recording's start."""
        book = self.book
        doubt = book.doubt()
        if not doubt:
            return self.current()
        skipped_time, resets = None, 0  # at the first unusable update
        for event in self.events_before(self.stop):
            book.apply(event)
            if not book.doubt():
                has_skipped = skipped_time is not None and (book.resets != resets or book.time - skipped_time > DOUBT_MAX_US)
                if has_skipped or self.since is not None:
                    self.report(f"before offset {event.offset}: {doubt}")
                return self.current()
            doubt = book.doubt()
            if skipped_time is None and is_update(event):
                skipped_time, resets = book.time, book.resets
        raise self.doubtful()

    def changes(self) -> Iterator[Change]:
        """A snapshot and its updates, and the same after each gap. `book` is current at each one, except at a gap."""
        book = self.book
        yield (last := self.first_snapshot())
        for event in self.events_before(self.stop):
            resets = book.resets
            levels = book.apply(event)
            fault = book.cause if book.resets != resets else book.doubt()
            if fault and not last.gap:
                yield (last := self.gap(last, fault))
            if book.doubt():
                continue
            if last.gap or is_stream_snapshot(event):
                yield (last := self.current())
            elif levels or is_update(event):
                yield (last := self.current(levels))
        is_after_last_message = self.until is not None or last.offset < self.start
        if is_after_last_message and not last.gap and (reason := self.unconfirmed()):
            yield self.gap(last, reason)
