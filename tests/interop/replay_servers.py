"""Records numbered messages from a real server through cuts, kills and restarts, in the working directory.

    replay_servers.py nchan|ntfy [--sequence JQ]

Every missing number must have been published in a period that `sc-log info` does not show as recorded.
The server listens on a Unix socket, which stays free while it restarts. The capture reaches it through a relay on loopback.
"""

import asyncio
import contextlib
import json
import os
import subprocess
import sys
import time
from collections.abc import Callable
from datetime import datetime
from pathlib import Path

INTEROP = Path(os.environ["SC_INTEROP"])
SOCKET = "server.socket"
WAIT_S = 60
FEW, MANY = 3, 25  # Nchan keeps ten messages
NGINX_CONF = f"""
load_module {INTEROP}/nchan/usr/lib/nginx/modules/ngx_nchan_module.so;
daemon off;
master_process off;
pid nginx.pid;
events {{}}
http {{
    access_log off;
    client_body_temp_path temp;
    proxy_temp_path temp;
    fastcgi_temp_path temp;
    uwsgi_temp_path temp;
    scgi_temp_path temp;
    server {{
        listen unix:{SOCKET};
        location /t {{ nchan_pubsub; nchan_channel_id t; }}
    }}
}}
"""
# Without a cache file, a restart forgets the messages.
NTFY_CONF = f"""
listen-http: "127.0.0.1:0"
listen-unix: {SOCKET}
visitor-request-limit-burst: 100000
"""
SERVERS = {
    "nchan": (NGINX_CONF, [f"{INTEROP}/nchan/usr/sbin/nginx", "-p", ".", "-e", "stderr", "-c", "conf"]),
    "ntfy": (NTFY_CONF, [f"{INTEROP}/ntfy/bin/ntfy", "serve", "--config", "conf"]),
}
CAPTURES = {
    "nchan": ["/t", "--sse"],
    "ntfy": ["/t/json?since={cursor}", "--map", 'select(.event == "message")', "--resume", ".id"],
}


async def until(condition: Callable[[], object]) -> None:
    async with asyncio.timeout(WAIT_S):
        while not condition():
            await asyncio.sleep(0.02)


def run(*command: str) -> subprocess.CompletedProcess:
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=WAIT_S)


def request(path: str, *options: str) -> bool:
    return run("curl", "-sS", "--noproxy", "*", "--unix-socket", SOCKET, *options, f"http://localhost{path}").returncode == 0


def stored() -> list[int]:
    rows = map(json.loads, run("sc-log", "read", "--payload", "t").stdout.splitlines())
    return [int(row["message"]) if isinstance(row, dict) else row for row in rows]


class Relay:
    """While it is blocked, it discards what the server sends, and ends new connections."""

    def __init__(self) -> None:
        self.is_blocked = False
        self.writers: list[asyncio.StreamWriter] = []

    async def copy(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(ConnectionError):
            while data := await reader.read(65536):
                if not self.is_blocked and not writer.is_closing():
                    writer.write(data)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if self.is_blocked:
            writer.close()
            return
        self.writers.append(writer)
        server_reader, server_writer = await asyncio.open_unix_connection(SOCKET)
        await asyncio.gather(self.copy(reader, server_writer), self.copy(server_reader, writer))

    def cut_and_unblock(self) -> None:
        while self.writers:
            self.writers.pop().transport.abort()
        self.is_blocked = False


class Drill:
    def __init__(self, relay: Relay, server: list[str], capture: list[str]) -> None:
        self.relay = relay
        self.commands = {"server": server, "capture": capture}
        self.processes: dict[str, subprocess.Popen] = {}
        self.published: dict[int, tuple[float, float]] = {}  # the times around each request

    def start(self, name: str) -> None:
        self.processes[name] = subprocess.Popen(self.commands[name])

    def kill(self, name: str) -> None:
        with self.processes.pop(name) as process:
            process.kill()

    async def start_server(self) -> None:
        Path(SOCKET).unlink(missing_ok=True)
        self.start("server")
        await until(lambda: request("/", "--head"))

    def publish(self, count: int) -> None:
        for _ in range(count):
            number, before = len(self.published) + 1, time.time()
            assert request("/t", "--fail", "--data", str(number))
            self.published[number] = before, time.time()

    async def catch_up(self) -> None:
        await until(lambda: len(self.published) in stored())

    async def publish_until_heard(self) -> None:
        """For a connection that may get no replay."""
        last = len(self.published)

        def is_heard() -> bool:
            self.publish(1)
            return max(stored(), default=0) > last

        await until(is_heard)
        await self.catch_up()

    async def publish_live(self) -> None:
        for _ in range(FEW):
            self.publish(1)
            await self.catch_up()

    async def cut(self, count: int) -> None:
        self.relay.is_blocked = True
        self.publish(count)
        self.relay.cut_and_unblock()
        await self.catch_up()

    async def kill_capture(self, count: int) -> None:
        self.kill("capture")
        self.publish(count)
        self.start("capture")
        await self.catch_up()

    async def restart_server(self, count: int) -> None:
        self.relay.is_blocked = True
        self.publish(count)
        self.kill("server")
        await self.start_server()
        self.relay.cut_and_unblock()
        await self.publish_until_heard()

    async def perform(self) -> None:
        await self.start_server()
        self.start("capture")
        await self.publish_until_heard()
        for count in FEW, MANY:
            for fault in self.cut, self.kill_capture, self.restart_server:
                await self.publish_live()
                await fault(count)
        await self.publish_live()


def overlaps(outage: dict, before: float, after: float) -> bool:
    began, ended = (datetime.fromisoformat(outage[key]).timestamp() for key in ("began", "ended"))
    return began <= after and before <= ended


def check(published: dict[int, tuple[float, float]], has_sequence: bool) -> None:
    rows = stored()
    info = json.loads(run("sc-log", "info", "--json", "t").stdout)
    missing = {number for number in published if number > rows[0]} - set(rows)
    confirmed = [outage for outage in info["outages"] if outage.get("confirmed")]
    unproven = [outage for outage in info["outages"] if outage not in confirmed]
    print(run("sc-log", "info", "t").stdout, f"{len(missing)} of {len(published)} are missing")

    assert len(missing) >= FEW + MANY
    for number in missing:
        assert any(overlaps(outage, *published[number]) for outage in unproven), number
    share = info["recorded"]["last_day"]
    assert share["percent"] < 100
    replay = run("sc-catchup", "--contiguous", "t")
    assert replay.returncode == 0
    assert "unconfirmed replay" in replay.stderr
    if has_sequence:
        assert confirmed
        for outage in info["outages"]:
            if outage.get("resumed"):
                after = outage["next_offset"] - 1
                assert (outage in confirmed) == (rows[after] == rows[after - 1] + 1), outage
    else:
        assert not confirmed
        assert share["unconfirmed_ms"] == share["resumed_ms"] > 0
        assert run("sc-log", "check", "--levels", "t").returncode == 0


async def main(name: str, *sequence: str) -> None:
    conf, server = SERVERS[name]
    path, *options = CAPTURES[name]
    Path("conf").write_text(conf)
    relay = Relay()
    listener = await asyncio.start_server(relay.serve, "127.0.0.1", 0)
    url = f"http://127.0.0.1:{listener.sockets[0].getsockname()[1]}{path}"
    drill = Drill(relay, server, ["sc-capture", url, *options, *sequence, "--retry-wait", "50ms", "--log", "t"])
    try:
        await drill.perform()
        check(drill.published, bool(sequence))
    finally:
        for process in list(drill.processes):
            drill.kill(process)


asyncio.run(main(*sys.argv[1:]))
