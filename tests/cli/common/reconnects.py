"""Cut 5,000 connections of a client, each after the server's first frame, and compare what the client then holds.

    reconnects.py SERVER_PORT COMMAND...

PORT in the command stands for the port of this proxy. The client is measured while it waits for a handshake.
"""
import mmap
import os
import re
import select
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

WAIT_S = 60
MONOTONIC = 1  # in the file of tests/fault/clock_preload.c
BACKOFF_US = 30_000_000
ALLOCATOR_KIB = 64  # a leak of the smallest allocation for each connection would take 140


def usage(pid):
    memory = re.search(r"Anonymous:\s+(\d+)", Path(f"/proc/{pid}/smaps_rollup").read_text())
    return len(os.listdir(f"/proc/{pid}/fd")), int(memory[1])


def relay_first_frame(client, server):
    response = b""
    while not response.partition(b"\r\n\r\n")[2]:
        readable = select.select([client, server], [], [], WAIT_S)[0]
        assert readable, "the server sent no frame"
        source = readable[0]
        data = source.recv(65536)
        assert data, "the connection ended before a frame"
        (server if source is client else client).sendall(data)
        if source is server:
            response += data
    assert response.startswith(b"HTTP/1.1 101"), response
    client.shutdown(socket.SHUT_WR)
    while client.recv(65536):
        pass


def next_request(listener, process, clock):
    """Skip the client's backoff: advance its clock, and interrupt its wait. An attempt that this times out sends nothing."""
    deadline = time.monotonic() + WAIT_S
    while True:
        assert process.poll() is None and time.monotonic() < deadline, "the client does not reconnect"
        process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED)
        has_connected = select.select([listener], [], [], 0)[0]
        if not has_connected:
            clock[MONOTONIC] += BACKOFF_US
        process.send_signal(signal.SIGCONT)
        if select.select([listener], [], [], 0.0002)[0]:
            client = listener.accept()[0]
            client.settimeout(WAIT_S)
            if client.recv(1, socket.MSG_PEEK):
                return client
            client.close()


def measure(listener, process, clock):
    address = ("127.0.0.1", int(sys.argv[1]))
    after = {}
    for ended in range(5001):
        with next_request(listener, process, clock) as client, socket.create_connection(address) as server:
            if ended in (10, 500, 5000):
                after[ended] = usage(process.pid)
            relay_first_frame(client, server)
    return after


def main():
    listener = socket.create_server(("127.0.0.1", 0))
    command = [word.replace("PORT", str(listener.getsockname()[1])) for word in sys.argv[2:]]
    with open("clock", "w+b") as file:
        file.truncate(16)
        clock = memoryview(mmap.mmap(file.fileno(), 0)).cast("q")
    clock[MONOTONIC] = BACKOFF_US
    env = {**os.environ, "SC_CLOCK_FILE": "clock", "LD_PRELOAD": os.environ["SC_BUILD"] + "/fault/clock.so"}
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, env=env) as process:
        try:
            after = measure(listener, process, clock)
        finally:
            process.kill()
    print("descriptors and KiB by connections:", after)
    assert after[5000][0] == after[10][0]
    assert after[5000][1] <= after[500][1] + ALLOCATOR_KIB


main()
