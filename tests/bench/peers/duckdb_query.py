"""DuckDB alone, through the library that sc-sql loads: duckdb_query.py LIBRARY QUERY

Prints the first row, and wall and CPU seconds for a cold run (load, open, query) and a warm one. Python's start-up is excluded.
"""

import ctypes
import json
import sys
import time


def clocks() -> tuple[float, float]:
    return time.perf_counter(), time.process_time()


def main(library: str, query: str) -> None:
    began = clocks()
    duckdb = ctypes.CDLL(library)
    database, connection, result = ctypes.c_void_p(), ctypes.c_void_p(), (ctypes.c_uint64 * 6)()
    if duckdb.duckdb_open(None, ctypes.byref(database)) or duckdb.duckdb_connect(database, ctypes.byref(connection)):
        sys.exit("bench: cannot open DuckDB")
    report = {}
    for run in ("cold", "warm"):
        if duckdb.duckdb_query(connection, query.encode(), result):
            sys.exit(f"bench: DuckDB rejects {query}")
        report[run] = [now - then for now, then in zip(clocks(), began, strict=True)]
        began = clocks()
    value = duckdb.duckdb_value_double
    value.argtypes, value.restype = [ctypes.c_void_p, ctypes.c_uint64, ctypes.c_uint64], ctypes.c_double
    report["row"] = [value(result, column, 0) for column in range(duckdb.duckdb_column_count(result))]
    print(json.dumps(report))


main(*sys.argv[1:])
