"""sc against servers that also sync before they acknowledge (rows of bench.py)."""

import os
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from typing import Any

from durable_peers import LATENCY_ROWS, JetStream, Kafka, KafkaNode, Redis, Sc, ScMinimal, Setting, Stream
from peer_programs import why_missing

Report = Callable[..., None]
Create = Callable[[], Stream]

PARTS = ("publish", "live", "latency", "stored")
PEER_NAMES = ("Redis", "JetStream", "Kafka")
OWN, MINIMAL = "sc", "sc, minimal client"  # the sides that are not peers; the targets are for OWN
BULK = 10_000  # rows in flight
TARGETS = {1: 0.95, 100: 1.8, BULK: 1.2}  # by rows in flight
LIVE_TARGET = 2
TRIAL_S = 0.8
ROUND_S = 1.5
WARM_REPLAY_S = 2
WARM_UP = {1: 12_000, 100: 300_000, BULK: 9_000_000}  # rows for the JVMs, by rows in flight
COMPRESSION = {"Redis": "rewritten with LZF", "JetStream": "S2", "Kafka": "zstd"}


@contextmanager
def holding(create: Create, rows: int | None = None) -> Iterator[Stream]:
    """A new stream, which must have exactly ROWS rows in the end: by default, those of a replay."""
    with closing(create()) as stream:
        rows = rows or stream.replay_rows
        yield stream
        if (stored := stream.stored()) != rows:
            sys.exit(f"bench: {type(stream).__name__} acknowledged {rows} rows but stored {stored}")


def publish_rate(create: Create, rows: int, in_flight: int, setting: Setting, live: bool) -> float:
    with holding(create, rows) as stream:
        return rows / stream.publish(rows, in_flight, setting, live)


def rows_for(rate: float, seconds: float, in_flight: int) -> int:
    return max(int(rate * seconds), 2 * in_flight, 200)


def fastest(create: Create, in_flight: int, live: bool) -> tuple[float, Setting]:
    """The best rate in short trials, and its setting."""
    with closing(create()) as stream:
        settings = stream.settings(in_flight)
    rows = rows_for(0, 0, in_flight)
    rate = publish_rate(create, rows, in_flight, settings[0], live)
    while rows / rate < TRIAL_S / 2:
        rows = rows_for(rate, TRIAL_S, in_flight)
        rate = publish_rate(create, rows, in_flight, settings[0], live)
    return max([(rate, settings[0]), *((publish_rate(create, rows, in_flight, other, live), other) for other in settings[1:])])


def compare(record: Report, what: str, unit: str, got: dict[str, list[float]], better: str, target: float | None = None) -> None:
    """One row for each peer, the best first. The target applies to that one, as does the minimal client's row."""
    peers = sorted(got.keys() - {OWN, MINIMAL}, key=lambda name: statistics.median(got[name]), reverse=better == "more")
    for name in peers:
        record(what, unit, got[OWN], got[name], name, target if name == peers[0] else None, better)
    if MINIMAL in got:
        record(what + ", minimal client", unit, got[MINIMAL], got[peers[0]], peers[0], None, better)


def publish_rates(rounds: int, sides: dict[str, Create], in_flight: int, live: bool) -> dict[str, list[float]]:
    """The rate of each side in each round, with its fastest setting."""
    best = {name: fastest(create, in_flight, live) for name, create in sides.items()}
    print("(" + "; ".join(" ".join([name, *setting]) for name, (_, setting) in best.items()) + ")")
    got: dict[str, list[float]] = {name: [] for name in sides}
    for _ in range(rounds):
        for name, (rate, setting) in best.items():
            got[name].append(publish_rate(sides[name], rows_for(rate, ROUND_S, in_flight), in_flight, setting, live))
    return got


def bench_publish(rounds: int, record: Report, sides: dict[str, Create]) -> None:
    for in_flight, target in TARGETS.items():
        got = publish_rates(rounds, sides, in_flight, live=False)
        compare(record, f"acknowledged rows/s, {in_flight:,} in flight", "rows/s", got, "more", target)


def bench_live(rounds: int, record: Report, sides: dict[str, Create]) -> None:
    got = publish_rates(rounds, sides, BULK, live=True)
    compare(record, f"rows/s to a live subscriber, {BULK:,} in flight", "rows/s", got, "more", LIVE_TARGET)


def latency(create: Create) -> list[float]:
    with holding(create, LATENCY_ROWS) as stream:
        return stream.latency()


def bench_latency(rounds: int, record: Report, sides: dict[str, Create]) -> None:
    got = [{name: latency(create) for name, create in sides.items()} for _ in range(rounds)]
    for i, percentile in enumerate(("p50", "p99")):
        compare(record, f"publisher to subscriber, {percentile} us", "us",
                {name: [one[name][i] for one in got] for name in got[0]}, "less")


def bench_stored(rounds: int, record: Report, sides: dict[str, Create], compressed: bool) -> None:
    with ExitStack() as stack:
        streams = {}
        for name, create in sides.items():
            label = name if name in (OWN, MINIMAL) else f"{name}, {COMPRESSION[name] if compressed else 'uncompressed'}"
            streams[label] = stack.enter_context(holding(create))
            streams[label].load(compressed)
            warm_until = time.monotonic() + WARM_REPLAY_S
            while time.monotonic() < warm_until:  # for the caches and the JVMs
                streams[label].replay()
        os.sync()
        got = [{name: stream.replay() for name, stream in streams.items()} for _ in range(rounds)]
        form = "sealed" if compressed else "in journals"
        compare(record, f"replay, {form}, rows/s", "rows/s", {name: [one[name] for one in got] for name in streams}, "more",
                1.65 if compressed else 1.2)
        got = [{name: stream.replay_with_times() for name, stream in streams.items() if name != MINIMAL} for _ in range(rounds)]
        compare(record, f"the same with times, {form}, rows/s", "rows/s",
                {name: [one[name] for one in got] for name in got[0]}, "more", 1.5 if compressed else 1)
        compare(record, f"bytes on disk per row, {form}", "B",
                {name: [stream.disk_bytes() / stream.replay_rows] for name, stream in streams.items() if name != MINIMAL},
                "less", 0.85 if compressed else None)


def warm_up(create: Create, parts: list[str]) -> None:
    for in_flight, rows in WARM_UP.items():
        if in_flight != BULK and "publish" not in parts and "latency" not in parts:
            continue
        with closing(create()) as stream:
            for setting in (settings := stream.settings(in_flight)):
                stream.publish(rows // len(settings), in_flight, setting)
            for _ in range(3 if rows >= Kafka.replay_rows else 0):
                stream.replay()
    if "live" in parts:
        fastest(create, BULK, live=True)
    if "latency" in parts:
        latency(create)


def bench_durable(b: Any, record: Report, missing: Report) -> None:
    def takes_part(name: str) -> bool:
        if name not in b.durable_peers:
            return False
        if why := why_missing(name.lower()):
            missing("durable publishing and replay", name, why)
        return not why

    sides: dict[str, Create] = {OWN: lambda: Sc(b), MINIMAL: lambda: ScMinimal(b)}
    if takes_part("Redis"):
        sides["Redis"] = lambda: Redis(b)
    if takes_part("JetStream"):
        sides["JetStream"] = lambda: JetStream(b)
    with ExitStack() as stack:
        if takes_part("Kafka"):
            node = stack.enter_context(closing(KafkaNode(b)))
            sides["Kafka"] = lambda: Kafka(node)
            os.sync()
            warm_up(sides["Kafka"], b.durable_parts)
        if sides.keys() == {OWN, MINIMAL}:
            return
        if "publish" in b.durable_parts:
            bench_publish(b.rounds, record, sides)
        if "live" in b.durable_parts:
            bench_live(b.rounds, record, sides)
        if "latency" in b.durable_parts:
            bench_latency(b.rounds, record, sides)
        if "stored" in b.durable_parts:
            for compressed in (False, True):
                bench_stored(b.rounds, record, sides, compressed)
