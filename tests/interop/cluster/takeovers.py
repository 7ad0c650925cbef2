"""Ways to lose the owner of shard 0 under load. Each waits for a successor that accepts writes, then repairs the fault."""
import itertools
import os
import signal
import threading
import time

from nodes import Cluster, wait_until
from workload import NEVER, Workload, porcupine


def replaced(cluster, load, *lost):
    cluster.owner(*lost)
    load.progress()


def resume(load, node):
    """A read is already waiting when the node wakes up, before it can have heard of its successor."""
    load.probe(node, sent=lambda: node.process.send_signal(signal.SIGCONT))
    node.process.send_signal(signal.SIGCONT)


def kill(cluster, load, owner):
    owner.stop()
    replaced(cluster, load, owner)
    owner.start()


def pause(cluster, load, owner):
    owner.process.send_signal(signal.SIGSTOP)
    replaced(cluster, load, owner)
    resume(load, owner)


def pause_before_open(cluster, load, owner):
    """The first successor is paused at its first database request. Its late open can fence the second successor."""
    first, resumed, paused = threading.Lock(), threading.Event(), []

    def trap(node):
        def intercept(_, target, data):
            if "/0/manifest" in target.replace("%2F", "/"):
                if first.acquire(blocking=False):
                    paused.append(node)
                    node.process.send_signal(signal.SIGSTOP)
                if node in paused:
                    resumed.wait()
            return data
        return intercept

    # A former owner may still be closing its database, so the standbys are replaced first.
    for node in cluster.others(owner):
        node.stop()
        node.start()
        node.s3.intercept = trap(node)
    owner.stop()
    wait_until("a claim", lambda: paused)
    replaced(cluster, load, owner, *paused)
    for node in cluster.nodes:
        node.s3.intercept = None
    resumed.set()
    resume(load, *paused)
    owner.start()


def cut_from_s3(cluster, load, owner):
    owner.s3.connected.clear()
    replaced(cluster, load, owner)
    load.probe(owner)
    wait_until("a failing health check", lambda: owner.request("GET", "/health").status == 503)
    owner.s3.connected.set()


def cut_from_peers(cluster, load, owner):
    """The owner keeps its lease and its own clients until it is stopped."""
    owner.peers.connected.clear()
    status = cluster.others(owner)[0].request("HEAD", load.streams[0]).status
    assert status == 503 or cluster.holder() is not owner, status
    load.progress()
    owner.stop(signal.SIGTERM)
    replaced(cluster, load, owner)
    owner.start()
    owner.peers.connected.set()


FAULTS = (kill, pause, pause_before_open, cut_from_s3, cut_from_peers)


def corruptions(history, stream):
    """Yields copies of a correct history with one anomaly each."""
    append = next(op for op in history if op["kind"] == "append" and op["stream"] == stream and op["return"] != NEVER)
    final = [op for op in history if op["stream"] == stream][-1]
    messages, rest = final["messages"], [op for op in history if op is not final]
    yield "stale read", [*history, {**final, "call": append["return"] + 1, "length": append["length"] - 1, "messages": []}]
    yield "lost write", [*history, {**append, "messages": ["lost"]}]
    yield "repeated write", [*rest, {**final, "length": len(messages) + 1, "messages": messages + messages[-1:]}]
    yield "reordering", [*rest, {**final, "messages": [messages[1], messages[0], *messages[2:]]}]


def check(cluster, load, how=signal.SIGKILL):
    """Judges the history by what a new process finds in the bucket."""
    for node in cluster.nodes:
        if node.port:
            node.stop(how)
    cluster.start()
    acknowledged = load.audit()
    assert (result := porcupine(load.history)) == "Ok", f"Porcupine: {result}"
    print(f"{acknowledged} acknowledged appends, none lost or repeated; {len(load.history)} operations, linearizable")
    cluster.run("verify")


def takeovers(s3, shards=1):
    with Cluster(s3, ttl_s=2, options=["--forward-timeout", "2s"], shards=shards) as cluster:
        cluster.start()
        with Workload(cluster) as load:
            for i in range(int(os.environ.get("SC_TAKEOVERS", len(FAULTS)))):
                fault = FAULTS[i % len(FAULTS)]
                load.progress(10)
                owner = cluster.settle()
                print(f"takeover {i + 1}: {fault.__name__}, {owner.name}")
                fault(cluster, load, owner)
            cluster.settle()
            load.progress()
        check(cluster, load)
    for name, history in corruptions(load.history, load.streams[0]):
        assert (result := porcupine(history)) == "Illegal", f"Porcupine on a {name}: {result}"
        print(f"the same history with a {name}: rejected")


def log_objects(cluster):
    return {key for key in cluster.objects() if "/wal/" in key}


def soak(s3):
    """An owner and a standby sleep through the whole run, while the log objects after the owner's last one are collected."""
    seconds = int(os.environ.get("SC_CLUSTER_SOAK_S", 2))
    with Cluster(s3, size=4, ttl_s=5 if seconds > 60 else 2) as cluster:
        cluster.start()
        with Workload(cluster, pause_s=0.5 if seconds > 60 else 0.03) as load:
            load.progress()
            owner = cluster.owner()
            sleepers = [owner, cluster.others(owner)[0]]
            for node in sleepers:
                node.process.send_signal(signal.SIGSTOP)
            before = log_objects(cluster)
            replaced(cluster, load, *sleepers)
            after, end = log_objects(cluster) - before, time.monotonic() + seconds
            for minute in itertools.count(1):
                time.sleep(max(0, min(60, end - time.monotonic())))
                load.progress()
                objects = set(cluster.objects())
                print(f"minute {minute}: {len(load.history)} operations, {len(objects)} objects, {len(after - objects)} of the "
                      f"successor's first {len(after)} collected, owner's RSS {cluster.owner(*sleepers).resident_mib()} MiB")
                if time.monotonic() >= end:
                    break
            for node in sleepers:
                resume(load, node)
            cluster.settle()
            load.progress()
        check(cluster, load)
        assert after - objects or seconds < 1800, "garbage collection deleted nothing"
