"""import_recordings.py [DIRECTORY]: imports recordings with --time-from, and compares sc's readers with this script's own times.

Each import is also killed, and run again. DIRECTORY has the real recordings; without it, two are generated.
The logs are created in the current directory.
"""

import heapq
import json
import random
import re
import subprocess
import sys
import time
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from itertools import accumulate
from pathlib import Path

EPOCH = datetime.fromtimestamp(0, UTC)
MICROSECOND = timedelta(microseconds=1)


def iso(text):
    return (datetime.fromisoformat(text) - EPOCH) // MICROSECOND


def milliseconds(count):
    return int(count) * 1000


def kraken(message):
    levels = message[1].get("a") or message[1]["b"]
    return int(Decimal(levels[0][2]) * 10**6)


# The start of a file's name, the jq program, and the same in Python, where a failed look-up means that there is no time.
# Bitfinex is absent, because its recording has times only inside its snapshots of old trades.
FEEDS = [
    ("BINANCE.ws", ".data.E", lambda m: milliseconds(m["data"]["E"])),
    ("BINANCE_FUTURES.ws", ".data.E", lambda m: milliseconds(m["data"]["E"])),
    ("BITMEX.ws", 'select(.action != "partial").data[0].timestamp',
     lambda m: m["action"] != "partial" and iso(m["data"][0]["timestamp"])),
    ("BITSTAMP.ws", ".data.microtimestamp", lambda m: int(m["data"]["microtimestamp"])),
    ("COINBASE.ws", 'select(.type == "l2update" or .type == "match").time',
     lambda m: m["type"] in ("l2update", "match") and iso(m["time"])),
    ("DERIBIT.ws", ".params.data.timestamp", lambda m: milliseconds(m["params"]["data"]["timestamp"])),
    ("KRAKEN.ws", "arrays | .[1] | objects | (.a // .b)[0][2]", kraken),
    ("KRAKEN_FUTURES.ws", ".timestamp", lambda m: milliseconds(m["timestamp"])),
    ("OKX.ws", ".data[0].ts", lambda m: milliseconds(m["data"][0]["ts"])),
    ("bitstamp-live", 'select(.event == "trade").data.microtimestamp',
     lambda m: m["event"] == "trade" and int(m["data"]["microtimestamp"])),
]


def sc(*command, **options):
    done = subprocess.run(command, capture_output=True, check=False, **options)
    assert done.returncode == 0 and not done.stderr, done
    return done.stdout.splitlines()


def generate():
    """Two feeds of the same period, with jitter, messages without a time, and tickers that repeat an old one."""
    rng = random.Random(1)
    directory = Path("generated")
    directory.mkdir()
    coinbase, binance = ['{"type":"subscriptions"}'], ['{"result":null}']
    for n in range(2000):
        kind = rng.choice(["match", "l2update", "ticker", "heartbeat"])
        us = 1704099600 * 10**6 + n * 15000 - rng.randrange(200000) - (107 * 10**6 if kind == "ticker" else 0)
        coinbase.append(f'{{"type":"{kind}", "price":0.10,"time":"{EPOCH + us * MICROSECOND:%Y-%m-%dT%H:%M:%S.%fZ}"}}')
        binance.append(f'{{"data":{{"E":{1704099600000 + n * 15 - rng.randrange(200)},"id":{2**63 + n}}}}}')
    (directory / "COINBASE.ws").write_text("\n".join(coinbase))
    (directory / "BINANCE.ws").write_text("\n".join(binance))
    return directory


def read_messages(path):
    text = path.read_bytes()
    return text.splitlines() if text.startswith(b"{") else re.findall(rb"(?m)^[0-9.]+: (.*)$", text)


def expected_times(messages, time_of):
    def own_time(message):
        try:
            return time_of(json.loads(message)) or 0
        except (AttributeError, LookupError, TypeError):
            return 0

    own = [own_time(message) for message in messages]
    return list(accumulate(own, max, initial=next(filter(None, own))))[1:]


def local(us):
    """Without a zone, as a user would type it."""
    return f"{(EPOCH + us * MICROSECOND).astimezone():%Y-%m-%d %H:%M:%S.%f}"


def as_text(messages):
    return b"".join(message + b"\n" for message in messages)


def stored_times(log):
    return [int(row.split(b",")[1]) for row in sc("sc-log", "read", log, "--times")]


def import_after_kill(log, messages, times, *options):
    """The first run is killed somewhere in the second half. The second completes it, and the third finds sealed rows."""
    command = ["sc-log", "append", "-q", *options, log]
    half = max(times.index(times[len(times) // 2]) + 1, 2)  # its last row has a current time, so none waits
    sc("sc-log", "create", log)
    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) as first:
        first.stdin.write(as_text(messages[:half]))
        first.stdin.flush()
        sc("sc-log", "read", log, "--follow", "--count", str(half), timeout=60)
        first.stdin.write(as_text(messages[half:]))
        first.stdin.flush()
        first.kill()
    subprocess.run(command, input=as_text(messages), check=True)
    sc("sc-seal", "-q", "--force", log)
    assert not sc(*command, input=as_text(messages))
    assert stored_times(log) == times


def check_second_runs(log, program, messages, times):
    import_after_kill(f"{log}-killed", messages, times, "--time-from", program)
    assert sc("sc-log", "read", f"{log}-killed", "--payload") == messages
    first = times.index(min(us for us in times if us > times[0]))  # with --evolve, the first row needs a time
    import_after_kill(f"{log}-typed", messages[first:], times[first:], "--time-from", program, "--evolve")


def check_ten_years(messages, times):
    """The recording's times are stretched over ten years, so that its commits end at many periods."""
    factor = 3650 * 86400 * 10**6 // (times[-1] - times[0])
    times = [times[-1] - (times[-1] - us) * factor for us in times]
    rows = [b'{"at":%d,"m":%s}' % pair for pair in zip(times, messages, strict=True)]
    import_after_kill("ten-years", rows, times, "--time-from", ".at")
    assert sc("sc-log", "read", "ten-years", "--payload") == rows


def refusal(command, messages):
    """From a file, because an import takes a pipe that pauses for a live feed."""
    Path("input").write_bytes(as_text(messages))
    with Path("input").open() as file:
        done = subprocess.run(command, stdin=file, capture_output=True, check=False)
    assert done.returncode == 65, done
    return done.stderr


def check_old_tickers(messages):
    """Coinbase's tickers repeat the time of their last trade."""
    command = ["sc-log", "append", "-q", "--create", "--time-from", ".time", "tickers"]
    assert b"--in-order" in refusal(command, messages)
    for _ in range(2):
        subprocess.run([*command, "--in-order"], input=as_text(messages), check=True)
    assert sc("sc-log", "read", "tickers", "--payload") == messages
    assert stored_times("tickers") == expected_times(messages, lambda m: iso(m["time"]))


def check_greeting_time(messages):
    """Only BitMEX's greeting has this field. The refusal must leave the log fit for the right one."""
    command = ["sc-log", "append", "-q", "--create", "--time-from", ".timestamp", "BITMEX"]
    assert b"a time that more messages have" in refusal(command, messages)


def check_period(log, messages, times):
    since, until = times[len(times) // 3], times[len(times) * 2 // 3] + 1
    period = ["--since", local(since), "--until", local(until)]
    selected = [message for message, us in zip(messages, times, strict=True) if since <= us < until]
    assert sc("sc-log", "read", log, "--payload", *period) == selected
    rows = sc("sc-sql", log, *period, "SELECT epoch_us(sc_time) AS us FROM log ORDER BY sc_offset")
    assert [json.loads(row)["us"] for row in rows] == [us for us in times if since <= us < until]


def check_speed(log, messages, times):
    """A replay can only be late, so this limit holds on any machine."""
    seconds = 0.2
    began = time.monotonic()
    assert sc("sc-catchup", log, "--payload", "--speed", f"{(times[-1] - times[0]) / 1e6 / seconds:.3f}") == messages
    assert time.monotonic() - began > seconds * 0.99


def check_merge(imported):
    """Each log is in order, and of two equal times that of the first operand comes first."""
    rows = [[(us, message) for message, us in zip(*feed, strict=True)] for feed in imported.values()]
    merged = heapq.merge(*rows, key=lambda row: row[0])
    assert sc("sc-catchup", *imported, "--payload") == [message for _, message in merged]


def check_retention(log, messages, times):
    """A limit beyond the oldest row's age keeps all rows, and one below the newest row's age keeps none."""
    for days, kept in ((time.time() - times[0] / 1e6) / 86400 + 1, messages), ((time.time() - times[-1] / 1e6) / 86400 - 1, []):
        sc("sc-seal", "-q", "--force", log, "--keep-local", f"{days * 24:.0f}h")
        assert sc("sc-log", "read", "-q", log, "--payload") == kept


def main():
    is_real = len(sys.argv) > 1
    directory = Path(sys.argv[1]) if is_real else generate()
    imported = {}
    for name, program, time_of in FEEDS:
        for path in directory.glob(f"{name}*"):
            log = path.name.split(".")[0]
            messages = read_messages(path)
            times = expected_times(messages, time_of)
            print(log, len(messages), "messages", flush=True)
            if log == "BITMEX":
                check_greeting_time(messages)
            for _ in range(2):
                sc("sc-log", "append", "-q", "--create", "--time-from", program, log, input=as_text(messages))
            rows = [b"[%d,%d,%s]" % (n + 1, times[n], messages[n]) for n in range(len(times))]
            assert sc("sc-log", "read", log, "--times") == rows
            check_second_runs(log, program, messages, times)
            check_period(log, messages, times)
            check_speed(log, messages, times)
            imported[log] = messages, times
    assert len(imported) == (len(FEEDS) if is_real else 2)
    check_ten_years(*imported["COINBASE"])
    check_old_tickers(imported["COINBASE"][0])
    check_merge(imported)
    for log, (messages, times) in imported.items():
        check_retention(log, messages, times)


main()
