"""What is wrong in the model's state, and so entitles or obliges a command to refuse."""

import itertools
import os
import re
from dataclasses import dataclass, field

import files
from files import ArchiveFiles
from shell import Command, Result
from state import HOUR, Log, Row, World, leads_to, timeline

# The causes that justify each "why" of an error. A program cannot always tell neighbouring ones apart.
ELSEWHERE = {"archive_missing", "archive_other", "renamed"}
LACKING = {"archive_older", "lost"}
APART = {"ahead", "diverged"}
JUSTIFIED_BY = {
    "archive_missing": ELSEWHERE,
    "renamed": ELSEWHERE,
    "archive_other": ELSEWHERE | {"taken_over"},
    "archive_older": LACKING | {"taken_over"},
    "lost": LACKING | {"damaged"},
    "taken_over": {"taken_over"},
    "ahead": APART | {"forked"},
    "diverged": APART | {"forked", "schema"},
    "unarchived": {"unarchived"},
    "damaged": {"damaged", "lost", "sources"},
    "outdated_limits": {"outdated"},
}

# With one of these, the archive is not the log's to write to or to rely on.
FOREIGN = ELSEWHERE | APART | {"taken_over"}


@dataclass
class Causes:
    binding: set[str] = field(default_factory=set)  # the command must refuse
    possible: set[str] = field(default_factory=set)  # it may

    @property
    def all(self) -> set[str]:
        return self.binding | self.possible

    def add(self, cause: str, holds: object = True, binding: object = False) -> None:
        if holds:
            (self.binding if binding else self.possible).add(cause)

    def discard(self, causes: set[str]) -> None:
        self.binding -= causes
        self.possible -= causes


def of_archive(world: World, log: Log, archive: ArchiveFiles) -> Causes:
    """Compare a log with what is at the location of an archive."""
    causes, local = Causes(), world.local(log)
    # A backup or trial restore has no claim, and may have any name.
    causes.add("renamed", os.path.basename(archive.path) != log.name, binding=not log.store and local.epoch)
    if not archive.stream:
        recorded = any(peer.archive for peer in [log, *world.peers(log)])
        causes.add("archive_missing", recorded, binding=local.archive and log.archiving.confirmed)
        return causes
    if archive.stream != log.stream:
        causes.add("archive_other", binding=True)
        return causes

    # A replica may lag behind the archive, and another one may own it.
    end = log.store.tip if log.store else log.tip
    if not leads_to(archive.tip, end) and not leads_to(archive.tip, log.tip):
        must_refuse = not log.store and not hides_fork(log, local, archive)
        causes.add("ahead" if leads_to(end, archive.tip) else "diverged", binding=must_refuse)
    causes.add("ahead", not leads_to(archive.tip, log.tip))
    causes.add("diverged", is_forked(log) and not leads_to(archive.tip, log.tip) and not leads_to(log.tip, archive.tip))
    if archive.owner != local.owner:
        # An earlier epoch is an older copy, and no owner is an interrupted take-over.
        causes.add("taken_over", binding=not log.store and archive.owner and archive.epoch >= local.epoch)
    causes.add("diverged", log.store and local.floor > 1 and has_clone(world, log))
    causes.add("archive_other", log.store and (log.archive not in (None, archive.path) or archive.epoch < local.known_epoch))

    lacking = {row for row in log.history if not archive.covers(row)}
    gone = lacking - local.rows
    causes.add("lost", gone & log.owed)
    evident = (gone & log.owed) - archive.broken - archive.unwatched - log.damaged  # damage may not have been found yet
    evident -= archive.absent if log.store and archive.owner != local.owner else set()  # the owner reports those
    evident -= unexplained(log, evident - archive.absent)
    causes.add("lost", any(not local.starts_at <= row.offset < local.floor for row in evident), binding=True)
    first = min((row.offset for row in archive.rows), default=None)
    holes = {row for row in gone if first and row.offset > first or row in log.archiving.dropped}
    causes.add("lost", holes - log.archiving.accepted)
    causes.add("archive_older", (lacking & log.archiving.confirmed) - log.archiving.accepted - archive.broken)
    # A replica may not have heard yet that another one has started a new archive, without these rows.
    causes.add("archive_older", log.store and archive.owner != local.owner and gone & log.archiving.accepted)
    # Nor does it know of rows that another one has given up since its own last sc-seal.
    causes.add("archive_older", log.store and (gone & log.archiving.confirmed & log.archiving.accepted) - log.known_accepted)
    return causes


def unexplained(log: Log, rows: set[Row]) -> set[Row]:
    """Those ROWS that the log records as a hole without a cause, which is only a warning. The record may have damaged lines."""
    entries = re.findall(rb'"first":(\d+),"last":(\d+),"state":"(\w+)"', files.read(f"{log.path}/outages.jsonl")[0])
    latest = {row: state for first, last, state in entries for row in rows if int(first) <= row.offset <= int(last)}
    return {row for row, state in latest.items() if state == b"unexplained"}


def hides_fork(log: Log, local: files.LogFiles, archive: ArchiveFiles) -> bool:
    """No archived row of the other timeline is readable, and the log has rows of its own for all those offsets."""
    own = set(log.history)
    return archive.rows <= own and {row.offset for row in archive.unreadable - own} <= {row.offset for row in local.rows}


def never_expired(log: Log, archive: ArchiveFiles, rows: set[Row]) -> set[Row]:
    """Those of a replica's ROWS that have expired offsets, but whose times show that the archive had other rows there."""
    first = next((row for row in archive.rows if row.offset == archive.floor), None)
    if not log.store or not first:
        return set()
    return {row for row in rows - set(timeline(first)) if row.offset < first.offset and log.stamp(row) > first.stamp}


def clones(world: World, log: Log) -> list[Log]:
    """A plain copy of a log archives under the same owner's name."""
    others = [other for other in [*world.logs.values(), *world.backups.values()] if other is not log]
    return [other for other in others if world.local(other).owner == world.local(log).owner]


def has_clone(world: World, log: Log) -> bool:
    """The clone of a replica has hashes of its own."""
    return any(other.verified for other in clones(world, log))


def of_own_archive(world: World, log: Log) -> Causes:
    return of_archive(world, log, world.archive(log.archive)) if log.archive else Causes()


def has_hole(history: list[Row], present: set[Row]) -> bool:
    return not all(row in present for row in itertools.dropwhile(lambda row: row not in present, history))


def expected_rows(archive: ArchiveFiles) -> set[Row]:
    """The appended rows that an archive must deliver or report, whichever objects exist. It cannot know of rows after its tip."""
    unexpired = {row for row in timeline(archive.tip) if row.offset >= archive.floor}
    return {row for row in unexpired if not (row.abandoned or row.precedes_archive)} | archive.rows | archive.unreadable


def is_incomplete(archive: ArchiveFiles) -> bool:
    """Rows are missing between those of the archive, or were given up before them."""
    history = timeline(archive.tip)
    given_up = any(row.abandoned and not archive.covers(row) for row in history)
    return has_hole(history, archive.rows) or given_up or bool(expected_rows(archive) - archive.rows or archive.unsent)


def owns_archive(world: World, log: Log) -> bool:
    archive = world.archive(log.archive)
    return archive.stream == log.stream and archive.owner == world.local(log).owner


def damaged_rows(world: World, log: Log) -> set[Row]:
    """Rows that the log should have, and whose file is still damaged or missing."""
    local = world.local(log) if log.damaged else None
    return {row for row in log.damaged if row.offset >= local.floor and row not in local.rows}


def lost_rows(world: World, log: Log) -> set[Row]:
    """Rows that damage has left without an intact copy, unless a limit has released them or the operator has given them up."""
    archive = world.archive(log.archive)
    rows = (damaged_rows(world, log) - log.reindexed | archive.unreadable) & log.owed - log.archiving.accepted
    return rows and {row for row in rows - world.local(log).rows if not archive.covers(row)}


def is_damaged(world: World, log: Log) -> bool:
    """A file of the log or its archive is, even if the rows have another copy."""
    archive = world.archive(log.archive)
    return bool(damaged_rows(world, log) or archive.damaged or archive.absent)


def has_lost_sources(local: files.LogFiles) -> bool:
    """No intact anchor or segment records the sources of the deleted rows. Only reindex may forget those."""
    has_anchor = any(any(files.blocks(files.read(path)[0])) for path in local.journals)
    return local.floor > 1 and not local.segments and not has_anchor


def is_forked(log: Log) -> bool:
    """A replica has rows that its store does not."""
    return bool(log.store) and not leads_to(log.tip, log.store.tip)


def has_wrong_store_url(log: Log) -> bool:
    """No checksum covers that part of log.json, so a flipped bit in it cannot be told from an edit."""
    data = files.identity(f"{log.path}/log.json")
    url = re.search(rb'"replica":\{"store":"([^"]*)","store_id"', data) if isinstance(data, bytes) else None
    return bool(url and log.store and url[1] != log.store.url.encode())


def is_future(world: World, log: Log, row: Row | None) -> bool:
    return row is not None and log.stamp(row) > world.shell.now + HOUR


def explain(world: World, command: Command, result: Result, causes: Causes) -> None:
    """A refusal needs a cause, and a binding cause needs a refusal."""
    if result.killed:
        return
    if world.incident and world.incident.stops_writers and (result.status >= 0 or world.incident.kind == "index"):
        return  # damage can look like anything else, and LMDB does not survive all of it
    if result.status == 0:
        if causes.binding:
            world.fault("accepted", f"{command} succeeded in spite of: {', '.join(sorted(causes.binding))}")
        return
    found = causes.all if result.status in (73, 74) else causes.all - {"full"}
    found &= JUSTIFIED_BY.get(result.error.get("why"), found)
    if result.status < 0 or result.status == 70:
        world.fault("crash", f"{command} failed with {result}")
    elif not found or result.status == 64:
        state = ", ".join(sorted(causes.all)) or "nothing"
        world.fault("no-cause", f"{command} failed, and the model finds {state} wrong; {result}")
