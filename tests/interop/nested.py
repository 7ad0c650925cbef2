"""Compare nested and binary columns with streamcast 0.26.0. See nested.bats for the subcommands."""

import asyncio
import contextlib
import json
import sqlite3
import subprocess
import sys
from pathlib import Path

import msgspec
import streamcast
from streamcast import _codec, _log

LEVEL = {
    "type": "object",
    "properties": {"price": {"type": "number"}, "id": {"type": ["string", "null"], "contentEncoding": "base16"}},
    "required": ["price"],
}
COLUMNS = {
    "n": {"type": "integer"},
    "id": {"type": ["string", "null"], "contentEncoding": "base16", "format": "bytes2"},
    "raw": {"type": ["string", "null"], "contentEncoding": "base64"},
    "bids": {"type": ["array", "null"], "items": LEVEL},
    "tags": {"type": ["object", "null"], "additionalProperties": {"type": ["integer", "null"], "format": "int32"}},
}
SCHEMA = {"type": "object", "properties": COLUMNS, "required": ["n"]}
VALUES = [
    *(None, 1, True, "", "AbCd", "ab cd", "a bcd", "abcdef", "QQ", "QR==", "_w==", "QQ==\n", "é", [], [None], [{}]),
    *([{"price": 1}], [{"id": "FF", "price": 0.5}], [{"price": 2**53 + 1}], [{"price": 1, "x": 1}], [["k", 1]]),
    *({}, {"k": None, "": 1}, {"k": 2**31}, {"k": 1.0}, {"k": True}),
]


def row(n):
    bids = [{"price": n / 4, "id": b"\xff"}]
    return {"n": 2**60 - n, "id": bytes([171, n]), "raw": b"\0\xfe", "bids": bids, "tags": {"é\n": n, "": None}}


def sc_log(*arguments, stdin=""):
    return subprocess.run(["sc-log", *arguments], input=stdin, text=True, stdout=subprocess.PIPE).stdout


async def validate():
    sc_log("create", "t", "--schema", "-", stdin=json.dumps(SCHEMA))
    stream = streamcast.Stream.open("t", root=Path("root").resolve(), schema=SCHEMA, create=True)
    assert json.dumps(json.loads(sc_log("info", "--json", "t"))["schema"]) == json.dumps(stream.schema)
    codec = _codec.from_greeting(SCHEMA)
    rows = [{"n": n, name: value} for name in COLUMNS if name != "n" for n, value in enumerate(VALUES)]
    for message in rows:
        with contextlib.suppress(TypeError, ValueError, sqlite3.ProgrammingError):
            await stream.send(codec.inbound(message))
    theirs = [[offset, codec.outbound(message)] async for offset, _, message in _log.rows(stream.log, 1, 1000)]
    await stream.aclose()
    ours = sc_log("append", "t", "--skip-bad", "bad", stdin="\n".join(map(json.dumps, rows)))
    assert len(theirs) > 10
    assert [json.loads(line) for line in ours.splitlines()] == json.loads(msgspec.json.encode(theirs))


async def clients(url):
    async with streamcast.publish(url) as publisher:
        offsets = [await publisher.send(row(n)) for n in (1, 2)]
    async with streamcast.connect(url, offset=offsets[0], where={"id": "AB02"}) as subscription:
        offset, _, message = await subscription.recv()
        assert (offset, message) == (offsets[1], row(2))
    for where, reason in (({"bids": 1}, "is a list"), ({"id": "zz"}, "not base16")):
        try:
            async with streamcast.connect(url, where=where):
                raise AssertionError(where)
        except streamcast.ProtocolError as error:
            assert reason in str(error), error


async def migrated_stream():
    """Write sealed, migrated and buffered rows, and print the frames that an import must keep."""
    async def write(stream, numbers, **extra):
        for n in numbers:
            await stream.send({**row(n), **extra})
            if n % 10 == 5:
                stream.log.seal(flush=True)
        assert stream.log.buffered_rows()
        async for _, frame in _log.replay(stream.log, 1, 100, outbound=_codec.from_greeting(SCHEMA).outbound):
            print(frame.decode())
        await stream.aclose()

    root = Path("root").resolve()
    await write(streamcast.Stream.open("book", root=root, schema=SCHEMA, sort_by=["n"], create=True), range(10))
    columns = {**COLUMNS, "raw": {"type": "string", "contentEncoding": "base16"}, "note": {"type": "string"}}
    schema = {"type": "object", "properties": columns, "required": ["n", "raw", "note"]}
    stream = streamcast.Stream.migrate("book", root=root, schema=schema)
    await write(stream, range(10, 20), note="x")


asyncio.run({"validate": validate, "clients": clients, "migrated": migrated_stream}[sys.argv[1]](*sys.argv[2:]))
