"""What a standby does with a request, and what a change of owner does to it: forwarding.py [NAME...]."""
import http.server
import json
import os
import queue
import signal
import socket
import ssl
import subprocess
import sys
import threading

from link import background
from nodes import WAIT_S, Cluster, seaweedfs, wait_until

LONG_WAITS = ["--sse", "1h", "--long-poll", "1h", "--idle-timeout", "1h"]


def metric(client, name):
    lines = client.request("GET", "/metrics").body.decode().splitlines()
    return next(int(line.split()[-1]) for line in lines if line.startswith(f"sc_streams_{name} "))


def start_with(cluster, *option_lists):
    """Starts each node with options of its own. The first is the owner."""
    for node, options in zip(cluster.nodes, option_lists, strict=True):
        cluster.options = [*LONG_WAITS, *options]
        node.start()
    return cluster.nodes


def begin_read(node, target):
    client = node.client()
    client.send("GET", target)
    return client.connection


def assert_unavailable(response, retry_after="1"):
    assert (response.status, response.headers.get("Retry-After")) == (503, retry_after), response


def relaying(s3):
    with Cluster(s3, size=2, ttl_s=60) as cluster:
        owner, standby = start_with(cluster, ["--max-per-address", "1"], ["--cors", "https://app.test", "--trust-forwarded"])
        direct, client = owner.client(), standby.client()
        assert metric(direct, 'role{role="owner"}') == metric(client, 'role{role="standby"}') == 1

        # `direct` has used up the limit of this address, which the standby shares.
        claim = {"Sc-Forwarded": "http://other.test"}
        assert_unavailable(owner.request("HEAD", "a", headers={**claim, "Sc-Peer-Key": "wrong"}))
        assert "other.test" not in direct.request("PUT", "b", headers=claim).headers["Location"]
        assert_unavailable(client.request("HEAD", "b", headers=claim))

        created = client.request("PUT", "a", headers={"Host": "front.test", "X-Forwarded-Proto": "https"})
        assert created.headers["Location"] == "https://front.test/v1/stream/a", created
        assert created.headers.get_all("Access-Control-Allow-Origin") == ["https://app.test"]
        # The node that the client addressed applies the rule for Origin and Host, and the owner does not repeat it.
        assert client.request("HEAD", "a", headers={"Origin": "https://app.test"}).status == 200
        assert direct.request("HEAD", "a", headers={"Origin": "https://app.test"}).status == 403
        assert client.request("HEAD", "a", headers={"Host": "front.test:81"}).status == 403

        connections, large = metric(direct, "connections_total"), b"0123456789" * 300_000
        assert client.request("POST", "a", iter([large[:7], large[7:]])).status == 204  # chunked
        assert client.request("HEAD", "a").status == 200
        assert client.request("GET", "a?offset=-1").body == large
        assert metric(direct, "connections_total") == connections

        with socket.create_connection(("127.0.0.1", standby.port), WAIT_S) as raw:
            raw.sendall(b"HEAD /v1/stream/a HTTP/1.1\r\nHost: x\r\n\r\nGET /v1/stream/b?offset=-1 HTTP/1.0\r\n\r\n")
            assert raw.makefile("rb").read().count(b"HTTP/1.1 200 OK") == 2

        assert client.request("POST", "/__ds/trim", "/v1/stream/a").status == 400
        assert client.request("POST", "/__ds/trim?offset=-1", "").status == 404
        assert client.request("POST", "/__ds/seal", "").status == 400
        assert client.request("POST", "/__ds/seal", "/v1/stream/a", {"Origin": "https://app.test"}).status == 403

        polls = [begin_read(standby, "b?offset=now&live=long-poll") for _ in range(3)]
        wait_until("three waiters", lambda: metric(direct, "waiters") == 3)
        polls.pop().close()
        wait_until("the owner to drop a waiter", lambda: metric(direct, "waiters") == 2)
        standby.stop(signal.SIGTERM)
        for poll in polls:
            assert_unavailable(poll.getresponse())
        owner.stop(signal.SIGTERM)


def silent_owner(s3):
    with Cluster(s3, size=2, ttl_s=60) as cluster:
        owner, standby = start_with(cluster, [], ["--forward-timeout", "1s"])
        assert owner.request("PUT", "a").status == 201
        owner.peers.connected.clear()
        assert_unavailable(standby.request("POST", "a", "once"), retry_after=None)  # it may have been stored
        owner.peers.connected.set()
        assert wait_until("the delayed write", lambda: owner.request("GET", "a?offset=-1").body) == b"once"
        assert owner.peers.requests["POST"] == 1


def client_certificates(s3):
    trust = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    with Cluster(s3, size=4, ttl_s=60, tls=trust) as cluster:
        for name in ("good", "other"):
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                            f"/CN={name}", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", f"{name}.key", "-out", name],
                           cwd=cluster.directory, check=True, capture_output=True)
        good, other = cluster.directory / "good", cluster.directory / "other"
        trust.load_verify_locations(good)
        trust.load_cert_chain(good, f"{good}.key")
        tls = ["--cert", good, "--key", f"{good}.key", "--client-ca", good]
        _, standby, distrusting, distrusted = start_with(
            cluster, tls, [*tls, "--peer-ca", good], [*tls, "--peer-ca", other],
            [*tls, "--peer-ca", good, "--peer-cert", other, "--peer-key", f"{other}.key"])
        for node in (distrusting, distrusted):
            assert_unavailable(node.request("GET", "a"))
            assert "--peer-ca and --peer-cert" in node.log.read_text()
        large = b"0123456789" * 100_000
        assert standby.request("PUT", "a", large).status == 201
        assert standby.request("GET", "a?offset=-1").body == large
        other.write_bytes(good.read_bytes())
        distrusting.process.send_signal(signal.SIGHUP)
        wait_until("the reloaded CA", distrusting.serves)


def lost_lease(s3):
    """Live reads end on both nodes, and the new owner repeats a webhook delivery that was in progress."""
    wakes, finished = queue.Queue(), threading.Event()

    class Webhook(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            wakes.put(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            finished.wait()

    with Cluster(s3, size=2, ttl_s=5, options=[*LONG_WAITS, "--subscriptions"]) as cluster, \
            http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook) as webhook:
        background(webhook.serve_forever)
        owner, standby = cluster.start()
        subscription = {"type": "webhook", "streams": ["a"], "webhook": {"url": f"http://127.0.0.1:{webhook.server_port}/"}}
        assert standby.request("PUT", "__ds/subscriptions/s", json.dumps(subscription)).status == 201
        keys = standby.request("GET", "__ds/jwks.json").body
        assert standby.request("PUT", "a", "x").status == 201
        wakes.get(timeout=WAIT_S)
        polls = [begin_read(node, "a?offset=now&live=long-poll") for node in cluster.nodes]
        streams = [begin_read(node, "a?offset=now&live=sse").getresponse() for node in cluster.nodes]
        wait_until("four waiters", lambda: metric(owner.client(), "waiters") == 4)
        owner.s3.connected.clear()
        for poll in polls:
            assert_unavailable(poll.getresponse())
        for stream in streams:
            assert stream.read().endswith(b"\n\n")  # raises unless the last chunk arrives
        wakes.get(timeout=WAIT_S)
        assert cluster.owner(owner).request("GET", "__ds/jwks.json").body == keys
        assert b"webhook_deliveries_running" not in owner.request("GET", "/metrics").body
        finished.set()
        webhook.shutdown()


def cold_read(s3):
    """Every event loop serves a cached stream while a read waits for the bucket."""
    held, released = threading.Event(), threading.Event()

    def hold_table(method, target, data):
        if method == "GET" and "/compacted/" in target:
            held.set()
            released.wait()
        return data

    with Cluster(s3, size=1, ttl_s=60) as cluster:
        [node], part = cluster.start(), os.urandom(5 << 20)
        offset = node.request("PUT", "cold", part).headers["Stream-Next-Offset"]
        assert node.request("POST", "cold", part).status == node.request("POST", "cold", part).status == 204
        assert node.request("PUT", "hot", "x").status == 201
        node.stop(signal.SIGTERM)
        node.start()
        clients = [node.client() for _ in range(2 * os.cpu_count())]
        assert all(client.request("GET", "hot?offset=-1").body == b"x" for client in clients)
        node.s3.intercept = hold_table
        cold = begin_read(node, f"cold?offset={offset}")
        assert held.wait(WAIT_S)
        assert all(client.request("GET", "hot?offset=-1").body == b"x" for client in clients)
        released.set()
        assert cold.getresponse().read() == part


if __name__ == "__main__":
    cases = {case.__name__: case for case in (relaying, silent_owner, client_certificates, lost_lease, cold_read)}
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with seaweedfs() as ports:
        for chosen in sys.argv[1:] or cases:
            print(chosen, flush=True)
            cases[chosen](ports)
