"""A mock for each file of examples/books. They test its connection; tests/books tests the books."""

import vendors
from mock import serve_http


class BooksBinance(vendors.Binance):
    """It sends only trades, so no snapshot is requested."""

    recipe = "../books/binance"
    path = "/stream?streams=btcusdt@depth@100ms/btcusdt@trade"
    noise = None

    async def listen(self, stack):
        await super().listen(stack)
        self.env["BINANCE_REST_URL"] = await serve_http(stack, lambda _line, _headers, writer: writer.close())

    async def handshake(self):
        await self.expect("subscribe", {"method": "LIST_SUBSCRIPTIONS", "id": 1})
        await self.send({"result": ["btcusdt@depth@100ms", "btcusdt@trade"], "id": 1})

    def row(self, n):
        return {"stream": "btcusdt@trade", "data": {"e": "trade", "s": "BTCUSDT", "t": n}}


class BooksBinanceFutures(BooksBinance):
    recipe = "../books/binance-futures"
    path = "/public" + BooksBinance.path
    farewell = None


class BooksCoinbase(vendors.Coinbase):
    recipe = "../books/coinbase"
    noise = {"type": "heartbeat", "product_id": "BTC-USD"}

    async def handshake(self):
        channels = ["level2_batch", "matches", "heartbeat"]
        await self.expect("subscribe", {"type": "subscribe", "product_ids": ["BTC-USD"], "channels": channels})
        await self.acknowledge({"type": "subscriptions", "channels": [{"name": name} for name in channels]})
        if self.refuses_all:
            await self.send({"type": "subscriptions", "channels": []})

    def row(self, n):
        return {"type": "match", "product_id": "BTC-USD", "trade_id": n}


class BooksDeribit(vendors.Deribit):
    recipe = "../books/deribit"
    channels = ["book.BTC-PERPETUAL.100ms", "trades.BTC-PERPETUAL.100ms"]

    def row(self, n):
        return {"jsonrpc": "2.0", "method": "subscription", "params": super().row(n)}

    def messages(self, rows):
        return rows


class BooksKraken(vendors.Kraken):
    recipe = "../books/kraken"

    async def handshake(self):
        await self.send({"channel": "status", "data": [{"system": "online"}]})
        for params in {"channel": "book", "depth": 1000}, {"channel": "trade", "snapshot": False}:
            await self.expect("subscribe", {"method": "subscribe", "params": params | {"symbol": ["BTC/USD"]}})
            await self.acknowledge({"method": "subscribe", "success": True, "result": params})


class BooksOkx(vendors.Okx):
    recipe = "../books/okx"
    noise = None

    async def handshake(self):
        await self.expect("subscribe", {"op": "subscribe", "args": [self.channel | {"channel": "books"}, self.channel]})
        await self.acknowledge({"event": "subscribe", "arg": self.channel})
