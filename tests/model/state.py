"""What the model knows: the rows that were acknowledged, and which log has to account for each.

Each row points to its predecessor, so the rows of a stream form a tree. A log, an archive or a store that is
consistent lies on one path from the root, its timeline. A restore or an older copy starts a branch.
"""

import itertools
import json
import os
import random
import re
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field, replace

import files
from files import ArchiveFiles, Limits, LogFiles
from shell import Fault, Shell

HOUR, DAY = 3600, 86400

# These rules hold after at most one accident. The others always hold.
EXACT_RULES = {"unreadable", "not-repaired", "not-freed", "jumped", "no-cause", "advice", "unnamed", "check-alarm"}


@dataclass(eq=False)
class Row:
    line: str
    offset: int
    parent: "Row | None"
    may_reuse: bool  # see Log
    source: int  # its offset in the source, or 0
    stamp: int  # its append time, unless a log has corrected it
    earliest: int  # the lowest value of the clock or the true time since it was appended
    abandoned: bool = False  # some log gave it up without a copy, on the operator's word
    precedes_archive: bool = False  # some log no longer owed it when it began an archive
    source_forgotten: bool = False  # by a reindex or a partial restore, so the source may store it again
    was_damaged: bool = False  # in the file of some log
    destroyed: bool = False  # that was after damage, so it must never pass for an offset gap

    @property
    def is_due(self) -> bool:
        """A reader that has printed an earlier row must print or report this one before any later one."""
        return self.destroyed or not self.abandoned


def row_id(line: str) -> str:
    found = re.search(r"\br\d{5}\b", line)
    return found[0] if found else ""


def timeline(tip: Row | None) -> list[Row]:
    rows = []
    while tip:
        rows.append(tip)
        tip = tip.parent
    return rows[::-1]


def leads_to(row: Row | None, tip: Row | None) -> bool:
    return row is None or row in timeline(tip)


def spans(rows) -> str:
    """The offsets of ROWS, for a message."""
    offsets = sorted({row.offset for row in rows})
    runs = [[n for _, n in run] for _, run in itertools.groupby(enumerate(offsets), lambda pair: pair[1] - pair[0])]
    return ", ".join(f"{run[0]}-{run[-1]}" for run in runs)


@dataclass
class Archiving:
    """How a log is archived. Replicas share it."""

    place: str | None  # the --archive of its cron job
    confirmed: set[Row] = field(default_factory=set)  # rows that it has seen in its archive
    dropped: set[Row] = field(default_factory=set)  # rows deleted without a copy, until --accept-loss
    accepted: set[Row] = field(default_factory=set)  # rows given up with --accept-loss or --new-archive

    def copy(self) -> "Archiving":
        return Archiving(self.place, set(self.confirmed), set(self.dropped), set(self.accepted))

    def drop(self, rows: set[Row], destroyed: bool = False) -> None:
        self.dropped |= rows
        for row in rows:
            row.abandoned = True
            row.destroyed |= destroyed


@dataclass
class Store:
    path: str
    name: str  # of its log, as are the next two
    stream: str
    archiving: Archiving
    tip: Row | None = None
    kept: set[Row] = field(default_factory=set)  # rows that no leader was entitled to delete from it
    archive: str | None = None  # what a leader had recorded
    archived_before_move: frozenset[Row] = frozenset()  # rows that were confirmed when a replica changed its archive
    limits: Limits | None = None  # the latest that were recorded through it
    written: int = 0  # the highest clock of any leader
    leader: "Log | None" = None  # while one is running
    replaced: bool = False  # an older copy was put back
    disturbed_from: "Store | None" = None  # that copy, if a running leader may have written its own state over it

    @property
    def url(self) -> str:
        return store_url(self.path)


def store_url(path: str) -> str:
    return files.url(path) if files.on_s3(path) else f"file://{os.path.abspath(path)}"


@dataclass
class Clock:
    """What the runs of sc-seal on a log have seen of the clock. The times are true ones."""

    read: int | None = None  # the last run that has certainly recorded it
    ran: int | None = None  # the last run that may have
    jumped: int | None = None  # the last run that may have seen a jump
    skew: int | None = None  # the error of the clock at the last run
    skew_since: int = 0  # the first of the consecutive runs with that error
    believed: int = 0  # an error of the clock that they are entitled to believe
    in_doubt: bool = False  # the last run may have kept last copies
    withheld: bool = False  # it has certainly done so


@dataclass
class Incident:
    """A file that is damaged during one step, and what may fail meanwhile."""

    kind: str
    damage: object  # a damage.Damage
    stops_readers: bool
    stops_writers: bool

    @property
    def hides_archive(self) -> bool:
        """Deleting archive.json is the documented way to stop using an archive."""
        return self.kind == "record" and self.damage.how == "missing"


@dataclass(eq=False)
class Log:
    path: str
    stream: str
    archiving: Archiving
    store: Store | None = None
    tip: Row | None = None
    owed: set[Row] = field(default_factory=set)  # rows that it must deliver or report: no limit has released them
    archive: str | None = None  # the directory of the archive that it has recorded, or has learnt from its store
    noticed: set[str] = field(default_factory=set)  # what was wrong with that archive at the last sc-seal
    saw_other_limits: bool = False  # in that archive, at the last sc-seal that used it
    verified: frozenset[Row] = frozenset()  # for a replica, the archived segments that its last sc-seal could compare
    damaged: set[Row] = field(default_factory=set)  # rows whose local file was damaged or deleted; see causes.damaged_rows
    flipped: frozenset[Row] = frozenset()  # those whose file kept its size
    reindexed: frozenset[Row] = frozenset()  # those that sc-log reindex has accepted
    dropped_unconfirmed: frozenset[Row] = frozenset()  # rows that it deleted as unarchived, even if the archive had them
    known_accepted: frozenset[Row] = frozenset()  # rows that had been given up when its sc-seal last used the archive
    reported: frozenset[Row] = frozenset()  # rows that sc-seal has reported as damaged or lost
    found_in_log: frozenset[Row] = frozenset()  # rows of the damaged files that sc-log check has named, or a full scrub has read
    found_in_archive: frozenset[Row] = frozenset()
    tolerated: frozenset[Row] = frozenset()  # rows of the damaged files whose loss was accepted, in whole or in part
    suspects: frozenset[Row] = frozenset()  # archived rows that it may have found damaged since its sc-seal last looked
    aside: frozenset[str] = frozenset()  # the ids of the messages that its side files have had, unless they were discarded
    uploaded_aside: frozenset[str] = frozenset()  # those that its archive has had, unless sc-seal has had reason to doubt it
    clock: Clock = field(default_factory=Clock)
    stamps: dict[Row, int] = field(default_factory=dict)  # the append times that its reader last printed
    restored_floor: int = 0  # the first offset that its restore has fetched
    may_reuse: bool = False  # it comes from a copy that could not know which offsets were assigned
    displaced_by: str | None = None  # the owner's name of the restored log that took its archive
    failed_jobs: frozenset[str] = frozenset()  # sealing, archiving, repairing, table, killed: until a run succeeds
    failed: bool = False  # the last run that used its archive failed

    @property
    def name(self) -> str:
        return os.path.basename(self.path)

    @property
    def history(self) -> list[Row]:
        return timeline(self.tip)

    @property
    def stored_ids(self) -> set[str]:
        return {row_id(row.line) for row in self.history}

    def stamp(self, row: Row) -> int:
        return self.stamps.get(row, row.stamp)

    def copied_to(self, path: str) -> "Log":
        archiving = self.archiving if self.store else self.archiving.copy()
        own = {"owed": set(self.owed), "damaged": set(self.damaged), "stamps": dict(self.stamps), "clock": replace(self.clock)}
        return replace(self, path=path, archiving=archiving, displaced_by=None, **own)

    def forget_state(self) -> None:
        """The files in which sc-seal remembers its findings may be gone."""
        self.noticed, self.reported = set(), frozenset()
        self.found_in_log = self.found_in_archive = frozenset()
        self.clock.read, self.clock.withheld = None, False


class World:
    """One seed's logs, archives, copies and machine."""

    def __init__(self, shell: Shell, ignored: set[str]) -> None:
        self.shell, self.ignored = shell, ignored
        self.random = random.Random()  # seeded for each step
        self.counters: Counter[str] = Counter()
        self.faults: list[Fault] = []
        self.accidents = 0  # how many are present together; see budget.py
        self.copied_accidents: Counter[str] = Counter()  # how many were when each copy was made, by its path
        self.tally: Counter[str] = Counter()  # for the report
        self.rows: dict[str, Row] = {}  # by line
        self.sent: dict[str, int] = {}  # the id of every message that was given to append, and its source offset
        self.assigned: dict[tuple[str, int], list[Row]] = {}  # by stream and offset
        self.highest: Counter[str] = Counter()  # the highest offset that each stream has assigned or skipped to
        self.before_skip: dict[tuple[str, int], files.Files] = {}  # the archive, by a restore's path and next offset
        self.logs: dict[str, Log] = {}  # those in use, by path
        self.backups: dict[str, Log] = {}  # copies of logs, and logs that were set aside
        self.origins: dict[str, str] = {}  # where each backup was made from
        self.store: Store | None = None
        self.store_copies: list[Store] = []
        self.places: list[str] = []  # directories for --archive
        self.place_copies: list[tuple[str, str]] = []  # a place, and an earlier copy of it
        self.away: dict[str, str] = {}  # where the real contents of an unmounted or replaced place are
        self.variants = random.Random()  # for choices that must not change the other draws of a seed
        self.snapshots: dict[tuple[type, str], tuple[tuple, files.Files]] = {}  # see `snapshot`
        self.audited: set[frozenset] = set()  # fingerprints of the archives that were read
        self.consumed: tuple[str, Row] | None = None  # the stream and the last row of the job with a cursor
        self.enabled: list[str] = []  # the operations of this seed
        self.harms: list[str] = []  # and its kinds of damage
        self.leader = None  # the Appender of store.leader
        self.appenders = 0  # running in the background
        self.watcher = None  # a running Watcher
        self.incident: Incident | None = None
        self.limit_changes: list[Limits] = []  # in their true order
        self.clock_moved = 0  # the true time of the last jump
        self.small_disks: list[str] = []  # "disk" for the logs and "vault" for archives, if they are mounted and so can fill
        self.full_disks: set[str] = set()
        self.read_only: str | None = None  # a log or archive that is mounted so
        self.capture_failed = False  # on any log, whose copies then report it too
        self.recovered: set[str] = set()  # the ids of messages from a side file, which do not move a resume cursor
        self.aside_again: set[Row] = set()  # recovered rows whose messages the operator was advised to delete
        self.s3 = self.s3_stores = self.may_mount = self.may_switch_user = False

    @property
    def full(self) -> bool:
        """The disk of the logs is."""
        return "disk" in self.full_disks

    @property
    def is_busy(self) -> bool:
        """A leader or a watcher is running. Other commands could wait for the lease of one, or start a round of the other."""
        return bool(self.store and self.store.leader or self.watcher)

    @property
    def is_exact(self) -> bool:
        """One accident must be survived. After several, a refusal is enough."""
        return self.accidents <= 1

    def note_copy(self, path: str) -> None:
        self.copied_accidents[path] = self.accidents

    def use_copy(self, path: str) -> None:
        """Using an older copy is an accident, and brings back those that it was made with."""
        self.accidents += 1 + self.copied_accidents[path]

    def fault(self, rule: str, text: str) -> None:
        """The step continues, so that the consequences show too."""
        if rule in EXACT_RULES and not self.is_exact:
            self.shell.note(f"# allowed after {self.accidents} accidents: [{rule}] {text}")
            return
        self.shell.note(f"# {'ignored' if rule in self.ignored else 'FAULT'} [{rule}] {text}")
        if rule not in self.ignored and all(fault.rule != rule for fault in self.faults):
            self.faults.append(Fault(rule, text))

    def store_of(self, url: str | None) -> Store | None:
        return self.store if self.store and url and files.directory(url) == self.store.path else None

    def fresh(self, prefix: str) -> str:
        self.counters[prefix] += 1
        return f"{prefix}{self.counters[prefix]}"

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def pick(self, items):
        """One of ITEMS, or None."""
        items = list(items)
        return self.random.choice(items) if items else None

    def messages(self, count: int, first_source: int = 0) -> list[str]:
        """Messages of equal length that were never sent, as pairs if they come from a source."""
        lines = []
        for n in range(count):
            name = f"r{len(self.sent):05}"
            self.sent[name] = first_source and first_source + n
            lines.append(f'[{first_source + n},{{"id":"{name}"}}]' if first_source else f'{{"id":"{name}"}}')
        return lines

    def new_place(self) -> str:
        parent = "s3/bucket/" if self.s3 and self.chance(0.8) else "vault/" * ("vault" in self.small_disks)
        self.places.append(parent + self.fresh("archive"))
        self.shell.sh(f"mkdir {self.places[-1]}")
        return self.places[-1]

    def new_store(self) -> str:
        path = "s3/bucket/" * self.s3_stores + self.fresh("store")
        self.shell.sh(f"mkdir {path}")
        return store_url(path)

    def new_path(self, name: str) -> str:
        """The path for a log on another host."""
        return f"disk/{self.fresh('host')}/{name}"

    def set_clock(self, skew: int) -> None:
        """Make the clock wrong by SKEW seconds."""
        if skew != self.shell.skew:
            self.shell.skew, self.clock_moved = skew, self.shell.true_time
            self.accidents += skew != 0
        self.shell.pass_time(0)
        for row in self.rows.values():
            row.earliest = min(row.earliest, self.shell.now)

    def newest(self, candidates: Iterable[Limits]) -> Limits:
        """The limits that were recorded last, or the first of those that never were."""
        order = {limits: number for number, limits in enumerate(self.limit_changes, 1)}
        return max(candidates, key=lambda limits: order.get(limits, 0))

    def is_older(self, limits: Limits, other: Limits) -> bool:
        """While the clock is behind, two logs can record equal limits with equal stamps. Then either change may be meant."""

        def changes(wanted: Limits) -> list[int]:
            return [number for number, recorded in enumerate(self.limit_changes, 1) if recorded == wanted] or [0]

        return max(changes(limits)) < min(changes(other))

    def snapshot(self, kind: type, path: str):
        """The files at PATH. They are read again after any command, and when the model knows of new rows or damage."""
        version = (self.shell.commands, len(self.rows), files.count_damage())
        if not self.shell.is_idle:
            return kind(path, self.rows)
        if (kind, path) not in self.snapshots or self.snapshots[kind, path][0] != version:
            self.snapshots[kind, path] = version, kind(path, self.rows)
        return self.snapshots[kind, path][1]

    def local(self, log: Log) -> LogFiles:
        local = self.snapshot(LogFiles, log.path)
        if local.archive and local.shared_archive not in (None, local.archive):  # only a hash shows which is the later
            info = self.shell.query(f"sc-log info {log.path}").lines
            url = info and json.loads(info[0]).get("archive", {}).get("url")
            local.archive = files.directory(url) if url else local.archive
            local.follows_store = local.archive == local.shared_archive
        return local

    def archive(self, path: str | None) -> ArchiveFiles:
        return self.snapshot(ArchiveFiles, path or "nowhere")

    def archives(self) -> list[ArchiveFiles]:
        paths = (f"{place}/{name}" for place in self.places for name in sorted(os.listdir(place)))
        return [archive for archive in map(self.archive, filter(os.path.isdir, paths)) if archive.stream]

    def peers(self, log: Log) -> list[Log]:
        """The log and its other replicas."""
        return [other for other in self.logs.values() if other.archiving is log.archiving]

    def adopt(self, log: Log, lines: list[str]) -> None:
        """Extend the log's timeline by those of LINES that come after it."""
        for line in lines:
            offset = int(line[1 : line.index(",")])
            if log.tip and offset <= log.tip.offset or row_id(line) not in self.sent:
                continue
            row = self.rows.get(line) or self.new_row(log, line, offset)
            if leads_to(log.tip, row):
                log.tip = row
                log.owed.add(row)

    def new_row(self, log: Log, line: str, offset: int) -> Row:
        now, source = self.shell.now, self.sent[row_id(line)]
        may_reuse = log.may_reuse or bool(log.store and log.store.replaced)
        stamp = max(now, log.stamp(log.tip) if log.tip else now)
        row = self.rows[line] = Row(line, offset, log.tip, may_reuse, source, stamp, earliest=min(now, self.shell.true_time))
        added_again = sum(row_id(other) == row_id(line) for other in self.rows) > 2  # on advice, from a second backup
        twins = {earlier for earlier in log.history if row_id(earlier.line) == row_id(line) and not earlier.abandoned}
        if twins and log.archive:  # a restore advises adding a backup's copies of rows that the archive has lost
            twins -= self.archive(log.archive).unreadable - self.local(log).rows
        if twins and not added_again:
            self.fault("repeated", f"{log.path} stored {line}, and has that message already")
        rivals = self.assigned.setdefault((log.stream, offset), [])
        if not row.may_reuse and not all(rival.may_reuse for rival in rivals):
            self.fault("reused", f"{log.path} stored {line}, but {rivals[0].line} had that offset")
        rivals.append(row)
        self.highest[log.stream] = max(self.highest[log.stream], offset)
        if log.store:
            log.store.tip = row
            log.store.kept.add(row)
        return row

    def skipped(self, log: Log, *evidence: files.Files) -> None:
        """The log has skipped offsets. That avoids an earlier skip only if the files in EVIDENCE show it."""
        known = max(max(seen.reached, seen.tip.offset if seen.tip else 0) for seen in evidence)
        log.may_reuse = self.highest[log.stream] - known > 2**19
        self.highest[log.stream] = max(self.highest[log.stream], self.local(log).reached)

    def move(self, old: str, new: str) -> None:
        """Rename a log or a backup."""
        if os.path.exists(new):  # an earlier remedy has left it
            self.remove(new)
        self.shell.sh(f"mv {old} {new}")
        for logs in (self.logs, self.backups):
            if old in logs:
                logs[new] = logs.pop(old)
                logs[new].path = new

    def remove(self, path: str) -> None:
        self.shell.sh(f"rm -rf {path}")
        self.logs.pop(path, None)
        self.backups.pop(path, None)

    def retire(self, log: Log) -> None:
        """Stop using a log, and keep its files."""
        self.backups[log.path] = self.logs.pop(log.path, log)

    def bring_back(self, place: str) -> None:
        """Mount the real disk again. It hides what was written to the mount point."""
        self.shell.sh(f"rm -r {place}; mv {self.away.pop(place)} {place}")

    def put_back_store(self, copy: Store) -> None:
        store = self.store
        self.shell.sh(f"rm -r {store.path}; cp -a {copy.path} {store.path}")
        store.tip, store.kept, store.archive, store.replaced = copy.tip, set(copy.kept), copy.archive, True
        store.limits = copy.limits
        store.disturbed_from = copy if store.leader else copy.disturbed_from

    def free_disk(self, disk: str) -> None:
        self.shell.sh(f"rm {disk}/ballast")
        self.full_disks.remove(disk)
