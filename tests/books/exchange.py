"""A simulated exchange, in the dialect of each venue. It shares no code with examples/books.

    exchange.py DIALECT COUNT [SEED]    prints messages, with Binance's snapshots as binance-snapshots stores them
"""

import json
import random
import re
import sys
import zlib
from datetime import UTC, datetime
from decimal import Decimal

DIALECTS = ["binance", "binance-futures", "okx", "kraken", "kraken-1", "coinbase", "deribit"]
SYMBOLS = ["AAA", "BBB"]
KRAKEN_DEPTH = 10
FIRST_MS = 1_767_225_600_000


def text(value):
    return json.dumps(value, separators=(",", ":"))


def iso(ms):
    return f"{datetime.fromtimestamp(ms / 1000, UTC):%Y-%m-%dT%H:%M:%S.%fZ}"


def with_numbers(value):
    return re.sub(r'"(\d+\.\d+)"', r"\1", text(value))


def best(levels):
    """The bids and the asks of {(side, price): size}, as lists of [price, size]."""
    return tuple(
        sorted(([p, size] for (s, p), size in levels.items() if s == side), key=lambda v: Decimal(v[0]), reverse=side == "bid")
        for side in ("bid", "ask")
    )


def kraken_checksum(bids, asks):
    return zlib.crc32("".join(str(int(n.replace(".", ""))) for level in asks[:10] + bids[:10] for n in level).encode())


class Market:
    def __init__(self, dialect, symbol, rng):
        self.dialect, self.symbol, self.rng = dialect, symbol, rng
        self.middle = 1000  # so that prices pass 10.00, where their text sorts differently
        self.levels, self.sent = {}, {}
        self.number = self.previous = 2**53
        self.trades = 0
        for _ in range(40):
            self.move()

    def move(self):
        self.middle = max(100, self.middle + self.rng.choice([-1, 0, 1]))
        price = f"{self.middle / 100:.2f}"
        self.levels.pop(("bid", price), None)
        self.levels.pop(("ask", price), None)
        for _ in range(self.rng.randint(1, 4)):
            side, sign = self.rng.choice([("bid", -1), ("ask", 1)])
            key = side, f"{(self.middle + sign * self.rng.randint(1, 30)) / 100:.2f}"
            self.levels[key] = f"{self.rng.randrange(3)}.{self.rng.randrange(1, 10**19):019}0"
            if self.rng.random() < 0.2:
                del self.levels[key]

    def book(self):
        depth = KRAKEN_DEPTH if "kraken" in self.dialect else None
        return tuple(side[:depth] for side in best(self.levels))

    def message(self, ms, snapshot=False):
        """A level that leaves Kraken's depth is not removed by a message."""
        self.move()
        self.previous, self.number = self.number, self.number + self.rng.randint(1, 3)
        book = self.book()
        now = {(side, price): size for side, levels in zip(("bid", "ask"), book, strict=True) for price, size in levels}
        changed = {key: size for key, size in now.items() if self.sent.get(key) != size}
        changed |= {key: "0.00" for key in self.sent if key not in self.levels}
        self.sent = now
        if snapshot and "binance" in self.dialect:
            changed = {}
        return getattr(self, self.dialect.replace("-", "_"))(FIRST_MS + ms, snapshot, *best(changed))

    def binance(self, ms, _, bids, asks, **more):
        data = {"e": "depthUpdate", "E": ms, "s": self.symbol, "U": self.previous + 1, "u": self.number, "b": bids, "a": asks}
        return text({"stream": f"{self.symbol.lower()}@depth@100ms", "data": data | more})

    def binance_futures(self, *args):
        return self.binance(*args, U=self.number, pu=self.previous)

    def rest(self, limit=None):
        bids, asks = self.book()
        return {"lastUpdateId": self.number, "bids": bids[:limit], "asks": asks[:limit]}

    def okx(self, ms, snapshot, bids, asks):
        data = {"bids": [[*v, "0", "1"] for v in bids], "asks": [[*v, "0", "1"] for v in asks], "ts": str(ms), "checksum": 0}
        data |= {"prevSeqId": -1 if snapshot else self.previous, "seqId": self.number}
        action = "snapshot" if snapshot else "update"
        return text({"arg": {"channel": "books", "instId": self.symbol}, "action": action, "data": [data]})

    def kraken(self, ms, snapshot, bids, asks):
        data = {name: [{"price": p, "qty": q} for p, q in side] for name, side in (("bids", bids), ("asks", asks))}
        data |= {"symbol": self.symbol, "checksum": kraken_checksum(*self.book()), "timestamp": iso(ms)}
        return with_numbers({"channel": "book", "type": "snapshot" if snapshot else "update", "data": [data]})

    def kraken_1(self, ms, snapshot, bids, asks):
        bids, asks = ([[*level, f"{ms / 1000:.6f}"] for level in side] for side in (bids, asks))
        parts = [{"as": asks, "bs": bids}] if snapshot else [{"a": asks}, {"b": bids, "c": str(kraken_checksum(*self.book()))}]
        return text([ms, *parts, f"book-{KRAKEN_DEPTH}", self.symbol])

    def coinbase(self, ms, snapshot, bids, asks):
        if snapshot:
            return text({"type": "snapshot", "product_id": self.symbol, "bids": bids, "asks": asks})
        changes = [["buy", *level] for level in bids] + [["sell", *level] for level in asks]
        return text({"type": "l2update", "product_id": self.symbol, "changes": changes, "time": iso(ms)})

    def deribit(self, ms, snapshot, bids, asks):
        bids, asks = ([["new" if float(q) else "delete", p, q] for p, q in side] for side in (bids, asks))
        data = {"type": "snapshot"} if snapshot else {"type": "change", "prev_change_id": self.previous}
        data |= {"timestamp": ms, "instrument_name": self.symbol, "change_id": self.number, "bids": bids, "asks": asks}
        return with_numbers({"method": "subscription", "params": {"channel": f"book.{self.symbol}.100ms", "data": data}})

    def trade(self):
        self.trades += 1
        symbol, n = self.symbol, self.trades
        deribit = {"channel": f"trades.{symbol}.100ms", "data": [{"instrument_name": symbol, "trade_seq": n}]}
        okx = {"instId": symbol, "tradeId": str(n), "count": "1"}
        dialects = {
            "binance": {"stream": f"{symbol.lower()}@trade", "data": {"e": "trade", "s": symbol, "t": n, "b": 1, "a": 2}},
            "okx": {"arg": {"channel": "trades", "instId": symbol}, "data": [okx]},
            "kraken": {"channel": "trade", "type": "update", "data": [{"symbol": symbol, "trade_id": n}]},
            "kraken-1": [n, [["1.0", "2.0", "3.0", "b", "l", ""]], "trade", symbol],
            "coinbase": {"type": "match", "product_id": symbol, "trade_id": n},
            "deribit": {"method": "subscription", "params": deribit},
        }
        return text(dialects[self.dialect.removesuffix("-futures")])


def generate(dialect, count, seed):
    """Yields each message, with its market if it is a book message."""
    rng = random.Random(seed)
    markets = [Market(dialect, symbol, rng) for symbol in SYMBOLS]
    for market in markets:
        if dialect == "kraken":
            result = {"channel": "book", "depth": KRAKEN_DEPTH, "symbol": market.symbol}
            yield text({"method": "subscribe", "result": result, "success": True}), None
        yield market.message(1, snapshot=True), market
    for ms in range(2, count):
        market = rng.choice(markets)
        yield (market.trade(), None) if rng.random() < 0.1 else (market.message(ms), market)


if __name__ == "__main__":
    for n, (line, source) in enumerate(generate(sys.argv[1], int(sys.argv[2]), "".join(sys.argv[3:]))):
        print(line)
        if source and "binance" in source.dialect and n % 200 < 2:
            print(text({"snapshot": source.symbol, "limit": 15, "data": source.rest(15)}))
