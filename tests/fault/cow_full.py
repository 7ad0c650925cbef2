"""cow_full.py: full disks on which changing a file needs a new block.

Goal    no program dies of SIGBUS: reads work, writers exit with 74, and the health check fails.
Method  Btrfs and XFS on loop devices, which need root and their mkfs programs.
"""

import contextlib
import json
import os
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, os.path.dirname(__file__))
from lab import Lab, Skip, check, good, read_all, run, verify

lab = Lab()
ROWS = [b"[1,1]", b"[2,2]"]


def new_log(folder, kind, megabytes):
    image, disk = Path(folder, "image"), Path(folder, "disk")
    disk.mkdir()
    with image.open("wb") as f:
        f.truncate(megabytes << 20)
    for command in ([f"mkfs.{kind}", "-q", image], ["mount", "-o", "loop", image, disk]):
        try:
            subprocess.run(command, capture_output=True, check=True)
        except (OSError, subprocess.CalledProcessError) as e:
            raise Skip(f"cannot mount {kind} on a loop device") from e
    good("sc-log", "append", "-q", "--create", disk / "log", input=b"1\n2\n")
    return disk / "log"


def sync(log):
    subprocess.run(["sync", "-f", log], check=True)


def clone(log, *command):
    sync(log)
    subprocess.run(command, check=True)


def fill(log):
    with (log.parent / "ballast").open("ab", buffering=0) as f:
        for size in (1 << 20, 4096) * 3:  # a sync releases reserved blocks
            with contextlib.suppress(OSError):
                while True:
                    os.posix_fallocate(f.fileno(), os.fstat(f.fileno()).st_size, size)
            sync(log)


def check_full_disk(log):
    fill(log)
    check(read_all(log) == ROWS, "the rows differ")
    good("sc-log", "info", log)
    report = json.loads(run("sc-log", "check", "--json", log, ok=(2,)).out)
    check(report["failed"] == ["disk"], report)
    run("sc-log", "append", log, input=b'"%s"\n' % (b"x" * (4 << 20)), ok=(74,))
    run("sc-seal", "--force", log, ok=(0, 74))  # Btrfs keeps small files in its metadata
    (log.parent / "ballast").unlink()
    sync(log)
    good("sc-log", "append", log, input=b"3\n")
    check(read_all(log) == [*ROWS, b"[3,3]"], "the rows differ after space was freed")
    verify(log)


@lab.test
def a_log_on_btrfs(folder):
    log = new_log(folder, "btrfs", 128)
    check_full_disk(log)
    # Only this attribute protects a program that had the log open before the disk became full.
    attributes = subprocess.check_output(["lsattr", log / "index.mdb-lock"]).split()[0]
    check(b"C" in attributes, "the lock file is copied on write")


@lab.test
def a_cloned_log_on_xfs(folder):
    log = new_log(folder, "xfs", 300)
    clone(log, "cp", "-a", "--reflink=always", log, log.parent / "clone")
    check_full_disk(log)


@lab.test
def a_log_with_a_snapshot_on_btrfs(folder):
    log = new_log(folder, "btrfs", 128)
    clone(log, "btrfs", "-q", "subvolume", "snapshot", log.parent, log.parent / "snapshot")
    check_full_disk(log)


if __name__ == "__main__":
    lab.main()
