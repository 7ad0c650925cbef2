"""The time from a feed, through a durable log, to a subscriber (rows of bench.py)."""
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from durable_peers import LATENCY_RATE, LATENCY_ROWS
from peer_programs import ROOT, free_port, wait_for, why_missing
from streams import INTEROP

COLUMNS = {"event_ts": "integer", "price": "number", "amount": "number", "side": "integer", "seq": "integer", "t_ns": "integer"}
SCHEMA = {"type": "object", "properties": {name: {"type": kind} for name, kind in COLUMNS.items()}, "required": list(COLUMNS)}


def write_schema(directory):
    path = Path(directory, "schema.json")
    path.write_text(json.dumps(SCHEMA))
    return path


def start_sc(b, feed_port, directory):
    log = os.path.join(directory, "trades")
    subprocess.run([b.prog("sc-log"), "-q", "create", log, "--schema", write_schema(directory)], check=True)
    server, port = b.serve(log)
    return [b.spawn([b.prog("sc-capture"), "-q", f"ws://127.0.0.1:{feed_port}/", "--log", log]), server], port


def start_streamcast(b, feed_port, directory):
    port, script = free_port(), os.path.join(ROOT, "tests", "bench", "peers", "streamcast_relay.py")
    server = b.spawn([os.path.join(INTEROP, "venv", "bin", "python"), script, f"ws://127.0.0.1:{feed_port}/", str(port),
                      directory, write_schema(directory)])
    wait_for(server, port, "streamcast")
    return [server], port


def start_relay(b, feed_port, directory):
    port = free_port()
    relay = b.spawn([b.tool("relaybench"), str(feed_port), str(port), os.path.join(directory, "trades")])
    wait_for(relay, port, "relaybench")
    return [relay], port


def latency_us(b, start):
    """The percentiles of one round. The feed puts the time into each message as it sends it."""
    feed_port = free_port()
    feed = b.spawn([b.tool("limit"), "--port", str(feed_port), "--format", "trade", "--rate", str(LATENCY_RATE), "--secs", "600"],
                   stdout=subprocess.DEVNULL)
    wait_for(feed, feed_port, "the feed")
    with tempfile.TemporaryDirectory(dir=b.dir) as directory:
        children, port = start(b, feed_port, directory)
        got = b.fan(port, "/trades", "--greeting", "--msgs", str(LATENCY_ROWS), "--latency", "--warmup", "1")
        for child in (*children, feed):
            b.stop(child)
    if got["end"] != "msgs" or not got["lat_us"]["n"]:
        sys.exit(f"bench: a subscriber did not receive {LATENCY_ROWS} rows: {got}")
    return got["lat_us"]


def bench_feed_latency(b, record, missing):
    what = "durable feed to subscriber"
    peers = {"streamcast": start_streamcast, "one process: write, sync, send": start_relay}
    if why := why_missing("python"):
        missing(what, "streamcast", why)
        del peers["streamcast"]
    rounds = [{name: latency_us(b, start) for name, start in {"sc": start_sc, **peers}.items()} for _ in range(b.rounds)]
    for percentile, targets in (("p50", {"streamcast": 0.65}), ("p99", {})):
        for peer in peers:
            ours, theirs = ([one[name][percentile] for one in rounds] for name in ("sc", peer))
            record(f"{what}, {percentile} us", "us", ours, theirs, peer, targets.get(peer), "less")
