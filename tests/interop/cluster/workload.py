"""Concurrent writers and readers on every node of a cluster, and the checks of what they observed."""
import collections
import concurrent.futures
import itertools
import json
import random
import subprocess
import threading
import time

from nodes import INTEROP, Client, wait_until

NEVER = 1 << 62  # the return time of an append whose outcome is unknown
UNAVAILABLE = (0, 503)


def porcupine(history):
    lines = "".join(json.dumps(operation) + "\n" for operation in history)
    return subprocess.run([INTEROP / "porcupine/linearizable"], input=lines, stdout=subprocess.PIPE, text=True).stdout.strip()


class Workload:
    """Runs during a `with` block. Each stream has two idempotent producers, which retry on any node. Each node has a reader,
    and a writer that never retries, so that a repeated message is the cluster's fault."""

    def __init__(self, cluster, pause_s=0.03):
        # More shards have more producers, which pause longer, so that the total rate stays the same.
        self.cluster, self.pause_s = cluster, pause_s * max(1, cluster.shards / 2)
        # At least two, and one in each shard.
        self.streams = [cluster.name_in(i % cluster.shards, chr(ord("a") + i)) for i in range(max(2, cluster.shards))]
        self.history, self.workers = [], []
        self.acknowledged = collections.Counter()  # by writer
        self.stopping, self.local = threading.Event(), threading.local()
        self.pool = concurrent.futures.ThreadPoolExecutor(2 * len(self.streams) + 2 * len(cluster.nodes))
        # All messages have one size, so an offset can be converted to a number of messages.
        self.stride = self._position(self._create("stride", self._message("", 0)))
        for stream in self.streams:
            self._create(stream)

    def __enter__(self):
        for stream, i in itertools.product(self.streams, range(2)):
            self._spawn(self._produce, stream, f"{stream}{i}")
        for node in self.cluster.nodes:
            self._spawn(self._write, node)
            self._spawn(self._follow, node)
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.pool.shutdown()
        for worker in self.workers:
            worker.result()

    def _spawn(self, function, *args):
        self.workers.append(self.pool.submit(function, *args))

    def _available(self, *request):
        return wait_until("a response", lambda: (r := self.cluster.owner().request(*request)).status not in UNAVAILABLE and r)

    def _create(self, stream, body=None):
        response = self._available("PUT", stream, body)
        assert response.status in (200, 201), response
        return response

    @staticmethod
    def _message(writer, number):
        return f"{writer:_<6}{number:09}\n"

    @staticmethod
    def _position(response):
        return int(response.headers["Stream-Next-Offset"].split("_")[1])

    def _running(self):
        return not self.stopping.wait(random.uniform(0, 2 * self.pause_s))

    def _client(self, node):
        clients = vars(self.local)
        if node.name not in clients or clients[node.name].port != node.port:
            clients[node.name] = Client(node.port, self.cluster.ttl_s)
        return clients[node.name]

    def _record(self, kind, stream, call, messages, response=None, end=None):
        self.history.append({"kind": kind, "stream": stream, "call": call, "return": end or time.monotonic_ns(),
                             "messages": messages.split(), "length": response and self._position(response) // self.stride})

    def _produce(self, stream, name):
        node, call = random.choice(self.cluster.nodes), None
        while self._running():
            call, number = call or time.monotonic_ns(), self.acknowledged[name]
            message = self._message(name, number)
            response = self._client(node).request("POST", stream, message,
                                                  {"Producer-Id": name, "Producer-Epoch": 0, "Producer-Seq": number})
            if response.status in UNAVAILABLE:
                node = random.choice(self.cluster.others(node) or [node])
                continue
            assert response.status in (200, 204), f"{node.name}, {message!r}: {response}"
            self._record("append", stream, call, message, response if response.status == 200 else None)
            self.acknowledged[name] += 1
            call = None
        if call:
            self._record("append", stream, call, message, end=NEVER)

    def _write(self, node):
        numbers = itertools.count()
        while self._running():
            call, stream, message = time.monotonic_ns(), random.choice(self.streams), self._message(node.name, next(numbers))
            response = self._client(node).request("POST", stream, message)
            if response.status in UNAVAILABLE:
                self._record("append", stream, call, message, end=NEVER)
            else:
                assert response.status == 204, f"{node.name}, {message!r}: {response}"
                self._record("append", stream, call, message, response)

    def _read(self, client, method, stream, offset="-1", **options):
        """Returns the offset to continue from."""
        call = time.monotonic_ns()
        response = client.request(method, f"{stream}?offset={offset}", **options)
        if response.status in UNAVAILABLE:
            return offset
        assert response.status == 200, f"{method} {stream} at {offset}: {response}"
        if method == "HEAD" or response.headers["Stream-Up-To-Date"]:
            self._record("read", stream, call, response.body.decode(), response)
        return offset if method == "HEAD" else response.headers["Stream-Next-Offset"]

    def _follow(self, node):
        offsets = dict.fromkeys(self.streams, "-1")
        while self._running():
            stream = random.choice(self.streams)
            offsets[stream] = self._read(self._client(node), random.choice(("GET", "HEAD")), stream, offsets[stream])

    def probe(self, node, sent=lambda: None):
        """Adds a read from a node that may be stale to the history; calls sent() before waiting for the response."""
        self._read(node.client(), "HEAD", self.streams[0], sent=sent)

    def progress(self, appends=3):
        """Waits until every producer has had more appends acknowledged."""
        goals = {f"{stream}{i}": self.acknowledged[f"{stream}{i}"] + appends for stream in self.streams for i in range(2)}

        def reached():
            for worker in self.workers:
                if worker.done():
                    worker.result()
            return all(self.acknowledged[name] >= goal for name, goal in goals.items())

        wait_until("acknowledged appends", reached)

    def audit(self):
        """Reads everything back, checks it and completes the history. Returns the number of acknowledged appends."""
        positions = {}
        for stream in self.streams:
            call, text, offset = time.monotonic_ns(), "", "-1"
            while True:
                response = self._available("GET", f"{stream}?offset={offset}")
                assert response.status == 200, response
                text, offset = text + response.body.decode(), response.headers["Stream-Next-Offset"]
                if response.headers["Stream-Up-To-Date"]:
                    break
            self._record("read", stream, call, text, response)
            for position, message in enumerate(text.split(), 1):
                assert message not in positions, f"{message} is repeated"
                positions[message] = position
        appends = [op for op in self.history if op["kind"] == "append"]
        for op in appends:
            position = positions.get(op["messages"][0])
            assert position or op["return"] == NEVER, f"acknowledged but lost: {op}"
            # Where no response gave the position, only this one is consistent with the final read.
            op["length"] = op["length"] or position
        # An unacknowledged append that is absent never happened; a read that saw it makes the history illegal.
        self.history = [op for op in self.history if op["length"] is not None]
        return sum(op["return"] != NEVER for op in appends)
