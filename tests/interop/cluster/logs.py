"""Runs the cases of cluster-logs.bats: logs.py NAME..."""
import itertools
import json
import os
import signal
import subprocess
import sys
import threading
import time

from cases import refuses_bad_setup
from log_nodes import ReplicatedLog, Traffic
from nodes import WAIT_S, seaweedfs, wait_until

SCHEMA = {"type": "object", "properties": {"p": {"type": "string"}, "n": {"type": "integer"}}, "required": ["p", "n"]}


def replaced(log, traffic, *lost):
    log.leader(*lost)
    traffic.progress()


def kill(log, traffic, leader):
    """Its replacement has an empty disk, so it starts from the archive."""
    leader.stop()
    replaced(log, traffic, leader)
    leader.start(new_disk=True)


def kill_in_commit(log, traffic, leader):
    """It dies as it sends a commit, which then reaches the bucket but not its disk."""
    killed = threading.Event()

    def intercept(method, target, data):
        if method == "PUT" and "/wal/" in target and b'"p":' in data and not killed.is_set():
            leader.send_signal(signal.SIGKILL)
            killed.set()
        return data

    leader.s3.intercept = intercept
    wait_until("a commit", killed.is_set)
    leader.s3.intercept = None
    leader.stop()
    replaced(log, traffic, leader)
    leader.start()


def pause(log, traffic, leader):
    leader.send_signal(signal.SIGSTOP)
    replaced(log, traffic, leader)
    leader.send_signal(signal.SIGCONT)


def pause_before_open(log, traffic, leader):
    """The first successor is paused at its first write to the database. Its late open can fence the second."""
    first, resumed, paused = threading.Lock(), threading.Event(), []

    def trap(node):
        def intercept(method, target, data):
            if method == "PUT" and "/0/manifest" in target:
                if first.acquire(blocking=False):
                    paused.append(node)
                    node.send_signal(signal.SIGSTOP)
                if node in paused:
                    resumed.wait()
            return data
        return intercept

    # A former leader may still be closing its database, so the standbys are restarted first.
    for node in log.others(leader):
        node.stop()
        node.start()
    leader = log.leader()
    for node in log.others(leader):
        node.s3.intercept = trap(node)
    leader.stop()
    wait_until("a claim", lambda: paused)
    replaced(log, traffic, leader, *paused)
    for node in log.nodes:
        node.s3.intercept = None
    resumed.set()
    paused[0].send_signal(signal.SIGCONT)
    leader.start()


def cut_from_s3(log, traffic, leader):
    leader.s3.connected.clear()
    replaced(log, traffic, leader)
    wait_until("a failing health check", lambda: leader.health() == 503)
    leader.s3.connected.set()


def cut_from_clients(log, traffic, leader):
    """It keeps its lease until it is stopped, and the rows that were under way arrive afterwards."""
    leader.clients.connected.clear()
    sent = traffic.sent
    wait_until("rows to be held up", lambda: traffic.sent > sent + 5)
    leader.stop(signal.SIGTERM)
    replaced(log, traffic, leader)
    leader.start()
    leader.clients.connected.set()


FAULTS = (kill, kill_in_commit, pause, pause_before_open, cut_from_s3, cut_from_clients)


def maintained(s3, size, ttl_s, *seal_options):
    """Every node has the same command line, and the store keeps only what is not archived."""
    log = ReplicatedLog(s3, size=size)
    (log.directory / "seal").write_text("".join(option + "\n" for option in seal_options))
    for node in log.nodes:
        node.options += ["--lease-ttl", f"{ttl_s}s", "--poll", "200ms", "--max-lag", f"{ttl_s}s", "--keep-store", "0s", "--grace",
                         "100ms", "--maintain", "--archive", log.archive, "--ship", "--replay-archive", "--seal-options",
                         log.directory / "seal"]
    return log


def archived_next(log):
    key = next((key for key in log.objects() if key.endswith("/archive.json")), None)
    held = json.loads(log.stored("GET", key).body).get("held") if key else None
    return held[0][1] if held else 0


def settle(log):
    for node in log.nodes:
        wait_until(f"{node.name} to be in sync", lambda node=node: node.health() == 200)
    return log.leader()


def takeovers(s3):
    with maintained(s3, 3, 2, "--age 2s", "--interval 500ms") as log:
        log.start()
        traffic = Traffic(log)
        (log.directory / "schema").write_text(json.dumps(SCHEMA))
        for i in range(int(os.environ.get("SC_TAKEOVERS", len(FAULTS)))):
            fault = FAULTS[i % len(FAULTS)]
            traffic.progress()
            leader = settle(log)
            if i == 1:
                log.run("sc-log", "migrate", "--store", log.url, "--schema", log.directory / "schema", log.others(leader)[0].path)
                leader = settle(log)
            print(f"takeover {i + 1}: {fault.__name__}, {leader.name}")
            fault(log, traffic, leader)
        settle(log)
        traffic.progress()
        rows = traffic.audit()
        wait_until("the archive to have every row", lambda: archived_next(log) == rows + 1)
        assert log.run("sc-catchup", log.archive + "/t").stdout.splitlines() == traffic.output("sub")
        schemas = {json.dumps(json.loads(log.run("sc-log", "info", "--json", node.path).stdout)["schemas"]) for node in log.nodes}
        assert len(schemas) == 1 and len(json.loads(schemas.pop())) == 2
        print(f"{rows} rows, none lost or repeated; the same on every node and in the archive")


def stored_bytes(log, directory=""):
    listing = json.loads(log.stored("GET", directory + "?limit=1000000").body)
    return sum(stored_bytes(log, directory + entry["FullPath"].rsplit("/", 1)[1] + "/") if entry["Mode"] >> 31
               else entry["FileSize"] for entry in listing["Entries"] or [])


def soak(s3):
    """A leader and a standby sleep through the whole run, while the commits that they lack are deleted and collected."""
    seconds = int(os.environ.get("SC_CLUSTER_SOAK_S", 2))
    long = seconds > 60
    with maintained(s3, 4, 5 if long else 2, "--age 20s" if long else "--age 500ms", "--interval 500ms") as log:
        log.start()
        traffic = Traffic(log, pause_s=0.5 if long else 0.1)
        traffic.progress()
        leader = settle(log)
        sleepers = [leader, log.others(leader)[0]]
        for node in sleepers:
            node.send_signal(signal.SIGSTOP)
        before = set(log.objects())
        replaced(log, traffic, *sleepers)
        after, end = {key for key in set(log.objects()) - before if "/wal/" in key}, time.monotonic() + seconds
        for minute in itertools.count(1):
            time.sleep(max(0, min(60, end - time.monotonic())))
            traffic.progress()
            objects = set(log.objects())
            print(f"minute {minute}: {3 * traffic.sent} rows, {len(objects)} objects, {stored_bytes(log)} bytes, "
                  f"{len(after - objects)} of the successor's first {len(after)} collected, "
                  f"leader's RSS {log.leader(*sleepers).resident_mib()} MiB")
            if time.monotonic() >= end:
                break
        for node in sleepers:
            node.send_signal(signal.SIGCONT)
        settle(log)
        traffic.progress()
        print(traffic.audit(), "rows, none lost or repeated")
        assert after - objects or seconds < 1800, "garbage collection deleted nothing"


def outage(s3):
    with ReplicatedLog(s3, size=2, options=["--publish", "--lease-ttl", "2s", "--poll", "200ms", "--max-lag", "1s"]) as log:
        log.start()
        traffic = Traffic(log)
        traffic.progress()
        for node in log.nodes:
            node.s3.connected.clear()
        for node in log.nodes:
            wait_until("a failing health check", lambda node=node: node.health() == 503)
            for client in ("sc-sub", "sc-pub"):
                result = log.run(client, "--retry", "0", node.url, input="{}\n", check=False, stderr=subprocess.PIPE)
                assert result.returncode == 69 and "503" in result.stderr, result
        for node in log.nodes:
            node.s3.connected.set()
        settle(log)
        traffic.progress()
        traffic.audit()


def append_in_doubt(s3):
    """The bucket stops responding during a commit of sc-log append, and stores it afterwards."""
    with ReplicatedLog(s3, size=1) as log:
        node = log.nodes[0]
        log.env = node.env
        append = log.spawn("append", "sc-log", "append", "--create", "--store", log.url, "--lease-ttl", "3s", node.path)
        append.stdin.write(b"1\n")
        wait_until("the first row", (log.directory / "append.out").read_text)

        def cut_at_commit(_, __, data):
            if b"[2,2]" in data:
                node.s3.connected.clear()
            return data

        node.s3.intercept = cut_at_commit
        append.stdin.write(b"2\n")
        assert append.wait(WAIT_S) == 69
        assert "line 2 was read and may or may not be stored" in (log.directory / "append.log").read_text()
        assert log.run("sc-log", "read", node.path).stdout == "[1,1]\n"
        node.s3.intercept = None
        node.s3.connected.set()
        log.run("sc-log", "append", "--store", log.url, node.path, input="3\n")
        assert log.run("sc-log", "read", node.path).stdout in ("[1,1]\n[2,2]\n[3,3]\n", "[1,1]\n[2,3]\n")


def refusals(s3):
    with ReplicatedLog(s3, size=1) as log:
        node = log.nodes[0]
        serve = node.command()
        for command in ([log.programs / "sc-log", "create", "--store", log.url, node.path], serve):
            node.command = command.copy
            refuses_bad_setup(log)
            assert not node.path.exists()
            if command is not serve:
                log.run("sc-log", "create", "--store", log.url, log.directory / "other" / "t")


if __name__ == "__main__":
    cases = {case.__name__: case for case in (takeovers, soak, outage, append_in_doubt, refusals)}
    if not sys.argv[1:] or not set(sys.argv[1:]) <= cases.keys():
        sys.exit("usage: logs.py " + "|".join(cases) + " ...")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.stdout.reconfigure(line_buffering=True)
    with seaweedfs() as ports:
        for name in sys.argv[1:]:
            cases[name](ports)
