"""The commands that archive and delete rows: sc-seal and sc-log trim."""

import causes
import files
from causes import FOREIGN, LACKING
from files import ArchiveFiles
from judges import Judge
from shell import Result
from state import DAY, HOUR, Row, spans

AGES = {"1h": HOUR, "1d": DAY}  # the other values of --keep-local and --keep-archive are sizes
SEAL_AGE = 300  # the default of --age


class Deleting(Judge):
    """Deletes local rows within a limit, if the archive has them."""

    def before(self) -> None:
        place = self.command.options.get("--archive")
        self.path = f"{files.directory(place)}/{self.log.name}" if place else self.log.archive
        self.archive = self.world.archive(self.path)
        self.found = causes.of_archive(self.world, self.log, self.archive) if self.path else causes.Causes()
        self.causes.possible |= self.found.all
        self.causes.add("damaged", causes.is_damaged(self.world, self.log))

    def unverified(self, rows: set[Row]) -> set[Row]:
        """Those of ROWS that the command may count as unarchived."""
        if self.command.has("--drop-unarchived") or not any(peer.archive for peer in self.world.peers(self.log)):
            return set()
        copies = self.archive.rows & (self.log.verified if self.log.store else self.log.archiving.confirmed)
        return {row for row in rows if row not in copies and row.offset >= self.archive.floor}

    def within_limit(self, row: Row) -> bool:
        raise NotImplementedError

    def deleted_locally(self, rows: set[Row]) -> None:
        log = self.log
        if beyond := {row for row in rows if not self.within_limit(row)}:
            self.fault("deleted", f"deleted the rows {spans(beyond)}, which its limits keep")
        archive = self.world.archive(log.archive)
        sound = archive.stream == log.stream
        last_copies = {row for row in rows if not (sound and archive.covers(row))}
        if self.command.has("--drop-unarchived"):
            log.archiving.drop(last_copies if log.archive else set())
        elif self.found.binding & FOREIGN:
            self.fault("deleted", f"deleted the rows {spans(rows)} in spite of: {', '.join(sorted(self.found.binding))}")
        elif log.archive and last_copies:
            self.fault("deleted", f"deleted the rows {spans(last_copies)}, which {log.archive} does not have")
            return
        log.owed -= last_copies


class Trim(Deleting, commands=("sc-log trim",)):
    def before(self) -> None:
        super().before()
        self.causes.discard({"full"})
        self.rows = {row for row in self.local.rows | self.log.damaged if self.within_limit(row)}
        self.causes.add("unarchived", self.unverified(self.rows))

    def within_limit(self, row: Row) -> bool:
        return row.offset < int(self.command.options["--before"])

    def after(self, result: Result) -> None:
        if result.status == 0 and (left := self.rows & self.world.local(self.log).rows):
            self.fault("not-done", f"left the rows {spans(left)}")
        if result.refused and self.found.all:
            self.log.failed = True


class Seal(Deleting, commands=("sc-seal",)):
    def before(self) -> None:
        super().before()
        self.apply_recorded_limits()
        command, found = self.command, self.found
        self.causes.discard(found.all)
        if command.has("--new-archive", "--move-archive"):
            self.expect_empty_location()
        if command.has("--take-over") or self.log.store:
            found.discard({"taken_over"})
        if command.has("--accept-loss"):
            found.discard(LACKING)
        self.causes.possible |= found.all
        if command.has("--archive"):
            self.causes.binding |= found.binding
        self.limited = command.has("--keep-rows", "--keep-local")
        self.causes.add("unarchived", self.log.store and self.limited and self.unverified(self.local.rows))
        self.causes.add("taken_over", self.log.store and self.archive.owner not in self.owners())
        self.causes.add("forked", causes.is_forked(self.log))

    def apply_recorded_limits(self) -> None:
        """The command is judged as if it had the log's limits in place of its own."""
        self.command = self.command.copy()
        for tier, options in self.local.limits.items():
            for name in files.TIERS[tier]:
                self.command.options.pop(name, None)
            self.command.options |= options

    def owners(self) -> set[str | None]:
        return {self.world.local(peer).owner for peer in self.world.peers(self.log)}

    def expect_empty_location(self) -> None:
        if self.archive.stream:
            self.causes.add("archive_other")
            return
        self.found.discard(self.found.all)
        if self.command.has("--move-archive"):
            old = causes.of_own_archive(self.world, self.log).all
            ahead = {"ahead"} if self.log.store else set()
            self.causes.possible |= old & (LACKING | {"archive_missing", "archive_other"} | ahead)

    def age(self, option: str) -> int | None:
        return AGES.get(self.command.options.get(option))

    def beyond(self, option: str, row: Row) -> bool:
        """A size is satisfied by any number of segments."""
        now, born = self.world.shell.now, row.earliest
        if any(self.log.stamp(other) > now for other in self.log.history):
            born = min(born, self.world.shell.started)  # ages then come from the times of files
        return self.command.has(option) and (not self.age(option) or now - born >= self.age(option))

    def within_limit(self, row: Row) -> bool:
        if row not in self.local.sealed and row.offset >= self.sealed_until:
            return False
        count = self.command.options.get("--keep-rows")
        newer = [other for other in self.log.history if row.offset < other.offset < self.sealed_until]
        return self.beyond("--keep-local", row) or bool(count) and len(newer) >= int(count)

    def changed_archive(self, before: ArchiveFiles, now: ArchiveFiles) -> None:
        if now.path != self.path or self.found.binding & FOREIGN or self.why == "archive_older":
            super().changed_archive(before, now)
        gone = before.rows - now.rows
        if now.owner != before.owner:
            gone -= self.world.local(self.log).rows - before.sealed  # a new owner ships its own blocks
        if lost := {row for row in gone if not self.beyond("--keep-archive", row) or not now.rows}:
            self.fault("deleted", f"deleted the rows {spans(lost)} from {now.path}")

    def after(self, result: Result) -> None:
        world, log = self.world, self.log
        local, archive = world.local(log), world.archive(self.path)
        self.why = result.error.get("why") if result.refused else None
        self.sealed_until = max((row.offset + 1 for row in local.sealed), default=local.floor)
        if self.found.binding & FOREIGN and archive.fingerprint and not self.archive.fingerprint:
            self.fault("archive-written", f"wrote to {self.path}")
        self.record(result, local, archive)
        if result.status == 0:
            self.check_sealed(local, archive)
        if not result.killed and not self.causes.all - {"full"}:
            self.check_retention(local, archive)

    def record(self, result: Result, local: files.LogFiles, archive: ArchiveFiles) -> None:
        world, log, archiving = self.world, self.log, self.log.archiving
        renewed = self.command.has("--new-archive") and archive.stream and not self.archive.stream
        moved = local.archive == self.path and (renewed or self.path != log.archive)
        log.archive = local.archive or log.archive
        used = self.command.has("--archive") and log.archive == self.path
        ours = archive.stream == log.stream and not self.found.binding & FOREIGN
        if moved and self.command.has("--new-archive") or used and ours and self.command.has("--accept-loss"):
            self.give_up({row for row in log.history if row not in local.rows and row not in archive.rows}, result)
        if moved:
            archiving.confirmed = set()
        if ours and log.archive == self.path and not result.killed:
            archiving.confirmed |= set(filter(archive.covers, log.history)) | archive.rows
            log.verified = frozenset().union(*filter(set(log.history).issuperset, archive.segments.values()))
        if used and not result.killed:
            log.noticed = set() if world.full else set(self.causes.binding)
        if result.refused or used and result.status == 0:
            log.failed = result.refused
        if used and result.status == 0 or moved:
            archiving.place = files.directory(self.command.options["--archive"]) if used else archiving.place
        if local.skipped_to > self.local.skipped_to:
            if log.displaced_by and log.displaced_by == self.archive.owner and not moved:
                self.fault("jumped", f"skipped to offset {local.skipped_to}, although the restored log has archived nothing")
            world.skipped(log, self.local, self.archive)

    def give_up(self, rows: set[Row], result: Result) -> None:
        if rows & self.log.owed and self.command.has("--new-archive") and result.status == 0 and not result.messages:
            self.fault("silent", f"did not warn that only the old archive has the rows {spans(rows & self.log.owed)}")
        backups = [b for b in self.world.backups.values() if b.stream == self.log.stream and b.archive == self.path]
        for peer in self.world.peers(self.log) + backups:
            peer.owed -= rows - self.world.local(peer).rows
        if result.status == 0 or self.command.has("--new-archive"):
            self.log.archiving.drop(rows)
            self.log.archiving.accepted |= rows
            self.log.archiving.dropped -= rows

    def check_sealed(self, local: files.LogFiles, archive: ArchiveFiles) -> None:
        world, now, unsealed = self.world, self.world.shell.now, local.rows - local.sealed
        future = [row for row in unsealed if causes.is_future(world, self.log, row)]
        due = any(self.log.stamp(row) < now - SEAL_AGE for row in unsealed)
        due = due or any(max(row.earliest, world.shell.started) < now - HOUR for row in future)
        if unsealed and (due or self.command.has("--force")):
            self.fault("not-sealed", f"did not seal the rows {spans(unsealed)}")
        if self.command.has("--archive") and (not self.log.store or archive.owner == local.owner):
            # Shipping leaves no hole, and needs the previous owner's commit boundaries.
            ships = self.command.has("--ship") and not self.log.store and not self.log.archiving.dropped
            if left := {row for row in (local.rows if ships else local.sealed) if not archive.covers(row)}:
                self.fault("not-done", f"did not archive the rows {spans(left)}")

    def check_retention(self, local: files.LogFiles, archive: ArchiveFiles) -> None:
        """The oldest segment that is left is within the limits, or has no copy. A full disk is no excuse."""
        oldest = next(iter(local.segments.values()), set())
        count, age = self.command.options.get("--keep-rows"), self.age("--keep-local")
        surplus = count and len(local.sealed - local.journaled - oldest) >= int(count)  # a full disk can leave rows in both
        expired = age and all(self.log.stamp(row) < self.world.shell.now - age for row in oldest)
        if oldest and (surplus or expired) and not (self.path and self.unverified(oldest) or self.path and not archive.stream):
            self.fault("not-freed", f"kept the rows {spans(oldest)}")
