"""The S3 mock, with millions of stand-in segments in s3://bucket/t that it computes on request.

Once stand-ins.json exists, every segment below its `count` that is no file is a copy of the real one numbered `template`.
The copy's index has its own offsets and time, so searches work, but its rows cannot be replayed.
"""

import ctypes
import json
import re
import struct
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parent.parent / "interop"))
import s3mock

FIRST_OFFSET, ROWS = 10**10, 1000  # all offsets have the same length
SEGMENT_US = 60_000_000
SEALED, SETTINGS = "t/sealed/", Path("stand-ins.json")
INDEX_MAGIC = b"SCSEGIX\x01"


class Hash(ctypes.Structure):
    _fields_ = (("low", ctypes.c_uint64), ("high", ctypes.c_uint64))


def first_offset(number: int) -> int:
    return FIRST_OFFSET + number * ROWS


def segment_key(number: int) -> str:
    return f"{SEALED}{first_offset(number):020}-{first_offset(number + 1) - 1:020}.ndjson.zst"


def segment_number(key: str) -> int:
    return max(0, (int(key.removeprefix(SEALED)[:20] or 0) - FIRST_OFFSET) // ROWS)


def shifted(segment: bytes, places: int) -> bytes:
    """SEGMENT with the index of the one that is PLACES later."""
    start = segment.rindex(INDEX_MAGIC)
    end, hash_at = start + struct.unpack_from("<I", segment, start - 4)[0], start + len(INDEX_MAGIC)
    text = segment[hash_at + ctypes.sizeof(Hash) : end]
    for digits, step in ((11, ROWS), (16, SEGMENT_US)):
        text = re.sub(rb"\b\d{%d}\b" % digits, lambda found, step=step: b"%d" % (int(found[0]) + places * step), text)
    xxh3 = ctypes.CDLL("libxxhash.so.0").XXH3_128bits
    xxh3.restype = Hash
    digest = xxh3(text, ctypes.c_size_t(len(text)))
    return segment[:hash_at] + struct.pack(">QQ", digest.high, digest.low) + text + segment[end:]


class Request(s3mock.Request):
    def get(self) -> s3mock.Response:
        if SETTINGS.exists() and self.key.startswith(SEALED) and not self.file.exists():
            settings, number = json.loads(SETTINGS.read_text()), segment_number(self.key)
            if number < settings["count"]:
                template = Path("s3/bucket", segment_key(settings["template"])).read_bytes()
                self.file = Path("stand-in")
                self.file.write_bytes(shifted(template, number - settings["template"]))
        return super().get()

    def listing(self) -> s3mock.Response:
        if not SETTINGS.exists() or self.query.get("prefix") != SEALED:
            return super().listing()
        settings = json.loads(SETTINGS.read_text())
        sizes = {segment_number(file.name): file.stat().st_size for file in (self.file / SEALED).iterdir()}
        first = int(self.query.get("continuation-token", segment_number(self.query.get("start-after", ""))))
        end, size = min(first + self.rules.page, max(sizes) + 1), sizes[settings["template"]]
        rest = f'<ETag>"{0:032}"</ETag><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>'
        parts = [f"<Contents><Key>{segment_key(n)}</Key><Size>{sizes.get(n, size)}</Size>{rest}" for n in range(first, end)]
        if end <= max(sizes):
            parts += [s3mock.element("IsTruncated", "true"), s3mock.element("NextContinuationToken", end)]
        return s3mock.Response(body=s3mock.element("ListBucketResult", *parts).encode())


if __name__ == "__main__":
    s3mock.Request = Request
    s3mock.main()
