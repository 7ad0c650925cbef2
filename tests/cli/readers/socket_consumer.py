"""Runs a command with a socket as its standard output, copies that output, and reports on standard error in JSON.

    socket_consumer.py MODE COMMAND...

copy    read a Unix socket
tcp     read a TCP connection
stop    send SIGTERM when the first bytes have arrived, and read once the command has ended
hold    read once the file `released` exists
"""

import json
import os
import socket
import subprocess
import sys
import threading
import time


def tcp_pair():
    with socket.create_server(("127.0.0.1", 0)) as server:
        client = socket.create_connection(server.getsockname())
        return server.accept()[0], client


def main():
    mode, *command = sys.argv[1:]
    ours, theirs = tcp_pair() if mode == "tcp" else socket.socketpair()
    report = {"largest_read": 0}

    def note_buffer(name):
        report[name] = theirs.getsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF)

    def close_at_end():
        child.wait()
        note_buffer("buffer_after")
        theirs.close()

    note_buffer("buffer_before")
    child = subprocess.Popen(command, stdout=theirs)
    ours.recv(1, socket.MSG_PEEK)
    note_buffer("buffer_during")
    if mode == "stop":
        child.terminate()
        child.wait()
    while mode == "hold" and not os.path.exists("released"):
        time.sleep(0.01)
    threading.Thread(target=close_at_end).start()
    while piece := ours.recv(1 << 20):
        report["largest_read"] = max(report["largest_read"], len(piece))
        sys.stdout.buffer.write(piece)
    print(json.dumps(report), file=sys.stderr)
    sys.exit(0 if mode == "stop" else child.returncode)


main()
