"""outage_wire.py [NAME]...: sc-serve sends outages as sc-wire(7) describes, also to subscribers that stall."""

import contextlib
import os
import re
import select
import sys
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "books"))
from lab import LIMIT_S, Lab, Program, good, read_ready, sanitized, until
from peers import BINARY, CLOSE, TEXT, Subscriber
from recorders import outage_line

ASK = "Sc-Outages: 1\r\n"
GREETING, NONE, DAMAGED = b"greeting", b'{"sc_outage":"none"}', b'{"sc_outage":"damaged"}'
tests = Lab()


class Client(Subscriber):
    def frame(self, first: int, payload: bytes) -> bool:
        assert first & 15 != CLOSE, payload
        if first & 15 in {TEXT, BINARY}:
            self.lines.append(GREETING if payload.startswith(b'{"streamcast"') else payload)
        return True

    def through(self, text: bytes) -> list[bytes]:
        """The messages up to the first that contains TEXT."""
        count = 0
        while not count or text not in self.lines[count - 1]:
            while count == len(self.lines):
                assert select.select([self.socket], [], [], LIMIT_S)[0] and self.step(), f"no {text} after {self.lines[-3:]}"
            count += 1
        taken, self.lines = self.lines[:count], self.lines[count:]
        return taken


class Served:
    def __init__(self, folder: str, *options: str) -> None:
        self.log, self.record = Path(folder, "t"), Path(folder, "t/outages.jsonl")
        self.append(1, 5)
        reader, writer = os.pipe()
        self.server = Program(folder, "server", "sc-serve", "--listen=:0", "--ping=none", "--grace=10ms",
                              f"--ready-fd={writer}", *options, self.log, pass_fds=[writer])
        os.close(writer)
        self.port = read_ready(reader)["port"]
        os.close(reader)

    def append(self, first: int, last: int, padding: int = 0) -> None:
        rows = (b'{"n":%d,"keep":1,"pad":"%s"}\n' % (n, b"x" * padding) for n in range(first, last + 1))
        good("sc-log", "append", "-q", "--create", self.log, input=b"".join(rows))

    def store(self, offset: int, kind: str = "disconnect", **more: object) -> bytes:
        """Returns the outage's message."""
        line = outage_line(kind, offset - 1, offset, offset, **more)
        with self.record.open("ab") as file:
            file.write(line)
        return b'{"sc_outage":%s}' % line.strip()

    def connect(self, offset: int | None, query: str = "", headers: str = ASK) -> Client:
        client = Client("client", self.port, "t", offset)
        client.query, client.headers = query, headers
        assert client.connect()
        return client

    def counter(self, file: str, name: str) -> int:
        return int(re.search(rf"{name}:\s*(\d+)", Path(f"/proc/{self.server.pid}/{file}").read_text())[1])

    def has_record_open(self) -> bool:
        with contextlib.suppress(FileNotFoundError):
            return any(fd.readlink() == self.record for fd in Path(f"/proc/{self.server.pid}/fd").iterdir())
        return self.has_record_open()  # a descriptor was closed meanwhile


@contextlib.contextmanager
def serve(folder: str, *options: str) -> Iterator[Served]:
    served = Served(folder, *options)
    try:
        yield served
        served.server.end()
        assert "Sanitizer" not in served.server.err(), served.server.err()
    finally:
        served.server.kill()


@tests.test
def stored_ones_precede_the_greeting(folder: str) -> None:
    with serve(folder, "--replay-archive") as t:
        stored = [t.store(2, revised_offset=4), t.store(3), t.store(4), t.store(6)]
        Path(folder, "archive").mkdir()
        good("sc-seal", "--force", "--archive", Path(folder, "archive"), t.log)
        for first_local in (1, 6):
            good("sc-log", "trim", t.log, "--before", first_local)
            assert t.connect(0).through(GREETING) == [*stored, GREETING]
            assert t.connect(4).through(GREETING) == [stored[0], *stored[2:], GREETING]
        t.store(6, "loss")
        asker, other = t.connect(None), t.connect(None, headers="")
        assert asker.through(GREETING) == [stored[3], GREETING]
        assert other.through(GREETING) == [GREETING]
        assert b"Sc-Outages: 1" in asker.response and b"Sc-Outages" not in other.response
        rowless = t.store(6, "gap")
        assert asker.through(rowless) == [rowless]
        t.append(6, 6)
        assert len(other.through(b"[6,")) == 1
        asker.close()
        until(lambda: not t.has_record_open(), "the record is released")


@tests.test
def later_ones_precede_their_rows(folder: str) -> None:
    with serve(folder, "--ring=64K", "--compress") as t:
        t.store(2)
        clients = [t.connect(1), t.connect(1, "&wire=5"), t.connect(1, "&where=%7B%22keep%22:1%7D"),
                   t.connect(1, headers=ASK + "User-Agent: sc/1.0 blocks/1\r\n")]
        for client in clients:
            client.through(GREETING)
        t.append(6, 999, padding=12_000)  # more than the ring and a socket hold
        for n in range(1000, 1005):  # the first finds them behind, and the others live
            outage = t.store(n)
            t.append(n, n)
            for client in clients:
                assert client.through(b"[%d," % n).count(outage) == 1
        compressed = good("sc-sub", f"ws://127.0.0.1:{t.port}/t", "--from=1000", "--until-end", "--outages")
        assert compressed.out == good("sc-log", "read", t.log, "--from=1000", "--outages").out


@tests.test
def absence_and_damage_are_reported_once(folder: str) -> None:
    with serve(folder) as t:
        client = t.connect(None)
        assert client.through(GREETING) == [NONE, GREETING]
        t.record.mkdir()
        t.append(6, 6)
        assert client.through(b"[6,")[:-1] == [b'{"sc_outage":"unreadable"}']
        t.record.rmdir()
        t.record.write_text("rotten\n")
        outage = t.store(7)
        t.append(7, 7)
        assert client.through(b"[7,")[:-1] == [DAMAGED, outage]
        assert t.connect(1).through(GREETING) == [DAMAGED, outage, GREETING]


@tests.test
def a_stalled_crowd_shares_a_full_record(folder: str) -> None:
    with serve(folder) as t:
        stored = [t.store(2, "gap", key=f"{n:0800}") for n in range(4400)]
        live = t.connect(None)
        live.through(GREETING)
        resident_kib, read_bytes = t.counter("status", "VmRSS"), t.counter("io", "rchar")
        crowd = [t.connect(1) for _ in range(30)]
        for client in crowd:
            assert client.through(stored[0]) == stored[:1]
        stored.append(t.store(6))
        t.append(6, 6)
        assert live.through(b"[6,")[:-1] == stored[-1:]
        assert t.counter("io", "rchar") - read_bytes < 1 << 20
        assert sanitized() or t.counter("status", "VmRSS") - resident_kib < 8192
        assert [m for m in crowd[0].through(b"[6,") if b"sc_outage" in m] == stored[1:]

        replacement = t.record.with_name("replacement")
        replacement.write_bytes(b"".join(reversed(t.record.read_bytes().splitlines(keepends=True))))
        replacement.replace(t.record)
        t.append(7, 7)
        assert set(crowd[1].through(b"[7,")) >= set(stored[1:])


tests.main()
