"""The messages of one connection to a venue, generated or recorded, with what they say about the true books."""

import collections
import json
import re
import zlib
from decimal import Decimal

import exchange

DEPTH = 25  # the levels that are compared


class Feed:
    def __init__(self, name, venue):
        self.name, self.venue = name, venue
        self.messages = []
        self.symbols = {}  # of book messages, by index
        self.books = {}  # after them
        self.rest = {}  # Binance's response after them
        self.numbered = venue not in ("kraken", "coinbase")


class Generated(Feed):
    recovers = True

    def __init__(self, dialect, seed):
        super().__init__(dialect, dialect.removesuffix("-1"))
        for index, (message, market) in enumerate(exchange.generate(dialect, 300, seed)):
            self.messages.append(message)
            if market:
                self.symbols[index], self.rest[index] = market.symbol, exchange.text(market.rest())
                self.books[index] = tuple(side[:DEPTH] for side in market.book())

    def check(self, books):
        assert books == self.books
        return f"{len(books)} books"


def symbol_of(value):
    match value:
        case [*_, str(channel), symbol] if channel.startswith("book"):
            return symbol
        case (
            {"data": {"e": "depthUpdate", "s": symbol}}
            | {"action": _, "arg": {"instId": symbol}}
            | {"type": "snapshot" | "l2update", "product_id": symbol}
            | {"params": {"data": {"change_id": _, "instrument_name": symbol}}}
        ):
            return symbol
    return None


def prices(book):
    return [Decimal(side[0][0]) if side else 0 for side in book]


class Recorded(Feed):
    """Its books are those of a capture without faults, once they have passed the venue's own references."""

    recovers = False  # the recording has one REST snapshot

    def __init__(self, directory, venue):
        super().__init__(f"recorded-{venue}", venue)
        prefix = venue.upper().replace("-", "_")
        self.load(re.findall(r"^[\d.]+: (.*)", next(directory.glob(f"{prefix}.ws.*")).read_text(), re.M))
        self.numbered &= venue != "okx"
        for path in directory.glob(f"{prefix}.http.*"):
            bodies = dict(re.findall(r"symbol=(\w+)\S* -> [\d.]+: (.*)", path.read_text()))
            self.rest = {index: bodies[symbol] for index, symbol in self.symbols.items()}

    def load(self, messages):
        self.messages = messages
        self.values = [json.loads(message, parse_float=Decimal) for message in self.messages]
        self.symbols = {index: symbol_of(value) for index, value in enumerate(self.values) if symbol_of(value)}

    def check(self, books):
        self.books = books
        assert self.rest or books.keys() == self.symbols.keys()
        pairs = list(getattr(self, self.venue.removesuffix("-futures"))())
        assert len(pairs) > 10, len(pairs)
        assert not (wrong := [pair for pair in pairs if pair[0] != pair[1]]), (len(pairs), len(wrong), wrong[:3])
        return f"{len(pairs)} references"

    def okx(self):
        for index, (bids, asks) in self.books.items():
            words = [word for n in range(25) for level in bids[n : n + 1] + asks[n : n + 1] for word in level]
            yield zlib.crc32(":".join(words).encode()), self.values[index]["data"][0]["checksum"] & 0xFFFFFFFF

    def kraken(self):
        for index, book in self.books.items():
            if checksum := self.values[index][-3].get("c"):
                yield exchange.kraken_checksum(*book), int(checksum)

    def binance(self):
        """Every change of the best prices has a ticker, so the last one up to an update's number applies."""
        tickers = [value["data"] for value in self.values if value["stream"].endswith("@bookTicker")]
        for index, (bids, asks) in self.books.items():
            update = self.values[index]["data"]
            own = [ticker for ticker in tickers if ticker["s"] == update["s"]]
            if own and own[0]["u"] <= update["u"] <= own[-1]["u"]:
                ticker = [ticker for ticker in own if ticker["u"] <= update["u"]][-1]
                yield bids[0] + asks[0], [ticker[key] for key in "bBaA"]

    def coinbase(self):
        """The last ticker of an order has the prices after all updates with its time."""
        books = {(self.symbols[index], self.values[index].get("time")): book for index, book in sorted(self.books.items())}
        tickers = {(value["product_id"], value["time"]): value for value in self.values if value["type"] == "ticker"}
        for key in tickers.keys() & books.keys():
            yield prices(books[key]), [Decimal(tickers[key][name]) for name in ("best_bid", "best_ask")]

    def deribit(self):
        books = collections.defaultdict(list)
        for index, book in sorted(self.books.items()):
            books[self.symbols[index]].append((self.values[index]["params"]["data"]["timestamp"], book))
        for data in (value["params"]["data"] for value in self.values if "params" in value):
            earlier = [book for time, book in books[data["instrument_name"]] if time <= data["timestamp"]]
            if "best_bid_price" in data and earlier:
                yield prices(earlier[-1]), [data["best_bid_price"], data["best_ask_price"]]
