"""The bids or the asks of a book. Prices and sizes stay text, and are compared as exact decimals."""

from __future__ import annotations

import bisect
import functools
from decimal import Decimal

Level = list[str]  # side, price, size; a size of zero removes the price
ALL, NONE = Decimal("Infinity"), Decimal("-Infinity")


@functools.lru_cache(maxsize=1 << 16)
def rank_of(side: str, price: str) -> Decimal:
    """The best price has the lowest rank."""
    value = Decimal(price)
    if not value.is_finite():
        raise ValueError(price)
    return value.copy_negate() if side == "bid" else value


def is_removal(level: Level) -> bool:
    size = float(level[2])
    if not 0 <= size < float("inf"):
        raise ValueError(level[2])
    return size == 0


class Side:
    """All levels up to the rank `bound` are known. Beyond it, only those that updates have named are."""

    def __init__(self, bound: Decimal) -> None:
        self.bound = bound
        self.ranks: list[Decimal] = []
        self.known: dict[Decimal, Level] = {}
        self.beyond: dict[Decimal, Level] = {}  # with removals

    def top(self, count: int | None = None) -> list[Level]:
        return [self.known[rank] for rank in self.ranks[:count]]

    def put(self, level: Level) -> bool:
        """Returns whether the known levels are affected."""
        rank, removes = rank_of(level[0], level[1]), is_removal(level)
        if rank > self.bound:
            self.beyond[rank] = level
            return False
        if removes:
            if self.known.pop(rank, None) is None:
                return False
            del self.ranks[bisect.bisect_left(self.ranks, rank)]
            return True
        if rank not in self.known:
            bisect.insort(self.ranks, rank)
        self.known[rank] = level
        return True

    def truncate(self, depth: int) -> list[Level]:
        removals = [[*self.known.pop(rank)[:2], "0"] for rank in self.ranks[depth:]]
        del self.ranks[depth:]
        return removals

    def extend(self, snapshot: list[Level], limit: int) -> list[Level]:
        """Moves the bound with the best LIMIT levels of any moment since the updates began, and returns the new levels.

        Updates give absolute sizes, so a level that they have named is current, and any other is still as in the snapshot.
        """
        ranked = {rank_of(level[0], level[1]): level for level in snapshot}
        unknown = {rank: level for rank, level in ranked.items() if rank > self.bound} | self.beyond
        self.bound = max(self.bound, max(ranked) if len(snapshot) >= limit else ALL)
        self.beyond = {}
        return [unknown[rank] for rank in sorted(unknown) if self.put(unknown[rank])]
