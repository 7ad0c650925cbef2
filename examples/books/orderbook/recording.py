"""A log or archive of one venue, as book messages and the breaks between them."""

from __future__ import annotations

import heapq
import os
from collections.abc import Iterator
from typing import Any, NamedTuple, Union

from .command import DIRECTORY, REFUSED, USAGE, Failure, run

QUERY_ROWS_MIN, QUERY_ROWS_MAX = 2_000, 200_000


class Row(NamedTuple):
    offset: int
    time: int
    value: Any


class Message(NamedTuple):
    """A row of the view `messages`, which may omit the columns that have a default. Times are in microseconds."""

    offset: int
    time: int
    symbol: str
    snapshot: bool
    levels: list[list[str]]  # "bid" or "ask", price, size
    venue_time: int | None = None
    sequence: int | None = None
    previous: int | None = None  # the sequence number of the symbol's previous message
    depth: int | None = None  # levels beyond it are dropped
    subscribed: bool | None = None  # the message only gives the depth
    rest_limit: int | None = None  # a snapshot from outside the stream, cut at this many levels on each side
    okx_checksum: int | None = None
    kraken_checksum: int | None = None


class Break(NamedTuple):
    """Messages of any symbol may be missing before this offset."""

    offset: int
    reason: str


Event = Union[Message, Break]


def first_row(log: str, *selection: object) -> Row | None:
    rows = list(run("sc-catchup", log, "--times", "--count", 1, *selection))
    return Row(*rows[0]) if rows else None


def read_views(venue: str) -> str:
    """A venue's SQL file without its last statement, which prints the levels."""
    try:
        with open(venue if venue.endswith(".sql") else f"{DIRECTORY}/{venue}.sql", encoding="utf-8-sig") as file:
            return file.read().rstrip("; \t\n").rpartition(";")[0]
    except (OSError, UnicodeError):
        known = sorted(name.removesuffix(".sql") for name in os.listdir(DIRECTORY) if name.endswith(".sql"))
        raise Failure(USAGE, f"cannot read venue '{venue}'; use {', '.join(known)}, or a UTF-8 file NAME.sql") from None


class Recording:
    def __init__(self, venue: str, log: str) -> None:
        self.views = read_views(venue)
        self.venue = os.path.basename(venue).removesuffix(".sql")
        self.log = log.rstrip("/")
        last = first_row(log, "--last", 1)
        self.end = last.offset + 1 if last else 1
        # An outage is stored before the row after it, so this has all of them up to the end.
        # The messages themselves locate a gap in a sequence, and each connection within merged outages.
        query = "FROM log_outages WHERE key IS NULL AND kind NOT IN ('open', 'merged') ORDER BY next_offset"
        self.outages = [
            Break(outage["next_offset"], "an outage ({kind}) from {began} to {ended}".format(**outage))
            for outage in self.query(query, "--last", 1)
        ]

    def query(self, sql: str, *selection: object) -> Iterator[Any]:
        return run("sc-sql", f"log={self.log}", "--no-infer", "--format", "json", *selection, text=sql)

    def offset_at(self, time: str) -> int:
        """The first row at or after TIME, or else the end."""
        row = first_row(self.log, "--since", time)
        return min(row.offset, self.end) if row else self.end

    def missing(self, start: int, stop: int) -> tuple[range, str]:
        """The first offsets from START that have no readable row, and why."""
        try:
            first_row(self.log, "--from", start, "--to", stop - 1, "--contiguous", "--where", "false")
        except Failure as failure:
            error = failure.fields
            if error.get("why") == "evicted":
                return range(start, error["earliest"]), f"the removal of the rows before offset {error['earliest']}"
            if error.get("why") != "gap":
                raise
            detail = "" if failure.status == REFUSED else f" ({failure})"
            return range(max(start, error["first"]), error["last"] + 1), "missing rows {first} to {last}".format(**error) + detail
        return range(stop, stop), ""

    def stored(self, start: int, needed: int, symbol: str | None) -> Iterator[Event]:
        condition = "symbol IS NOT NULL" if symbol is None else "symbol = '" + symbol.replace("'", "''") + "'"
        sql = f'{self.views};\nFROM messages WHERE {condition} ORDER BY "offset", symbol'
        while start < self.end:
            # Up to NEEDED and a little further, then in steps that double.
            stop = min(start + abs(needed - start) + QUERY_ROWS_MIN, start + QUERY_ROWS_MAX, self.end)
            missing, reason = self.missing(start, stop)
            if start < missing.start:
                yield from (Message(**row) for row in self.query(sql, "--from", start, "--to", missing.start - 1))
            if missing:
                yield Break(missing.start, reason)
            start = missing.stop

    def events(self, start: int, needed: int, symbol: str | None = None) -> Iterator[Event]:
        """Everything from offset START on. The caller expects to stop near offset NEEDED."""
        outages: list[Event] = [outage for outage in self.outages if start <= outage.offset < self.end]
        return iter(heapq.merge(outages, self.stored(start, needed, symbol), key=lambda event: event.offset))
