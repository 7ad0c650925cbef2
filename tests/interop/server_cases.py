"""Tests the shipped recipes against their real servers.

    server_cases.py CASE
"""

import base64
import json
import os
import re
import signal
import sqlite3
import subprocess
import sys
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from scenario import EVERY_BYTE, FEW, MANY, Relay, Scenario, Source, assert_shut_out, run, until, verify, verify_expiries
from servers import Centrifuge, Kubernetes, KubernetesEvents, Nats, Ntfy, ProtectedNtfy


def rows(log: str = "t") -> list[dict]:
    return [json.loads(line) for line in run("sc-log", "read", "--payload", log).stdout.split("\n")[:-1]]


def edited(options: list[str], old: str, new: str) -> list[str]:
    file = Path(options[1])
    assert old in file.read_text(), old
    file.write_text(file.read_text().replace(old, new))
    return options


def without(options: list[str], name: str) -> list[str]:
    """Removes an option from the recipe, with its indented lines."""
    (text,) = re.findall(rf"(?m)^{name} .*\n(?:\t.*\n)*", Path(options[1]).read_text())
    return edited(options, text, "")


def assert_refused(source: Source, old: str, new: str, reason: str) -> None:
    result = run("sc-capture", *edited(source.capture(), old, new))
    assert result.returncode == os.EX_PROTOCOL and reason in result.stderr, result


def ntfy() -> None:
    verify(Ntfy())


def token_file_logins(source: Source) -> None:
    with Scenario(source).running():
        options = source.capture()
        anonymous = options[: options.index("--token-file")]
        Path("wrong").write_text("tk_" + "x" * 29)
        assert_shut_out(source, "403", *anonymous)
        assert_shut_out(source, "401", *anonymous, "--token-file", "wrong")


def ntfy_logins() -> None:
    token_file_logins(ProtectedNtfy())


def ntfy_expiries() -> None:
    source = Ntfy()
    source.is_durable = False
    verify_expiries(source, source.restart)


def ntfy_cache_error() -> None:
    """The server has already sent status 200 when it finds that it cannot read its cache."""
    source = Ntfy()
    with Scenario(source).running() as scenario, closing(sqlite3.connect("cache.db", autocommit=True)) as cache:
        with source.disconnected():
            scenario.publish(FEW, is_required=True)
            cache.execute("ALTER TABLE messages RENAME TO hidden")
        until(lambda: len(source.relay.clients) > 1, "the end of a connection without a replay")
        cache.execute("ALTER TABLE hidden RENAME TO messages")
        scenario.recover(expects_replay=True)
        scenario.check()


def nats() -> None:
    verify(Nats())


def nats_limits() -> None:
    source = Nats()
    with Scenario(source).running() as scenario:
        scenario.publish_live(FEW, b" " + "é".encode() * 400_000)
        scenario.check()
        source.publish([b"", b"\r\n"])
        until(lambda: [row["data"] for row in rows()[-2:]] == ["", "\r\n"], "the empty messages")
        source.publish([EVERY_BYTE])
        frame = base64.b64encode(b"MSG events.a 1 %d\r\n%s\r\n" % (len(EVERY_BYTE), EVERY_BYTE))
        refused = Path("t/refused.jsonl")
        until(lambda: refused.exists() and refused.read_text().endswith("\n"), "the frame to be set aside")
        assert frame in refused.read_bytes()
        assert_refused(source, "$ENV.NATS_TOKEN", '"wrong"', "Authorization Violation")
        assert_refused(source, "events.>", "events..a", "Invalid Subject")


def nats_logins() -> None:
    source = Nats()
    with Scenario(source).running():
        for setting in "--unset=NATS_TOKEN", "NATS_TOKEN=wrong":
            assert_shut_out(source, "Authorization Violation", wrapper=("env", setting))


def await_row(source: Source, options: list[str], payload: bytes, is_wanted: Callable[[dict], bool]) -> None:
    def is_stored() -> bool:
        source.publish([payload])
        return any(map(is_wanted, rows()))

    with subprocess.Popen(["sc-capture", *options, "--log", "t"]) as capture:
        try:
            until(is_stored, "the row")
        finally:
            capture.terminate()


def nats_advice() -> None:
    source = Nats()
    try:
        source.start()
        parsing = edited(source.capture(), "end)'", "end) | .data |= fromjson'")
        await_row(source, parsing, b'{"id":9007199254740993}', lambda row: row["data"] == {"id": 9007199254740993})
        unmapped = without(source.capture(), "--map")
        await_row(source, unmapped, EVERY_BYTE, lambda row: EVERY_BYTE in base64.b64decode(row.get("$base64", "")))
    finally:
        source.stop()


def centrifuge() -> None:
    verify(Centrifuge())


def centrifuge_limits() -> None:
    source = Centrifuge()
    with Scenario(source).running() as scenario:
        scenario.cut(source.history)
        assert scenario.info()["outages"][-1]["confirmed"]
        source.replays = False
        scenario.cut(source.history + 1)
        scenario.restart_server(FEW)
        source.replays = True
        scenario.restart_capture(signal.SIGKILL, MANY)
        scenario.check()
        assert sum(outage["kind"] == "gap" for outage in scenario.info()["outages"]) == 1
        assert sum("data" not in row for row in rows()) == 3
        assert_refused(source, "env.CENTRIFUGE_TOKEN", r"\"wrong\"", "invalid token")
        assert_refused(source, '"events"', '"other"', "permission denied")


def centrifuge_logins() -> None:
    source = Centrifuge()
    with Scenario(source).running():
        assert_shut_out(source, "bad request", wrapper=("env", "--unset=CENTRIFUGE_TOKEN"))
        assert_shut_out(source, "invalid token", wrapper=("env", "CENTRIFUGE_TOKEN=wrong"))
        assert_shut_out(source, "already subscribed", wrapper=("env", "CENTRIFUGE_TOKEN=subscribed"))


def centrifuge_expiries() -> None:
    source = Centrifuge()
    verify_expiries(source, source.restart)


class CentrifugeWithStandby(Centrifuge):
    def __init__(self) -> None:
        super().__init__()
        self.second_relay = Relay(self.port)

    def capture(self) -> list[str]:
        url = f"ws://{self.second_relay.address}/connection/websocket"
        return [*without(super().capture(), "--resume"), "--standby-url", url]


def centrifuge_standby() -> None:
    source = CentrifugeWithStandby()
    with Scenario(source).running() as scenario:

        def is_reported(text: str) -> bool:
            scenario.publish_live(MANY)
            return text in run("sc-log", "info", "t").stdout

        until(lambda: is_reported("standby connection ready, 0 switches"), "the standby")
        scenario.cut(MANY)
        until(lambda: is_reported("standby connection ready, 1 switch"), "the next standby")
        scenario.check()
        assert [outage["kind"] for outage in scenario.info()["outages"]] == ["start"]


def kubernetes() -> None:
    verify(Kubernetes())
    assert any(row["type"] == "ERROR" and row["object"]["code"] == 410 for row in rows())


def kubernetes_list() -> None:
    source = Kubernetes()
    try:
        source.start()
        for number in reversed(range(MANY)):
            source.publish([b"%d" % number], f"object-{number:02}")
        for count in FEW, FEW, MANY - 2 * FEW:
            run("sc-capture", *source.capture(), "--log", "t", "--count", str(count)).check_returncode()
        assert {source.payload(row) for row in rows()} == {b"%d" % number for number in range(MANY)}
    finally:
        source.stop()


def kubernetes_expired() -> None:
    source = Kubernetes()
    with Scenario(source).running() as scenario:
        scenario.end_capture(signal.SIGTERM)
        scenario.publish(FEW, is_required=False)
        source.stop()
        source.start()
        scenario.start_capture()
        scenario.catch_up()
        scenario.check()
        assert len(scenario.missing()) == FEW - 1


def kubernetes_logins() -> None:
    token_file_logins(Kubernetes())


def kubernetes_expiries() -> None:
    source = KubernetesEvents()
    verify_expiries(source, source.compact)
    first, second = (row["object"] for row in rows() if row["type"] == "ERROR")
    assert first == second and first["code"] == 410


os.environ.update(NATS_TOKEN="secret", CENTRIFUGE_TOKEN="secret")
globals()[sys.argv[1]]()
