"""A symbol's book at a position in a recording, and its changes from there."""

from __future__ import annotations

import itertools
from collections.abc import Iterator
from typing import NamedTuple

from .book import Book
from .checkpoints import Checkpoints
from .command import PARTIAL, REFUSED, Failure, warn
from .recording import Event, Message, Recording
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


class History:
    def __init__(self, recording: Recording, symbol: str, start: int, stop: int) -> None:
        """`book` is the book before offset START. The caller will read up to STOP."""
        self.recording, self.symbol = recording, symbol
        offset, self.book = self.starting_point(start)
        self.events = recording.events(offset, stop, symbol)
        for event in self.events_before(start):
            self.book.apply(event)

    def starting_point(self, start: int) -> tuple[int, Book]:
        connected = max((outage.offset for outage in self.recording.outages if outage.offset < start), default=1)
        try:
            checkpoints = Checkpoints(self.recording)
            checkpoint = checkpoints.find(min(start, self.recording.end - 1))
            if checkpoint and checkpoint.before > connected:
                return checkpoint.before, checkpoints.load(checkpoint, self.symbol).get(self.symbol, Book())
        except Failure as failure:
            warn(f"warning: checkpoints are not used: {failure}")
        return connected, Book()

    def events_before(self, stop: int) -> Iterator[Event]:
        for event in self.events:
            if event.offset >= stop:
                self.events = itertools.chain([event], self.events)
                return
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
    def __init__(self, venue: str, log: str, symbol: str, since: str | None, until: str | None) -> None:
        recording = Recording(venue, log)
        self.since, self.until = since, until
        self.stop = recording.offset_at(until) if until is not None else recording.end
        self.start = recording.offset_at(since) if since is not None else 1
        self.status = 0
        super().__init__(recording, symbol, self.start, self.stop)
        if self.start > self.stop or self.start == recording.end:
            raise self.refusal("the log has no rows in that period; check the times")

    def report(self, text: str) -> None:
        warn(f"the book of '{self.symbol}' in '{self.recording.log}' is unknown {text}")
        self.status = PARTIAL

    def gap(self, last: Change, reason: str) -> Change:
        self.report(f"after offset {last.offset}: {reason}")
        return Change(last.time, last.offset, last.venue_time, [], gap=reason)

    def current(self, levels: list[Level] | None = None) -> Change:
        """Without LEVELS, a snapshot."""
        book = self.book
        return Change(book.time, book.offset, book.venue_time, book.levels() if levels is None else levels, levels is None)

    def changes(self) -> Iterator[Change]:
        """A snapshot and its updates, and the same after each gap. `book` is current at each one, except at a gap."""
        book = self.book
        doubt_at_start = book.doubt()
        last = None if doubt_at_start else self.current()
        if last:
            yield last
        for event in self.events_before(self.stop):
            resets = book.resets
            levels = book.apply(event)
            fault = book.cause if book.resets != resets else book.doubt()
            if last and not last.gap and fault:
                yield (last := self.gap(last, fault))
            if book.doubt():
                continue
            if not last and self.since is not None:
                self.report(f"before offset {event.offset}: {doubt_at_start}")
            if not last or last.gap:
                yield (last := self.current())
            elif levels or is_update(event):
                yield (last := self.current(levels))
        if not last:
            raise self.doubtful()
        if self.until is not None and not last.gap and (reason := self.unconfirmed()):
            yield self.gap(last, reason)
