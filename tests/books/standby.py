"""Plays feeds through capture/watch with one fault or none, and compares what is recorded with what was sent.

    standby.py SIMULATOR SEEDS [DIRECTORY]    with the recordings in DIRECTORY, or else with generated feeds

SC_STANDBY_FEEDS names the feeds to play, if not all.

Any finding fails, unless it is in KNOWN.
The simulator counts the messages that fall under a limit of sc-capture(1) apart, by the limit's name:

    silent_everywhere  a channel stops on every connection
    silent_unpaired    a channel stops before it has reached a ready standby
    silent_numbered    a channel stops that differs from another only by a number
    late_channel       a channel begins over ten seconds after its connection
    recurring          a message that recurs unchanged is missed or repeated at a switch
    left_to_sequence   with --on-gap reconnect, a channel has not begun on a standby that takes over before it is ready

To see a seed's runs, pipe timed.encode() of its feed into `standbysim SEED 1 trace`.
"""

import collections
import os
import subprocess
import sys
from pathlib import Path

import scenarios
import timed
from feeds import Recorded

Run = collections.namedtuple("Run", "seed moment fault target mode counts rows")
VENUES_WITH_CHECKSUMS = ("kraken", "okx")
LIMITS = ("silent_everywhere", "silent_unpaired", "silent_numbered", "late_channel", "recurring", "left_to_sequence")
PING_MS, OPENING_MS, MINUTE_MS = 20_000, 10_000, 60_000
# Recording, seed, run and finding. tests/known-faults.md or lesser-faults.md explains each, by its seed.
KNOWN = {
    *(
        ("bitfinex", 38, f"ready {fault} active standby", f"{harm} despite a ready standby")
        for fault in ("cut", "stall", "freeze", "notice")
        for harm in ("lost", "outage")
    ),
    ("bitfinex", 43, "connecting drop both standby", "missed outside an outage"),
    ("bitfinex", 57, "connecting silence active standby", "repeated or out of order"),
    ("bitfinex", 72, "trial notice both standby", "lost only with a standby"),
    ("bitmex", 29, "connecting drop both standby", "repeated or out of order"),
}


def simulate(simulator, lines, *arguments):
    rows = []
    for text in subprocess.check_output([simulator, *map(str, arguments)], input=timed.encode(lines), text=True).splitlines():
        words = text.split()
        if words[0] == "row":
            rows.append(lines[int(words[1])].text)
            continue
        counts = collections.Counter({name: int(count) for name, count in (word.split("=") for word in words[5:])})
        yield Run(*words[:5], counts, rows)
        rows = []


def has_requested_reconnect(run, is_busy):
    """Its messages are lost at another time than without a standby, as the user's options ask."""
    # A standby may take over just before its own notice. Only a busy feed makes the next one ready in time.
    switches_max = 1 if run.target == "both" and not is_busy else 0
    is_postponed = run.fault == "notice" and run.counts["switches"] <= switches_max  # --reconnect-on has waited in vain
    is_for_snapshot = run.fault == "silence" and run.counts["resubscribes"]  # --on-gap reconnect
    return run.counts["reconnects"] == 1 and run.target != "standby" and (is_postponed or is_for_snapshot)


def findings(run, is_busy):
    counts = run.counts
    is_harmless = run.fault in ("none", "pause", "lag") or run.target == "standby"
    is_covered = counts["ready"] and run.target != "both"
    excess_max_ms = PING_MS + OPENING_MS + MINUTE_MS * (run.mode == "standby")
    found = {
        "missed outside an outage": counts["unreported"],
        "lost only with a standby": counts["worse"] and not has_requested_reconnect(run, is_busy),
        "repeated or out of order": counts["disordered"],
        "needless reconnect": is_harmless and counts["reconnects"],
        "action without a fault": run.fault == "none" and counts["outages"] + counts["switches"] + counts["closed_standbys"],
        "lost despite a ready standby": is_covered and counts["lost"] and not has_requested_reconnect(run, is_busy),
        "outage despite a ready standby": is_covered and run.fault != "silence" and counts["outages"],
        "outage too long": is_busy and run.fault != "silence" and counts["excess_ms"] > excess_max_ms,
        "no standby became ready": counts["stuck"],
    }
    return [name for name, count in found.items() if count]


def check_books(simulator, lines, feed):
    """The books of a run with a stall in the middle of the recording must match the venue's checksums."""
    (run,) = simulate(simulator, lines, 1, 1, "rows")
    assert run.counts["switches"] == 1
    feed.load(run.rows)
    scenarios.whole(feed, feed.name)


def main():
    simulator, seeds = sys.argv[1], int(sys.argv[2])
    directory = Path(sys.argv[3]) if len(sys.argv) > 3 else None
    if directory:
        feeds = {path.name.split(".")[0].lower(): timed.recorded(path) for path in sorted(directory.glob("*.ws.*"))}
    else:
        feeds = timed.generated()
    if names := os.environ.get("SC_STANDBY_FEEDS"):
        feeds = {name: feeds[name] for name in names.split()}
    found = set()
    for name, lines in feeds.items():
        runs = list(simulate(simulator, lines, 0, seeds))
        assert sum(run.counts["switches"] for run in runs) > seeds
        found |= {(name, int(run.seed), " ".join(run[1:5]), what) for run in runs for what in findings(run, name != "rare")}
        limits = collections.Counter(limit for run in runs for limit in LIMITS if run.counts[limit])
        print(f"{name}: {len(runs)} runs; with an unreported loss under a limit: {dict(limits)}")
        if name in VENUES_WITH_CHECKSUMS:
            check_books(simulator, lines, Recorded(directory, name))
    expected = {(name, seed, *rest) for name, seed, *rest in KNOWN if directory and seed < seeds}
    failures = ["{} {} {}: {}".format(*finding) for finding in sorted(found - expected)]
    failures += ["{} {} {}: no longer '{}'; delete it from KNOWN".format(*finding) for finding in sorted(expected - found)]
    assert not failures, "\n".join(failures)


if __name__ == "__main__":
    main()
