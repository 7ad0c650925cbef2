"""Plays feeds on two simulated connections with faults, and compares what is recorded with what was sent.

    standby.py SIMULATOR RUNS [DIRECTORY]    with the recordings in DIRECTORY, or else with a generated feed

A run has five faults. Its findings are:

    lost, unseen     a message is missing; an unseen one reached neither connection
    repeated, stale  a message is recorded twice, or a snapshot after a later update
    ...-in-outage    the same, inside a recorded outage
    heartbeat        a constant heartbeat is missing or repeated
    outage           an outage is recorded
    needless-...     a connection without a fault is given up
    stuck            no standby becomes ready, or a fault is never found
"""

import collections
import subprocess
import sys
from pathlib import Path

import scenarios
import timed
from feeds import Recorded

Event = collections.namedtuple("Event", "us name line")
VENUES_WITH_CHECKSUMS = ("kraken", "okx")
# The share of runs that may have a finding; tests/known-faults.md has the causes. Any other fails.
LIMITS = {
    "one": {
        "outage": 0.16,
        "heartbeat": 0.07,
        "needless-close": 0.06,
        "lost-in-outage": 0.015,
        "unseen-in-outage": 0.008,
        "unseen": 0.003,
    },
    "both": {
        **dict.fromkeys(("outage", "heartbeat", "lost-in-outage", "unseen-in-outage"), 1),
        **dict.fromkeys(("lost", "unseen", "repeated-in-outage", "stale-in-outage", "needless-switch"), 0.016),
        "needless-close": 0.04,
    },
}


def simulate(simulator, lines, mode, count):
    """The events of each run, by seed."""
    command = [simulator, mode, str(len(lines)), str(count)]
    runs = collections.defaultdict(list)
    for text in subprocess.check_output(command, input=timed.encode(lines), text=True).splitlines():
        seed, us, name, index = text.split()
        runs[seed].append(Event(int(us), name, lines[int(index)]))
    return runs


def findings(events):
    """The first event of each way in which a run is imperfect."""
    outages = [(event.us, events[n + 1].us) for n, event in enumerate(events) if event.name == "from"]
    found = {}
    for event in events:
        name = event.name
        if name in ("lost", "unseen", "repeated", "stale"):
            if event.line.role == timed.HEARTBEAT:
                name = "heartbeat"
            elif any(start <= event.us <= end for start, end in outages):
                name += "-in-outage"
        elif not name.startswith(("outage", "needless", "stuck")):
            continue
        found.setdefault("outage" if name.startswith("outage") else name, event)
    return found


def rows_after_switch(events):
    names = [event.name for event in events]
    return names[names.index("switch") :].count("row") if "switch" in names else 0


def check_books(feed, runs):
    """Captures the run with the most rows after a switch, and compares its books with the venue's checksums."""
    events = max(runs, key=rows_after_switch)
    assert rows_after_switch(events) > 100
    feed.load([event.line.text for event in events if event.name == "row"])
    scenarios.whole(feed, feed.name)


def main():
    simulator, count = sys.argv[1], int(sys.argv[2])
    directory = Path(sys.argv[3]) if len(sys.argv) > 3 else None
    if directory:
        feeds = {path.name.split(".")[0].lower(): timed.recorded(path) for path in sorted(directory.glob("*.ws.*"))}
    else:
        feeds = {"generated": timed.generated()}
    excess = []
    for mode, limits in LIMITS.items():
        faults, seeds = 0, collections.defaultdict(list)
        for name, lines in feeds.items():
            by_seed = simulate(simulator, lines, mode, count)
            for seed, events in by_seed.items():
                faults += sum(event.name.startswith("fault") for event in events)
                for finding in findings(events):
                    seeds[finding].append(f"{name} {seed}")
            if mode == "one" and name in VENUES_WITH_CHECKSUMS:
                check_books(Recorded(directory, name), by_seed.values())
        runs = count * len(feeds)
        print(f"{mode}: {faults} faults in {runs} runs")
        assert faults >= 1000
        for finding, found in sorted(seeds.items()):
            print(f"  {finding}: {len(found)} runs, such as {', '.join(found[:4])}")
            if len(found) > limits.get(finding, 0) * runs:
                excess.append((mode, finding))
    assert not excess, excess


if __name__ == "__main__":
    main()
