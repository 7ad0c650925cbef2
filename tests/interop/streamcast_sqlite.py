"""The storage library of streamcast 0.1.0 calls octet_length, which SQLite has only from 3.43."""

import sqlite3
from functools import partial
from typing import Any


def octet_length(value: object) -> int | None:
    return None if value is None else len(value if isinstance(value, bytes) else str(value).encode())


class Connection(sqlite3.Connection):
    def __init__(self, *arguments: Any, **keywords: Any) -> None:
        super().__init__(*arguments, **keywords)
        self.create_function("octet_length", 1, octet_length, deterministic=True)


def add_octet_length() -> None:
    if sqlite3.sqlite_version_info < (3, 43):
        sqlite3.connect = partial(sqlite3.connect, factory=Connection)  # type: ignore[assignment]
