"""Rule 1, the other logs: app-DATE.log can be a rotated file of app.log, but also a second log beside it."""

from .listing import Entry
from .rows import SECOND_US, Position
from .snapshot import Snapshot

NAMED_MAX = 5


def find_other_logs(snapshot: Snapshot, at: Position) -> list[Entry]:
    """All files with such names, oldest first, or none if they are rotated files."""
    infixed = [entry for entry in snapshot.entries if entry.name.is_infixed]
    if not infixed or is_linked(snapshot, infixed) or has_unexplained_rotation(snapshot, at):
        return []
    are_others = contradicts_rotation(snapshot, infixed) if at.crc is None else has_last_row_elsewhere(snapshot, infixed, at)
    return infixed if are_others else []


def is_linked(snapshot: Snapshot, infixed: list[Entry]) -> bool:
    """Whether FILE is a link to one of them. It may be outdated, so it proves nothing about the others."""
    return snapshot.live is not None and any(entry.inode == snapshot.live.inode for entry in infixed)


def has_unexplained_rotation(snapshot: Snapshot, at: Position) -> bool:
    """Whether the file before that of the last row can have no name such as FILE.1. A compressor may have rounded its time."""
    times_us = (entry.modified_us for entry in snapshot.rotated if not entry.name.is_infixed)
    return not at.is_in_first_file and max(times_us, default=0) < at.after_us - SECOND_US


def contradicts_rotation(snapshot: Snapshot, infixed: list[Entry]) -> bool:
    """A rotated file is neither newer than FILE, nor its beginning. A compressed one may have got a new time."""
    if not (live := snapshot.live):
        return False
    uncompressed = (entry for entry in infixed if not entry.is_compressed)
    return any(entry.modified_us > live.modified_us or snapshot.begins_with(live, entry) for entry in uncompressed)


def has_last_row_elsewhere(snapshot: Snapshot, infixed: list[Entry], at: Position) -> bool:
    """Whether it is in FILE, or in a file such as FILE.1.

    If that file and all the INFIXED ones are compressed, no other log is being written, so the rotator's names may have changed.
    """
    may_be_written = not all(entry.is_compressed for entry in infixed)
    own = (entry for entry in reversed(snapshot.newer_than(at.after_us)) if not entry.name.is_infixed)
    return any(snapshot.line_at(entry, at) for entry in own if may_be_written or not entry.is_compressed)


def describe_omission(path: str, others: list[Entry]) -> str:
    names = ", ".join(f"'{entry.path}'" for entry in others[-NAMED_MAX:])
    if len(others) > NAMED_MAX:
        names += f" and {len(others) - NAMED_MAX} more"
    return (
        f"omitting {names} as another log, because such a file is newer than '{path}' or equals its beginning; "
        f"to record them too, touch '{path}', move away any copy of its beginning, and begin a new log"
    )
