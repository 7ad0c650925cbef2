"""Prints the S3 request counts of sc-cluster(7): default settings, with 20 ms added to each request."""
import concurrent.futures
import contextlib
import time

from nodes import Cluster, seaweedfs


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


def measure(cluster):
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


if __name__ == "__main__":
    with seaweedfs() as s3, Cluster(s3, size=2, delay_s=0.02) as pair:
        measure(pair)
