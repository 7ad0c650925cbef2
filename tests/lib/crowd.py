"""Many WebSocket subscribers in one process, which all start at the earliest row at once.

    crowd.py [--stopped] PORT|SOCKET STREAM COUNT ROWS

Succeeds when each has received exactly the lines of the file ROWS.
With --stopped, each reads only its greeting. It then prints "stopped", and continues when standard input ends.
"""

import argparse
import asyncio
import sys
from pathlib import Path

REQUEST = (
    "GET /{}?offset=0 HTTP/1.1\r\nHost: 127.0.0.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
    "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
)
TEXT, LONG = b"\x81", 126

Connection = tuple[asyncio.StreamReader, asyncio.StreamWriter]


def frame(line: bytes) -> bytes:
    length = bytes([len(line)]) if len(line) < LONG else bytes([LONG]) + len(line).to_bytes(2)
    return TEXT + length + line


async def subscribe(address: str, stream: str) -> Connection:
    """Returns after the greeting."""
    if address.isdigit():
        reader, writer = await asyncio.open_connection("127.0.0.1", int(address))
    else:
        reader, writer = await asyncio.open_unix_connection(address)
    writer.write(REQUEST.format(stream).encode())
    await reader.readuntil(b"\r\n\r\n")
    kind, length = await reader.readexactly(1), int.from_bytes(await reader.readexactly(1))
    if length == LONG:
        length = int.from_bytes(await reader.readexactly(2))
    greeting = await reader.readexactly(length)
    assert kind == TEXT, greeting
    return reader, writer


async def receive(connection: Connection, frames: bytes) -> None:
    reader, writer = connection
    at = 0
    while at < len(frames):
        data = await reader.read(len(frames) - at)
        assert data, f"the connection ended at byte {at}"
        assert frames.startswith(data, at), f"other rows from byte {at} on: {data[:200]!r}"
        at += len(data)
    writer.close()


async def replay(address: str, stream: str, frames: bytes) -> None:
    await receive(await subscribe(address, stream), frames)


async def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--stopped", action="store_true")
    parser.add_argument("address")
    parser.add_argument("stream")
    parser.add_argument("count", type=int)
    parser.add_argument("rows", type=Path)
    o = parser.parse_args()
    frames = b"".join(map(frame, o.rows.read_bytes().splitlines()))
    if not o.stopped:
        await asyncio.gather(*(replay(o.address, o.stream, frames) for _ in range(o.count)))
        return
    connections = await asyncio.gather(*(subscribe(o.address, o.stream) for _ in range(o.count)))
    print("stopped", flush=True)
    await asyncio.to_thread(sys.stdin.read)
    await asyncio.gather(*(receive(connection, frames) for connection in connections))


asyncio.run(main())
