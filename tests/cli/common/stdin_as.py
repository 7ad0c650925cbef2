#!/usr/bin/env python3
"""stdin_as.py KIND FILE COMMAND...: run COMMAND with the lines of FILE on that kind of input.

FILE must fit into the kernel's buffer. The kinds null, closed and directory deliver nothing.
"""

import os
import socket
import sys
from pathlib import Path


def open_input(kind: str, path: str) -> int:
    """Return a descriptor that yields the content of path, then end of file."""
    data = Path(path).read_bytes()
    if kind == "terminal":
        master, reader = os.openpty()
        os.set_inheritable(master, True)  # closing it would discard the input
        os.write(master, data + b"\x04")
        return reader
    if kind == "socket":
        reader, writer = (end.detach() for end in socket.socketpair())
    elif kind == "fifo":
        os.mkfifo(path + ".fifo")
        reader = os.open(path + ".fifo", os.O_RDONLY | os.O_NONBLOCK)
        writer = os.open(path + ".fifo", os.O_WRONLY)
        os.unlink(path + ".fifo")
    elif kind == "pipe":
        reader, writer = os.pipe()
    else:
        return os.open({"file": path, "null": os.devnull, "directory": "."}[kind], os.O_RDONLY)
    os.write(writer, data)
    os.close(writer)
    return reader


if __name__ == "__main__":
    if sys.argv[1] == "closed":
        os.close(0)
    else:
        os.dup2(open_input(sys.argv[1], sys.argv[2]), 0)
    os.execvp(sys.argv[3], sys.argv[3:])
