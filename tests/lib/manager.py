#!/usr/bin/env python3
"""A mock service manager: binds /PATH or @NAME, and prints "bound" and then each notification."""

import socket
import sys

name = sys.argv[1]
with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
    manager.bind("\0" + name[1:] if name.startswith("@") else name)
    print("bound", flush=True)
    while True:
        print(manager.recv(4096).decode(), flush=True)
