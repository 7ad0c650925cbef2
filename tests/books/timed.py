"""Feeds as lists of messages with their times, channels and roles, for tests/interop/standbysim.c."""

import collections
import json
import random
import re

Line = collections.namedtuple("Line", "seconds channel role text")
ACKNOWLEDGEMENT, SNAPSHOT, DATA, HEARTBEAT = "asdh"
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


def generated():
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
    return sorted(lines, key=lambda line: line.seconds)


def encode(lines):
    numbers = {channel: number for number, channel in enumerate(dict.fromkeys(line.channel for line in lines))}
    return "".join(f"{round(line.seconds * 1e6)} {numbers[line.channel]} {line.role} {line.text}\n" for line in lines)
