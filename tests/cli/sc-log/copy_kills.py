"""Kills a copy again and again, and compares the result with what the generator of its source has written.

    copy_kills.py generate            prints the source, for sc-log append --mirror
    copy_kills.py KILLS FROM [OPTION]...   copies FROM to the new log "copied"
"""

import json
import os
import random
import shutil
import signal
import subprocess
import sys
import time
from datetime import UTC, datetime

ROWS, OUTAGE_EVERY, START_US, STEP_US = 3000, 250, 1704067200_000000, 1_000_003
FILTER = ".n as $n | range($n % 4) | [$n, .]"
LIMIT_S = float(os.environ.get("SC_WAIT_S", "60"))


def time_of(n):
    return START_US + n * STEP_US


def outage_before(n):
    began, ended = (datetime.fromtimestamp(time_of(n) // 10**6 + s, UTC).strftime("%FT%T.000000Z") for s in (-1, 0))
    return {"kind": "disconnect", "began": began, "ended": ended}


def generate():
    for n in range(1, ROWS + 1):
        if n % OUTAGE_EVERY == 1 and n > 1:
            print(json.dumps({"sc_outage": outage_before(n)}))
        print(json.dumps([n, time_of(n), {"n": n}]))


def position():
    """The copy's cursor, which moves only after rows are stored."""
    names = [name for name in os.listdir("copied") if name.endswith(".cursor")] if os.path.isdir("copied") else []
    with open(f"copied/{names[0]}" if names else os.devnull, encoding="ascii") as file:
        return int(file.read() or 0)


def kill_once(command, rng):
    """The copy, its reader or both die, either during the start or after some progress. False if it has finished first."""
    before, end = position(), time.monotonic() + LIMIT_S
    copy = subprocess.Popen([*command, "--speed", "400x"], start_new_session=True, stderr=subprocess.DEVNULL)
    while rng.random() < 0.999 and position() == before and copy.poll() is None:
        assert time.monotonic() < end, "the copy makes no progress"
        time.sleep(0.001)
    time.sleep(rng.random() * 0.02)
    victim = rng.choice(["copy", "reader", "both"])
    if victim == "reader":
        subprocess.run(["pkill", "-KILL", "-P", str(copy.pid)], check=False)
    elif victim == "both" and copy.poll() is None:
        os.killpg(copy.pid, signal.SIGKILL)
    copy.kill()
    return copy.wait() != 0


def compare():
    lines = subprocess.check_output(["sc-log", "read", "copied", "--times", "--outages"]).splitlines()
    got = [json.loads(line) for line in lines]
    keys = outage_before(1)
    got = [line[1:] if isinstance(line, list) else {key: line["sc_outage"][key] for key in keys} for line in got]
    expected = []
    for n in range(1, ROWS + 1):
        expected += [outage_before(n)] * (n % OUTAGE_EVERY == 1 and n > 1)
        expected += [[time_of(n), [n, k]] for k in range(n % 4)]
    assert got == expected, next((pair for pair in zip(got, expected, strict=False) if pair[0] != pair[1]), len(got))


def main():
    if sys.argv[1] == "generate":
        generate()
        return
    command = ["sc-log", "copy", "-q", "--filter", FILTER, sys.argv[2], "copied", *sys.argv[3:]]
    rng = random.Random(1)
    kills = 0
    while kills < int(sys.argv[1]):
        if kill_once(command, rng):
            kills += 1
        else:
            compare()
            shutil.rmtree("copied")
    subprocess.run(command, check=True)
    compare()


main()
