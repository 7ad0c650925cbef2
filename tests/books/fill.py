"""Fills one recording of a feed from another with sc-catchup, and compares the result with the feed's own record.

    fill.py FIRST_SEED COUNT [DIRECTORY]    with the recordings in DIRECTORY, or else with generated feeds

Every message that either side received must be there once and in its channel's order, or its period must be reported.
Messages that recur unchanged may be in another order. Consecutive periods must add up to the whole.
"""

import collections
import itertools
import json
import random
import subprocess
import sys
import tempfile
from datetime import datetime
from pathlib import Path

import fill_traps as traps
import scenarios
import timed
from feeds import Recorded
from recorders import EPOCH, Recorder, time_text

LENGTH_S = 100
DELAY_S = 1  # from the feed to a recording, at most
# Run whatever the seeds. Between two outages, the first log has only a few rows, only snapshots, or a recurring message.
ALWAYS = {"bitmex": [(traps.seconds_apart, 2), (traps.sequence_gaps, 7)], "binance": [(traps.under_a_second_apart, 1)]}
KEY = 'select(type != "object" or .heartbeat == null)'


def repeat(lines):
    """The data of LINES for LENGTH_S, with new bytes in each lap."""
    data = [line for line in lines if line.role in (timed.DATA, timed.HEARTBEAT)]
    laps = (
        line._replace(seconds=line.seconds + lap * lines[-1].seconds, text=f"[{lap},{line.text}]")
        for lap in itertools.count()
        for line in data
    )
    return list(itertools.takewhile(lambda line: line.seconds < LENGTH_S, laps))


def replay(directory, *options):
    command = ["sc-catchup", "a", "--fill", "b", "--names", "--times", "--json", "-v", *options]
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines(), [json.loads(line) for line in done.stderr.splitlines()]


def fill(a, b, *options):
    """The rows of the result, and the reports."""
    with tempfile.TemporaryDirectory() as directory:
        a.store(f"{directory}/a")
        b.store(f"{directory}/b")
        lines, reports = replay(directory, *options)
        heads = [(line[2], *map(int, line.split(",", 3)[1:3])) for line in lines]
        added = [time for name, _, time in heads if name == "b"] or [heads[-1][2]]
        first, second = (time_text(time / 1e6 - EPOCH) for time in (a.rng.choice(added), added[-1]))
        ranges = (["--until", first], ["--since", first, "--until", second], ["--since", second])
        parts = [replay(directory, *options, *part)[0] for part in (ranges if first < second else ranges[::2])]
    assert list(itertools.chain(*parts)) == lines, "the periods do not add up"
    assert all(x[2] <= y[2] for x, y in itertools.pairwise(heads)), "a time decreases"
    assert [offset for name, offset, _ in heads if name == "a"] == list(range(1, len(a.rows) + 1))
    return [{"a": a, "b": b}[name].rows[offset - 1] for name, offset, _ in heads], reports


def find_wrong(a, b, rows):
    """Each fault, with the feed's times to which it may belong."""
    times = collections.defaultdict(list)
    for line in a.feed:
        times[line.text].append(line.seconds)
    received = {row.index for row in a.rows + b.rows if isinstance(row.index, int)}
    wanted = collections.Counter(a.feed[index].text for index in received)
    got = collections.Counter(row.text for row in rows if isinstance(row.index, int))
    yield from ((f"lost {text}", times[text]) for text in wanted - got)
    yield from ((f"repeated {text}", times[text]) for text in got - wanted)
    latest = {}
    for row in rows:
        if row.index is not None and len(times[row.text]) < 2:
            if row.index < latest.get(row.channel, -1):
                yield f"out of order {row.text}", times[row.text] or [row.seconds]
            latest[row.channel] = row.index


def check(lines, case, seed):
    rng = random.Random(f"{case.__name__} {seed}")
    feed = list(lines)
    a, b = Recorder(feed, rng), Recorder(feed, rng, clock=rng.choice([0, rng.uniform(-30, 30)]))
    expected = case(a, b, rng.uniform(40, 45))
    rows, reports = fill(a, b, *["--fill-key", KEY] * case.__name__.endswith("with_key"))
    periods = [report for report in reports if "period" in report]
    spans = [[datetime.fromisoformat(period[end]).timestamp() - EPOCH for end in ("began", "ended")] for period in periods]

    def is_reported(seconds):
        return any(began - DELAY_S <= seconds <= ended for began, ended in spans)

    for fault, times in find_wrong(a, b, rows):
        may_lack = expected != traps.UNCONFIRMED or fault.startswith("out of order")
        assert may_lack and any(map(is_reported, times)), (fault[:120], times[-3:], spans, reports[:1])
    received = {row.index for row in a.rows + b.rows}
    assert all(index in received or is_reported(line.seconds) for index, line in enumerate(feed)), "both missed it, silently"
    states = {period["period"] for period in periods}
    if expected == traps.DECLINED:
        assert len(rows) == len(a.rows) and "heartbeat" in str(reports) and "--fill-key" in str(reports), reports
    elif expected != traps.EITHER:
        assert min(states, default=traps.FILLED) == expected, reports
    assert expected == traps.DECLINED or "differ" not in str(reports), reports


def check_books(lines, feed):
    """Each side misses a part of the recording, and the books of the result must match the venue's checksums."""
    lines = [line._replace(channel=str(line.channel)) for line in lines]
    a, b = (Recorder(lines, random.Random(clock), clock, has_snapshots=False) for clock in (0, 20))
    length = lines[-1].seconds
    traps.reconnect(a, (length / 2, length * 0.7), spread=0)
    b.connect(-60, traps.END, spread=0)
    rows, _ = fill(a, b)
    assert len(a.rows) < len(rows) == len(lines)
    feed.load([row.text for row in rows])
    scenarios.whole(feed, feed.name)


def main():
    first, count = int(sys.argv[1]), int(sys.argv[2])
    directory = Path(sys.argv[3]) if len(sys.argv) > 3 else None
    if directory:
        feeds = {path.name.split(".")[0].lower(): timed.recorded(path) for path in sorted(directory.glob("*.ws.*"))}
    else:
        feeds = {name: lines for name, lines in timed.generated().items() if name in ("busy", "books", "mixed")}
    runs, failures = 0, []
    for name, lines in feeds.items():
        repeated = repeat(lines)
        for case, seed in [*itertools.product(traps.CASES, range(first, first + count)), *ALWAYS.get(name, [])]:
            runs += 1
            try:
                check(repeated, case, seed)
            except AssertionError as error:
                failures.append(f"{name} {case.__name__} {seed}: {str(error)[:400]}")
        if name in ("kraken", "okx"):
            check_books(lines, Recorded(directory, name))
    print(f"{runs} runs, {len(failures)} failed", *failures, sep="\n")
    return bool(failures)


if __name__ == "__main__":
    sys.exit(main())
