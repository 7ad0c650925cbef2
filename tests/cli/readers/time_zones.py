"""Compare --since with Python's zoneinfo, around every change of the clocks in some zones and years.

The log t gets a row at each expected instant and another a microsecond earlier, so the first row read shows the exact result.
"""

import os
import subprocess
from datetime import datetime, timedelta, timezone
from zoneinfo import ZoneInfo

# Changes at midnight, by half an hour, by two hours and by a day, negative summer time, and zones without a change.
YEARS = {
    "Africa/Cairo": 2024,
    "Africa/Casablanca": 2024,
    "America/Asuncion": 2023,
    "America/Caracas": 2016,
    "America/Chicago": 2024,
    "America/Havana": 2024,
    "America/Mexico_City": 2022,
    "America/New_York": 2024,
    "America/Nuuk": 2024,
    "America/Santiago": 2024,
    "America/Sao_Paulo": 2018,
    "America/St_Johns": 2006,
    "Antarctica/Troll": 2024,
    "Asia/Beirut": 2024,
    "Asia/Kathmandu": 1985,
    "Asia/Pyongyang": 2018,
    "Asia/Tehran": 2021,
    "Asia/Tokyo": 2024,
    "Atlantic/Azores": 2024,
    "Australia/Lord_Howe": 2024,
    "Australia/Sydney": 2024,
    "Etc/GMT+12": 2024,
    "Europe/Berlin": 2024,
    "Europe/Dublin": 2024,
    "Europe/London": 2024,
    "Europe/Moscow": 2014,
    "Pacific/Apia": 2011,
    "Pacific/Chatham": 2024,
    "Pacific/Kiritimati": 1994,
}
SECOND, HOUR, DAY = timedelta(seconds=1), timedelta(hours=1), timedelta(days=1)
TICK = timedelta(microseconds=1)


def shown(zone, instant):
    return instant.astimezone(zone).replace(tzinfo=None)


def changes(zone, year):
    """The instants at which the offset changes."""
    start = datetime(year, 1, 1, tzinfo=timezone.utc)
    for day in range(366):
        low, high = start + day * DAY, start + (day + 1) * DAY
        offset = low.astimezone(zone).utcoffset()
        if high.astimezone(zone).utcoffset() == offset:
            continue
        while high - low > SECOND:
            middle = low + (high - low) // SECOND // 2 * SECOND
            low, high = (middle, high) if middle.astimezone(zone).utcoffset() == offset else (low, middle)
        yield high


def instants(zone, wall):
    """When the clocks showed WALL: never, once or twice."""
    guesses = {wall.replace(tzinfo=zone, fold=fold).astimezone(timezone.utc) for fold in (0, 1)}
    return sorted(guess for guess in guesses if shown(zone, guess) == wall)


def cases(name, year):
    """Pairs of a text and its instant, or the words of its refusal."""
    zone = ZoneInfo(name)
    walls = [datetime(year, 6, 15, 9, 30, 0, 250000)]
    for change in changes(zone, year):
        old, new = shown(zone, change - SECOND) + SECOND, shown(zone, change)
        walls += [edge + step for edge in (old, new) for step in (-TICK, timedelta(0))]
        walls += [min(old, new) - 13 * HOUR, max(old, new) + 13 * HOUR]
        for date in sorted({old.date(), new.date()}):
            yield str(date), (instants(zone, datetime(date.year, date.month, date.day)) or [change])[0]
    for wall in walls:
        found = instants(zone, wall)
        yield str(wall), found[0] if len(found) == 1 else "occurs twice" if found else "is skipped"


def main():
    samples = [(name, text, result) for name, year in YEARS.items() for text, result in cases(name, year)]
    times = sorted({result - step for _, _, result in samples if isinstance(result, datetime) for step in (TICK, timedelta(0))})
    rows = "".join(f'[null,"{time.isoformat()}","{time.isoformat()}"]\n' for time in times)
    subprocess.run(["sc-log", "append", "-q", "--create", "--mirror", "t"], input=rows, text=True, check=True)
    for number, (name, text, result) in enumerate(samples):
        word, local = ("local", name) if number % 3 == 0 else (name, "Asia/Kolkata")
        command = ["sc-log", "read", "t", "--payload", "--count", "1", "--since", f"{text} {word}"]
        done = subprocess.run(command, capture_output=True, text=True, check=False, env={**os.environ, "TZ": local})
        if isinstance(result, datetime):
            assert (done.returncode, done.stdout, done.stderr) == (0, f'"{result.isoformat()}"\n', ""), (name, result, done)
        else:
            assert done.returncode == 64 and result in done.stderr, (name, result, done)
    refused = sum(isinstance(result, str) for _, _, result in samples)
    print(f"{len(YEARS)} zones, {len(samples)} times, {refused} refused")


main()
