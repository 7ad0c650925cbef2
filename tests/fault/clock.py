"""clock.py: stop and advance a clock of the program under test (see clock_preload.c).

From a shell, `clock.py SECONDS` stops the monotonic clock in ./clock and advances it.
"""

import mmap
import os
import sys
import time

from lab import SHIMS

WALL, MONOTONIC, BOOTTIME = time.CLOCK_REALTIME, time.CLOCK_MONOTONIC, time.CLOCK_BOOTTIME
SLOTS = {WALL: 0, MONOTONIC: 1, BOOTTIME: 3}


def preload(shim: str) -> dict[str, str]:
    """The environment that loads a shim of this directory into a program."""
    asan = [os.environ.get("ASAN_OPTIONS"), "verify_asan_link_order=0"]
    return {
        "LD_PRELOAD": os.path.join(SHIMS, shim + ".so"),
        "ASAN_OPTIONS": ":".join(filter(None, asan)),
    }


class Clock:
    """A stopped clock for the programs that are started with `env`."""

    def __init__(self, directory: str, which: int) -> None:
        path = os.path.join(directory, "clock")
        with open(path, "a+b") as file:
            file.truncate(32)
            self.us = memoryview(mmap.mmap(file.fileno(), 32)).cast("q")[SLOTS[which] :]
        if not self.us[0]:
            self.advance(int(time.clock_gettime(which)))
        self.env = {**preload("clock"), "SC_CLOCK_FILE": path}

    def now(self) -> float:
        return self.us[0] / 1e6

    def advance(self, seconds: float) -> None:
        self.us[0] += round(seconds * 1e6)

    def release(self) -> None:
        """Return to the real clock."""
        self.us[0] = 0

    def stamp(self, seconds: float) -> str:
        """The time that many seconds from now, in RFC 3339 form."""
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.now() + seconds))


if __name__ == "__main__":
    Clock(".", MONOTONIC).advance(float(sys.argv[1]))
