"""A loopback TCP relay that stands for the network between a node and its bucket or its peers."""
import collections
import contextlib
import re
import socket
import threading
import time

REQUEST = re.compile(rb"(GET|PUT|HEAD|POST|DELETE) (/\S*) HTTP/1\.1\r\n")


def background(function, *args):
    threading.Thread(target=function, args=args, daemon=True).start()


def with_body(source, data):
    if (expect := b"\r\nExpect: 100-continue") in data:
        source.sendall(b"HTTP/1.1 100 Continue\r\n\r\n")
        data = data.replace(expect, b"", 1)
    head = data.partition(b"\r\n\r\n")[0]
    length = re.search(rb"(?i)\ncontent-length: *(\d+)", head)
    while length and len(data) < len(head) + 4 + int(length[1]) and (more := source.recv(1 << 18)):
        data += more
    return data


class Link:
    """Relays `port` to `target`. While `connected` is clear, bytes are held and arrive late, as after a real partition.

    Plain HTTP requests are counted in `requests` and delayed by `delay_s`. `intercept(method, target, data)` sees each
    with its body, and returns the bytes to send instead, or a response for the client.
    """

    def __init__(self, target=None, delay_s=0):
        self.target, self.delay_s, self.intercept = target, delay_s, None
        self.requests = collections.Counter()
        self.connected = threading.Event()
        self.connected.set()
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=512)
        self.port = self.listener.getsockname()[1]
        background(self._accept)

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.connected.set()

    def _accept(self):
        with self.listener, contextlib.suppress(OSError):
            while True:
                background(self._relay, self.listener.accept()[0])

    def _relay(self, client):
        with client, contextlib.suppress(OSError):
            if not (target := self.target):
                return
            with socket.create_connection(("127.0.0.1", target)) as server:
                responses = threading.Thread(target=self._copy, args=(server, client), daemon=True)
                responses.start()
                self._copy(client, server)
                responses.join()

    def _copy(self, source, sink):
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(1 << 18):
                if request := REQUEST.match(data):
                    method, target = request[1].decode(), request[2].decode("latin-1")
                    self.requests["LIST" if "list-type=" in target else method] += 1
                    time.sleep(self.delay_s)
                    if intercept := self.intercept:
                        data = intercept(method, target, with_body(source, data))
                    if data.startswith(b"HTTP/"):
                        source.sendall(data)
                        while source.recv(1 << 18):
                            pass
                        break
                self.connected.wait()
                sink.sendall(data)
        self.connected.wait()
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_WR)
