"""sc-streams nodes on a local SeaweedFS, each with its own links to the bucket and from its peers."""
import collections
import contextlib
import ctypes
import http.client
import itertools
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import uuid

from link import Link

ROOT = pathlib.Path(__file__).resolve().parents[3]
BUILD = pathlib.Path(os.environ.get("SC_BUILD", ROOT / "build")).resolve()
INTEROP = pathlib.Path(os.environ.get("SC_INTEROP", ROOT / "build/interop")).resolve()
KEY_ID, SECRET = "AKIDTEST", "secret/with+chars"  # those of s3servers.py
WAIT_S = 90

Response = collections.namedtuple("Response", "status headers body")
NO_RESPONSE = Response(0, {}, b"")


def wait_until(what, condition):
    """Returns the first true value of condition()."""
    deadline = time.monotonic() + WAIT_S
    while not (value := condition()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.05)
    return value


def place(name, shards):
    """The shard of a stream, computed independently of the server."""
    xxh64 = ctypes.CDLL("libxxhash.so.0").XXH64
    xxh64.argtypes, xxh64.restype = (ctypes.c_char_p, ctypes.c_size_t, ctypes.c_uint64), ctypes.c_uint64
    key = f"/v1/stream/{name}".split("/.")[0].encode()
    return xxh64(key, len(key), 0) % shards


class Client:
    """One persistent connection. A path without a leading slash names a stream. Nothing is retried."""

    def __init__(self, port, timeout_s=WAIT_S, tls=None):
        self.port = port
        self.connection = (http.client.HTTPSConnection("127.0.0.1", port, timeout=timeout_s, context=tls) if tls else
                           http.client.HTTPConnection("127.0.0.1", port, timeout=timeout_s))

    def send(self, method, path, body=None, headers=None):
        self.connection.request(method, path if path.startswith("/") else "/v1/stream/" + path, body,
                                {"Content-Type": "text/plain", **(headers or {})})

    def request(self, *args, sent=lambda: None, **options):
        if not self.port:
            return NO_RESPONSE
        try:
            self.send(*args, **options)
            sent()
            response = self.connection.getresponse()
            return Response(response.status, response.headers, response.read())
        except (OSError, http.client.HTTPException):
            self.connection.close()
            return NO_RESPONSE


@contextlib.contextmanager
def seaweedfs(parent=None):
    """Yields the server's ports. SC_CLUSTER_S3 names the ready file of an s3servers.py that already runs."""
    if ready := os.environ.get("SC_CLUSTER_S3"):
        yield json.loads(pathlib.Path(ready).read_text())
        return
    with tempfile.TemporaryDirectory(prefix="sc-s3-", dir=parent) as directory:
        ready = pathlib.Path(directory, "ready.json")
        with subprocess.Popen([INTEROP / "venv/bin/python", ROOT / "tests/interop/s3servers.py", "--no-moto",
                               "--ready", ready, "--dir", directory], env=environment()) as server:
            try:
                wait_until("SeaweedFS", lambda: ready.exists() or server.poll() is not None)
                yield json.loads(ready.read_text())
            finally:
                server.terminate()


def environment(**settings):
    """The environment without the user's S3, proxy and sc settings."""
    kept = {name: value for name, value in os.environ.items()
            if not name.startswith(("AWS_", "SC_S3_", "SC_STREAMS_")) and not name.lower().endswith("_proxy")}
    return {**kept, "AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_REGION": "us-east-1",
            "AWS_CONFIG_FILE": os.devnull, "AWS_SHARED_CREDENTIALS_FILE": os.devnull, **settings}


def presigned_put(port, key):
    """The request target of an unconditional PUT. botocore is in the venv, which the caller may not run in."""
    script = ("import sys; from botocore import auth, awsrequest, credentials;"
              "request = awsrequest.AWSRequest('PUT', sys.argv[1]);"
              "auth.S3SigV4QueryAuth(credentials.Credentials(*sys.argv[2:]), 's3', 'us-east-1').add_auth(request);"
              "print(request.url)")
    origin = f"http://127.0.0.1:{port}"
    url = subprocess.check_output([INTEROP / "venv/bin/python", "-c", script, origin + key, KEY_ID, SECRET], text=True)
    return url.strip().removeprefix(origin)


class Node:
    def __init__(self, cluster, name):
        self.cluster, self.name, self.process, self.port = cluster, name, None, None
        self.s3, self.peers = Link(cluster.s3["weed"], cluster.delay_s), Link()
        self.url = f"{'https' if cluster.tls else 'http'}://127.0.0.1:{self.peers.port}"
        self.directory, self.log = cluster.directory / name, cluster.directory / f"{name}.log"
        self.env = environment(AWS_ENDPOINT_URL=f"http://127.0.0.1:{self.s3.port}")

    def command(self):
        shards = ["--shards", str(self.cluster.shards)] if self.cluster.shards > 1 else []
        return [self.cluster.program, "--store", self.cluster.url, "--advertise", self.url, "--listen", "127.0.0.1:0",
                "--lease-ttl", f"{self.cluster.ttl_s}s", *shards, *self.cluster.options, self.directory]

    def start(self, keep_cache=False):
        """By default, starts with an empty disk, like a replacement machine."""
        if not keep_cache:
            shutil.rmtree(self.directory, ignore_errors=True)
        with open(self.log, "ab") as log:
            read_fd, write_fd = os.pipe()
            self.process = subprocess.Popen([*self.command(), "--ready-fd", str(write_fd)], pass_fds=[write_fd],
                                            env=self.env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        os.close(write_fd)
        with open(read_fd) as ready:
            line = ready.readline()
        assert line, f"{self.name} did not start"
        self.port = self.peers.target = json.loads(line)["port"]

    def stop(self, how=signal.SIGKILL):
        self.port = self.peers.target = None  # another program may be given the port
        self.process.send_signal(how)
        status = self.process.wait(WAIT_S)
        assert status == (-how if how == signal.SIGKILL else 0), f"{self.name} ended with status {status}"

    def client(self):
        return Client(self.port, tls=self.cluster.tls)

    def request(self, *args, **options):
        return self.client().request(*args, **options)

    def serves(self):
        assert self.process.poll() is None, f"{self.name} ended with status {self.process.returncode}"
        client = self.client()
        return all(client.request("HEAD", name, headers=self.cluster.headers).status == 404 for name in self.cluster.absent)

    def metrics(self):
        lines = self.request("GET", "/metrics", headers=self.cluster.headers).body.decode().splitlines()
        return {line.split()[0].removeprefix("sc_streams_"): float(line.split()[1]) for line in lines if line[0] != "#"}

    def owned(self):
        metrics = self.metrics()
        return {shard for shard in range(self.cluster.shards) if metrics.get(f'shard_owned{{shard="{shard}"}}')}

    def resident_mib(self, field="VmRSS"):
        return int(pathlib.Path(f"/proc/{self.process.pid}/status").read_text().split(field + ":")[1].split()[0]) // 1024


class Cluster:
    """A new prefix in the bucket and its nodes, not yet started. Prints their logs if the `with` block fails."""

    def __init__(self, s3, size=3, ttl_s=15, delay_s=0, options=(), tls=None, headers=None, program=BUILD / "bin/sc-streams",
                 shards=1):
        self.s3, self.ttl_s, self.delay_s, self.options, self.program = s3, ttl_s, delay_s, options, program
        self.tls, self.headers, self.shards = tls, headers, shards
        self.absent = [self.name_in(shard, "absent") for shard in range(shards)]
        self.prefix = uuid.uuid4().hex[:12]
        self.url = f"s3://prod/{self.prefix}"
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="sc-cluster-"))
        self.nodes = [Node(self, f"node{i + 1}") for i in range(size)]

    def __enter__(self):
        return self

    def __exit__(self, _, error, __):
        for node in self.nodes:
            if node.process:
                node.process.kill()
                node.process.wait()
                if isinstance(error, Exception):
                    print(f"--- {node.name}, {node.url}", *node.log.read_text().splitlines()[-20:], sep="\n", file=sys.stderr)
            node.s3.close()
            node.peers.close()
        shutil.rmtree(self.directory)

    def start(self):
        """Returns the nodes, the owner of shard 0 first."""
        for node in self.nodes:
            node.start()
        owner = self.settle()
        return [owner, *self.others(owner)]

    def name_in(self, shard, stem):
        """The name of a stream in SHARD: STEM, with a number if necessary."""
        return next(name for i in itertools.count() if place(name := f"{stem}{i or ''}", self.shards) == shard)

    def others(self, *excluded):
        return [node for node in self.nodes if node not in excluded]

    def stored(self, method, key, body=None):
        """Accesses an object through SeaweedFS's filer, which needs no signature."""
        path = f"/buckets/prod/{self.prefix}/{key}"
        return Client(self.s3["filer"]).request(method, path, body, {"Accept": "application/json"})

    def objects(self, directory=""):
        listing = self.stored("GET", directory + "?limit=1000000")
        assert listing.status in (200, 404), listing
        keys = []
        for entry in listing.status == 200 and json.loads(listing.body)["Entries"] or []:
            key = directory + entry["FullPath"].rsplit("/", 1)[1]
            keys += self.objects(key + "/") if entry["Mode"] >> 31 else [key]
        return keys

    def holder(self, shard=0):
        lease = self.stored("GET", f"leases/{shard}").body.decode()
        return next((node for node in self.nodes if f'"{node.url}"' in lease), None)

    def owner(self, *excluded):
        """Waits until a node other than the excluded ones holds the lease of shard 0 and serves."""
        return wait_until("an owner", lambda: (node := self.holder()) in self.others(*excluded) and node.serves() and node)

    def is_balanced(self):
        running = [node for node in self.nodes if node.port]
        owned = [node.owned() for node in running]
        return (sorted(itertools.chain(*owned)) == list(range(self.shards)) and
                max(map(len, owned)) <= -(-self.shards // len(running)) and
                all(node.metrics().get("nodes") == len(running) for node in running))

    def settle(self):
        """Waits until the shards are balanced and every node serves; returns the owner of shard 0."""
        if self.shards > 1:
            wait_until("balanced shards", self.is_balanced)
        for node in self.nodes:
            wait_until(f"{node.name} to serve", node.serves)
        return self.owner()

    def run(self, subcommand, *operands):
        """Runs a subcommand on the store; returns its output."""
        return subprocess.check_output([self.program, subcommand, self.url, *operands], text=True, timeout=10 * WAIT_S,
                                       env=environment(AWS_ENDPOINT_URL=f"http://127.0.0.1:{self.s3['weed']}"))
