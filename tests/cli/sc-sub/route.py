"""A TCP relay that sends each connection to the next of some ports, and records its first line.

    route.py REQUESTS PORT...

It prints its own port. The last PORT gets all further connections. A PORT of 0 closes the connection,
and PORT+SECONDS delays it.
"""

import contextlib
import itertools
import socket
import sys
import threading
import time


def copy(source, target):
    with contextlib.suppress(ConnectionError):
        while data := source.recv(1 << 16):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_WR)


routes = [[int(number) for number in route.split("+")] for route in sys.argv[2:]]
with socket.create_server(("127.0.0.1", 0)) as listener, open(sys.argv[1], "wb", buffering=0) as requests:
    print(listener.getsockname()[1], flush=True)
    for port, *delay in itertools.chain(routes, itertools.repeat(routes[-1])):
        client = listener.accept()[0]
        head = client.recv(1 << 16)
        requests.write(head.split(b"\r")[0] + b"\n")
        if not port:
            client.close()
            continue
        time.sleep(sum(delay))
        server = socket.create_connection(("127.0.0.1", port))
        server.sendall(head)
        for ends in (client, server), (server, client):
            threading.Thread(target=copy, args=ends, daemon=True).start()
