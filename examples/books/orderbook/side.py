"""The bids or the asks of a book. Prices and sizes stay text, and are compared as exact decimals."""

from __future__ import annotations

import bisect
import functools
from collections.abc import Iterable
from decimal import Decimal
from math import inf
from typing import Any

Entry = list[str]  # price, size, and anything else, as a message has them
Level = list[str]  # side, price, size; a size of zero removes the price
ALL, NONE = Decimal("Infinity"), Decimal("-Infinity")


def rank_of(side: str, price: str) -> Decimal:
    """The best price has the lowest rank."""
    value = Decimal(price)
    if not value.is_finite():
        raise ValueError(price)
    return value.copy_negate() if side == "bid" else value


CACHED_RANK_OF = {side: functools.lru_cache(1 << 16)(functools.partial(rank_of, side)) for side in ("bid", "ask")}


def is_size(text: str) -> bool:
    try:
        return 0 <= float(text) < inf
    except ValueError:
        return False


class Side:
    """All levels up to the rank `bound` are known. Beyond it, only those that messages have named are."""

    def __init__(self, name: str, bound: Decimal) -> None:
        self.name, self.bound = name, bound
        self.rank_of = CACHED_RANK_OF[name]
        self.ranks: list[Decimal] = []
        self.known: dict[Decimal, Level] = {}
        self.beyond: dict[Decimal, Level] = {}  # with removals
        self.named: set[Decimal] | None = None  # by updates since the last REST snapshot, if there was one
        self.unreadable: set[Decimal] = set()  # the snapshot had no valid size for these

    def top(self, count: int | None = None) -> list[Level]:
        return [self.known[rank] for rank in self.ranks[:count]]

    def put(self, entries: Iterable[Entry], named: set[Decimal] | None = None) -> list[Level]:
        """Adds the entries' ranks to NAMED. Like the methods below, it returns the changes to the known levels.

        The scripts spend most of their time in this loop, so it avoids calls of Python functions.
        """
        changes = []
        name, bound, known, cached_rank_of = self.name, self.bound, self.known, self.rank_of
        for entry in entries:
            price, size = str(entry[0]), str(entry[1])
            level, rank, amount = [name, price, size], cached_rank_of(price), float(size)
            if not 0.0 <= amount < inf:
                raise ValueError(size)
            if named is not None:
                named.add(rank)
            if rank > bound:
                self.beyond[rank] = level
            elif amount:
                if rank not in known:
                    bisect.insort(self.ranks, rank)
                known[rank] = level
                changes.append(level)
            elif known.pop(rank, None):
                del self.ranks[bisect.bisect_left(self.ranks, rank)]
                changes.append(level)
        return changes

    def load(self, snapshot: list[Entry]) -> list[Level]:
        """Starts with a snapshot of the whole side. It is known up to the first level whose size is unreadable."""
        self.unreadable = {self.rank_of(str(entry[0])) for entry in snapshot if not is_size(str(entry[1]))}
        self.bound = self.readable_bound()
        return self.put(entry for entry in snapshot if is_size(str(entry[1])))

    def readable_bound(self) -> Decimal:
        return min(self.unreadable).next_minus() if self.unreadable else ALL

    def update(self, entries: list[Entry]) -> list[Level]:
        changes = self.put(entries, self.named)
        if self.unreadable and (replaced := self.beyond.keys() & self.unreadable):
            self.unreadable -= replaced
            changes += self.extend({}, self.readable_bound())
        return changes

    def truncate(self, depth: int) -> list[Level]:
        removals = [[*self.known.pop(rank)[:2], "0"] for rank in self.ranks[depth:]]
        del self.ranks[depth:]
        return removals

    def merge(self, entries: list[Entry], limit: int, is_newer: bool) -> list[Level]:
        """Uses a REST snapshot of the best LIMIT levels. IS_NEWER means that `named` covers every update after it."""
        snapshot = {self.rank_of(str(entry[0])): entry for entry in entries}
        reach = max(snapshot) if len(entries) >= limit else ALL
        changes = []
        if is_newer:
            if self.named is not None:
                changes = self.correct(snapshot, reach, self.named)
            self.named = set()
        return changes + self.extend(snapshot, reach)

    def correct(self, snapshot: dict[Decimal, Entry], reach: Decimal, named: set[Decimal]) -> list[Level]:
        """Snapshots are not always exact, so each one replaces the levels up to REACH that no recent update has named."""
        self.beyond = {rank: level for rank, level in self.beyond.items() if rank > reach or rank in named}
        covered = self.ranks[: bisect.bisect_right(self.ranks, reach)]
        corrections = [[self.known[rank][1], "0"] for rank in covered if rank not in snapshot and rank not in named]
        for rank, entry in snapshot.items():
            if rank > self.bound or rank in named:
                continue
            if rank not in self.known or Decimal(self.known[rank][2]) != Decimal(str(entry[1])):
                corrections.append(entry)
        return self.put(corrections)

    def extend(self, snapshot: dict[Decimal, Entry], reach: Decimal) -> list[Level]:
        """Moves the bound to REACH, with a snapshot of any moment since the updates began.

        Updates give absolute sizes, so a level that they have named is current, and any other is still as in the snapshot.
        """
        if reach <= self.bound:
            return []
        added = {rank: entry for rank, entry in snapshot.items() if rank > self.bound}
        added |= {rank: self.beyond.pop(rank)[1:] for rank in list(self.beyond) if rank <= reach}
        self.bound = reach
        return self.put(added[rank] for rank in sorted(added))

    def save(self) -> dict[str, Any]:
        return {
            "bound": str(self.bound),
            "levels": [level[1:] for level in (*self.top(), *self.beyond.values())],
            "named": None if self.named is None else sorted(map(str, self.named)),
            "unreadable": sorted(map(str, self.unreadable)),
        }

    @classmethod
    def restore(cls, name: str, state: dict[str, Any]) -> Side:
        """Older checkpoints have only the bound and the levels."""
        side = cls(name, Decimal(state["bound"]))
        side.put(state["levels"])
        if state.get("named") is not None:
            side.named = set(map(Decimal, state["named"]))
        side.unreadable = set(map(Decimal, state.get("unreadable", ())))
        return side
