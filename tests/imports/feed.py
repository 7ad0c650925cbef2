"""A seeded feed with equal lines, equal times and undated rows, and the files into which it is divided."""

import itertools
from typing import NamedTuple

STEPS_MS = [1, 40, 1000, 59_000, 61_000, 3_600_000, 200 * 86_400_000]
UNDATED = ['{"heartbeat":true}', '{"heartbeat":true}', '{"greeting":"hello"}']
UNDATED_RUN_MAX = 6  # far from the number at which an import's times never get going
LAST_MS = 1_700_000_000_000


class Row(NamedTuple):
    line: str
    time_ms: int | None


def generate(rng):
    """Times never fall. Few values make equal lines common."""
    count = rng.choice([6, 12, 40, 40, 200, 6000])
    undated, same_time = rng.choice([0, 0.1, 0.4]), rng.choice([0, 0.3, 0.8])
    values, steps = rng.choice([1, 3, 10**6]), STEPS_MS[: rng.randint(1, len(STEPS_MS))]
    time_ms, run, rows = 1_200_000_000_000, 0, []
    while len(rows) < count or run:
        if rng.random() < undated and run < UNDATED_RUN_MAX:
            rows.append(Row(rng.choice(UNDATED), None))
            run += 1
            continue
        if rng.random() >= same_time:
            step_ms = rng.choice(steps)
            time_ms += step_ms if time_ms + step_ms < LAST_MS else 1
        rows.append(Row(f'{{"t":{time_ms},"v":{rng.randrange(values)}}}', time_ms))
        run = 0
    return rows


def divide(rng, rows):
    """Ranges of ROWS that each have a dated row. They meet exactly, as daily files do, or overlap, as dumps do."""
    cuts = [0]
    for cut in sorted(rng.sample(range(1, len(rows)), rng.randint(0, 4))):
        if any(row.time_ms for row in rows[cuts[-1] : cut]):
            cuts.append(cut)
    overlap = rng.choice([0, 0, 5, 50])
    return [range(max(start - rng.randint(0, overlap), 0), end) for start, end in itertools.pairwise([*cuts, len(rows)])]
