"""Reading the lines of an open file."""

import io
import os
from contextlib import suppress
from typing import BinaryIO

from .rows import LINE_BYTES_MAX, Position

BATCH_BYTES = 1 << 18
BATCH_LINES = 4096
ZEROS = bytes(BATCH_BYTES)


def line_at(file: BinaryIO, at: Position) -> bytes:
    """Empty if the file does not have that line."""
    file.seek(at.start)
    line = file.readline(LINE_BYTES_MAX)
    return line if at.is_of(line) else b""


def skip_hole(file: BinaryIO) -> None:
    """After a truncation, a writer without O_APPEND leaves NUL bytes at the start. One alone may be UTF-16."""
    start = file.seek(0)
    if file.read(2) == b"\0\0":
        if isinstance(file, io.BufferedReader):  # it is not compressed, so the file system may know where the data begins
            with suppress(OSError):
                start = file.seek(0, os.SEEK_DATA)
        file.seek(start)
        while (block := file.read(BATCH_BYTES)) == ZEROS:
            start += len(block)
        start += len(block) - len(block.lstrip(b"\0"))
    file.seek(start)


def seek_past(file: BinaryIO, at: Position) -> bool:
    """Moves to the line after AT. False if the file does not have the line at AT."""
    if at.crc is None:
        skip_hole(file)
        return True
    return bool(line_at(file, at))


def read_batch(file: BinaryIO, is_finished: bool) -> tuple[list[bytes], bool]:
    """The next lines, and whether more may follow. A line without a newline waits until its file is finished."""
    lines: list[bytes] = []
    size = 0
    while size < BATCH_BYTES and len(lines) < BATCH_LINES:
        line = file.readline(LINE_BYTES_MAX)
        if line[-1:] != b"\n" and len(line) < LINE_BYTES_MAX:
            return [*lines, line] if line and is_finished else lines, False
        lines.append(line)
        size += len(line)
    return lines, True
