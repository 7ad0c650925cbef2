"""Feeds as lists of messages with their times, channels and roles, for tests/interop/standbysim.c."""

import collections
import itertools
import json
import random
import re

Line = collections.namedtuple("Line", "seconds channel role text")
# A channel begins at its acknowledgement, snapshot or unseen beginning, counted from the subscription.
ACKNOWLEDGEMENT, SNAPSHOT, BEGINNING = "asb"
DATA, HEARTBEAT = "dh"
# A change, which each connection gets on its own timer: as it is, or with the time.
TICKER, STAMPED_TICKER = "to"
OPENING = re.compile(r'snapshot"|"partial"|"last_match"|"as":|^\[\d+,\[[\[\]]')


def channel_of(value):
    match value:
        case (
            [name, *_]
            | {"stream": name}
            | {"params": {"channel": name}}
            | {"arg": name, "data": _}
            | {"event": "data" | "trade", "channel": name}
            | {"event": "heartbeat" as name}
        ):
            return str(name)
        case (
            {"table": name, "filter": {"symbol": symbol}}
            | {"table": name, "data": [{"symbol": symbol}, *_]}
            | {"feed": name, "product_id": symbol}
            | {"type": name, "product_id": symbol}
        ):
            return re.sub("_?snapshot|l2update|last_", "", name) + symbol
    return None


def recorded(path):
    found = re.findall(r"^([\d.]+): (.*)", path.read_text(), re.M)
    lines, seen = [], set()
    for stamp, text in found:
        seconds, channel = float(stamp) - float(found[0][0]), channel_of(json.loads(text))
        # Several venues begin a ticker with its last value, which looks like any other.
        is_opening = OPENING.search(text) or ("ticker" in text and seconds < 0.6 and channel not in seen)
        if channel is None:
            channel, role = len(lines), ACKNOWLEDGEMENT
        elif channel == "heartbeat":
            role = HEARTBEAT
        else:
            role = SNAPSHOT if is_opening else DATA
        seen.add(channel)
        lines.append(Line(seconds, channel, role, text))
    return lines


def mixed():
    """Busy and rare channels, symbols with digits, messages that recur, and a heartbeat."""
    rng = random.Random(0)
    lines = [Line(second + 0.5, "heartbeat", HEARTBEAT, '{"event":"heartbeat"}') for second in range(60)]
    for symbol, rate in {"BTC-USD": 30, "ETH-USD": 10, "1INCH-USD": 3, "BTC-240628": 3, "RARE-USD": 0.5}.items():
        for name, share in {"book": 1, "trade": 0.2}.items():
            channel, seconds = f"{name}.{symbol}", rng.uniform(0.05, 1.5)
            lines.append(Line(0, len(lines), ACKNOWLEDGEMENT, json.dumps({"subscribed": channel})))
            lines.append(Line(seconds, channel, SNAPSHOT, json.dumps({"channel": channel, "snapshot": [1]})))
            while (seconds := seconds + rng.expovariate(rate * share)) < 60:
                value = rng.randrange(20) if name == "book" and rng.random() < 0.1 else len(lines)
                lines.append(Line(seconds, channel, DATA, json.dumps({"channel": channel, "update": [value]})))
    return lines


def updates(channel, rate, text=None, role=DATA, start=0, end=120):
    rng, seconds = random.Random(channel), start
    while (seconds := seconds + rng.expovariate(rate)) < end:
        yield Line(seconds, channel, role, (text or '{"channel":"@","n":#}').replace("@", channel).replace("#", str(seconds)))


def busy():
    return [*updates("trades", 10), *updates("quotes", 20)]


def results():
    """Data with the word of a reply."""
    return [Line(0, "reply", ACKNOWLEDGEMENT, '{"id":1,"result":null}'), *updates("trades", 10, '{"result":{"n":#}}')]


def rare():
    rng = random.Random(0)
    times = itertools.accumulate(rng.uniform(10, 60) for _ in range(20))
    return [Line(seconds, "trades", DATA, json.dumps({"trade": seconds})) for seconds in times]


def quiet_at_first():
    return list(updates("trades", 10, start=30, end=700))


def many(role, seconds, rates, opening, update):
    lines = []
    for n, rate in zip(range(200), itertools.cycle(rates)):
        lines += [Line(seconds * n / 200, f"S{n}", role, opening.replace("@", f"S{n}")), *updates(f"S{n}", rate, update)]
    return lines


def symbols():
    return many(BEGINNING, 5, [0.5, 0.1, 0.03], "", '{"symbol":"@","trade":#}')


def books(key="symbol"):
    """Most of them are quiet."""
    return many(SNAPSHOT, 3, [2, *[0.02] * 19], f'{{"{key}":"@","snapshot":[1]}}', f'{{"{key}":"@","update":#}}')


def numbered_books():
    """Their names count as values."""
    return books("book")


def tickers(role=TICKER):
    own = (updates(f"ticker-{name}", rate, role=role) for name, rate in {"a": 5, "b": 1, "c": 0.2}.items())
    return [*updates("trades", 10), *updates("quotes", 2), *itertools.chain(*own)]


def stamped_tickers():
    return tickers(STAMPED_TICKER)


def generated():
    shapes = (busy, results, rare, quiet_at_first, symbols, books, numbered_books, tickers, stamped_tickers, mixed)
    return {shape.__name__: sorted(shape(), key=lambda line: line.seconds) for shape in shapes}


def encode(lines):
    numbers = {channel: number for number, channel in enumerate(dict.fromkeys(line.channel for line in lines))}
    copies = collections.Counter(line.text for line in lines)
    return "".join(
        f"{round(line.seconds * 1e6)} {numbers[line.channel]} {line.role} {copies[line.text] > 1:d} {line.text}\n"
        for line in lines
    )
