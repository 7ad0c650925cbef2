#!/usr/bin/env python3
"""Print a log through the shared libsc of SC_BUILD, which `make build-long` builds.

    libsc_read.py once|wait|poll LOG

"wait" follows the log inside sc_log_reader_next, and "poll" with the descriptor of sc_log_reader_fd. An error gives status 1.
"""

import ctypes
import os
import select
import sys
from pathlib import Path


class Row(ctypes.Structure):
    _fields_ = [("offset", ctypes.c_uint64), ("appended_us", ctypes.c_int64), ("json", ctypes.c_char_p)]


def checked(code):
    if code < 0:
        sys.exit(f"libsc_read.py: error {code}")
    return code


def main(mode, path):
    libraries = list(Path(os.environ["SC_BUILD"], "install/lib").glob("libsc.so.*"))
    if not libraries:
        sys.exit("libsc_read.py: libsc is not built; run make build-long")
    libsc = ctypes.CDLL(str(libraries[0]))
    reader, row = ctypes.c_void_p(), ctypes.POINTER(Row)()
    checked(libsc.sc_log_reader_open(os.fsencode(path), ctypes.c_uint64(0), ctypes.byref(reader), None))
    descriptor = checked(libsc.sc_log_reader_fd(reader, None)) if mode == "poll" else None
    while True:
        while checked(libsc.sc_log_reader_next(reader, -1 if mode == "wait" else 0, ctypes.byref(row), None)):
            os.write(1, b"[%d,%s]\n" % (row.contents.offset, row.contents.json))
        if mode != "poll":
            break
        select.select([descriptor], [], [])
    libsc.sc_log_reader_close(reader)


main(*sys.argv[1:])
