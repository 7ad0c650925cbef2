"""Plain DuckDB, through its C API."""

import ctypes
import os
from pathlib import Path


class Rejected(Exception):
    pass


class DuckDB:
    def __init__(self) -> None:
        self.library = ctypes.CDLL(os.environ["SC_DUCKDB"])
        self.library.duckdb_result_error.restype = ctypes.c_char_p
        self.database, self.connection = ctypes.c_void_p(), ctypes.c_void_p()
        if self.library.duckdb_open(None, ctypes.byref(self.database)):
            raise OSError("cannot open a DuckDB database")
        if self.library.duckdb_connect(self.database, ctypes.byref(self.connection)):
            raise OSError("cannot connect to DuckDB")
        self.run("SET threads = 1; SET autoinstall_known_extensions = false")
        # It moves a comparison into date_trunc wrongly in the hour that a change of the clocks repeats.
        self.run("SET disabled_optimizers = 'expression_rewriter'")

    def close(self) -> None:
        self.library.duckdb_disconnect(ctypes.byref(self.connection))
        self.library.duckdb_close(ctypes.byref(self.database))

    def run(self, script: str) -> None:
        result = (ctypes.c_uint64 * 6)()  # duckdb_result
        try:
            if self.library.duckdb_query(self.connection, script.encode(), result):
                raise Rejected(self.library.duckdb_result_error(result).decode())
        finally:
            self.library.duckdb_destroy_result(result)

    def json_lines(self, query: str) -> str:
        self.run(f"COPY ({query}) TO 'reference.json' (FORMAT json, USE_TMP_FILE false)")
        return Path("reference.json").read_text()
