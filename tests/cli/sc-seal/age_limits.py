"""age_limits.py CLOCK_SHIM RUNS INTERVAL_S OPTION...: `simulate` of age-limits.bats."""

import os
import struct
import subprocess
import sys
import time
from pathlib import Path

shim, runs, interval_s, *options = sys.argv[1:]
asan = ":".join(filter(None, [os.environ.get("ASAN_OPTIONS"), "verify_asan_link_order=0"]))
env = {**os.environ, "LD_PRELOAD": shim, "SC_CLOCK_FILE": os.path.abspath("clock"), "ASAN_OPTIONS": asan}
start_s = int(time.time())


def set_clock(elapsed_s):
    """The uptime advances too, or sc-seal would take each step for a jump of the clock."""
    uptime_us = (1000 + elapsed_s) * 10**6
    Path("clock").write_bytes(struct.pack("4q", (start_s + elapsed_s) * 10**6, 0, uptime_us, uptime_us))


def oldest_row_s(place, elapsed_s):
    """Row N was appended after N // 2 intervals, and a segment's name begins with its first offset."""
    names = [int(path.name.split("-")[0]) for path in Path(place).glob("sealed/*.zst")]
    names += [int(path.stem) for path in Path(place).glob("journal/*.journal")]
    return elapsed_s - min(names) // 2 * int(interval_s) if names else 0


def append_row(elapsed_s):
    set_clock(elapsed_s)
    subprocess.run(["sc-log", "append", "-q", "--create", "t"], input=b"1\n", env=env, check=True)


local_s = archive_s = 0
for run in range(int(runs)):
    elapsed_s = (run + 1) * int(interval_s)
    append_row(elapsed_s - int(interval_s))
    append_row(elapsed_s)
    local_s = max(local_s, oldest_row_s("t", elapsed_s))
    archive_s = max(archive_s, oldest_row_s("ar/t", elapsed_s))
    subprocess.run(["sc-seal", "t", *options], env=env, check=True)
print(local_s, archive_s, len(list(Path("t/sealed").glob("*.zst"))))
