"""Two machines that record one feed, each with its own clock, delays and outages, as real logs."""

import collections
import ctypes
import dataclasses
import json
import subprocess
from datetime import UTC, datetime
from pathlib import Path

EPOCH = 1_700_000_000
# INDEX is that of a message in the feed. A snapshot lies half a step before the next one, and other rows have None.
Row = collections.namedtuple("Row", "seconds channel index text")
XXH3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
XXH3.restype = ctypes.c_uint64


def time_text(seconds):
    return datetime.fromtimestamp(EPOCH + seconds, UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def outage_line(kind, began, ended, next_offset, **more):
    times = {"began": time_text(began), **({} if ended is None else {"ended": time_text(ended)})}
    text = json.dumps({"kind": kind, **times, "next_offset": next_offset, **more}, separators=(",", ":"))[:-1].encode()
    return b'%s,"check":"%08x"}\n' % (text, XXH3(text, ctypes.c_size_t(len(text))) & 0xFFFFFFFF)


@dataclasses.dataclass
class Recorder:
    feed: list
    rng: object
    clock: float = 0
    has_snapshots: bool = True
    rows: list = dataclasses.field(default_factory=list)
    outages: list = dataclasses.field(default_factory=list)
    complete: float = -1  # until when, by the feed's clock

    def connect(self, start, end, spread=3, behind=0, since=None, wants=lambda line: True):
        """Channels begin within SPREAD. It ends BEHIND the feed, and may begin with a replay of the messages SINCE a time."""
        lag, rows = self.rng.uniform(0.01, 0.8), []
        channels = sorted({line.channel for line in self.feed})
        delays = {channel: lag + self.rng.uniform(0, 0.05) for channel in channels}
        starts = {channel: start + self.rng.uniform(0, spread) if since is None else since for channel in channels}
        following = dict.fromkeys(channels, len(self.feed))
        for index, line in enumerate(self.feed):
            if line.seconds < starts[line.channel]:
                continue
            following[line.channel] = min(following[line.channel], index)
            if wants(line):
                rows.append(Row(max(line.seconds, start) + delays[line.channel], line.channel, index, line.text))
        for channel in channels if self.has_snapshots and since is None else []:
            text = json.dumps({"snapshot": channel, "next": following[channel]})
            rows.append(Row(starts[channel] + delays[channel], channel, following[channel] - 0.5, text))
        rows = sorted((row for row in rows if row.seconds < end + lag), key=lambda row: (row.seconds, row.index))
        self.add_outage("disconnect" if self.rows else "start", self.complete, start + spread + lag)
        if since is not None:
            self.outages[-1]["resumed"] = True
        self.rows += [row._replace(seconds=row.seconds + behind * max(row.seconds - lag - end + 4, 0) / 4) for row in rows]
        self.complete = max(start, end - self.rng.uniform(0.1, 8))

    def add_outage(self, kind, began, ended, offset=None):
        self.outages.append({"kind": kind, "began": began, "ended": ended, "next_offset": offset or len(self.rows) + 1})

    def add_heartbeats(self, every):
        """Each has its own time. No outage but the first may have been added."""
        times = range(0, int(self.rows[-1].seconds), every)
        self.rows += [Row(seconds, None, None, json.dumps({"heartbeat": seconds + self.rng.random()})) for seconds in times]
        self.rows.sort(key=lambda row: row.seconds)

    def store(self, log):
        times = (round((EPOCH + row.seconds + self.clock) * 1e6) for row in self.rows)
        lines = "".join(f"[null,{time},{row.text}]\n" for time, row in zip(times, self.rows, strict=True))
        subprocess.run(["sc-log", "append", "--create", "--mirror", "--quiet", log], input=lines, text=True, check=True)
        with Path(log, "outages.jsonl").open("wb") as file:
            for outage in self.outages:
                shifted = {name: outage[name] + self.clock for name in ("began", "ended") if outage[name] is not None}
                file.write(outage_line(**outage | shifted))
