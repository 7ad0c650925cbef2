"""Compares what a capture has stored with what was written."""

import enum
import json

SHORT_BYTES = 4096


class Verdict(enum.IntEnum):
    """A run gets the worst that applies."""

    EXACT = 0  # every line once and in order, and no outage
    RESTART = 1  # the same, but the script has exited with a message
    OUTAGE = 2  # there is an outage, whether or not lines are missing
    SHORT_REPEAT = 3  # lines from the first 4 KiB of a file are stored twice
    REPEAT_AFTER_OUTAGE = 4  # other lines are stored twice, or out of order
    REPEAT = 5  # the same without an outage
    LISTED_LOSS = 6  # lines are missing without an outage, in a case that the recipe's comments list
    LOST = 7  # in any other case


def first_new(numbers, start, end):
    """The first number from index START on that was not stored before it, or END. An outage covers the gap up to that line."""
    stored = set(numbers[:start])
    return next((number for number in numbers[start:] if number not in stored), end)


def judge_numbered(rows, outages, world, has_local_times):
    """OUTAGES has the indexes of the rows that follow one. It may come after the gap, because a late write is noticed later."""
    rows = [json.loads(row) for row in rows]
    numbers = [int(row["$text"].split()[0]) for row in rows]
    missing = set(range(len(world.written))) - set(numbers) - world.dropped
    reported_up_to = max((first_new(numbers, i, len(world.written)) for i in outages), default=0)
    if unreported := {number for number in missing if number >= reported_up_to}:
        late_and_deleted = {number for name in world.names[: -world.keep] for number in world.late.get(name, ())}
        is_listed = (has_local_times and outages) or unreported <= late_and_deleted
        return Verdict.LISTED_LOSS if is_listed else Verdict.LOST
    verdict, highest, seen = Verdict.OUTAGE if outages else Verdict.EXACT, -1, set()
    for i, number in enumerate(numbers):
        if number in seen and rows[i]["sc_at"][1] < SHORT_BYTES:
            verdict = max(verdict, Verdict.SHORT_REPEAT)
        elif number <= highest:
            verdict = max(verdict, Verdict.REPEAT_AFTER_OUTAGE if any(at <= i for at in outages) else Verdict.REPEAT)
        highest = max(highest, number)
        seen.add(number)
    return verdict


def judge_recurring(rows, outages, world, had_lookalike):
    """Equal lines do not show where some are missing, so any outage counts."""
    stored = [json.loads(row)["$text"] for row in rows]
    if len(stored) < len(world.written) and not outages:
        return Verdict.LISTED_LOSS if had_lookalike else Verdict.LOST
    if len(stored) >= len(world.written) and stored != world.written:
        return Verdict.REPEAT
    return Verdict.OUTAGE if outages else Verdict.EXACT
