"""Records numbered messages from a real source through bursts, cuts, stops, kills and restarts, in the working directory.

Describe the source in a subclass of Source, and pass an instance to verify(). The log is named "t".
"""

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from datetime import datetime
from pathlib import Path
from typing import Any

INTEROP = Path(os.environ["SC_INTEROP"])
FEEDS = Path(__file__).resolve().parents[2] / "examples/feeds"
WAIT_S = 90
FEW, MANY = 3, 25
REFUSED_S = 7  # more than a silent connection needs to count as working
FIRST_ATTEMPTS = 5
EVERY_BYTE = bytes(range(256)) + b"\r\n\r\n"


def until(condition: Callable[[], object], what: str) -> None:
    deadline, pause_s = time.monotonic() + WAIT_S, 0.01
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(pause_s)
        pause_s = min(pause_s * 1.5, 0.5)


def run(*command: str) -> subprocess.CompletedProcess:
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=WAIT_S)


def recipe(name: str, edits: dict[str, str]) -> list[str]:
    """The options for a copy of a shipped recipe, with the edits that a user would make, such as the host."""
    text = (FEEDS / f"{name}.options").read_text()
    for old, new in edits.items():
        assert old in text, old
        text = text.replace(old, new)
    Path(f"{name}.options").write_text(text)
    return ["--options-file", f"{name}.options"]


def reserve_port() -> int:
    """The port stays bound, so that no other test gets it during a restart. The server needs SO_REUSEADDR, as is usual."""
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    port = holder.getsockname()[1]
    holder.detach()
    return port


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def capture_processes() -> list[int]:
    """The capture and all that it started, including orphans."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "cwd").samefile(".") and b"SCENARIO_ROLE=capture\0" in (process / "environ").read_bytes():
                found.append(int(process.name))
    return found


def hang_up(*connections: socket.socket) -> None:
    for connection in connections:
        with contextlib.suppress(OSError):
            connection.shutdown(socket.SHUT_RDWR)


class Relay:
    """Forwards its own port to the server's. While it is blocked, it discards all data, and ends new connections."""

    def __init__(self, server_port: int) -> None:
        self.server_port = server_port
        self.is_blocked = False
        self.clients: list[socket.socket] = []
        self.lock = threading.Lock()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.address = f"127.0.0.1:{self.port}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            client, server = self.listener.accept()[0], socket.socket()
            with self.lock:
                if self.is_blocked or server.connect_ex(("127.0.0.1", self.server_port)) != 0:
                    client.close()
                    server.close()
                    continue
                self.clients.append(client)
            for ends in (client, server), (server, client):
                threading.Thread(target=self.copy, args=ends, daemon=True).start()

    def copy(self, sender: socket.socket, receiver: socket.socket) -> None:
        with contextlib.suppress(OSError):
            receiver.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := sender.recv(65536):
                if not self.is_blocked:
                    receiver.sendall(data)
        hang_up(sender, receiver)

    @contextlib.contextmanager
    def blocked(self) -> Iterator[None]:
        self.is_blocked = True
        yield
        with self.lock:
            hang_up(*self.clients)
            self.clients.clear()
            self.is_blocked = False


class Source:
    """The server listens on self.port, and the capture connects to self.relay."""

    replays = False  # it resends what the capture missed
    is_durable = False  # also after a restart of the server
    has_backlog = False  # it sends its stored messages even without a valid cursor
    is_ordered = True
    burst = 1000
    binary = EVERY_BYTE

    def __init__(self) -> None:
        self.port = reserve_port()
        self.relay = Relay(self.port)
        self.process: subprocess.Popen | None = None

    def server(self) -> list[str]:
        """The server's command."""
        raise NotImplementedError

    def capture(self) -> list[str]:
        """The arguments of sc-capture, without --log."""
        raise NotImplementedError

    def publish(self, payloads: list[bytes]) -> None:
        """Returns when the server has accepted them. Each is a decimal number, which a space and any bytes may follow."""
        raise NotImplementedError

    def payload(self, row: Any) -> bytes | None:
        """What was published, or None for a row that is not a message."""
        raise NotImplementedError

    def is_ready(self) -> bool:
        return is_listening(self.port)

    def start(self) -> None:
        self.process = process = subprocess.Popen(self.server())
        until(lambda: process.poll() is not None or self.is_ready(), "the server")
        assert process.poll() is None, "the server failed"

    def stop(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def restart(self) -> None:
        self.stop()
        self.start()

    def disconnected(self) -> contextlib.AbstractContextManager:
        """Cuts the capture's connection. It can connect again after the block."""
        return self.relay.blocked()


def overlaps(outage: dict, before: float, after: float) -> bool:
    began, ended = (datetime.fromisoformat(outage[key]).timestamp() for key in ("began", "ended"))
    return began <= after and before <= ended


class Scenario:
    def __init__(self, source: Source, *options: str) -> None:
        self.source = source
        self.options = options
        self.capture: subprocess.Popen
        self.payloads: dict[int, bytes] = {}
        self.times: dict[int, tuple[float, float]] = {}  # before and after publishing
        self.required: set[int] = set()  # the numbers that no outage excuses

    @contextlib.contextmanager
    def running(self) -> Iterator["Scenario"]:
        try:
            self.source.start()
            self.publish_backlog()
            self.start_capture()
            self.recover(self.source.has_backlog)
            yield self
        finally:
            for pid in capture_processes():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            self.source.stop()

    def start_capture(self) -> None:
        command = ["sc-capture", *self.source.capture(), *self.options, "--retry-wait", "50ms", "--log", "t"]
        self.capture = subprocess.Popen(command, env=os.environ | {"SCENARIO_ROLE": "capture"})

    def end_capture(self, how: signal.Signals) -> None:
        assert self.capture.pid in capture_processes()
        self.capture.send_signal(how)
        self.capture.wait(WAIT_S)
        until(lambda: not capture_processes(), "the end of the capture's processes")

    def stored_payloads(self) -> list[bytes]:
        rows = map(json.loads, run("sc-log", "read", "--payload", "t").stdout.split("\n")[:-1])
        return [payload for payload in map(self.source.payload, rows) if payload is not None]

    def stored(self) -> list[int]:
        return [int(payload.partition(b" ")[0]) for payload in self.stored_payloads()]

    def missing(self) -> set[int]:
        stored = self.stored()
        return {number for number in self.payloads if number > stored[0]} - set(stored)

    def info(self) -> dict:
        return json.loads(run("sc-log", "info", "--json", "t").stdout)

    def publish(self, count: int, *, is_required: bool, suffix: bytes = b"") -> None:
        first, before = len(self.payloads) + 1, time.time()
        batch = {number: b"%d%s" % (number, suffix) for number in range(first, first + count)}
        self.source.publish(list(batch.values()))
        self.payloads |= batch
        self.times |= dict.fromkeys(batch, (before, time.time()))
        if is_required:
            self.required.update(batch)

    def has_reached(self, number: int) -> bool:
        assert self.capture.poll() is None, f"the capture ended with status {self.capture.returncode}"
        return max(self.stored(), default=0) >= number

    def catch_up(self) -> None:
        until(lambda: self.has_reached(len(self.payloads)), f"message {len(self.payloads)}")

    def publish_until_heard(self) -> None:
        """For a connection that may get no replay."""
        first = len(self.payloads) + 1

        def is_heard() -> bool:
            self.publish(1, is_required=False)
            return self.has_reached(first)

        until(is_heard, "a message on the new connection")
        self.catch_up()

    def publish_backlog(self) -> None:
        if self.source.has_backlog:
            self.publish(1, is_required=True)

    def publish_live(self, count: int = 1, suffix: bytes = b"") -> None:
        self.publish(count, is_required=True, suffix=suffix)
        self.catch_up()

    def recover(self, expects_replay: bool) -> None:
        if expects_replay:
            self.catch_up()
        else:
            self.publish_until_heard()
        for _ in range(FEW):
            self.publish_live()

    def cut(self, count: int) -> None:
        with self.source.disconnected():
            self.publish(count, is_required=self.source.replays)
        self.recover(self.source.replays)

    def restart_capture(self, how: signal.Signals, count: int, in_flight: int = 0) -> None:
        if in_flight:
            self.publish(in_flight, is_required=self.source.replays)
        self.end_capture(how)
        self.publish(count, is_required=self.source.replays)
        self.start_capture()
        self.recover(self.source.replays)

    def restart_server(self, count: int) -> None:
        with self.source.disconnected():
            self.publish(count, is_required=self.source.is_durable)
            self.source.restart()
            self.publish_backlog()
        self.recover(self.source.is_durable or self.source.has_backlog)

    def check(self) -> None:
        stored, missing = self.stored(), self.missing()
        print(run("sc-log", "info", "t").stdout, f"{len(missing)} of {len(self.payloads)} are missing")
        for number, payload in zip(stored, self.stored_payloads(), strict=True):
            assert payload == self.payloads[number], payload
        assert not missing & self.required, f"lost: {sorted(missing & self.required)}"
        reported = [outage for outage in self.info()["outages"] if outage.get("ended") and not outage.get("confirmed")]
        for number in missing:
            assert any(overlaps(outage, *self.times[number]) for outage in reported), (number, self.times[number], reported)


def assert_shut_out(source: Source, reason: str, *options: str, wrapper: tuple[str, ...] = ()) -> None:
    """A capture that cannot record gives the reason, fails its check, and does not flood the server."""
    shutil.rmtree("refused", ignore_errors=True)
    run("sc-log", "create", "refused").check_returncode()
    before = len(source.relay.clients)
    result = run(*wrapper, "sc-capture", *(options or source.capture()), "--log", "refused", "--for", f"{REFUSED_S}s")
    connections = len(source.relay.clients) - before
    print(f"status {result.returncode} after {connections} connections:", result.stderr[-1000:])
    assert connections <= FIRST_ATTEMPTS + REFUSED_S
    assert result.returncode in (os.EX_UNAVAILABLE, os.EX_PROTOCOL, os.EX_NOPERM) and reason in result.stderr
    assert not run("sc-log", "read", "refused").stdout
    assert run("sc-log", "check", "--levels", "refused").stdout.startswith("CRITICAL")


def verify_expiries(source: Source, expire: Callable[[], None]) -> None:
    """One capture continues after two expiries of its cursor, and reports what they lost."""
    with Scenario(source).running() as scenario:
        for _ in range(2):
            with source.disconnected():
                scenario.publish(FEW, is_required=False)
                expire()
            scenario.recover(expects_replay=False)
            assert len(source.relay.clients) <= FIRST_ATTEMPTS
        scenario.check()
        assert len(scenario.missing()) > FEW, "a cursor has not expired"


def verify(source: Source) -> None:
    """Messages are stored once, in order and unchanged. Any that the source cannot replay lie in a reported outage."""
    with Scenario(source).running() as scenario:
        scenario.publish_live(source.burst)
        scenario.publish_live(FEW, b" " + source.binary)
        scenario.cut(MANY)
        for how in signal.SIGTERM, signal.SIGINT, signal.SIGTERM, signal.SIGKILL:
            # A message that is lost in flight was published before the outage began.
            scenario.restart_capture(how, FEW, in_flight=MANY if source.replays else 0)
        scenario.restart_server(MANY)
        scenario.end_capture(signal.SIGTERM)
        scenario.check()
        stored = scenario.stored()
        assert len(stored) == len(set(stored)), f"repeated: {stored}"
        assert stored == sorted(stored) or not source.is_ordered, f"out of order: {stored}"
