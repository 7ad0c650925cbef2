"""A mock for each file of examples/feeds. The files name the sources of the protocols."""

import asyncio
import base64
import gzip
import hmac
import json
import socket
import time
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

from mock import REASON, SECRET, Mock, require, serve_http, text


class Binance(Mock):
    path = "/stream?streams=btcusdt@trade/ethusdt@trade"

    def row(self, n):
        return {"stream": "btcusdt@trade", "data": {"e": "trade", "t": n, "p": "0.0010"}}


class BinanceUser(Mock):
    secrets = ("BINANCE_API_KEY",)
    needs = {"--url-cmd": "request", "--reconnect-on": "reconnect"}
    key = f"{SECRET}-listen-key"

    async def listen(self, stack):
        await super().listen(stack)
        self.env["BINANCE_REST_URL"] = await serve_http(stack, self.rest)

    def rest(self, line, headers, writer):
        if line == "POST /fapi/v1/listenKey HTTP/1.1" and headers.get("x-mbx-apikey") == self.env["BINANCE_API_KEY"]:
            writer.write(b"HTTP/1.0 200 OK\r\n\r\n" + text({"listenKey": self.key}).encode())
        else:
            writer.write(b"HTTP/1.0 401 Unauthorized\r\n\r\n")
        writer.close()

    @property
    def path(self):
        return f"/private/ws/{self.key}"

    async def dismiss(self):
        self.farewell = {"e": "listenKeyExpired", "listenKey": self.key}
        self.key += "2"
        await super().dismiss()

    def row(self, n):
        return {"e": "ORDER_TRADE_UPDATE", "o": {"i": 2**62 + n}}


class Kraken(Mock):
    path = "/v2"
    needs = {"--send": "subscribe"}
    noise = {"channel": "heartbeat"}
    error = {"method": "subscribe", "success": False, "error": REASON}

    async def handshake(self):
        await self.send({"channel": "status", "data": [{"system": "online"}]})
        await self.expect("subscribe", {"method": "subscribe", "params": {"channel": "book", "symbol": ["BTC/USD"]}})
        await self.send({"method": "subscribe", "success": True})

    def row(self, n):
        return '{"channel":"book","type":"update","data":[{"bids":[{"price":45283.50,"qty":0.00001000}],"checksum":%d}]}' % n


class Deribit(Mock):
    path = "/ws/api/v2"
    needs = {"--send": "subscribe", "--reply": "heartbeat"}
    error = {"jsonrpc": "2.0", "id": 2, "error": {"code": -32602, "message": REASON}}

    async def call(self, step, method, params, result):
        request = await self.receive(step)
        require(request == {"jsonrpc": "2.0", "id": request.get("id"), "method": method, "params": params}, step, request)
        await self.send({"jsonrpc": "2.0", "id": request["id"], "result": result})

    async def handshake(self):
        channels = ["trades.BTC-PERPETUAL.100ms"]
        await self.call("subscribe", "public/set_heartbeat", {"interval": 30}, "ok")
        await self.call("subscribe", "public/subscribe", {"channels": channels}, channels)

    async def heartbeat(self):
        for kind in "heartbeat", "test_request":
            await self.send({"jsonrpc": "2.0", "method": "heartbeat", "params": {"type": kind}})
        await self.call("heartbeat", "public/test", {}, {"version": "2.1.26"})
        await self.expect_nothing()

    def row(self, n):
        return {"channel": "trades.BTC-PERPETUAL.100ms", "data": [{"trade_seq": n}]}

    def messages(self, rows):
        return [{"jsonrpc": "2.0", "method": "subscription", "params": row} for row in rows]


class Alpaca(Mock):
    path = "/v2/iex"
    secrets = ("APCA_API_KEY_ID", "APCA_API_SECRET_KEY")
    needs = {"--reply": "login", "--map": "rows", "--reconnect-on": "reconnect"}
    farewell = [{"T": "error", "code": 407, "msg": "slow client"}]
    error = [{"T": "error", "code": 402, "msg": REASON}]

    async def handshake(self):
        key, secret = self.env.values()
        await self.expect_nothing()
        await self.send([{"T": "success", "msg": "connected"}])
        await self.expect("login", {"action": "auth", "key": key, "secret": secret})
        await self.expect_nothing()
        await self.send([{"T": "success", "msg": "authenticated"}])
        await self.expect("subscribe", {"action": "subscribe", "trades": ["AAPL"]})
        await self.send([{"T": "subscription", "trades": ["AAPL"]}])

    def row(self, n):
        return {"T": "t", "S": "AAPL", "i": n}

    def messages(self, rows):
        return [rows]


class Polygon(Mock):
    path = "/stocks"
    secrets = ("POLYGON_API_KEY",)
    needs = {"--reply": "login", "--map": "rows"}
    error = [{"ev": "status", "status": "auth_failed", "message": REASON}]

    async def status(self, status):
        await self.expect_nothing()
        await self.send([{"ev": "status", "status": status, "message": status}])

    async def handshake(self):
        await self.status("connected")
        await self.expect("login", {"action": "auth", "params": self.env["POLYGON_API_KEY"]})
        await self.status("auth_success")
        await self.expect("subscribe", {"action": "subscribe", "params": "T.AAPL"})
        await self.status("success")

    def row(self, n):
        return {"ev": "T", "sym": "AAPL", "q": n}

    def messages(self, rows):
        return [rows]


class Aisstream(Mock):
    path = "/v0/stream"
    secrets = ("AISSTREAM_API_KEY",)
    needs = {"--send-cmd": "subscribe", "--binary": "rows"}
    error = {"error": REASON}

    def encode(self, value):
        return text(value).encode()

    async def handshake(self):
        await self.expect("subscribe", {"APIKey": self.env["AISSTREAM_API_KEY"], "BoundingBoxes": [[[-90, -180], [90, 180]]]})

    def row(self, n):
        return {"MessageType": "PositionReport", "Message": {"PositionReport": {"UserID": n}}}


class Certstream(Mock):
    needs = {"--ping": "heartbeat"}
    limits_s = {"--ping": 59}
    noise = {"message_type": "heartbeat"}

    async def heartbeat(self):
        await self.fresh("heartbeat", self.ws.pinged)
        await super().heartbeat()

    def row(self, n):
        return {"message_type": "certificate_update", "data": {"cert_index": n}}


class Coinbase(Mock):
    needs = {"--send": "subscribe"}
    error = {"type": "error", "message": "Failed to subscribe", "reason": REASON}

    async def handshake(self):
        await self.expect("subscribe", {"type": "subscribe", "product_ids": ["BTC-USD"], "channels": ["level2_batch"]})
        await self.send({"type": "subscriptions", "channels": [{"name": "level2_50"}]})

    def row(self, n):
        if n == 0:
            return text({"type": "snapshot", "product_id": "BTC-USD", "bids": [["10101.10", "0.45054140"]] * 170_000})
        return {"type": "l2update", "product_id": "BTC-USD", "changes": [["buy", "10101.10", str(n)]]}


class Okx(Mock):
    path = "/ws/v5/public"
    needs = {"--heartbeat": "heartbeat", "--reconnect-on": "reconnect"}
    limits_s = {"--heartbeat-every": 29}
    ping, pong = "ping", "pong"
    farewell = {"event": "notice", "code": "64008", "msg": "upgrade"}
    error = {"event": "error", "code": "60012", "msg": REASON}
    channel = {"channel": "trades", "instId": "BTC-USDT"}

    async def handshake(self):
        await self.expect("subscribe", {"op": "subscribe", "args": [self.channel]})
        await self.send({"event": "subscribe", "arg": self.channel})

    def row(self, n):
        return {"arg": self.channel, "data": [{"tradeId": str(n)}]}


class OkxPrivate(Okx):
    path = "/ws/v5/private"
    secrets = ("OKX_API_KEY", "OKX_API_SECRET", "OKX_PASSPHRASE")
    needs = {"--send-cmd": "login", "--reply": "subscribe", "--heartbeat": "heartbeat"}
    channel = {"channel": "orders", "instType": "ANY"}
    earliest_s = int(time.time())

    async def handshake(self):
        key, secret, passphrase = self.env.values()
        login = await self.receive("login")
        stamp = login["args"][0]["timestamp"]
        sign = base64.b64encode(hmac.digest(secret.encode(), stamp.encode() + b"GET/users/self/verify", "sha256")).decode()
        wanted = {"op": "login", "args": [{"apiKey": key, "passphrase": passphrase, "timestamp": stamp, "sign": sign}]}
        require(login == wanted and self.earliest_s <= int(stamp) <= time.time(), "login", login)
        await self.expect_nothing()
        await self.send({"event": "login", "code": "0", "msg": ""})
        await super().handshake()

    async def dismiss(self):
        """Expire all earlier signatures, whose resolution is a second."""
        self.earliest_s = int(time.time()) + 1
        while time.time() < self.earliest_s:
            await self.heartbeat()
        await super().dismiss()


class Bybit(Mock):
    path = "/v5/public/linear"
    needs = {"--heartbeat": "heartbeat"}
    limits_s = {"--heartbeat-every": 20}
    ping, pong = {"op": "ping"}, {"success": True, "ret_msg": "pong", "op": "ping"}
    error = {"success": False, "ret_msg": REASON, "op": "subscribe"}
    topic = "publicTrade.BTCUSDT"

    async def handshake(self):
        await self.expect("subscribe", {"op": "subscribe", "args": [self.topic]})
        await self.send({"success": True, "op": "subscribe"})

    def row(self, n):
        return {"topic": self.topic, "data": [{"i": str(n)}]}


class BybitPrivate(Bybit):
    path = "/v5/private"
    secrets = ("BYBIT_API_KEY", "BYBIT_API_SECRET")
    needs = {"--send-cmd": "login", "--reply": "subscribe", "--heartbeat": "heartbeat"}
    pong = {"op": "pong"}
    topic = "order"
    expired_ms = time.time() * 1000

    async def handshake(self):
        key, secret = self.env.values()
        login = await self.receive("login")
        expires = login["args"][1]
        sign = hmac.digest(secret.encode(), b"GET/realtime%d" % expires, "sha256").hex()
        require(login == {"op": "auth", "args": [key, expires, sign]} and expires > self.expired_ms, "login", login)
        self.expired_ms = expires  # a signature works once
        await self.expect_nothing()
        await self.send({"success": True, "op": "auth"})
        await super().handshake()


class Phoenix(Mock):
    path = "/socket/websocket?vsn=2.0.0"
    needs = {"--heartbeat": "heartbeat", "--reconnect-on": "reconnect"}
    limits_s = {"--heartbeat-every": 59}
    ping = [None, "2", "phoenix", "heartbeat", {}]
    pong = [None, "2", "phoenix", "phx_reply", {"status": "ok", "response": {}}]
    farewell = ["1", "1", "room:lobby", "phx_error", {}]
    error = ["1", "1", "room:lobby", "phx_reply", {"status": "error", "response": {"reason": REASON}}]

    async def handshake(self):
        await self.expect("subscribe", ["1", "1", "room:lobby", "phx_join", {}])
        await self.send(["1", "1", "room:lobby", "phx_reply", {"status": "ok", "response": {}}])

    def row(self, n):
        return {"topic": "room:lobby", "event": "new_msg", "payload": {"n": n}}

    def messages(self, rows):
        return [[None, None, *row.values()] for row in rows]


def realtime(event, payload, ref="1", topic="realtime:changes"):
    return {"topic": topic, "event": event, "payload": payload, "ref": ref}


class Supabase(Mock):
    path = f"/realtime/v1/websocket?vsn=1.0.0&apikey={SECRET}-SUPABASE_KEY"
    secrets = ("SUPABASE_KEY",)
    needs = {"--url-cmd": "request", "--heartbeat": "heartbeat"}
    limits_s = {"--heartbeat-every": 25}
    ping, pong = realtime("heartbeat", {}, "2", "phoenix"), realtime("phx_reply", {"status": "ok"}, "2", "phoenix")
    farewell = realtime("phx_close", {})
    error = realtime("phx_reply", {"status": "error", "response": {"reason": REASON}})

    async def handshake(self):
        config = {"postgres_changes": [{"event": "*", "schema": "public"}]}
        await self.expect("subscribe", realtime("phx_join", {"config": config}) | {"join_ref": "1"})
        await self.send(realtime("phx_reply", {"status": "ok", "response": config}))

    def row(self, n):
        return {"table": "orders", "type": "INSERT", "record": {"id": n}}

    def messages(self, rows):
        return [realtime("postgres_changes", {"ids": [1], "data": row}, None) for row in rows]


class Htx(Mock):
    path = "/ws"
    needs = {"--decode": "heartbeat", "--reply": "heartbeat"}
    error = {"status": "error", "err-msg": REASON}

    def encode(self, value):
        return gzip.compress(text(value).encode())

    async def handshake(self):
        await self.expect("subscribe", {"sub": "market.btcusdt.trade.detail", "id": "1"})
        await self.send({"id": "1", "status": "ok", "subbed": "market.btcusdt.trade.detail"})

    async def heartbeat(self):
        stamp = 1793525400000 + len(self.rows)
        await self.send({"ping": stamp})
        await self.expect("heartbeat", {"pong": stamp})

    def row(self, n):
        return {"ch": "market.btcusdt.trade.detail", "tick": {"data": [{"id": 10**26 + n}]}}


class Socketio(Mock):
    """The real server, observed at its ASGI interface."""

    needs = {"--text": "connect", "--reply": "connect", "--reconnect-on": "reconnect"}
    error = REASON
    rejecting = False

    async def listen(self, stack):
        import socketio
        import uvicorn

        self.ponged, self.closed = asyncio.Event(), asyncio.Event()
        self.sio = socketio.AsyncServer(async_mode="asgi", ping_interval=0.05, ping_timeout=120)
        app = socketio.ASGIApp(self.sio)

        @self.sio.event
        def connect(sid, environ):
            if self.rejecting:
                raise socketio.exceptions.ConnectionRefusedError(self.error)
            self.connections.put_nowait(sid)

        async def observed(scope, receive, send):
            async def observe():
                event = await receive()
                if event.get("text") == "3":
                    self.ponged.set()
                if event["type"] == "websocket.disconnect":
                    self.closed.set()
                return event

            await app(scope, observe, send)

        listener = socket.create_server(("127.0.0.1", 0))
        self.origin = f"ws://127.0.0.1:{listener.getsockname()[1]}"
        self.server = uvicorn.Server(uvicorn.Config(observed, lifespan="off", log_level="critical"))
        stack.push_async_callback(self.stop, asyncio.create_task(self.server.serve([listener])))

    async def stop(self, task):
        self.server.should_exit = self.server.force_exit = True
        await task

    async def accept(self):
        self.sid = await self.wait("connect", self.connections.get())

    async def heartbeat(self):
        await self.fresh("heartbeat", self.ponged)

    def row(self, n):
        return {"event": "trade", "args": [{"n": n}, "buy"]}

    async def send(self, value):
        await self.sio.emit(value["event"], tuple(value["args"]), to=self.sid)

    async def cut(self):
        for connection in list(self.server.server_state.connections):
            connection.transport.abort()

    async def close(self):
        await self.sio.eio.sockets[self.sio.manager.eio_sid_from_sid(self.sid, "/")].close(wait=False)

    async def dismiss(self):
        self.closed.clear()
        await self.sio.disconnect(self.sid)
        await self.wait("reconnect", self.closed.wait())

    async def reject(self):
        self.rejecting = True


class Discord(Mock):
    secrets = ("DISCORD_TOKEN",)
    needs = {"--reply": "login", "--heartbeat": "heartbeat", "--heartbeat-from": "heartbeat", "--reconnect-on": "reconnect"}
    pong = {"op": 11}
    farewell = {"op": 7, "d": None}
    error = 4004
    resumable = True
    session = None
    first = 0  # index of the session's READY row
    interval_ms = 50

    @property
    def path(self):
        return ("/resume" if self.session else "") + "/?v=10&encoding=json"

    def is_heartbeat(self, value):
        return value["op"] == 1

    def dispatch(self, kind, data):
        seq = len(self.rows) - self.first + 1
        return {"session": self.session, "gateway": self.origin + "/resume", "s": seq, "t": kind, "d": data}

    async def handshake(self):
        await self.expect_nothing()
        await self.send({"op": 10, "d": {"heartbeat_interval": self.interval_ms}})
        login = await self.receive("login")
        data = login["d"]
        require(data["token"] == self.env["DISCORD_TOKEN"], "login", login)
        if self.session:
            require(login["op"] == 6 and data["session_id"] == self.session, "login", login)
            self.sent = self.first + data["seq"]
            self.rows.append(self.dispatch("RESUMED", {}))
        else:
            require(login["op"] == 2 and data.keys() == {"token", "intents", "properties"}, "login", login)
            self.first = self.sent = len(self.rows)
            self.session = f"session-{self.first}"
            self.rows.append(self.dispatch("READY", {"session_id": self.session, "resume_gateway_url": self.origin + "/resume"}))
        await self.flush()

    async def heartbeat(self):
        async def current():
            while True:
                self.ws.heartbeat.clear()
                await self.ws.heartbeat.wait()
                if self.ws.last_heartbeat == {"op": 1, "d": self.sent - self.first}:
                    return

        await self.wait("heartbeat", current())

    def row(self, n):
        return self.dispatch("MESSAGE_CREATE", {"id": str(n)})

    def messages(self, rows):
        return [{"op": 0, "s": row["s"], "t": row["t"], "d": row["d"]} for row in rows]

    async def dismiss(self):
        await super().dismiss()
        await self.expect_session_kept()

    async def expect_session_kept(self):
        await self.wait("close", self.ws.wait_closed())
        require(self.ws.close_code not in (1000, 1001), "close code", "this close code ends the session")

    async def invalidate(self):
        self.rows.append({"t": "INVALID_SESSION", "d": {"session_id": self.session}})
        self.session = None
        await self.send({"op": 9, "d": False})

    async def reject(self):
        await self.accept()
        await self.ws.close(self.error, REASON)


class Jetstream(Mock):
    """The cursor is inclusive, and three events share each value."""

    resumable = True
    query = {"wantedCollections": "app.bsky.feed.post"}

    def check_request(self, request):
        url = urlsplit(request.path)
        query = dict(parse_qsl(url.query))
        cursor = query.pop("cursor", None)
        require(url.path == "/subscribe" and query == self.query, "request", request.path)
        self.sent = sum(cursor is None or row["time_us"] < int(cursor) for row in self.rows)

    def row(self, n):
        return {"did": f"did:plc:{n}", "time_us": 1793525400000000 + n // 3, "kind": "commit"}


class JetstreamZstd(Jetstream):
    needs = {"--no-compress": "request", "--dictionary": "rows"}
    query = Jetstream.query | {"compress": "true"}

    async def listen(self, stack):
        import zstandard

        dictionary = zstandard.train_dictionary(1024, [text(self.row(n)).encode() for n in range(500)], k=64, d=8)
        Path("legacy_subscribe.zdict").write_bytes(dictionary.as_bytes())
        self.compressor = zstandard.ZstdCompressor(dict_data=dictionary)
        await super().listen(stack)

    def check_request(self, request):
        require("Sec-WebSocket-Extensions" not in request.headers, "request", "two kinds of compression")
        super().check_request(request)

    def encode(self, value):
        return self.compressor.compress(text(value).encode())


class Wikimedia(Mock):
    needs = {"--envelope": "rows"}
    resumable = True

    async def listen(self, stack):
        self.origin = await serve_http(stack, lambda *request: self.connections.put_nowait(request))

    async def accept(self):
        line, headers, self.writer = await self.wait("connect", self.connections.get())
        require(line == "GET /v2/stream/recentchange HTTP/1.1", "request", line)
        require(headers.get("accept") == "text/event-stream" and "user-agent" in headers, "request", headers)
        self.sent = json.loads(headers["last-event-id"])[0]["offset"] if "last-event-id" in headers else len(self.rows)
        self.writer.write(
            b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream; charset=utf-8\r\nTransfer-Encoding: chunked\r\n\r\n"
        )

    async def send(self, value):
        self.writer.write(f"{len(value):x}\r\n{value}\r\n".encode())

    async def heartbeat(self):
        await self.send(":ok\n\n")

    def row(self, n):
        position = [{"topic": "eqiad.mediawiki.recentchange", "partition": 0, "offset": n + 1}]
        return {"id": text(position), "event": "message", "data": {"type": "edit", "id": n}}

    def messages(self, rows):
        body = "".join(f"event: message\nid: {row['id']}\ndata: {text(row['data'])}\n\n" for row in rows)
        return [body[at : at + 97] for at in range(0, len(body), 97)]

    async def cut(self):
        self.writer.transport.abort()

    async def close(self):
        await self.send("")
        self.writer.close()

    async def dismiss(self):
        """End inside an event, after its id, which the client must not resume from."""
        self.produce(1)
        await self.send(f"event: message\nid: {self.rows[-1]['id']}\ndata: {{")
        self.writer.close()
