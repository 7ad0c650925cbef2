"""The rules for forks and expiry hold when most forks span two shards: their tests, against one node with eight.

A directory serves as the bucket.
"""

import importlib
import os

import world

local_argv = world.Server.argv


def node_argv(server, fd):
    bucket = os.path.join(server.folder, "bucket")
    os.makedirs(bucket, exist_ok=True)
    if library := os.environ.get("SC_SLATEDB"):
        server.env["SC_SLATEDB"] = library
    return [*local_argv(server, fd), "--store", "file://" + bucket, "--shards", "8", "--advertise", "http://127.0.0.1:1",
            "--lease-ttl", "1h"]


if __name__ == "__main__":
    world.Server.argv = node_argv
    for name in ("forks", "expiry"):
        importlib.import_module("t_" + name)
    world.suite.main()
