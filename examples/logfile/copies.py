"""Rule 2: a file is skipped if the next one begins with all of it, as after cp, rsync or logrotate's copy."""

import enum

from .listing import Entry
from .snapshot import HEAD_BYTES, Snapshot
from .watcher import Watcher

COPY_S = 10  # between the end of copytruncate's copy and the truncation


class Copy(enum.Enum):
    NO = enum.auto()
    CERTAIN = enum.auto()
    PROBABLE = enum.auto()  # it could also be output that recurs


def awaits_truncation(snapshot: Snapshot, watcher: Watcher, entries: list[Entry]) -> bool:
    """Whether copytruncate may be at work. Until it truncates FILE, both files have the last row.

    An empty copy counts too, or the copy before it would seem to have been rotated.
    """
    if len(entries) < 2:
        return False
    copy, live = entries[-2:]
    if live.path != snapshot.path or copy.is_compressed or watcher.holds(copy) or copy.size > live.size:
        return False
    return copy.is_recent(COPY_S) and snapshot.head(live).startswith(snapshot.head(copy))


def is_written_again(snapshot: Snapshot, watcher: Watcher, entry: Entry, successor: Entry) -> bool:
    """Whether SUCCESSOR, which begins with ENTRY, is the same output once more."""
    if successor.modified_us <= max(entry.modified_us, watcher.steady_us) or not snapshot.begins_with(entry, successor):
        return False
    # Two copies of FILE are equal too, if it was idle between them. It has then stayed idle, or has grown.
    live = watcher.live
    if not live.size or not snapshot.begins_with(live, entry):
        return True
    return live.modified_us > entry.modified_us and snapshot.begins_with(entry, live)


def judge_copy(snapshot: Snapshot, watcher: Watcher, entry: Entry, successor: Entry) -> Copy:
    """Whether ENTRY is only an earlier state of SUCCESSOR."""
    if entry.is_original or not snapshot.begins_with(successor, entry) or is_written_again(snapshot, watcher, entry, successor):
        return Copy.NO
    if watcher.holds(entry) or watcher.steady_us:  # FILE was seen to outgrow its former file, or this copy
        return Copy.CERTAIN
    # Short output recurs too often to be taken for a copy.
    return Copy.PROBABLE if len(snapshot.head(entry)) == HEAD_BYTES else Copy.NO
