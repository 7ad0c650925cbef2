"""The recipes that record a command, as sources for scenario.py. cookbook.bats runs `commands.py CASE`."""

import base64
import collections
import contextlib
import http.server
import json
import os
import re
import shlex
import signal
import socket
import struct
import subprocess
import sys
import threading
from pathlib import Path

from scenario import (
    EVERY_BYTE,
    FEW,
    INTEROP,
    Scenario,
    Source,
    assert_shut_out,
    capture_processes,
    hang_up,
    recipe,
    run,
    until,
    verify,
    verify_expiries,
)

LONG_TEXT = ('é€"\\' * 3000).encode()
BINARY_LINE = EVERY_BYTE.replace(b"\n", b"") + b"."


def guide_option(name):
    """Its value for the first capture in the file `section`, which has the guide's commands."""
    text = Path("section").read_text().replace("\\\n", "")
    words = shlex.split(re.search("^sc-capture .*", text, re.MULTILINE)[0])
    return words[words.index(name) + 1]


def line_of(row):
    if isinstance(row, int):
        return b"%d" % row
    return base64.b64decode(row["$base64"]) if "$base64" in row else row["$text"].encode()


def suspend(program):
    (pid,) = (pid for pid in capture_processes() if Path(f"/proc/{pid}/comm").read_text().strip() == program)
    os.kill(pid, signal.SIGSTOP)
    return pid


class Journal(Source):
    """Needs an empty /run and /var/log of its own."""

    replays = is_durable = True
    binary = EVERY_BYTE * 20

    def server(self):
        settings = Path("/run/systemd/journald.conf.d")
        settings.mkdir(parents=True, exist_ok=True)
        (settings / "zz-test.conf").write_text("[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=\nForwardToSyslog=no\n")
        return ["systemd-journald"]

    def is_ready(self):
        return run("journalctl", "--sync").returncode == 0

    def capture(self):
        return recipe("journal", {})

    def publish(self, payloads):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
            for payload in payloads:
                entry = b"SYSLOG_IDENTIFIER=publisher\nMESSAGE\n%s%s\n" % (struct.pack("<Q", len(payload)), payload)
                sender.sendto(entry, "/run/systemd/journal/socket")
        until(self.is_ready, "journald to store the entries")

    def payload(self, row):
        if row.get("SYSLOG_IDENTIFIER") != "publisher":
            return None
        return row["MESSAGE"].encode() if isinstance(row["MESSAGE"], str) else bytes(row["MESSAGE"])

    @contextlib.contextmanager
    def disconnected(self):
        reader = suspend("journalctl")
        yield
        os.kill(reader, signal.SIGKILL)


class Postgresql(Source):
    replays = is_durable = True

    def __init__(self):
        super().__init__()
        os.environ.update(PGHOST="127.0.0.1", PGPORT=str(self.relay.port), PGUSER="postgres", PGDATABASE="postgres")
        os.environ["PATH"] = f"{INTEROP}/postgresql/bin:{os.environ['PATH']}"
        subprocess.run("initdb --no-sync --auth trust -U postgres -E UTF8 --no-locale db".split(), check=True)

    def server(self):
        settings = "wal_level=logical listen_addresses=127.0.0.1 unix_socket_directories= fsync=off shared_buffers=8MB"
        return ["postgres", "-D", "db", "-p", str(self.port), *(f"--{setting}" for setting in settings.split())]

    def is_ready(self):
        return run("pg_isready", "-p", str(self.port)).returncode == 0

    def start(self):
        is_new = not self.process
        super().start()
        if is_new:
            self.sql("CREATE TABLE messages (payload bytea); CREATE TABLE notes (note text)")
            text = Path(self.capture()[1]).read_text()
            subprocess.run(re.search("pg_recvlogical .* --create-slot", text)[0], shell=True, check=True)

    def stop(self):
        self.process.send_signal(signal.SIGQUIT)  # a crash that frees the shared memory
        self.process.wait()

    def sql(self, statements):
        subprocess.run(["psql", "-Xq", "-p", str(self.port), "-vON_ERROR_STOP=1"], input=statements.encode(), check=True)

    def capture(self):
        return recipe("postgresql", {})

    def publish(self, payloads):
        self.sql("".join(f"INSERT INTO messages VALUES ('\\x{payload.hex()}');\n" for payload in payloads))

    def payload(self, row):
        match = re.fullmatch(r"table public.messages: INSERT: payload\[bytea\]:'\\x(.*)'", row["line"])
        return bytes.fromhex(match[1]) if match else None


class Mqtt(Source):
    """Uses the files that the guide's commands have left."""

    burst = 5000
    binary = LONG_TEXT
    topic = 'sensors/a "b" \\ }:é'
    session = "-q 1"

    def server(self):
        Path("own.conf").write_text(Path("broker.conf").read_text().replace("1883", str(self.port)))
        return ["mosquitto", "-c", "own.conf"]

    def with_address(self, text):
        return text.replace("-h 127.0.0.1", f"-h 127.0.0.1 -p {self.relay.port} {self.session}")

    def capture(self):
        return ["--source-cmd", self.with_address(guide_option("--source-cmd")), "--map", guide_option("--map")]

    def encode(self, payload):
        return json.dumps(payload.decode(), ensure_ascii=False).encode()

    def publish(self, payloads):
        command = ["mosquitto_pub", "-h", "127.0.0.1", "-p", str(self.port), "-q", "1", "-t", self.topic]
        messages = list(map(self.encode, payloads))
        if len(messages) > FEW:
            subprocess.run([*command, "-l"], input=b"\n".join(messages) + b"\n", check=True)
            return
        for message in messages:
            subprocess.run([*command, "-s"], input=message, check=True)

    def payload(self, row):
        assert row["topic"] == self.topic, row
        return row["data"].encode()


class MqttHex(Mqtt):
    burst = Source.burst
    binary = EVERY_BYTE
    topic = Mqtt.topic.replace("sensors", "raw")

    def capture(self):
        Path("own.options").write_text(self.with_address(Path("hex.options").read_text()))
        return ["--options-file", "own.options"]

    def encode(self, payload):
        return payload

    def payload(self, row):
        assert row["topic"] == self.topic, row
        return bytes.fromhex(row["hex"])


class TcpLines(Source):
    binary = BINARY_LINE

    def start(self):
        self.listener = socket.create_server(("127.0.0.1", self.port))
        self.listener.setblocking(False)
        self.clients = []

    def stop(self):
        self.listener.close()
        hang_up(*self.clients)

    def capture(self):
        return ["--source-cmd", guide_option("--source-cmd").replace("30003", str(self.relay.port))]

    def publish(self, payloads):
        with contextlib.suppress(BlockingIOError):
            while True:
                self.clients.append(self.listener.accept()[0])
        for client in self.clients:
            with contextlib.suppress(ConnectionError):
                client.sendall(b"\n".join(payloads) + b"\n")

    def payload(self, row):
        return line_of(row)


class PythonScript(TcpLines):
    """A client that never flushes its output."""

    def capture(self):
        os.environ.pop("PYTHONUNBUFFERED", None)
        Path("feed.py").write_text(
            "import socket, sys\n"
            f"for line in socket.create_connection(('127.0.0.1', {self.relay.port})).makefile('rb'):\n"
            "    sys.stdout.buffer.write(line)\n"
        )
        return ["--source-cmd", "python3 feed.py"]


class PollHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        queue = self.server.queue
        body = json.dumps({"text": queue.popleft().decode("latin-1") if queue else None}, indent=1, ensure_ascii=False).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Polled(Source):
    """Each response has the next message, if there is one."""

    binary = EVERY_BYTE * 400  # more than a pipe holds

    def start(self):
        self.site = http.server.HTTPServer(("127.0.0.1", self.port), PollHandler)
        self.site.queue = collections.deque()
        threading.Thread(target=self.site.serve_forever, daemon=True).start()

    def capture(self):
        Path("poll").write_text(Path("poll").read_text().replace("sleep 1", "sleep 0.01"))
        return ["--source-cmd", guide_option("--source-cmd").replace("8080", str(self.port))]

    def publish(self, payloads):
        self.site.queue.extend(payloads)

    def payload(self, row):
        return row["text"] and row["text"].encode("latin-1")


def polls():
    with Scenario(Polled()).running() as scenario:
        scenario.publish_live(30)
        scenario.publish_live(FEW, b" " + Polled.binary)
        for _ in range(FEW):
            scenario.restart_capture(signal.SIGTERM, FEW)
        scenario.end_capture(signal.SIGTERM)
        scenario.check()


def journal_replays():
    with Scenario(Journal()).running() as scenario:
        scenario.publish_live(FEW)
        scenario.source.stop()
        scenario.source.start()
        scenario.publish_live(FEW)
        scenario.restart_capture(signal.SIGKILL, FEW)
        scenario.end_capture(signal.SIGTERM)
        scenario.check()
        assert any(outage.get("confirmed") for outage in scenario.info()["outages"])


def journal_reboot():
    with Scenario(Journal()).running() as scenario:
        scenario.end_capture(signal.SIGTERM)
        scenario.publish(FEW, is_required=True)
        scenario.source.stop()
        Path("boot_id").write_text(Path("/proc/sys/kernel/random/uuid").read_text())
        subprocess.run(["mount", "--bind", "boot_id", "/proc/sys/kernel/random/boot_id"], check=True)
        scenario.source.start()
        scenario.start_capture()
        scenario.publish_live()
        scenario.check()


def journal_expiries():
    verify_expiries(Journal(), lambda: run("journalctl", "--rotate", "--vacuum-size=1").check_returncode())


def journal_access():
    source = Journal()
    with Scenario(source).running():
        (directory,) = Path("/run/log/journal").iterdir()
        for path in directory / "system.journal", directory:
            path.chmod(0)
            assert_shut_out(source, "insufficient permissions", wrapper=("unshare", "--map-user=1"))


def postgresql_logins():
    source = Postgresql()
    rules = Path("db/pg_hba.conf")
    rules.write_text("host all recorder 127.0.0.1/32 scram-sha-256\n" + rules.read_text())
    Path("passwords").touch(0o600)
    Path("passwords").write_text("*:*:*:recorder:secret\n")
    with Scenario(source).running() as scenario:
        scenario.end_capture(signal.SIGTERM)
        source.sql("CREATE USER recorder REPLICATION PASSWORD 'secret'")
        recorder = ("env", "PGUSER=recorder", "PGPASSFILE=absent")
        assert_shut_out(source, "no password supplied", wrapper=recorder)
        assert_shut_out(source, "password authentication failed", wrapper=(*recorder, "PGPASSWORD=wrong"))
        for setting in "PGPASSWORD=secret", "PGPASSFILE=passwords":
            source.publish([b"0"])
            assert "BEGIN" in run(*recorder, setting, "sc-capture", *source.capture(), "--count", "1").stdout


def postgresql_expiries():
    """The slot is the cursor, and only a person can replace a lost one."""
    source = Postgresql()

    def drop_slot():
        query = "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots; SELECT pg_drop_replication_slot('sc')"
        until(lambda: run("psql", "-p", str(source.port), "-Xc", query).returncode == 0, "a free slot")

    def replace_slot():
        drop_slot()
        assert_shut_out(source, "does not exist", wrapper=("env", f"PGPORT={source.port}"))
        source.sql("SELECT pg_create_logical_replication_slot('sc', 'test_decoding')")

    verify_expiries(source, replace_slot)


def mqtt_logins():
    source = Mqtt()
    run("mosquitto_passwd", "-b", "-c", "passwords", "recorder", "secret").check_returncode()
    Path("broker.conf").write_text(Path("broker.conf").read_text().replace("allow_anonymous true", "password_file passwords"))
    try:
        source.start()
        for login in "", "-u recorder -P wrong":
            source.session = login
            assert_shut_out(source, "not authorised")
    finally:
        source.stop()


def equal_changes():
    source, note = Postgresql(), f"a: \r\nBEGIN 5\n\n 7\n{LONG_TEXT.decode()}"
    with Scenario(source).running() as scenario:
        for _ in range(FEW):
            source.sql(f"INSERT INTO notes VALUES ('{note}'), ('{note}')")
            scenario.publish_live()
            scenario.end_capture(signal.SIGTERM)
            # As after pg_recvlogical's acknowledgement, nothing is replayed.
            advance = "SELECT pg_replication_slot_advance('sc', pg_current_wal_lsn())"
            until(lambda query=advance: run("psql", "-Xc", query).returncode == 0, "a free slot")
            scenario.start_capture()
    rows = run("sc-log", "read", "--payload", "t").stdout.splitlines()
    assert "\n".join(json.loads(row)["line"] for row in rows).count(note) == 2 * FEW
    assert all(int(json.loads(row)["xid"]) > 5 for row in rows)


def mqtt_stops():
    """In a persistent session, a stop loses only the message that mosquitto_sub has acknowledged but not printed."""
    source, stops = MqttHex(), 6
    source.session = "-q 1 -c -i recorder"
    with Scenario(source).running() as scenario:
        scenario.end_capture(signal.SIGTERM)
        for _ in range(stops):
            scenario.publish(300, is_required=False, suffix=b" " + b"x" * 2000)
            offset = str(len(scenario.stored()) + 1)
            scenario.start_capture()
            run("sc-log", "read", "t", "--from", offset, "--follow", "--count", "1").check_returncode()
            scenario.end_capture(signal.SIGTERM)
        scenario.start_capture()
        scenario.publish_live()
        assert set(scenario.stored_payloads()) <= set(scenario.payloads.values())
        assert len(scenario.missing()) <= stops, scenario.missing()
        assert not Path("t/refused.jsonl").exists()


def mqtt_drops():
    Path("broker.conf").write_text(re.sub("max_queued_messages.*", "", Path("broker.conf").read_text()))
    with Scenario(Mqtt(), "--sequence", ".payload | fromjson | tonumber").running() as scenario:
        subscriber = suspend("mosquitto_sub")
        scenario.publish(1100, is_required=False)
        os.kill(subscriber, signal.SIGCONT)
        until(lambda: scenario.has_reached(1000), "the queued messages")
        scenario.publish_live()
        scenario.end_capture(signal.SIGTERM)
        assert scenario.missing()


def application():
    """The file `section` has the pipeline. The application dies by a signal, with its last lines still in the pipe."""
    lines = [b"%d" % number for number in range(5000)] + [BINARY_LINE, b"a\0b", LONG_TEXT, b'{"a":"\xff"}', b"[" * 5000]
    Path("lines").write_bytes(b"\n".join(lines) + b"\n")
    signals = signal.SIGTERM, signal.SIGTERM, signal.SIGKILL
    for how in signals:
        script = f"import os, sys\nsys.stdout.buffer.writelines(open('lines', 'rb'))\nos.kill(os.getpid(), {how:d})"
        Path("app.py").write_text(script)
        subprocess.run(["sh", "-e", "section"], check=True)
    rows = run("sc-log", "read", "--payload", "data/app").stdout.splitlines()
    assert [line_of(json.loads(row)) for row in rows] == lines * len(signals)


SOURCES = {source.__name__: source for source in (Journal, Postgresql, Mqtt, MqttHex, TcpLines, PythonScript)}
CASES = {case.__name__: case for case in (polls, journal_replays, journal_reboot, equal_changes, mqtt_stops, mqtt_drops,
                                          application, journal_expiries, journal_access, postgresql_logins,
                                          postgresql_expiries, mqtt_logins)}

if __name__ == "__main__":
    if sys.argv[1] in SOURCES:
        verify(SOURCES[sys.argv[1]]())
    else:
        CASES[sys.argv[1]]()
