"""A read-only S3 server on loopback that delays each response, and costs little CPU.

    slow_s3.py DIRECTORY DELAY_MS

DIRECTORY is the only bucket, under any name, and must not change. Signatures are not verified.
The port is printed on standard output. GET /?served returns how many bytes of objects were requested so far.
"""

import asyncio
import re
import sys
from pathlib import Path
from urllib.parse import parse_qsl, unquote, urlsplit

ROOT, DELAY_S = Path(sys.argv[1]), int(sys.argv[2]) / 1000
FILES = sorted(file for file in ROOT.rglob("*") if file.is_file())
SIZES = {str(file.relative_to(ROOT)): file.stat().st_size for file in FILES}
served: list[int] = []


def headers(status: str, length: int, more: str = "") -> bytes:
    return (
        f'HTTP/1.1 {status}\r\nContent-Length: {length}\r\nETag: "1"\r\n'
        f"Last-Modified: Thu, 01 Jan 2026 00:00:00 GMT\r\n{more}\r\n"
    ).encode()


def listing(query: dict[str, str]) -> bytes:
    entries = "".join(
        f"<Contents><Key>{key}</Key><Size>{size}</Size>"
        "<LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
        for key, size in SIZES.items()
        if key.startswith(query.get("prefix", "")) and key > query.get("start-after", "")
    )
    return f"<ListBucketResult>{entries}</ListBucketResult>".encode()


async def send_object(request: str, key: str, writer: asyncio.StreamWriter) -> None:
    size = SIZES[key]
    first, last, status, more = 0, size - 1, "200 OK", ""
    if wanted := re.search(r"\nRange: bytes=(\d*)-(\d*)", request):
        if wanted[1]:
            first, last = int(wanted[1]), min(int(wanted[2] or last), last)
        else:
            first = max(size - int(wanted[2]), 0)
        status, more = "206 Partial Content", f"Content-Range: bytes {first}-{last}/{size}\r\n"
    length = last + 1 - first
    writer.write(headers(status, length, more))
    if request.startswith("GET") and not writer.is_closing():
        served.append(length)
        with (ROOT / key).open("rb") as file:
            await asyncio.get_running_loop().sendfile(writer.transport, file, first, length)


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        while True:
            request = (await reader.readuntil(b"\r\n\r\n")).decode()
            await asyncio.sleep(DELAY_S)
            url = urlsplit(request.split()[1])
            key = unquote(url.path)[1:].partition("/")[2]
            if not key:
                body = b"%d" % sum(served) if url.query == "served" else listing(dict(parse_qsl(url.query)))
                writer.write(headers("200 OK", len(body)) + body)
            elif key in SIZES:
                await send_object(request, key, writer)
            else:
                writer.write(headers("404 Not Found", 0))
    except (asyncio.IncompleteReadError, ConnectionError):
        writer.close()


async def main() -> None:
    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


asyncio.run(main())
