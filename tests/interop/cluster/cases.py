"""Runs one case of cluster-*.bats: cases.py NAME."""
import ctypes.util
import re
import signal
import socket
import ssl
import subprocess
import sys

from nodes import WAIT_S, Cluster, presigned_put, seaweedfs, wait_until
from official import official_suite
from takeovers import check, soak, takeovers
from workload import Workload


def suite(s3):
    with Cluster(s3, size=2, ttl_s=60, options=["--subscriptions", "--long-poll", "3s"]) as cluster:
        owner, standby = cluster.start()
        assert official_suite(standby, subscriptions=True) == 337
        assert cluster.holder() is owner
        cluster.run("verify")
        standby.stop(signal.SIGTERM)
        owner.stop(signal.SIGTERM)


def outage(s3):
    with Cluster(s3, size=2, ttl_s=4) as cluster:
        nodes = cluster.start()
        assert nodes[1].request("PUT", "a", "before,").status == 201
        append = ("POST", "a", "during", {"Producer-Id": "p", "Producer-Epoch": 0, "Producer-Seq": 0})
        for node in nodes:
            node.s3.connected.clear()
        for node in nodes:
            response = node.request(*append)
            assert response.status == 503, response
            wait_until("a failing health check", lambda node=node: node.request("GET", "/health").status == 503)
            response = node.request("GET", "a")
            assert response.status == 503 and response.headers["Retry-After"], response
        for node in nodes:
            node.s3.connected.set()
        wait_until("the retried append", lambda: nodes[1].request(*append).status in (200, 204))
        for node in nodes:
            wait_until("a passing health check", lambda node=node: node.request("GET", "/health").status == 200)
            wait_until("both messages, once", lambda node=node: node.request("GET", "a").body == b"before,during")


def expired_token(method, *_):
    body = b"<Error><Code>ExpiredToken</Code><Message>The provided token has expired.</Message></Error>"
    headers = b"HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: %d\r\n\r\n" % len(body)
    return headers if method == "HEAD" else headers + body


def expiry(s3):
    with Cluster(s3, size=2, ttl_s=4) as cluster:
        owner, standby = cluster.start()
        assert owner.request("PUT", "a", "stored").status == 201
        owner.s3.intercept = expired_token
        response = owner.request("POST", "a", "refused")
        assert response.status == 503, response
        cluster.owner(owner)
        assert standby.request("GET", "a").body == b"stored"
        wait_until("a failing health check", lambda: owner.request("GET", "/health").status == 503)
        assert "expired" in owner.log.read_text().lower()


def refused(cluster, pattern, **settings):
    """The node prints one error and leaves the bucket as it was."""
    node, before = cluster.nodes[0], cluster.objects()
    result = subprocess.run(node.command(), env={**node.env, **settings}, stderr=subprocess.PIPE, text=True, timeout=WAIT_S)
    print(result.returncode, result.stderr, end="")
    assert 64 <= result.returncode <= 78 and result.stderr.count("\n") == 1 and re.search(pattern, result.stderr)
    assert cluster.objects() == before, cluster.objects()


def ignore_conditions(node):
    def intercept(method, target, data):
        """The conditions are signed, so the request is signed again without them."""
        if method != "PUT":
            return data
        head, separator, body = data.partition(b"\r\n\r\n")
        head = re.sub(rb"(?i)\r\n(if-|x-amz-|authorization)[^\r]*", b"", head)
        return head.replace(target.encode(), presigned_put(node.s3.port, target).encode(), 1) + separator + body
    return intercept


def refuses_bad_setup(cluster):
    node = cluster.nodes[0]
    refused(cluster, "make slatedb", SC_SLATEDB=str(cluster.directory / "absent.so"))
    refused(cluster, "SlateDB", SC_SLATEDB=ctypes.util.find_library("z"))
    refused(cluster, "(?i)signature|credentials", AWS_SECRET_ACCESS_KEY="mistyped")
    node.s3.intercept = expired_token
    refused(cluster, "(?i)expired")
    node.s3.intercept = ignore_conditions(node)
    refused(cluster, "(?i)condition")
    node.s3.intercept = None


def refusals(s3):
    with Cluster(s3, size=1) as cluster:
        node = cluster.nodes[0]
        refuses_bad_setup(cluster)
        cluster.start()
        node.stop(signal.SIGTERM)
        cluster.shards = 8
        refused(cluster, "1 shard, not 8")


def secure_options(cluster):
    """Creates a certificate, which the cluster's clients then trust, and a token."""
    cert, key, tokens = (cluster.directory / name for name in ("cert.pem", "key.pem", "tokens"))
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                    "/CN=node", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", cert],
                   check=True, capture_output=True)
    cluster.tls.load_verify_locations(cert)
    tokens.touch(0o600)
    tokens.write_text("all a-token-for-this-test\n")
    return ["--cert", cert, "--key", key, "--peer-ca", cert, "--token-file", tokens]


def secure(s3):
    trust, token = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), {"Authorization": "Bearer a-token-for-this-test"}
    with Cluster(s3, size=2, ttl_s=60, tls=trust, headers=token) as cluster:
        cluster.options = [*secure_options(cluster), "--sse", "1h"]
        owner, standby = cluster.start()
        assert standby.request("PUT", "a").status == 401
        assert standby.request("PUT", "a", headers=token).status == 201
        follower = standby.client()
        follower.send("GET", "a?offset=-1&live=sse", headers=token)
        events = follower.connection.getresponse()
        assert standby.request("POST", "a", "hello", token).status == 204
        assert any(b"hello" in line for line in events)
        owner.stop(signal.SIGTERM)
        events.read()  # ends with the owner
        wait_until("the takeover", standby.serves)
        assert standby.request("GET", "a", headers=token).body == b"hello"


def administration(s3):
    with Cluster(s3, size=2, ttl_s=60) as cluster:
        owner, standby = cluster.start()
        offset = standby.request("PUT", "a", "old").headers["Stream-Next-Offset"]
        assert standby.request("POST", "a", "new").status == 204
        assert "/v1/stream/a" in cluster.run("ls")
        cluster.run("trim", "/v1/stream/a", offset)
        cluster.run("seal", "/v1/stream/sealed")
        cluster.run("verify")
        assert standby.request("POST", "a", "er").status == 204  # a fenced owner would refuse it
        assert standby.request("GET", "a?offset=-1").body == b"newer"
        assert standby.request("PUT", "sealed").status == 409
        assert cluster.holder() is owner


def imported(s3):
    with Cluster(s3, size=2, ttl_s=60) as cluster:
        local, node = cluster.nodes
        local.command = lambda: [cluster.program, "--listen", "127.0.0.1:0", local.directory]
        local.start()
        append = ("POST", "a", "once", {"Producer-Id": "p", "Producer-Epoch": 0, "Producer-Seq": 0})
        offset = local.request("PUT", "a", "first").headers["Stream-Next-Offset"]
        assert local.request(*append).status == 200
        local.stop(signal.SIGTERM)
        subprocess.run([cluster.program, "import", "--store", cluster.url, local.directory], env=local.env, check=True)
        node.start()
        assert cluster.owner().request(*append).status == 204
        assert node.request("GET", f"a?offset={offset}").body == b"once"


def lost_response(s3):
    """The bucket stores a PUT but reports a failure, so a retry finds its own object."""
    with Cluster(s3, size=1, ttl_s=5) as cluster:
        (node,) = cluster.start()
        pending = {"/wal/", "/leases/"}

        def store_and_fail(method, target, data):
            kinds = {kind for kind in list(pending) if kind in target}
            if method != "PUT" or not kinds:
                return data
            with socket.create_connection(("127.0.0.1", s3["weed"])) as bucket:
                bucket.sendall(data)
                if bucket.recv(4096).startswith(b"HTTP/1.1 200"):
                    pending.difference_update(kinds)
            return b"HTTP/1.1 500 Internal Server Error\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"

        with Workload(cluster) as load:
            node.s3.intercept = store_and_fail
            wait_until("both lost responses", lambda: not pending)
            load.progress(30)
        check(cluster, load)


if __name__ == "__main__":
    cases = {case.__name__: case for case in (suite, takeovers, soak, outage, expiry, refusals, secure, administration,
                                              imported, lost_response)}
    if len(sys.argv) != 2 or sys.argv[1] not in cases:
        sys.exit("usage: cases.py " + "|".join(cases))
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.stdout.reconfigure(line_buffering=True)
    with seaweedfs() as ports:
        cases[sys.argv[1]](ports)
