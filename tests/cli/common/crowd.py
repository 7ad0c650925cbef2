"""Queue TLS clients at a suspended server, resume it, and print the numbers of those that it closes without a handshake.

    crowd.py PID PORT CLIENTS [--wait SECONDS] [--leave N] [--others N] [--plain]

With --leave, the first N clients give up while they wait. With --others, N other programs connect first.
Every client that is not closed must get a response, and so must each retry.
"""
import argparse
import os
import signal
import socket
import ssl
import time

WAIT_S = float(os.environ["SC_WAIT_S"])
TCP_FIN_WAIT2 = 5
CONTEXT = ssl.create_default_context(cafile="server.pem")
CONTEXT.set_ecdh_curve("prime256v1")  # a system may prefer a much slower one


def wait_for(condition):
    deadline = time.monotonic() + WAIT_S
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


def queue_length(port):
    with open("/proc/net/tcp", encoding="ascii") as table:
        for _, local, _, state, queues, *_ in map(str.split, table):
            if local.endswith(f":{port:04X}") and state == "0A":
                return int(queues.split(":")[1], 16)
    return None


def dial(port):
    client = socket.create_connection(("127.0.0.1", port), WAIT_S)
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return client


def give_up(client):
    client.shutdown(socket.SHUT_WR)
    wait_for(lambda: client.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)[0] == TCP_FIN_WAIT2)


def is_served(client, plain):
    try:
        stream = client if plain else CONTEXT.wrap_socket(client, server_hostname="localhost")
    except (ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError):
        return False
    with stream:
        stream.sendall(b"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n")
        assert stream.recv(4096).startswith(b"HTTP/1.1 200")
    return True


def main():
    parser = argparse.ArgumentParser()
    for name in ("pid", "port", "clients"):
        parser.add_argument(name, type=int)
    parser.add_argument("--wait", type=float, default=0)
    parser.add_argument("--leave", type=int, default=0)
    parser.add_argument("--others", type=int, default=0)
    parser.add_argument("--plain", action="store_true")
    o = parser.parse_args()
    wait_for(lambda: queue_length(o.port) == o.others)
    clients = [dial(o.port) for _ in range(o.clients)]
    wait_for(lambda: queue_length(o.port) == o.others + o.clients)
    for client in clients[:o.leave]:
        give_up(client)
    time.sleep(o.wait)  # the kernel measures their age, and a longer sleep changes nothing
    os.kill(o.pid, signal.SIGCONT)
    closed = [i for i in range(o.leave, o.clients) if not is_served(clients[i], o.plain)]
    assert all(is_served(dial(o.port), o.plain) for _ in closed)
    print(closed)


main()
