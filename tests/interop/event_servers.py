"""Records from real event-stream libraries with the default options, through cuts, stops and kills.

    event_servers.py better-sse|r3labs
"""

import json
import signal
import sys
from datetime import datetime, timedelta
from pathlib import Path

from scenario import FEW, INTEROP, MANY, Scenario, run
from servers import HttpSource


class EventSource(HttpSource):
    def capture(self) -> list[str]:
        return [f"http://{self.relay.address}/events?stream=events"]

    def publish(self, payloads: list[bytes]) -> None:
        self.request("POST", "/publish", json.dumps([int(payload) for payload in payloads]).encode())

    def payload(self, row: int) -> bytes:
        return b"%d" % row


class BetterSse(EventSource):
    def server(self) -> list[str]:
        return ["node", str(Path(__file__).with_name("better-sse-server.js")), str(self.port)]


class R3labs(EventSource):
    replays = has_backlog = True

    def server(self) -> list[str]:
        return [f"{INTEROP}/r3labs/r3labs", f"127.0.0.1:{self.port}"]


def main(name: str) -> None:
    source = {"better-sse": BetterSse, "r3labs": R3labs}[name]()
    with Scenario(source).running() as scenario:
        # The time until the first connection is missed in any case.
        first = scenario.info()["outages"][0]
        missed = datetime.fromisoformat(first["ended"]) - datetime.fromisoformat(first["began"])
        limit = f"{missed // timedelta(milliseconds=1) + 2}ms"
        scenario.cut(MANY)
        for how in signal.SIGTERM, signal.SIGKILL:
            scenario.restart_capture(how, FEW)
        scenario.restart_capture(signal.SIGTERM, 0)
        scenario.check()
        check = run("sc-log", "check", "--max-missed", limit, "t")
        if source.replays:
            assert scenario.stored() == list(scenario.payloads), scenario.stored()
            assert check.returncode == 0, check
        else:
            assert len(scenario.missing()) >= MANY + 2 * FEW
            assert check.returncode != 0 and "missed" in check.stdout + check.stderr, check


main(sys.argv[1])
