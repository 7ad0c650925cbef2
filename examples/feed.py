#!/usr/bin/env python3
"""A local market feed to try things on: a WebSocket server in the shape of a public exchange's.

    feed.py [PORT] [TRADES_PER_SECOND]

It waits for the subscribe message {"event":"bts:subscribe",...}, acknowledges it, then sends trades, with a heartbeat now and
then. Port 0 picks a free one; the address is the first line printed. Only Python's standard library is used. For trying only:
a real feed is the internet's.

It also has a market of 200 symbols, in Binance's shape: prices are strings, and two keys differ only in case. Request it with
{"method":"SUBSCRIBE","params":["BTC","ETH"]}, where "*" means all symbols; UNSUBSCRIBE removes some. Each symbol has
TRADES_PER_SECOND trades and as many quotes, with the same prices on every connection.
"""
import asyncio
import base64
import hashlib
import itertools
import json
import random
import struct
import sys
import time

PORT = int(sys.argv[1]) if len(sys.argv) > 1 else 0
RATE = float(sys.argv[2]) if len(sys.argv) > 2 else 10.0
trade_ids = itertools.count(643660479)
rng = random.Random(1)
BACKLOG_MAX = 64 << 20
SYMBOLS = ["BTC", "ETH", "SOL"] + [f"COIN{n}" for n in range(4, 201)]
subscribers = set()  # all get the same trades
sender = None  # runs while there are any


def frame(opcode, payload):
    n = len(payload)
    if n < 126:
        return struct.pack("!BB", 0x80 | opcode, n) + payload
    return struct.pack("!BBH", 0x80 | opcode, 126, n) + payload


def text(value):
    return frame(1, json.dumps(value, separators=(",", ":")).encode())


def trade():
    price = 83946.08 + rng.randrange(-500, 500) / 100
    amount = rng.randrange(1, 50_000_000) / 1e8
    return {
        "data": {"id": next(trade_ids), "amount": amount, "price": round(price, 2), "type": rng.randrange(2),
                 "microtimestamp": str(time.time_ns() // 1000)},
        "channel": "live_trades_btcusd", "event": "trade",
    }


async def read_frame(reader):
    """Opcode and payload of a client's frame, which is always masked."""
    first, second = await reader.readexactly(2)
    length = second & 127
    if length == 126:
        length, = struct.unpack("!H", await reader.readexactly(2))
    elif length == 127:
        length, = struct.unpack("!Q", await reader.readexactly(8))
    mask = await reader.readexactly(4)
    data = await reader.readexactly(length)
    return first & 15, bytes(b ^ mask[i % 4] for i, b in enumerate(data))


def broadcast(message):
    for writer in subscribers:
        if writer.transport.get_write_buffer_size() > BACKLOG_MAX:
            writer.transport.abort()
        elif not writer.is_closing():
            writer.write(message)


async def send_trades():
    for n in itertools.count(1):
        broadcast(text(trade()))
        if n % 20 == 0:
            broadcast(text({"event": "bts:heartbeat", "channel": "", "data": {"status": "success"}}))
        await asyncio.sleep(1 / RATE)


async def send_market(writer, wanted):
    for n in itertools.count(1):
        messages = [{"ping": n}]
        for place, symbol in enumerate(SYMBOLS):
            if symbol in wanted:
                price = 95 + (n + place) % 10
                messages.append({"e": "trade", "s": symbol, "t": n, "T": time.time_ns() // 1_000_000, "p": f"{price}.50"})
                messages.append({"e": "quote", "s": symbol, "b": f"{price}.40", "a": f"{price}.60"})
        writer.write(b"".join(map(text, messages)))
        try:
            await writer.drain()
        except ConnectionError:
            return
        await asyncio.sleep(1 / RATE)


def change_symbols(wanted, request):
    named = request.get("params", [])
    change = wanted.update if request["method"] == "SUBSCRIBE" else wanted.difference_update
    change(SYMBOLS if "*" in named else named)


async def serve(reader, writer):
    global sender
    market, wanted = None, set()
    try:
        head = (await reader.readuntil(b"\r\n\r\n")).decode("latin-1")
        key = next(line.split(":", 1)[1].strip() for line in head.split("\r\n")
                   if line.lower().startswith("sec-websocket-key:"))
        accept = base64.b64encode(hashlib.sha1((key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").encode()).digest())
        writer.write(b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                     b"Sec-WebSocket-Accept: " + accept + b"\r\n\r\n")
        while True:
            opcode, data = await read_frame(reader)
            if opcode == 8:
                writer.write(frame(8, data[:2]))
                break
            if opcode == 9:
                writer.write(frame(10, data))
            request = json.loads(data) if opcode == 1 else {}
            if request.get("method") in ("SUBSCRIBE", "UNSUBSCRIBE"):
                change_symbols(wanted, request)
                writer.write(text({"result": None, "id": request.get("id")}))
                market = market or asyncio.ensure_future(send_market(writer, wanted))
            if request.get("event") == "bts:subscribe" and writer not in subscribers:
                writer.write(text({"event": "bts:subscription_succeeded", "channel": "live_trades_btcusd", "data": {}}))
                subscribers.add(writer)
                sender = sender or asyncio.ensure_future(send_trades())
    except (asyncio.IncompleteReadError, ConnectionError, StopIteration, ValueError):
        pass
    finally:
        if market:
            market.cancel()
        subscribers.discard(writer)
        if sender and not subscribers:
            sender.cancel()
            sender = None
        writer.close()


async def main():
    server = await asyncio.start_server(serve, "127.0.0.1", PORT)
    print("ws://127.0.0.1:%d/" % server.sockets[0].getsockname()[1], flush=True)
    async with server:
        await server.serve_forever()


try:
    asyncio.run(main())
except KeyboardInterrupt:
    pass
