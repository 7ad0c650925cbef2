"""The mocks of the feeds that replay what a client has missed."""

import json
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

from mock import REASON, Mock, require, serve_http, text


class Discord(Mock):
    secrets = ("DISCORD_TOKEN",)
    quiet = True
    needs = {"--reply": "login", "--heartbeat": "heartbeat", "--heartbeat-from": "heartbeat", "--reconnect-on": "reconnect"}
    pong = {"op": 11}
    farewell = {"op": 7, "d": None}
    lasting = {REASON: 4004}
    temporary = {"asked for a reconnect": farewell, "invalid session": {"op": 9, "d": True}}
    resumable = sequenced = True
    gateway = None  # to resume at, if it is not this server
    session = None
    first = 0  # index of the session's READY row
    interval_ms = 50

    @property
    def path(self):
        return ("/resume" if self.session else "") + "/?v=10&encoding=json"

    @property
    def resume_url(self):
        return (self.gateway or self.origin) + "/resume"

    def is_heartbeat(self, value):
        return value["op"] == 1

    def forget_session(self):
        self.session = None

    def dispatch(self, kind, data):
        seq = len(self.rows) + self.omitted - self.first + 1
        return {"session": self.session, "gateway": self.resume_url, "s": seq, "t": kind, "d": data}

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
            self.rows.append(self.dispatch("READY", {"session_id": self.session, "resume_gateway_url": self.resume_url}))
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

    async def reject(self, message):
        await self.accept()
        await self.ws.close(message, REASON)


class Jetstream(Mock):
    """A sequence number is inclusive. A time replays the whole open segment, which began before the capture."""

    resumable = True
    query = {"wantedCollections": "app.bsky.feed.post"}

    def check_request(self, request):
        url = urlsplit(request.path)
        query = dict(parse_qsl(url.query))
        cursor = query.pop("cursor", None)
        require(url.path == "/subscribe" and query == self.query, "request", request.path)
        self.sent = len(self.rows) if cursor is None else self.position(int(cursor))
        self.older = [self.row(n) for n in range(-20, 0)] if cursor and self.rewinds(int(cursor)) else []

    def rewinds(self, cursor):
        return cursor >= 10**15

    def position(self, cursor):
        return 0 if self.rewinds(cursor) else sum(row["cursor"] < cursor for row in self.rows)

    async def handshake(self):
        for row in self.older:
            await self.send(row)

    def row(self, n):
        """Other collections use the sequence numbers in between."""
        return {"did": f"did:plc:{n}", "time_us": 1793525400000000 + n // 3, "cursor": 1000 + 7 * n, "kind": "commit"}


class JetstreamLegacy(Jetstream):
    """The older server has only times. They are inclusive, and three events share each."""

    recipe = "jetstream"

    def rewinds(self, cursor):
        return False

    def position(self, cursor):
        return sum(row["time_us"] < cursor for row in self.rows)

    def row(self, n):
        return {key: value for key, value in super().row(n).items() if key != "cursor"}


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
    """Every fourth offset is a canary event."""

    needs = {"--envelope": "rows"}
    temporary = {"Broker transport failure": {"message": "Broker transport failure", "name": "LibrdKafkaError"}}
    resumable = sequenced = True

    async def listen(self, stack):
        self.origin = await serve_http(stack, lambda *request: self.connections.put_nowait(request))

    async def accept(self):
        line, headers, self.writer = await self.wait("connect", self.connections.get())
        require(line == "GET /v2/stream/recentchange HTTP/1.1", "request", line)
        require(headers.get("accept") == "text/event-stream" and "user-agent" in headers, "request", headers)
        offset = json.loads(headers["last-event-id"])[0]["offset"] if "last-event-id" in headers else None
        self.sent = sum(offset is None or row["data"]["meta"]["offset"] < offset for row in self.rows)
        self.writer.write(
            b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream; charset=utf-8\r\nTransfer-Encoding: chunked\r\n\r\n"
        )

    async def send(self, value):
        self.writer.write(f"{len(value):x}\r\n{value}\r\n".encode())

    async def heartbeat(self):
        await self.send(":ok\n\n")

    def event(self, offset, domain):
        partition = {"topic": "eqiad.mediawiki.recentchange", "partition": 0}
        data = {"meta": partition | {"offset": offset, "domain": domain}, "type": "edit"}
        return {"id": text([partition | {"offset": offset + 1}]), "event": "message", "data": data}

    def row(self, n):
        return self.event(n + n // 3 + 1, "en.wikipedia.org")

    def messages(self, rows):
        events = []
        for row in rows:
            if (offset := row["data"]["meta"]["offset"]) % 4 == 1:
                events.append(self.event(offset - 1, "canary"))
            events.append(row)
        body = "".join(f"event: message\nid: {row['id']}\ndata: {text(row['data'])}\n\n" for row in events)
        return [body[at : at + 97] for at in range(0, len(body), 97)]

    async def cut(self):
        self.writer.transport.abort()

    async def close(self):
        await self.send("")
        self.writer.close()

    async def interrupt(self, message):
        await self.accept()
        await self.send(f"event: error\ndata: {text(message)}\n\n")

    async def dismiss(self):
        """End inside an event, after its id, which the client must not resume from."""
        self.produce(1)
        await self.send(f"event: message\nid: {self.rows[-1]['id']}\ndata: {{")
        self.writer.close()
