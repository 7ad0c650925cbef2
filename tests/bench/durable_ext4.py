"""The durable group on an ext4 with a journal, whatever file system holds the temporary directory (rows of bench.py)."""

import copy
import os
import subprocess
import tempfile
from typing import Any

from durable import Report, bench_durable

IMAGE_BYTES = 16 << 30  # sparse
# Lazy initialization would write in the background during the measurements.
MKFS = ["mkfs.ext4", "-q", "-O", "has_journal", "-E", "lazy_itable_init=0,lazy_journal_init=0"]
LABEL = "ext4 with a journal"


def mount_new(directory: str) -> str | None:
    """Returns the reason if it fails. Unmounting frees the loop device and its image, which has no name by then."""
    if os.geteuid() != 0:
        return "only root can mount a loop device"
    with tempfile.NamedTemporaryFile(dir=os.path.dirname(directory)) as image:
        try:
            image.truncate(IMAGE_BYTES)
            for command in ([*MKFS, image.name], ["mount", "-o", "loop", image.name, directory]):
                subprocess.run(command, capture_output=True, text=True, check=True)
        except OSError as error:
            return str(error)
        except subprocess.CalledProcessError as error:
            return " ".join(error.stderr.split()) or str(error)
    return None


def labelled(report: Report) -> Report:
    return lambda what, *rest: report(f"{what}, {LABEL}", *rest)


def bench_durable_ext4(b: Any, record: Report, missing: Report) -> None:
    mounted = copy.copy(b)
    mounted.dir = tempfile.mkdtemp(dir=b.dir)
    if why := mount_new(mounted.dir):
        labelled(missing)("durable publishing and replay", ", ".join(b.durable_peers), why)
        return
    try:
        bench_durable(mounted, labelled(record), labelled(missing))
    finally:
        # After a failure, servers may hold files there until b.close stops them.
        subprocess.run(["umount", "--lazy", mounted.dir], check=True)
