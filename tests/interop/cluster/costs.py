"""Prints the S3 request counts of sc-cluster(7): default settings, with 20 ms added to each request."""
import concurrent.futures
import contextlib
import time

from log_nodes import ReplicatedLog
from nodes import Cluster, seaweedfs

DELAY_S = 0.02


@contextlib.contextmanager
def counting(what, *nodes):
    began = time.monotonic()
    for node in nodes:
        node.s3.requests.clear()
    yield
    for node in nodes:
        print(f"{what}, {node.name}, {time.monotonic() - began:.1f} s:", dict(sorted(node.s3.requests.items())), flush=True)


def append(node, end):
    client, count = node.client(), 0
    while time.monotonic() < end:
        assert client.request("POST", "a", "x" * 110).status == 204
        count += 1
    return count


def one_shard(cluster):
    owner, standby = cluster.start()
    assert owner.request("PUT", "a").status == 201
    with counting("idle", owner, standby):
        time.sleep(60)
    for writers in (1, 16):
        with counting(f"{writers} writing", owner), concurrent.futures.ThreadPoolExecutor(writers) as pool:
            counts = [pool.submit(append, owner, time.monotonic() + 60) for _ in range(writers)]
        print(" ", sum(count.result() for count in counts), "appends")
    with counting("takeover", standby):
        owner.stop()
        cluster.owner(owner)
    for cache in ("cold", "cached"):
        with counting(f"{cache} read", standby):
            size = len(standby.request("GET", "a").body)
        print(" ", size, "bytes")


def eight_shards(cluster):
    cluster.start()
    time.sleep(20)  # the nodes list more often while shards may move
    with counting("idle, 4 of 8 shards", *cluster.nodes):
        time.sleep(60)


def replicated_log(log):
    leader, standby, follower = log.nodes
    follower.options = []
    log.start()
    with counting("idle log: leader, standby, follower", leader, standby, follower):
        time.sleep(60)
    with counting("busy log", leader, standby, follower):
        publisher, end = log.spawn("pub", "sc-pub", "-q", leader.url), time.monotonic() + 60
        while time.monotonic() < end:
            publisher.stdin.write(b'"%s"\n' % (b"x" * 110))
            time.sleep(0.005)
    with counting("log takeover", standby):
        leader.stop()
        log.leader(leader)


if __name__ == "__main__":
    with seaweedfs() as s3:
        with Cluster(s3, size=2, delay_s=DELAY_S) as nodes:
            one_shard(nodes)
        with Cluster(s3, size=2, delay_s=DELAY_S, shards=8) as nodes:
            eight_shards(nodes)
        with ReplicatedLog(s3, size=3, delay_s=DELAY_S) as nodes:
            replicated_log(nodes)
