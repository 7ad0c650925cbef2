#!/usr/bin/env python3
"""Two S3 servers of other people on loopback, each with a bucket "prod": SeaweedFS (weed) and moto.

    s3servers.py --ready FILE --dir FOLDER [--no-moto | --moto | --minio]

The ready file is JSON: {"port": weed's, "weed": ..., "moto": ..., "filer": weed's plain HTTP server of the same files}.
Ends both when it is ended. The credentials are KEY_ID and SECRET below; moto takes any.

With --minio it starts only MinIO, on a single disk in FOLDER/minio, and "port" is that server's.
"""

import argparse
import contextlib
import json
import os
import signal
import socket
import subprocess
import sys
import time

import boto3
import botocore.exceptions
from botocore.config import Config

KEY_ID, SECRET = "AKIDTEST", "secret/with+chars"
INTEROP = os.path.dirname(sys.prefix)  # setup.sh installs the servers beside the venv
running = []
sockets = []  # weed creates these at fixed paths and leaves them behind


def free_ports(count):
    """Ports that are free now, and so are those 10,000 above, which weed takes for itself."""
    found, held = [], []
    while len(found) < count:
        low, high = socket.socket(), socket.socket()
        held += [low, high]
        low.bind(("127.0.0.1", 0))
        port = low.getsockname()[1]
        if port > 55000:
            port -= 20000
            low.close()
            low = socket.socket()
            held.append(low)
        try:
            if low.getsockname()[1] != port:
                low.bind(("127.0.0.1", port))
            high.bind(("127.0.0.1", port + 10000))
        except OSError:
            continue
        found.append(port)
    for sock in held:
        sock.close()
    return found


def spawn(name, folder, *command):
    with open(os.path.join(folder, name + ".log"), "ab") as log:
        running.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=folder))
    return running[-1]


def bucket(port, process):
    """Make the bucket; False when the server has ended."""
    client = boto3.client("s3", endpoint_url=f"http://127.0.0.1:{port}", aws_access_key_id=KEY_ID,
                          aws_secret_access_key=SECRET, region_name="us-east-1",
                          config=Config(retries={"max_attempts": 0}, s3={"addressing_style": "path"}))
    end = time.monotonic() + 60
    while process.poll() is None and time.monotonic() < end:
        try:
            if not client.list_buckets().get("Buckets"):
                client.create_bucket(Bucket="prod")
            # After its first upload, a new weed holds further ones for about 10 s.
            for body in (b"1", b"2"):
                client.put_object(Bucket="prod", Key="begun", Body=body)
            client.delete_object(Bucket="prod", Key="begun")
            return True
        except (botocore.exceptions.ClientError, botocore.exceptions.BotoCoreError):
            time.sleep(0.1)
    return False


def weed(folder):
    binary = os.path.join(INTEROP, "seaweedfs", "bin", "weed")
    identities = os.path.join(folder, "identities.json")
    with open(identities, "w", encoding="utf-8") as file:
        json.dump({"identities": [{"name": "tester", "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}],
                                   "actions": ["Admin", "Read", "Write", "List"]}]}, file)
    for _ in range(5):
        s3, master, volume, filer = free_ports(4)
        data = os.path.join(folder, f"weed-{s3}")
        os.mkdir(data)
        for role, port in {"s3": s3, "master": master, "volume": volume, "filer": filer}.items():
            sockets.append(f"/tmp/seaweedfs-{role}-grpc-{port + 10000}.sock")
        loopback = ["-ip=127.0.0.1", "-ip.bind=127.0.0.1"]
        storage = spawn("weed", folder, binary, "-logtostderr", "server", "-master.telemetry=false", f"-dir={data}",
                        *loopback, f"-master.port={master}", f"-volume.port={volume}", "-volume.max=100",
                        "-master.volumeSizeLimitMB=1024", "-iam=false", "-volume.minFreeSpace=0")
        # Only a separate filer can be given the master's address with both ports. With one port it is redirected and
        # reconnects, after which the master often sends it empty messages forever, on a whole core (SeaweedFS issue 10892).
        gateway = spawn("weed", folder, binary, "-logtostderr", "filer", f"-master=127.0.0.1:{master}.{master + 10000}",
                        *loopback, f"-port={filer}", f"-defaultStoreDir={data}", "-iam=false", "-s3", f"-s3.port={s3}",
                        "-s3.ip.bind=127.0.0.1", "-s3.port.iceberg=0", "-localSocket=filer.sock",
                        "-s3.localSocket=s3.sock", f"-s3.config={identities}")
        if bucket(s3, gateway):
            return s3, filer
        storage.kill()
        gateway.kill()
    sys.exit("weed did not begin")


def moto(folder):
    for _ in range(5):
        port = free_ports(1)[0]
        process = spawn("moto", folder, "env", f"PYTHONPATH={INTEROP}/moto", sys.executable, "-m", "moto.server",
                        "-H", "127.0.0.1", "-p", str(port))
        if bucket(port, process):
            return port
        process.kill()
    sys.exit("moto did not begin")


def minio(folder):
    settings = [f"MINIO_ROOT_USER={KEY_ID}", f"MINIO_ROOT_PASSWORD={SECRET}", f"HOME={os.path.abspath(folder)}",
                "MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_CALLHOME_ENABLE=off"]
    for _ in range(5):
        port = free_ports(1)[0]
        process = spawn("minio", folder, "env", "-i", *settings, os.path.join(INTEROP, "minio", "bin", "minio"),
                        "server", "--quiet", "--address", f"127.0.0.1:{port}", "minio")
        if bucket(port, process):
            return port
        process.kill()
    sys.exit("MinIO did not start")


def start(options):
    if options.minio:
        return {"port": minio(options.dir)}
    if options.moto:
        return {"port": moto(options.dir)}
    ports = dict(zip(("weed", "filer"), weed(options.dir)))
    if not options.no_moto:
        ports["moto"] = moto(options.dir)
    return {**ports, "port": ports["weed"]}


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--ready", required=True)
    parser.add_argument("--dir", required=True)
    parser.add_argument("--no-moto", action="store_true")
    parser.add_argument("--moto", action="store_true")
    parser.add_argument("--minio", action="store_true")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    try:
        ports = start(options)
        with open(options.ready + ".new", "w", encoding="utf-8") as ready:
            json.dump(ports, ready)
        os.replace(options.ready + ".new", options.ready)
        while True:
            signal.pause()
    finally:
        for process in running:
            process.kill()
            process.wait()
        for path in sockets:
            with contextlib.suppress(OSError):
                os.unlink(path)


main()
