"""What happens to the two recordings in fill.py, around the time AT. Each case returns what must be reported."""

END = 1e9
FILLED, UNCONFIRMED, MISSED, DECLINED, EITHER = "filled", "unconfirmed", "missed", "declined", "either"
CASES = []


def case(function):
    CASES.append(function)
    return function


def reconnect(recorder, *holes, **options):
    start = 0
    for end, next_start in [*holes, (END, None)]:
        recorder.connect(start, end, **{"spread": 3 if start else 0, **options})
        start = next_start


@case
def cut(a, b, at):
    reconnect(a, (at, at + a.rng.uniform(1, 6)))
    reconnect(b)
    return FILLED


@case
def dropped_while_behind(a, b, at):
    a.connect(0, at, spread=0, behind=8)
    a.connect(at + 10, END)
    reconnect(b)
    return FILLED


@case
def too_short(a, b, at):
    """As earlier releases recorded it: from the last row to the next."""
    dropped_while_behind(a, b, at)
    offset = a.outages[1]["next_offset"]
    a.outages[1] |= {"began": a.rows[offset - 2].seconds, "ended": a.rows[offset - 1].seconds}
    return FILLED


@case
def seconds_apart(a, b, at):
    reconnect(a, (at, at + 2), (at + 2 + a.rng.uniform(0.5, 8), at + 12))
    reconnect(b)
    return EITHER


@case
def under_a_second_apart(a, b, at):
    reconnect(a, (at, at + 2), (at + 2 + a.rng.uniform(0.3, 1), at + 12))
    reconnect(b)
    return EITHER


@case
def far_apart(a, b, at):
    reconnect(a, (at - 15, at - 13), (at + 25, at + 27))
    reconnect(b)
    return FILLED


@case
def merged(a, b, at):
    reconnect(a, (at, at + 2), (at + 10, at + 12))
    last = a.outages.pop()
    a.outages[1] |= {"kind": "merged", "ended": last["ended"], "last_offset": last["next_offset"]}
    reconnect(b)
    return UNCONFIRMED


@case
def still_open(a, b, at):
    a.connect(0, at, spread=0)
    a.add_outage("open", a.complete, None)
    reconnect(b)
    return UNCONFIRMED


@case
def days_long(a, b, at):
    days = 3 * 86400
    a.feed[:] = [line._replace(seconds=line.seconds + days * min(max(line.seconds - at - 1, 0) / 20, 1)) for line in a.feed]
    reconnect(a, (at, at + days + 22))
    reconnect(b)
    return FILLED


@case
def sparse(a, b, at):
    a.feed[:] = [line._replace(seconds=n * 3600.0) for n, line in enumerate(a.feed[:300])]
    reconnect(a, (at * 3600, (at + 5) * 3600))
    reconnect(b)
    return FILLED


@case
def sequence_gaps(a, b, at, count=3):
    continued = {line.channel for line in a.feed if line.seconds > at + 5}  # only a later number shows a gap
    skipped = [line for line in a.feed if at < line.seconds < at + 5 and line.channel in continued][::7][:count]
    reconnect(a, wants=lambda line: not any(line is other for other in skipped))
    for line in skipped:
        index = a.feed.index(line)
        own = [(offset, row) for offset, row in enumerate(a.rows, 1) if row.channel == line.channel]
        before = [row for _, row in own if row.index < index][-1]
        offset, after = next((offset, row) for offset, row in own if row.index > index)
        a.add_outage("gap", before.seconds, after.seconds, offset)
    b.connect(-20, END)
    return EITHER if count > 1 else FILLED


@case
def sequence_gap(a, b, at):
    return sequence_gaps(a, b, at, count=1)


@case
def partly_replayed(a, b, at):
    a.connect(0, at, spread=0)
    a.connect(at + 20, END, spread=0, since=at + 8)
    reconnect(b)
    return FILLED


@case
def other_reconnects_inside(a, b, at):
    reconnect(a, (at, at + 15))
    reconnect(b, (at + 4, at + 6))
    return MISSED


@case
def other_reconnects_beside(a, b, at):
    other_at = at + a.rng.uniform(-15, 18)
    reconnect(a, (at, at + 3))
    reconnect(b, (other_at, other_at + 1))
    return EITHER


@case
def fewer_symbols(a, b, at):
    channel = next(line.channel for line in a.feed if line.seconds > at + 20)
    reconnect(a, (at, at + 3))
    reconnect(b, wants=lambda line: line.channel != channel)
    return MISSED


@case
def own_heartbeats(a, b, at):
    cut(a, b, at)
    b.add_heartbeats(every=10)
    return DECLINED


@case
def own_heartbeats_with_key(a, b, at):
    own_heartbeats(a, b, at)
    return FILLED


@case
def imported(a, b, at):
    reconnect(a, (at, at + 3))
    b.has_snapshots = False
    b.connect(at - 10, at + 15, spread=0)
    b.outages.clear()
    return UNCONFIRMED
