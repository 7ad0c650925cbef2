"""Write outages into a log's past, in place of waiting for them.

outages.py add LOG KIND BEGAN ENDED [FLAG]...   one outage, from BEGAN to ENDED seconds ago, with flags such as resumed
outages.py count LOG SINCE                      print the number of disconnects that ended after that Unix time
outages.py repeat LOG SINCE MISSED [PERIOD]     see repeat()
"""

import ctypes
import fcntl
import json
import subprocess
import sys
import time
from datetime import UTC, datetime

HOUR_S = 3600
CYCLE_MIN_S = 30
XXH3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
XXH3.restype = ctypes.c_uint64


def store(log, outages):
    with open(f"{log}/outages.jsonl", "ab") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        for outage in outages:
            times = {key: datetime.fromtimestamp(outage[key], UTC).strftime("%FT%T.%fZ") for key in ("began", "ended")}
            text = json.dumps(outage | times, separators=(",", ":"))[:-1].encode()
            file.write(b'%s,"check":"%08x"}\n' % (text, XXH3(text, ctypes.c_size_t(len(text))) & 0xFFFFFFFF))


def add(log, kind, began, ended, *flags):
    now = time.time()
    outage = {"kind": kind, "began": now - float(began), "ended": now - float(ended), "next_offset": 2}
    store(log, [outage | dict.fromkeys(flags, True)])


def disconnects(log, since):
    listed = json.loads(subprocess.check_output(["sc-log", "info", "--json", log]))["outages"]
    found = [
        {key: outage[key] for key in ("kind", "next_offset", "reason", "resumed", "confirmed") if key in outage}
        | {key: datetime.fromisoformat(outage[key]).timestamp() for key in ("began", "ended")}
        for outage in listed
        if outage["kind"] == "disconnect"
    ]
    return [outage for outage in found if outage["ended"] > since]


def count(log, since):
    print(len(disconnects(log, float(since))))


def covered(outages):
    total = until = 0
    for outage in outages:
        total += max(outage["ended"] - max(outage["began"], until), 0)
        until = max(until, outage["ended"])
    return total


def repeat(log, since, missed, period=None):
    """Pretend that the disconnects after the Unix time SINCE began earlier, and print by how many seconds.

    They are copied back in time, as often as fits into an hour and into a total of MISSED seconds.
    Without a PERIOD, the pattern is their last complete cycle, which ends where the last one begins.
    """
    real = pattern = disconnects(log, float(since))
    if period is None:
        end = real[-1]["began"]
        first = max((i for i, outage in enumerate(real) if end - outage["began"] >= CYCLE_MIN_S), default=0)
        pattern, period = real[first:-1], end - real[first]["began"]
    period = float(period)
    copies = int(min((float(missed) - covered(real)) / covered(pattern), HOUR_S / period))
    shifts = [pattern[0]["began"] - real[0]["began"] + period * n for n in range(copies, 0, -1)]
    store(log, [o | {"began": o["began"] - shift, "ended": o["ended"] - shift} for shift in shifts for o in pattern])
    print(round(copies * period))


{"add": add, "count": count, "repeat": repeat}[sys.argv[1]](*sys.argv[2:])
