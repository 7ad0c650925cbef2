"""capture.py FIRST-LAST: every message of a numbered feed is accounted for, whatever happens to its capture.

Each is in the log once, in the side file, or inside a recorded outage. sc-log check fails exactly when something was set aside or
a number is missing. A seed chooses whether the feed is a WebSocket or JSON Lines, whether it can replay,
and which harms occur.
"""

import base64
import contextlib
import hashlib
import json
import random
import re
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

MAP = 'if .unmappable then error("shape") else {n, v} end'
SCHEMA = '{"type":"object","properties":{"n":{"type":"integer"},"v":{"type":"integer"}}}'
LIMIT_S = 60


class Run:
    def __init__(self, seed: int, directory: Path) -> None:
        self.random, self.directory, self.log = random.Random(seed), directory, directory / "t"
        self.replays = seed % 2 == 0
        self.jsonl = seed % 3 == 0
        self.harms = [harm for harm in ("unmappable", "refused", "dropped") if self.random.random() < 0.25]
        self.messages: list[dict] = []
        self.dropped: set[int] = set()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.listener.settimeout(LIMIT_S)
        self.capture: subprocess.Popen | None = None
        (directory / "archive").mkdir()
        (directory / "schema").write_text(SCHEMA)

    def sc(self, *words: object) -> str:
        return subprocess.run(list(map(str, words)), cwd=self.directory, check=True, capture_output=True, text=True).stdout

    def start(self) -> None:
        url = f"http://127.0.0.1:{self.listener.getsockname()[1]}/"
        source = [url + "?from={cursor}", "--resume", ".n"] if self.replays else [url]
        if self.jsonl:
            source += ["--data", ""]
        options = ["--log", "t", "--schema", "schema", "--map", MAP, "--sequence", ".n", "--retry-wait", "1ms"]
        self.capture = subprocess.Popen(["sc-capture", *source, *options], cwd=self.directory, stderr=subprocess.DEVNULL)

    def stop(self, kill: bool) -> None:
        if self.capture:
            self.capture.kill() if kill else self.capture.terminate()
            self.capture.wait(LIMIT_S)
        self.capture = None

    def accept(self) -> tuple[socket.socket, int]:
        """A connection, and the index of the first message that it gets."""
        connection, _ = self.listener.accept()
        with connection.makefile("rb") as lines:
            request = b"".join(iter(lines.readline, b"\r\n")).decode()
        cursor = re.search(r"from=(\d+)", request)
        first = int(cursor[1]) - 1 if cursor else len(self.messages)
        if self.jsonl:
            connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\n\r\n")
            return connection, first
        key = re.findall(r"(?i)sec-websocket-key: (\S+)", request)[0] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
        digest = base64.b64encode(hashlib.sha1(key.encode()).digest())
        head = b"HTTP/1.1 101 OK\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        connection.sendall(head + b"Sec-WebSocket-Accept: %s\r\n\r\n" % digest)
        return connection, first

    def produce(self, count: int, harmful: bool = True) -> None:
        for _ in range(count):
            n = len(self.messages) + 1
            harm = self.random.choice(self.harms) if harmful and self.harms and self.random.random() < 0.02 else None
            self.messages.append({"n": n, "v": "text" if harm == "refused" else n, "unmappable": harm == "unmappable"})
            if harm == "dropped":
                self.dropped.add(n)

    def send(self, connection: socket.socket, first: int) -> None:
        texts = (json.dumps(message).encode() for message in self.messages[first:] if message["n"] not in self.dropped)
        if self.jsonl:
            cut_line = b'{"n":0,"v":0}'[: self.random.randrange(13)]
            connection.sendall(b"".join(text + b"\n" for text in texts) + cut_line)
        else:
            connection.sendall(b"".join(bytes([0x81, len(text)]) + text for text in texts))

    def await_last(self) -> None:
        end = time.monotonic() + LIMIT_S
        while f'"n":{len(self.messages)},' not in self.sc("sc-log", "tail", "-n", 1, "t"):
            assert time.monotonic() < end, "the last message was not stored"
            time.sleep(0.005)

    def connection(self, ending: str) -> None:
        if not self.capture:
            self.start()
        connection, first = self.accept()
        with connection:
            self.produce(self.random.randrange(200))
            self.produce(1, harmful=False)
            self.send(connection, first)
            if ending == "kill at once":
                time.sleep(self.random.random() / 200)
            else:
                self.await_last()
            if ending.startswith("kill"):
                self.stop(kill=True)
            elif ending == "stop":
                self.capture.terminate()
                with contextlib.suppress(ConnectionResetError):
                    connection.recv(100)  # the close frame, or the end
        if ending == "stop":
            self.capture.wait(LIMIT_S)
            self.capture = None

    def play(self) -> None:
        self.harms, harms = [], self.harms  # a gap shows only after the first number
        self.connection("cut")
        self.harms = harms
        for _ in range(8):
            if self.replays or "dropped" in self.harms:
                self.produce(self.random.randrange(3))  # while nobody listens
            self.connection(self.random.choice(["cut", "stop", "kill", "kill at once"]))
            if self.random.random() < 0.4:
                self.sc("sc-seal", "t", "--archive", "archive", "--force", "--keep-local", "1ms")
        self.connection("stop")

    def judge(self) -> str:
        rows = [json.loads(line) for line in self.sc("sc-catchup", "t").splitlines()]
        offsets = {message["n"]: offset for offset, message in rows}
        assert len(offsets) == len(rows), "a message was stored twice"
        side = self.log / "refused.jsonl"
        records = [json.loads(line) for line in side.read_text().splitlines()] if side.exists() else []
        aside = {(record.get("row") or record["message"])["n"] for record in records}
        missing = set(range(1, len(self.messages) + 1)) - set(offsets) - aside
        ends = {outage["next_offset"] for outage in json.loads(self.sc("sc-log", "info", "--json", "t"))["outages"]}
        for n in missing:
            assert min(offset for m, offset in offsets.items() if m > n) in ends, f"message {n} is missing outside any outage"
        assert not self.replays or missing <= self.dropped, f"the replay lost {sorted(missing - self.dropped)}"
        check = subprocess.run(["sc-log", "check", self.log], capture_output=True, text=True, check=False)
        expected = 2 if aside else 1 if missing else 0  # a gap is over, so it is only a warning
        assert check.returncode == expected, f"{len(aside)} set aside, {len(missing)} missing: {check.stdout}"
        return f"{len(rows)} stored, {len(aside)} set aside, {len(missing)} missing"


def main() -> int:
    first, last = map(int, sys.argv[1].split("-"))
    failed = 0
    for seed in range(first, last + 1):
        with tempfile.TemporaryDirectory() as directory:
            run = Run(seed, Path(directory))
            try:
                run.play()
                print(f"ok seed {seed}: {run.judge()}")
            except (AssertionError, OSError, subprocess.SubprocessError) as error:
                print(f"FAILED seed {seed}: {error} {getattr(error, 'stderr', '')}")
                failed += 1
            finally:
                run.stop(kill=True)
                run.listener.close()
    print(f"capture.py: {last + 1 - first - failed} passed, {failed} failed")
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
