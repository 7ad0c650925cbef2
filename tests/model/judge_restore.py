"""The commands that copy a log or build one from copies: sc-log backup and sc-log restore."""

import glob
import os
import re
from pathlib import Path

import causes
import files
import limits
from files import ArchiveFiles
from judges import Judge
from shell import Result
from state import Archiving, Log, Row, leads_to, spans, timeline


def contents(path: str) -> set[tuple[str, bytes]]:
    """A log's files, without the index and fully trimmed segments: opening the log may rebuild the one and delete the others."""
    floor = files.LogFiles(path, {}).floor
    trimmed = {file for file in Path(path).glob("sealed/*.ndjson.zst") if int(re.findall(r"\d+", file.name)[1]) < floor}
    kept = set(Path(path).rglob("*")) - trimmed
    return {(str(file), file.read_bytes()) for file in kept if file.is_file() and not file.name.startswith("index.")}


def names_leftover(result: Result, row: Row) -> bool:
    """A message of a restore says that only the backup has the row."""
    text, offset = result.stderr, row.offset
    return (
        any(int(a) <= offset <= int(b) for a, b in re.findall(r"offsets (\d+) to (\d+) are only in the backup", text))
        or f"offset {offset} is only in the backup" in text
        or any(offset >= int(n) for n in re.findall(r"from offset (\d+) on are not in the archive", text))
    )


def set_aside(path: str) -> list[str]:
    """The backups that a restore in place has renamed."""
    directory, name = os.path.split(path)
    return sorted(glob.glob(os.path.join(directory, f".{name}.old*")))


class Backup(Judge, commands=("sc-log backup",)):
    def before(self) -> None:
        self.causes.add("damaged", causes.is_damaged(self.world, self.log))

    def after(self, result: Result) -> None:
        lost = causes.lost_rows(self.world, self.log) & causes.damaged_rows(self.world, self.log)
        if result.status == 0 and (missing := lost - self.log.flipped - self.log.reindexed):
            self.fault("silent", f"did not report that the rows {spans(missing)} are missing")
        if result.status in (0, 1):
            path = os.path.relpath(self.command.operands[1])
            self.world.backups[path] = self.log.copied_to(path)
            self.world.backups[path].forget_state()
            reported = self.log.reindexed if result.status == 1 and not self.world.is_exact else frozenset()
            if left := self.local.rows - reported - self.world.local(self.world.backups[path]).rows:
                self.fault("not-done", f"did not copy the rows {spans(left)}")
            if left := self.local.aside - files.LogFiles(path, {}).aside:
                self.fault("aside", f"did not copy the messages {sorted(left)}")


class Restore(Judge, commands=("sc-log restore",)):
    changes_limits = writes_archive = True

    def before(self) -> None:
        world, command = self.world, self.command
        source = os.path.relpath(command.options["--backup"]) if command.has("--backup") else None
        self.backup = world.logs.get(source) or world.backups.get(source)
        self.in_place = source == command.path
        name, recorded = os.path.basename(command.path), self.backup and self.backup.archive
        self.path = f"{os.path.dirname(recorded)}/{name}" if recorded else None
        if (place := command.options.get("--archive")) == "none":
            self.path = None
        elif place:
            whole = os.path.exists(f"{files.directory(place)}/epoch.json")
            self.path = files.directory(place) + ("" if whole else f"/{name}")
        self.archive = archive = world.archive(self.path)
        self.evidence: list[files.Files] = [archive]
        self.tip = archive.tip
        self.causes.add("lost", causes.is_incomplete(archive) and not command.has("--partial"))
        self.causes.add("damaged", archive.damaged or archive.absent)
        self.causes.add("archive_missing", self.path and not archive.stream, binding=not self.backup)
        self.causes.add("replicated", archive.replicated and not command.has("--detach"))
        self.causes.add("exists", self.log and not self.in_place, binding=True)
        if self.backup:
            self.expect_backup()

    def expect_backup(self) -> None:
        backup, held = self.backup, self.world.local(self.backup)
        self.evidence.append(held)
        self.contents, self.directory = contents(backup.path), os.stat(backup.path)
        found = causes.of_archive(self.world, backup, self.archive).all if self.path else set()
        self.later = later = bool(found & causes.APART)
        self.backed_up = held.rows
        self.tip = self.tip if later else backup.tip
        self.causes.possible |= found - causes.APART - {"taken_over"}
        self.causes.add("ahead", later and self.in_place)
        self.causes.add("damaged", causes.is_damaged(self.world, backup))
        # These are reported with status 1.
        self.strangers = held.rows - set(timeline(self.tip))
        self.causes.add("diverged", self.strangers, binding=any(map(self.is_comparable, self.strangers)))

    def is_comparable(self, row: Row) -> bool:
        """The archive shows what it has at that offset. Other rows get the warning that only the backup has them."""
        following = next((other for other in timeline(self.tip) if other.offset >= row.offset), None)
        return following not in self.archive.unreadable and any(other.offset <= row.offset for other in self.archive.rows)

    def deleted_locally(self, rows: set[Row]) -> None:
        """A backup that is in place may be moved aside."""
        aside = [files.LogFiles(path, self.world.rows).rows for path in set_aside(self.command.path)]
        if rows := rows.difference(*aside):
            super().deleted_locally(rows)

    def changed_archive(self, before: ArchiveFiles, now: ArchiveFiles) -> None:
        if self.command.has("--copy") or now.path != self.path:
            super().changed_archive(before, now)
        if lost := before.rows - now.rows:
            self.fault("deleted", f"deleted the rows {spans(lost)} from {now.path}")

    def after(self, result: Result) -> None:
        world, backup, path = self.world, self.backup, self.command.path
        if backup and not self.in_place and (changed := {name for name, _ in contents(backup.path) ^ self.contents}):
            self.fault("deleted", f"changed the backup: {' '.join(sorted(changed))}")
        local = files.LogFiles(path, world.rows)
        if (reached := world.archive(self.path).reached) > self.archive.reached:
            world.before_skip[path, reached] = self.archive
        if self.in_place and not local.stream and (aside := set_aside(path)):
            world.backups[aside[-1]] = world.logs.pop(path).copied_to(aside[-1])  # it failed after moving the backup
        if not local.stream or self.log and (result.status > 1 or not self.in_place):
            return
        if backup:
            world.retire(backup)
        place = os.path.dirname(self.path) if self.path else backup.archiving.place
        archived = causes.expected_rows(self.archive)
        log = Log(path, local.stream, Archiving(place, archived), tip=self.tip, archive=local.archive, restored_floor=local.floor)
        if local.tip and (lost_end := self.accepted_end()):
            log.tip = lost_end
        if self.command.has("--partial") or log.tip is not self.tip:  # the rows after the restored ones are a hole
            log.damaged = set(log.history) - set(timeline(local.tip))
            log.reindexed = frozenset(log.damaged)
            for row in log.damaged:  # also for any log that is later restored from this one
                row.source_forgotten |= not self.command.has("--copy")
        if result.status in (0, 1):
            log.aside = frozenset().union(*(source.aside for source in self.evidence if source.stream == local.stream))
        world.tally["restored messages"] += len(log.aside)
        log.owed = (archived | local.rows) & set(log.history)
        log.archiving.dropped = {row for row in log.history if row.abandoned and not self.archive.covers(row)}
        if backup and backup.stream == log.stream:
            self.inherit(log, backup, result)
        self.accept_losses(log, local)
        if local.tip and not leads_to(local.tip, log.tip):
            self.fault("foreign", f"built a log that ends with {local.tip.line}, not with {log.tip and log.tip.line}")
        newest = world.newest(source.limits for source in reversed(self.evidence) if source.stream == local.stream)
        is_outdated = local.limits.tiers != newest.tiers and world.is_older(local.limits, newest)
        if is_outdated and not self.warns_of_misdated(newest, result):
            self.fault("limits", f"built a log with the retention {local.limits.options}, not with {newest.options}")
        if local.limits.tiers not in [source.limits.tiers for source in self.evidence]:
            self.fault("limits", f"built a log with the retention {local.limits.options}, which none of its sources has")
        if local.limits.stamp and local.limits not in world.limit_changes:  # it has recorded the backup's limits again
            world.limit_changes.append(local.limits)
        world.backups.pop(path, None)
        world.logs[path] = log
        if self.command.has("--copy"):
            return
        # A resumed restore keeps the skip that its first attempt chose, and wrote to the archive.
        world.skipped(log, world.before_skip.pop((path, local.skipped_to), self.archive), *self.evidence[1:])
        if backup and not self.later:  # that is a takeover, which burns no offsets in the archive, so the next one jumps
            return
        for other in world.logs.values():
            was_owner = self.path and other.archive == self.path and world.local(other).owner == self.archive.owner
            if was_owner and other is not log:  # a resumed restore has owned the archive since its first attempt
                other.displaced_by = None if other.may_reuse else local.owner

    def accepted_end(self) -> Row | None:
        """The last row that was given up after the archive's last one. The log keeps its offset, unless a gap has taken that."""
        if self.backup or not self.tip:
            return None
        gaps = self.world.archive(self.path).gaps
        later = {row for row in self.world.rows.values() if row.abandoned and row is not self.tip and leads_to(self.tip, row)}
        return files.last({row for row in later if self.archive.has_accepted(row) and not any(row.offset in gap for gap in gaps)})

    def warns_of_misdated(self, newest: files.Limits, result: Result) -> bool:
        """Only their times order the limits of two copies, and NEWEST were recorded while the clock was behind."""
        stamps = [source.limits.stamp for source in self.evidence if source.limits != newest]
        is_misdated = self.world.clock_moved and any(0 < newest.stamp <= stamp for stamp in stamps)
        return bool(is_misdated) and "record different retention limits" in result.stderr

    def accept_losses(self, log: Log, local: files.LogFiles) -> None:
        """What the operator has given up stays so, if the archive knows. Like reindex, --partial accepts the log's hole."""
        log.archiving.accepted |= {row for row in self.archive.unreadable if row.abandoned and self.archive.has_accepted(row)}
        if self.command.has("--partial"):
            hole = self.archive.unreadable - set(timeline(local.tip))
            log.archiving.drop(hole, destroyed=True)
            log.archiving.accepted |= hole
            # The backup may have owed rows that were never damaged in this archive, which records them as given up.
            log.owed -= {row for row in log.owed - local.rows if not self.archive.covers(row) and self.archive.has_accepted(row)}

    def inherit(self, log: Log, backup: Log, result: Result) -> None:
        owed = backup.owed & set(log.history)
        left = self.backed_up - self.archive.rows - self.world.local(log).rows
        due = left & owed | (self.strangers if result.status in (0, 1) else set())
        if silent := {row for row in due if not names_leftover(result, row)}:
            self.fault("silent", f"did not warn that only the backup has the rows {spans(silent)}")
        if self.later:  # it continues the archive's log, which may have given up the backup's archive for a new one
            start = min((row.offset for row in self.archive.rows | self.archive.unreadable), default=0)
            owed -= {row for row in owed if row.abandoned and row.offset < start}
        log.owed |= owed - left
        if self.later and "did not restore the set-aside messages" in result.stderr:
            log.aside &= self.archive.aside
        if not self.later:
            log.archiving.confirmed = set()
        if log.tip is backup.tip:
            log.damaged, log.flipped, log.reindexed = set(backup.damaged), backup.flipped, backup.reindexed
        if os.path.samestat(self.directory, os.stat(log.path)):  # it keeps the state files, which no copy gets
            log.failed, log.failed_jobs, log.saw_other_limits = backup.failed, backup.failed_jobs, backup.saw_other_limits
            log.suspects = backup.suspects
            if limits.has_clock_record(log):
                log.clock = backup.clock
        log.archiving.accepted = set(backup.archiving.accepted)
        log.archiving.confirmed |= backup.archiving.confirmed
