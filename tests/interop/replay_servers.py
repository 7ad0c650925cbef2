"""Records from a real server that replays only part of what was missed, and checks what the reports claim.

    replay_servers.py nchan|ntfy [--sequence JQ]
"""

import signal
import sys

from scenario import FEW, MANY, Scenario, run
from servers import ForgetfulNtfy, Nchan


def check_reports(scenario: Scenario, has_sequence: bool) -> None:
    rows, info = scenario.stored(), scenario.info()
    confirmed = [outage for outage in info["outages"] if outage.get("confirmed")]

    assert len(scenario.missing()) >= FEW + MANY
    share = info["recorded"]["last_day"]
    assert share["percent"] < 100
    if isinstance(scenario.source, ForgetfulNtfy):
        replay = run("sc-catchup", "--contiguous", "t")
        assert replay.returncode == 0
        assert "unconfirmed replay" in replay.stderr
    if has_sequence:
        assert confirmed
        for outage in info["outages"]:
            if outage["kind"] != "gap" and outage.get("ended") and outage["next_offset"] > 1:
                after = outage["next_offset"] - 1
                assert (outage in confirmed) == (rows[after] == rows[after - 1] + 1), outage
    elif isinstance(scenario.source, Nchan):
        assert not any(outage.get("resumed") for outage in info["outages"])
        assert run("sc-log", "check", "--max-missed", "1ms", "t").returncode != 0
    else:
        assert not confirmed
        assert share["unconfirmed_ms"] == share["resumed_ms"] > 0
        assert run("sc-log", "check", "--levels", "t").returncode == 0


def main(name: str, *sequence: str) -> None:
    source = {"nchan": Nchan, "ntfy": ForgetfulNtfy}[name]()
    with Scenario(source, *sequence).running() as scenario:
        for count in FEW, MANY:
            scenario.cut(count)
            scenario.restart_capture(signal.SIGKILL, count)
            scenario.restart_server(count)
        scenario.check()
        check_reports(scenario, bool(sequence))


main(*sys.argv[1:])
