"""hurry.py SECONDS COMMAND...: run COMMAND through the last SECONDS on simulated clocks.

The clocks advance by two seconds for each byte that the command appends to the file "ticks", so load changes no result.
"""

import mmap
import os
import subprocess
import sys
import time
from pathlib import Path

TICK_S = 2
LIMIT_S = 60


def main():
    seconds = int(sys.argv[1])
    ticks = Path("ticks")
    ticks.write_bytes(b"")
    with open("clock", "w+b") as file:
        file.truncate(32)
        clocks = memoryview(mmap.mmap(file.fileno(), 0)).cast("q")

    def set_clocks():
        passed = min(ticks.stat().st_size * TICK_S, seconds)
        # Without the time since boot, a capture would see steps of the wall clock, and extend its outages.
        clocks[3] = int((time.clock_gettime(time.CLOCK_BOOTTIME) + passed) * 1e6)
        clocks[0] = int((time.time() - seconds + passed) * 1e6)
        clocks[1] = int((time.monotonic() + passed) * 1e6)

    env = os.environ | {
        "SC_CLOCK_FILE": os.path.abspath("clock"),
        "LD_PRELOAD": os.environ["SC_BUILD"] + "/fault/clock.so",
        "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0",
    }
    set_clocks()
    deadline = time.monotonic() + LIMIT_S
    with subprocess.Popen(sys.argv[2:], env=env) as process:
        while process.poll() is None:
            set_clocks()
            if time.monotonic() > deadline:
                process.kill()
            time.sleep(0.005)
    sys.exit(process.returncode)


main()
