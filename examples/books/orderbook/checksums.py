"""The venues' checksums of their best levels, as unsigned CRC-32 values."""

import itertools
import zlib

from .side import Side

OKX_LEVELS, KRAKEN_LEVELS = 25, 10


def okx(bids: Side, asks: Side) -> int:
    pairs = itertools.zip_longest(bids.top(OKX_LEVELS), asks.top(OKX_LEVELS))
    return zlib.crc32(":".join([f"{level[1]}:{level[2]}" for pair in pairs for level in pair if level]).encode())


def kraken(bids: Side, asks: Side) -> int:
    levels = asks.top(KRAKEN_LEVELS) + bids.top(KRAKEN_LEVELS)
    digits = "".join([price.lstrip("0.") + size.lstrip("0.") for _, price, size in levels])
    return zlib.crc32(digits.replace(".", "").encode())
