"""make demo-cluster: three nodes on a local S3 server; the owner is killed under load, and nothing is lost."""
import shlex
import signal
import sys
import time

from nodes import Cluster, seaweedfs
from workload import Workload


def demonstrate(cluster):
    print("\n== Starting three nodes on one bucket")
    owner, *standbys = cluster.start()
    for node in cluster.nodes:
        print("$ sc-streams", shlex.join(node.command()[1:-1]), node.name)
    print(f"{owner.name} holds the lease; {standbys[0].name} and {standbys[1].name} forward requests to it")
    print("\n== Writing and reading through all three")
    with Workload(cluster, pause_s=0.01) as load:
        load.progress(100)
        print(f"producers have had {load.acknowledged.total()} appends acknowledged")
        owner = cluster.owner()
        print(f"\n== Killing {owner.name} with SIGKILL")
        killed = time.monotonic()
        owner.stop()
        successor = cluster.owner(owner)
        print(f"{successor.name} took over after {time.monotonic() - killed:.1f} s (lease TTL {cluster.ttl_s} s)")
        load.progress(100)
        print(f"producers have had {load.acknowledged.total()} appends acknowledged")
    print(f"\n== Reading everything back from {successor.name}")
    print(f"all {load.audit()} acknowledged appends of producers and plain writers are there: none lost, none repeated")
    print("\nTo set up a cluster, see sc-cluster(7).")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.stdout.reconfigure(line_buffering=True)
    print("== Starting SeaweedFS, an S3 server, on loopback")
    with seaweedfs() as s3, Cluster(s3, ttl_s=3) as three:
        demonstrate(three)
