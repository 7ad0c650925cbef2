"""sc-streams --store on a local SeaweedFS, with and without 20 ms added to each S3 request (rows of bench.py)."""
import concurrent.futures
import os
import signal
import statistics
import sys
import time

from peer_programs import ROOT, why_missing
from streams import Server
from tables import trades

sys.path.append(os.path.join(ROOT, "tests", "interop", "cluster"))
from nodes import Client, Cluster, presigned_put, seaweedfs, wait_until  # noqa: E402

ROW = b'{"pad":"' + b"x" * 100 + b'"}'
BATCH = b"[" + b",".join(trades(0, 1000).split()) + b"]"  # with random digits, because stores are compressed
JSON = {"Content-Type": "application/json"}
TTL_S = 3
SHARDS, SHARDS_S = 64, 40
RESTART_COMMITS = 200  # before each kill; the restart replays them


def timed_ms(client, method, path, body=None):
    began = time.perf_counter()
    response = client.request(method, path, body, JSON)
    if response.status // 100 != 2:
        raise RuntimeError(f"{method} {path}: {response.status} {response.body}")
    return (time.perf_counter() - began) * 1000


def rows_per_second(port):
    def append(_):
        client, rows = Client(port), 0
        while time.perf_counter() < began + 1:
            timed_ms(client, "POST", "batched", BATCH)
            rows += 1000
        return rows

    timed_ms(Client(port), "PUT", "batched")
    began = time.perf_counter()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return sum(pool.map(append, range(8))) / (time.perf_counter() - began)


def bare_put(cluster, node):
    """The arguments of timed_ms for a PUT that reaches the bucket as the node's do."""
    port = node.s3.port if cluster.delay_s else cluster.s3["weed"]
    return Client(port), "PUT", presigned_put(port, f"/prod/{cluster.prefix}-bare")


def acknowledgement(cluster, row, owner, standby):
    sides = [bare_put(cluster, owner), (owner.client(), "POST", "single"), (standby.client(), "POST", "single")]
    bare, direct, forwarded = zip(*([timed_ms(*side, ROW) for side in sides] for _ in range(100)), strict=True)
    row("acknowledgement, p50 ms", "ms", direct, [ms + 5 for ms in bare], "one bare PUT plus 5 ms", 1, "less")
    row("the same through a standby", "ms", forwarded, direct, "at the owner", None, "less")


def fill(client):
    """Returns the path of a read that a takeover does not cache: in the middle of a table, before the commits it replays."""
    timed_ms(client, "PUT", "cold")
    offsets = [client.request("POST", "cold", BATCH, JSON).headers["Stream-Next-Offset"] for _ in range(600)]
    return "cold?offset=" + offsets[400]


def cold_read(row, node, path):
    """The node has just taken over, so its cache is empty."""
    other, during = node.client(), []
    quiet = [timed_ms(other, "HEAD", "single") for _ in range(200)][1:]
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        cold = pool.submit(timed_ms, node.client(), "GET", path)
        while not during or not cold.done():
            during.append(timed_ms(other, "HEAD", "single"))
            time.sleep(0.001)
    if cold.result() < node.s3.delay_s * 1000:
        raise RuntimeError("the cold read did not reach the bucket")
    row("cold read of 1 MiB, ms", "ms", [cold.result()], [timed_ms(other, "GET", path)], "cached", None, "less")
    row("slowest HEAD meanwhile, ms", "ms", [max(during)], [statistics.median(quiet) + 10], "idle HEAD plus 10 ms", 1, "less")


def failover_s(cluster):
    owner = cluster.settle()
    began = time.perf_counter()
    owner.stop()
    wait_until("an append", lambda: cluster.others(owner)[0].request("POST", "single", ROW, JSON).status == 204)
    elapsed = time.perf_counter() - began
    owner.start()
    return elapsed


def measure(b, record, s3, delay_ms):
    def row(what, *figures):
        record(f"cluster +{delay_ms} ms: {what}", *figures)

    rounds = range(min(b.rounds, 3))
    with Cluster(s3, size=2, ttl_s=TTL_S, delay_s=delay_ms / 1000, program=b.prog("sc-streams")) as cluster:
        if not delay_ms:  # the relay would compete for the CPU
            for node in cluster.nodes:
                node.env["AWS_ENDPOINT_URL"] = f"http://127.0.0.1:{s3['weed']}"
        owner, standby = cluster.start()
        timed_ms(owner.client(), "PUT", "single")
        middle = fill(owner.client())
        acknowledgement(cluster, row, owner, standby)
        owner.stop(signal.SIGTERM)
        cold_read(row, cluster.owner(owner), middle)
        owner.start()
        ours, theirs, peaks, failovers = [], [], [], []
        for _ in rounds:
            with Server(b, "ours") as local:
                theirs.append(rows_per_second(local.port))
            ours.append(rows_per_second(cluster.owner().port))
            peaks.append(cluster.owner().resident_mib("VmHWM"))
            failovers.append(failover_s(cluster))
        row("8 x 1,000 rows, rows/s", "rows/s", ours, theirs, "the local store", None if delay_ms else 0.25)
        row("owner's peak RSS, MiB", "MiB", [max(peaks)], [1024], "1 GiB", 1, "less")
        row("slowest failover, s", "s", [max(failovers)], [1.4 * TTL_S + 2], f"1.4 TTLs of {TTL_S} s plus 2 s", 1, "less")


def load_shards(node, names, seconds):
    """One client for each stream appends batches, which fill memtables and cause compactions. Returns the rows per second."""
    def append(name):
        client, rows = node.client(), 0
        while time.perf_counter() < began + seconds:
            timed_ms(client, "POST", name, BATCH)
            rows += 1000
        return rows

    began = time.perf_counter()
    with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
        return sum(pool.map(append, names)) / (time.perf_counter() - began)


def many_shards(b, record, s3):
    with Cluster(s3, size=1, shards=SHARDS, program=b.prog("sc-streams")) as cluster:
        cluster.nodes[0].env["AWS_ENDPOINT_URL"] = f"http://127.0.0.1:{s3['weed']}"
        (node,) = cluster.start()
        names = [cluster.name_in(shard, "batched") for shard in range(SHARDS)]
        for name in names:
            timed_ms(node.client(), "PUT", name)
        rate = load_shards(node, names, SHARDS_S)
        record(f"cluster, {SHARDS} shards on one node at {rate:,.0f} rows/s: peak RSS, MiB", "MiB", [node.resident_mib("VmHWM")],
               [1024], "1 GiB", 1, "less")


def restart_s(node, names):
    """From a kill until every shard has acknowledged an append."""
    client = node.client()
    for name in names * (RESTART_COMMITS // len(names)):
        timed_ms(client, "POST", name, ROW)
    began = time.perf_counter()
    node.stop()
    node.start(keep_cache=True)
    for name in names:
        wait_until("an append", lambda name=name: node.request("POST", name, ROW, JSON).status == 204)
    return time.perf_counter() - began


def restarts(b, record, s3, shards):
    with Cluster(s3, size=1, shards=shards, program=b.prog("sc-streams")) as cluster:
        cluster.nodes[0].env["AWS_ENDPOINT_URL"] = f"http://127.0.0.1:{s3['weed']}"
        (node,) = cluster.start()
        names = [cluster.name_in(shard, "single") for shard in range(shards)]
        for name in names:
            timed_ms(node.client(), "PUT", name)
        slowest = max(restart_s(node, names) for _ in range(min(b.rounds, 3)))
        record(f"cluster, --shards {shards}: slowest restart after a kill, s", "s", [slowest], [2], "2 s", 1, "less")


def bench_cluster(b, record, missing):
    if why := why_missing("seaweedfs"):
        missing("sc-streams --store", "SeaweedFS", why)
        return
    with seaweedfs(b.dir) as s3:
        for delay_ms in (0, 20):
            measure(b, record, s3, delay_ms)
        for shards in (1, 8):
            restarts(b, record, s3, shards)
        many_shards(b, record, s3)
