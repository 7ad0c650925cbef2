"""The commands that archive and delete rows: sc-seal and sc-log trim."""

import os

import causes
import files
import findings
import limits
from causes import FOREIGN, LACKING
from files import AGES, SIZES, ArchiveFiles
from judges import Judge
from repairs import Repairs
from shell import Result
from state import DAY, HOUR, Row, spans

SEAL_AGE = 300  # the default of --age
ADOPTING = ("--take-over", "--new-archive", "--move-archive")  # these give a backup an archive of its own


class Deleting(Judge):
    """Deletes local rows within a limit, if the archive has them."""

    def before(self) -> None:
        place = self.command.options.get("--archive")
        self.path = f"{files.directory(place)}/{self.log.name}" if place else self.log.archive
        self.archive = self.world.archive(self.path)
        self.found = causes.of_archive(self.world, self.log, self.archive) if self.path else causes.Causes()
        self.causes.possible |= self.found.all
        self.damaged = causes.damaged_rows(self.world, self.log)
        # Reindex has accepted their loss, and nothing shows that the archived copy was still intact then.
        given_up = self.damaged & self.log.reindexed & self.log.owed & self.archive.broken
        self.log.owed -= given_up
        self.log.archiving.drop(given_up, destroyed=True)
        self.causes.add("damaged", self.damaged or self.archive.damaged or self.archive.absent)

    def unverified(self, rows: set[Row]) -> set[Row]:
        """Those of ROWS that the command may count as unarchived."""
        if self.command.has("--drop-unarchived") or not any(peer.archive for peer in self.world.peers(self.log)):
            return set()
        copies = self.archive.rows & (self.log.verified if self.log.store else self.log.archiving.confirmed)
        if not self.log.store:  # it compares the segments of another copy once it has sealed their rows
            copies -= self.archive.sealed & self.local.journaled - self.local.sealed
        if not self.log.store and self.local.archive and (self.local.is_plain_copy or not self.world.local(self.log).epoch):
            # A backup or trial copy does not count what its original has archived since.
            held = files.load(f"{self.log.path}/archive.json").get("held", [])
            copies = {row for row in copies if any(first <= row.offset < end for first, end in held)}
        return {row for row in rows if row not in copies and row.offset >= self.archive.floor}

    def within_limit(self, row: Row, last_copy: bool = False) -> bool:
        raise NotImplementedError

    def conclude(self, result: Result) -> None:
        """Damaged rows without another copy are released like intact ones, once the log has moved past them."""
        self.result = result
        super().conclude(result)
        log, archive = self.log, self.world.archive(self.log.archive)
        passed = {row for row in self.damaged if row.offset < self.world.local(log).floor and not archive.covers(row)}
        if not log.archive or self.command.has("--drop-unarchived"):
            log.owed -= passed
            log.archiving.drop(passed if log.archive else set())

    def doubt(self) -> str:
        """Why a limit did not count, for a message."""
        return ""

    def is_misused_backup(self) -> bool:
        """A backup that was appended to without a restore is refused like a former owner."""
        backup_next = files.load(f"{self.log.path}/archive.json").get("backup_next")
        return bool(backup_next and self.log.tip and self.log.tip.offset >= backup_next)

    def harmless(self) -> set[str]:
        """A copy without a claim falls behind its original's archive, and may still delete the rows that both have."""
        if self.local.epoch and not self.local.is_plain_copy:
            return set()
        observes = self.local.archive and not self.command.has("--archive") and not self.is_misused_backup()
        return {"taken_over"} | (causes.APART if observes else set())

    def named_as_unarchived(self, rows: set[Row]) -> set[Row]:
        named = [range(m["first"], m["last"] + 1) for m in self.result.messages if m.get("why") == "unarchived"]
        return {row for row in rows if any(row.offset in offsets for offsets in named)}

    def check_named(self, dropped: set[Row]) -> None:
        """A warning names rows before their only intact copy is dropped."""
        if silent := dropped - self.named_as_unarchived(dropped):
            self.fault("silent", f"dropped the rows {spans(silent)} without naming them")

    def deleted_locally(self, rows: set[Row]) -> None:
        log = self.log
        archive = self.world.archive(log.archive)
        sound = archive.stream == log.stream
        if beyond := {row for row in rows if not self.within_limit(row)}:
            self.fault("deleted", f"deleted the rows {spans(beyond)}, which its limits keep")
        elif early := {row for row in rows if not (sound and row in archive.rows or self.within_limit(row, last_copy=True))}:
            self.fault("expired", f"deleted the last copy of the rows {spans(early)}{self.doubt()}")
        last_copies = {row for row in rows if not (sound and archive.covers(row))}
        if self.command.has("--drop-unarchived"):
            log.archiving.drop(last_copies if log.archive else set())
            self.world.accidents += bool(log.archive and last_copies)
            log.dropped_unconfirmed |= self.named_as_unarchived(rows)
            self.check_named(last_copies if self.local.archive else set())
        elif self.found.binding & FOREIGN - self.harmless():
            self.fault("deleted", f"deleted the rows {spans(rows)} in spite of: {', '.join(sorted(self.found.binding))}")
        elif sound and (newer := causes.never_expired(log, archive, rows)):
            self.fault("deleted", f"deleted the rows {spans(newer)}, although other rows have expired at those offsets")
        elif log.archive and last_copies:
            self.fault("deleted", f"deleted the rows {spans(last_copies)}, which {log.archive} does not have intact")
            return
        log.owed -= last_copies


class Trim(Deleting, commands=("sc-log trim",)):
    def before(self) -> None:
        super().before()
        self.causes.discard({"full"})
        self.rows = {row for row in self.local.rows | self.damaged if self.within_limit(row)}
        self.causes.add("unarchived", self.unverified(self.rows) or self.path and self.rows & self.damaged)

    def within_limit(self, row: Row, last_copy: bool = False) -> bool:
        return row.offset < int(self.command.options["--before"])

    def after(self, result: Result) -> None:
        if result.status == 0 and (left := self.rows & self.world.local(self.log).rows):
            self.fault("not-done", f"left the rows {spans(left)}")
        if result.refused and self.found.all:
            self.log.failed = True
        if "sources" in self.causes.all and "its sources are lost" in result.stderr:
            self.forget_sources()


class Seal(Deleting, commands=("sc-seal",)):
    writes_archive = True

    def before(self) -> None:
        omits_archive = self.command.options.get("--archive") == "none"
        if omits_archive:
            self.command = self.command.copy()
            del self.command.options["--archive"]
        super().before()
        # Other runs use the archive only for retention and repairs.
        self.syncs = self.command.has("--archive") or not omits_archive and self.reaches_recorded_archive()
        self.is_spared = self.local.has_inherited_limit and not self.command.has("--keep-local", "--keep-rows")
        self.apply_recorded_limits()
        limits.read_clock(self.world, self.log)
        command, found = self.command, self.found
        self.repairs = Repairs(self.world, command, self.log, self.archive, found, self.syncs)
        if self.repairs.curable and not self.world.full_disks:
            self.causes.discard({"damaged"})
        self.causes.discard(found.all)
        # Without archive.json, nothing tells a log that an empty location is not its first archive.
        incident = self.world.incident
        self.has_forgotten = incident and incident.hides_archive and not os.path.exists(f"{self.log.path}/archive.json")
        if self.has_forgotten and command.has("--archive") and not self.archive.stream and not self.local.shared_archive:
            command.options["--new-archive"] = None
        if command.has("--new-archive", "--move-archive"):
            self.expect_empty_location()
        # A backup or trial restore may use an archive that agrees with it.
        is_copy = not self.local.epoch and not command.has("--archive") and found.all == {"taken_over"}
        if command.has("--take-over") or self.log.store or is_copy and not self.is_misused_backup():
            found.discard({"taken_over"})
        if command.has("--accept-loss"):
            found.discard(LACKING)
        self.causes.possible |= found.all
        self.may_idle = command.has("--watch") and command.has("--force")  # a later round with nothing new makes no request
        if self.syncs and not self.may_idle:
            self.causes.binding |= found.binding
        self.limited = command.has("--keep-rows", "--keep-local")
        self.causes.add("unarchived", self.log.store and self.limited and self.unverified(self.local.rows))
        self.causes.add("taken_over", self.log.store and self.archive.owner not in self.owners())
        self.causes.add("taken_over", self.local.is_plain_copy)
        self.causes.add("forked", causes.is_forked(self.log))
        self.causes.add("store-url", (self.limited or command.has("--keep-archive")) and causes.has_wrong_store_url(self.log))

    def reaches_recorded_archive(self) -> bool:
        """A backup or trial restore leaves the archive to its original. Another job may have a directory that is away."""
        local = self.local
        is_copy = local.is_plain_copy or not (self.log.store or local.epoch or self.is_misused_backup())
        if is_copy or not self.path or self.path != (local.archive or local.shared_archive):
            return False
        return files.on_s3(self.path) or os.access(self.path, os.W_OK)

    def conclude(self, result: Result) -> None:
        """A takeover adopts another copy's decision to give the oldest rows up, if it names them."""
        for warning in result.messages:
            if warning.get("tried") == "continuing without the oldest rows of":
                rows = {row for row in self.log.owed if row.abandoned and warning["first"] <= row.offset <= warning["last"]}
                self.give_up(rows, result)
                remaining = causes.of_archive(self.world, self.log, self.world.archive(self.path))
                if "lost" in self.causes.binding - remaining.binding:
                    self.causes.binding.remove("lost")
        if result.status == 0 and "lost" in self.causes.binding and (released := self.released_rows()):
            self.log.owed -= released
            if all(map(self.archive.covers, self.log.owed - self.local.rows)):
                self.causes.binding.remove("lost")
        super().conclude(result)
        if self.path and not self.archive.tip:
            for row in set(self.log.history) - self.log.owed:
                row.precedes_archive = True

    def released_rows(self) -> set[Row]:
        """Missing rows that this run has expired, or that another replica left behind when it started this archive."""
        log, floor = self.log, self.world.archive(self.path).floor
        rows = {row for row in self.archive.absent if row.offset < floor and self.within_archive_limit(row, last_copy=True)}
        if log.store and self.path != log.archive:
            rows |= log.archiving.accepted & self.world.archive(log.archive).rows - self.archive.rows
        return rows - self.local.rows

    def apply_recorded_limits(self) -> None:
        """The command is judged as if it had the log's limits in place of its own, and for last copies also the newest."""
        world, log, given = self.world, self.log, self.command.options
        contacts = self.syncs or not self.command.has("--drop-unarchived")
        self.newest = limits.newest(world, log, self.archive if contacts else None)
        self.newest_options = self.newest.over(given)
        self.command = self.command.copy()
        self.command.options = self.local.limits.over(given)
        may_lag = log.store and (world.counters["schema"] or log.store.limits != self.local.limits or log.store.replaced)
        copies_archive = self.command.has("--move-archive") and not self.archive.stream  # with its limits
        archive = world.archive(log.archive) if copies_archive else self.archive
        self.causes.add("outdated", may_lag or limits.newest(world, log, archive).tiers != self.local.limits.tiers)

    def owners(self) -> set[str | None]:
        return {self.world.local(peer).owner for peer in self.world.peers(self.log)}

    def resumes_move(self) -> bool:
        """A move has copied the recorded archive with its owner, and failed before it took the copy over."""
        is_elsewhere = self.command.has("--move-archive") and self.path != self.log.archive
        return is_elsewhere and self.archive.owner == self.world.archive(self.log.archive).owner != self.local.owner

    def expect_empty_location(self) -> None:
        if self.archive.stream:
            self.causes.add("archive_other")
            if self.resumes_move():
                self.found.binding.discard("taken_over")
                self.found.possible.add("taken_over")
            return
        self.found.discard(self.found.all)
        if self.command.has("--move-archive"):
            old = causes.of_own_archive(self.world, self.log).all
            self.causes.add("damaged", self.world.archive(self.log.archive).broken - self.local.rows)  # a move verifies
            ahead = {"ahead"} if self.log.store else set()
            self.causes.possible |= old & (LACKING | {"archive_missing", "archive_other"} | ahead)
            # A segment is copied whole, so not if it also has the rows of the log that took the archive over.
            own, segments = set(self.log.history), self.world.archive(self.log.archive).segments.values()
            self.causes.add("archive_older", any(rows - own and rows & own - self.local.rows for rows in segments))

    def age(self, option: str) -> int | None:
        return AGES.get(self.command.options.get(option))

    def beyond(self, options: dict, option: str, row: Row, now: int) -> bool:
        """A size is satisfied by any number of segments."""
        born = row.earliest
        if any(self.log.stamp(other) > now for other in self.log.history):
            born = min(born, self.world.shell.started)  # ages then come from the times of files
        return option in options and now - born >= AGES.get(options[option], -float("inf"))

    def standard(self, last_copy: bool) -> tuple[dict, int]:
        """The limits and the time by which a row may expire."""
        if last_copy:
            return self.newest_options, limits.believed_time(self.world, self.log)
        return self.command.options, self.world.shell.now

    def doubt(self) -> str:
        if self.newest.tiers != self.local.limits.tiers:
            return f", although the newest limits are {self.newest.options}"
        return f", by a clock that is {self.world.shell.skew} s ahead"

    def within_limit(self, row: Row, last_copy: bool = False) -> bool:
        if row not in self.local.sealed and row.offset >= self.sealed_until:
            return False
        options, now = self.standard(last_copy)
        count = options.get("--keep-rows")
        newer = [other for other in self.log.history if row.offset < other.offset < self.sealed_until]
        return self.beyond(options, "--keep-local", row, now) or bool(count) and len(newer) >= int(count)

    def within_archive_limit(self, row: Row, last_copy: bool = False) -> bool:
        options, now = self.standard(last_copy)
        return self.beyond(options, "--keep-archive", row, now)

    def deleted_locally(self, rows: set[Row]) -> None:
        """A backup ignores a limit that it has only inherited, and obeys any other with a warning."""
        is_backup = self.local.has_inherited_limit or self.local.is_backup and not self.log.store
        warns = self.result.status == 0 and not self.command.has("--watch", *ADOPTING)
        if self.is_spared and self.world.local(self.log).has_inherited_limit:
            self.fault("deleted", f"deleted the rows {spans(rows)} from a backup")
        elif is_backup and warns and "it is a backup" not in self.result.stderr:
            self.fault("silent", f"deleted the rows {spans(rows)} from a backup without a warning")
        super().deleted_locally(rows)

    def changed_archive(self, before: ArchiveFiles, now: ArchiveFiles) -> None:
        if now.path != self.path or self.found.binding & FOREIGN or self.why == "archive_older":
            super().changed_archive(before, now)
        gone, intact = before.rows - now.rows, self.world.local(self.log).rows
        if now.path == self.local.archive:
            # An expiry counts for the run that records it, even if a later one finishes it.
            expiring = self.world.local(self.log).expiring
            gone |= {row for row in before.rows if row.offset < expiring}
            gone = {row for row in gone if row.offset >= self.local.expiring}
        if now.owner != before.owner:
            gone -= intact - before.sealed  # a new owner ships its own blocks
        gone -= intact & now.broken  # shipped rows whose segment is damaged
        if lost := {row for row in gone if not self.within_archive_limit(row) or not now.rows | now.unreadable}:
            self.fault("deleted", f"deleted the rows {spans(lost)} from {now.path}")
        elif early := {row for row in gone if not self.within_archive_limit(row, last_copy=True)}:
            self.fault("expired", f"deleted the rows {spans(early)} from {now.path}{self.doubt()}")
        elif kept := {row for row in gone & causes.damaged_rows(self.world, self.log) if not self.within_limit(row)}:
            self.fault("deleted", f"deleted the rows {spans(kept)} from {now.path}, although their local copy is damaged")

    def after(self, result: Result) -> None:
        world, log = self.world, self.log
        local, archive = world.local(log), world.archive(self.path)
        self.why = result.error.get("why") if result.refused else None
        self.sealed_until = max([local.floor, *(row.offset + 1 for row in local.sealed | self.damaged)])
        if self.found.binding & FOREIGN and archive.fingerprint and not self.archive.fingerprint:
            self.fault("archive-written", f"wrote to {self.path}")
        self.record_aside(result, archive)
        self.record(result, local, archive)
        self.record_jobs(result)
        if result.status == 0:
            self.check_sealed(local, archive)
            self.check_periods(local)
        excused = world.incident and world.incident.stops_writers
        self.repairs.check(result, hindered=excused and result.refused or self.causes.all - LACKING - {"damaged", "outdated"})
        log.clock.withheld = False
        if not result.killed and not self.causes.all - {"full"} and not excused and not causes.is_damaged(world, log):
            self.check_retention(local, archive)
            self.check_expiry(local, archive)

    def record(self, result: Result, local: files.LogFiles, archive: ArchiveFiles) -> None:
        world, log, archiving = self.world, self.log, self.log.archiving
        renewed = self.command.has("--new-archive") and archive.stream and not self.archive.stream
        moved = local.archive == self.path and (renewed or self.path != log.archive)
        log.archive = local.archive or log.archive
        used = self.syncs and log.archive == self.path
        ours = archive.stream == log.stream and not self.found.binding & FOREIGN
        accepts = self.command.has("--accept-loss") and log.archive == self.path
        usable = archive.stream == log.stream and not self.found.binding & FOREIGN - self.harmless() and not result.refused
        if moved and self.command.has("--new-archive") or accepts and (ours or usable or not self.path):
            self.give_up({row for row in log.history if row not in local.rows and row not in archive.rows}, result)
        if accepts and result.status == 0 and local.damaged:
            log.tolerated |= self.damaged  # the file is given up as a whole, even if the archive has some of its rows
        if moved:
            self.leave_dropped_rows(result)
            if log.store:
                log.store.archived_before_move |= archiving.confirmed
            archiving.confirmed = set()
        rejects_archive = not log.store and result.error.get("why") in FOREIGN  # even if it need not have
        if ours and log.archive == self.path and not result.killed and not rejects_archive:
            archiving.confirmed |= set(filter(archive.covers, log.history)) | archive.rows
            log.verified = frozenset().union(*filter(set(log.history).issuperset, archive.segments.values()))
        if result.status == 0 and not world.full:
            log.clock.read = world.shell.true_time
        if ours and archive.limits.tiers != local.limits.tiers:
            log.saw_other_limits = True
        elif used and result.status == 0:
            log.saw_other_limits = False
        if result.status == 0 and (used or self.command.options.get("--scrub") == "0"):
            log.suspects = frozenset()
            log.known_accepted = frozenset(archiving.accepted)
        stopped_at_log = result.refused and not self.why and world.incident and world.incident.stops_writers
        if used and not (result.killed or stopped_at_log or world.read_only == log.path):
            log.noticed = set() if world.full else set(self.causes.binding)
        if result.refused or used and result.status == 0:
            log.failed = result.refused or causes.is_damaged(world, log)  # a replica that only observes still reports it
        if used and self.command.has("--archive") and (result.status == 0 or moved):
            archiving.place = files.directory(self.command.options["--archive"])
        if local.skipped_to > self.local.skipped_to:
            if log.displaced_by and log.displaced_by == self.archive.owner and not moved:
                self.fault("jumped", f"skipped to offset {local.skipped_to}, although the restored log has archived nothing")
            if self.command.has("--take-over"):
                log.displaced_by = None  # its offsets are no longer far below those of that restore
            # --accept-loss skips only the log's own lost rows, so an older copy still reuses the offsets after them.
            still_reuses = bool(log.may_reuse and log.tip and local.skipped_to <= log.tip.offset + 1)
            world.skipped(log, self.local, self.archive)
            log.may_reuse |= still_reuses

    def leave_dropped_rows(self, result: Result) -> None:
        """A move need not copy rows that were dropped as unarchived and share an object with others, if it names them."""
        named = [range(m["first"], m["last"] + 1) for m in result.messages if m.get("tried") == "moving the archive of"]
        rows = {row for row in self.log.dropped_unconfirmed if any(row.offset in offsets for offsets in named)}
        self.log.owed -= rows
        self.log.archiving.drop(rows)

    def record_aside(self, result: Result, archive: ArchiveFiles) -> None:
        """Unchanged messages are uploaded again by a full check, to a new location, or with the end of an older archive."""
        log, end = self.log, self.archive.tip.offset if self.archive.tip else 0
        was_older = any(row.offset > end for row in archive.rows & log.archiving.confirmed)
        checks = self.command.has("--check-archive") or self.command.options.get("--scrub") == "0"
        if result.status == 0 and (was_older or checks or self.path != log.archive):
            log.uploaded_aside = frozenset()
        log.uploaded_aside |= archive.aside

    def record_jobs(self, result: Result) -> None:
        """Only success at the same job clears a failure."""
        jobs = {"sealing", "archiving"} if self.syncs else {"sealing"}
        if not result.refused:
            jobs.add("killed")
        if result.killed and (self.damaged or self.archive.unreadable):
            jobs.add("repairing")  # it may have repaired a file, and not yet have cleared the finding
        if "cannot update the table" in result.stderr:
            self.log.failed_jobs |= {"table"}
        if result.status or result.killed:
            self.log.failed_jobs |= jobs
        elif self.syncs or not self.path:
            self.log.failed_jobs &= {"table"} if self.command.has("--no-table") else set()
        else:
            self.log.failed_jobs -= jobs

    def give_up(self, rows: set[Row], result: Result) -> None:
        must_warn = self.command.has("--new-archive") and not self.has_forgotten
        left = (rows - self.local.rows) & self.log.owed  # the others went to the new archive, and have expired in this run
        if left and must_warn and result.status == 0 and not result.messages:
            self.fault("silent", f"did not warn that only the old archive has the rows {spans(left)}")
        if left and must_warn and result.status == 0:
            findings.audit_accepted(self.world, self.log, left)
        # The copy of a replica follows its store to a new archive, as the other replicas do.
        in_use = [log for log in self.world.logs.values() if self.world.local(log).is_backup]
        backups = [b for b in [*self.world.backups.values(), *in_use] if b.stream == self.log.stream]
        backups = [b for b in backups if b.archive == self.path or b.store and b.store is self.log.store]
        clones = [log for log in causes.clones(self.world, self.log) if log.archive == self.path and not log.store]
        for peer in [self.log, *self.world.peers(self.log), *backups, *clones]:
            peer.owed -= rows - self.world.local(peer).rows
        if result.status == 0 or self.command.has("--new-archive"):
            self.log.archiving.drop(rows)
            self.log.archiving.drop(rows & (self.damaged | self.archive.unreadable), destroyed=True)
            self.log.archiving.accepted |= rows
            self.log.archiving.dropped -= rows

    def check_sealed(self, local: files.LogFiles, archive: ArchiveFiles) -> None:
        world, now, unsealed = self.world, self.world.shell.now, local.rows - local.sealed
        future = [row for row in unsealed if causes.is_future(world, self.log, row)]
        due = any(self.log.stamp(row) < now - SEAL_AGE for row in unsealed)
        due = due or any(max(row.earliest, world.shell.started) < now - HOUR for row in future)
        if unsealed and (due or self.command.has("--force") or local.retired):
            self.fault("not-sealed", f"did not seal the rows {spans(unsealed)}")
        if self.syncs and (not self.log.store or archive.owner == local.owner):
            # Shipping leaves no hole, and needs the previous owner's commit boundaries.
            ships = self.command.ships and not self.log.store and not self.log.archiving.dropped
            ships = ships and not causes.is_damaged(world, self.log) and not archive.sealed & local.journaled
            trusted = archive.broken | archive.unwatched | (self.log.archiving.confirmed if self.may_idle else set())
            if left := {row for row in (local.rows if ships else local.sealed) - trusted if not archive.covers(row)}:
                self.fault("not-done", f"did not archive the rows {spans(left)}")
            if left := local.aside - archive.aside - self.log.uploaded_aside:
                self.fault("aside", f"did not archive the messages {sorted(left)}")

    def check_periods(self, local: files.LogFiles) -> None:
        """An age limit deletes whole segments, so a new one spans at most a day, or an eighth of its age."""
        if self.world.clock_moved:
            return
        for rows in (rows for name, rows in local.segments.items() if rows and name not in self.local.segments):
            times = [self.log.stamp(row) for row in rows]
            if max(times) - min(times) > max(DAY, (self.world.shell.now - min(times)) / 8):
                self.fault("not-sealed", f"put the rows {spans(rows)} into one segment, although they span several periods")

    def check_retention(self, local: files.LogFiles, archive: ArchiveFiles) -> None:
        """The oldest segment that is left is within the limits, or has no copy. A full disk is no excuse."""
        if self.is_spared:
            return
        oldest = next(iter(local.segments.values()), set())
        if not oldest or self.path and (self.unverified(oldest) or not archive.stream or "vault" in self.world.full_disks):
            return
        count = self.command.options.get("--keep-rows")
        counted = local.sealed - local.journaled  # a full disk can leave rows in both
        if not self.command.has("--force") and self.archive.unreadable & self.local.journaled:
            counted &= self.local.sealed  # a segment that was sealed to repair the archive counts from the next run on
        surplus = count and len(counted - oldest) >= int(count)
        if surplus or self.is_overdue("--keep-local", oldest, last_copy=not oldest <= archive.rows):
            self.fault("not-freed", f"kept the rows {spans(oldest)}")

    def check_expiry(self, local: files.LogFiles, archive: ArchiveFiles) -> None:
        """Likewise for the archive of its owner, which always keeps the newest segment."""
        stored = archive.segments
        segments = {name: rows for name, rows in stored.items() if not any(rows < longer for longer in stored.values())}
        segments = {name: rows for rows, name in {frozenset(rows): name for name, rows in segments.items()}.items()}
        if len(segments) < 2 or not self.syncs or archive.owner != local.owner or self.world.full:
            return
        oldest, size = next(iter(segments.values())), SIZES.get(self.command.options.get("--keep-archive"))
        has_expired_before = files.last(oldest).offset < files.load(f"{self.log.path}/archive.json").get("start", 0)
        if has_expired_before and self.may_idle:
            return  # an older copy was put back, and the watcher has had no reason to list it
        surplus = size and sum(map(os.path.getsize, segments)) > size
        if surplus or self.is_overdue("--keep-archive", oldest, last_copy=True):
            self.fault("not-freed", f"kept the rows {spans(oldest)} in {archive.path}")

    def is_overdue(self, option: str, rows: set[Row], last_copy: bool) -> bool:
        """ROWS are beyond an age limit. After a jump of the clock, a last copy may stay, which fails the check."""
        world, age, clock = self.world, self.age(option), self.log.clock
        if not age or any(self.log.stamp(row) >= world.shell.now - age for row in rows):
            return False
        if not (last_copy and clock.in_doubt):
            return True
        believed = limits.believed_time(world, self.log)
        clock.withheld |= not all(self.beyond(self.command.options, option, row, believed) for row in rows) and not world.full
        return False
