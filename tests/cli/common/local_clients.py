"""Clients with unusual sockets. Each one prints the status of its response, if it reads one.

    local_clients.py KIND PORT METHOD PATH

plain     an ordinary socket
bound     is bound to the loopback interface, as by `curl --interface lo`
mapped    reaches IPv4 through an IPv6 socket, as Java does
half      shuts its side down after the request, as `nc -N` does
closed    closes without waiting for the response
paused    first has a health check answered, prints "connected", and waits for a line of input
"""

import http.client
import socket
import sys

kind, port, method, path = sys.argv[1], int(sys.argv[2]), sys.argv[3], sys.argv[4]


def send(method, path):
    body = "1" if method in ("POST", "PUT") else ""
    fields = f"Host: localhost\r\nContent-Type: application/json\r\nContent-Length: {len(body)}\r\n"
    client.sendall(f"{method} {path} HTTP/1.1\r\n{fields}\r\n{body}".encode())


def receive():
    response = http.client.HTTPResponse(client)
    response.begin()
    return response


client = socket.socket(socket.AF_INET6 if kind == "mapped" else socket.AF_INET)
if kind == "bound":
    client.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"lo")
client.connect(("::ffff:127.0.0.1" if kind == "mapped" else "127.0.0.1", port))
if kind == "paused":
    send("GET", "/health")
    receive().read()
    print("connected", flush=True)
    input()
send(method, path)
if kind == "half":
    client.shutdown(socket.SHUT_WR)
if kind == "closed":
    client.close()
else:
    print(receive().status)
