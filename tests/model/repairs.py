"""What a run of sc-seal must do about damaged and missing files of rows: repair those that it finds, or report them."""

import causes
from files import ArchiveFiles
from shell import Command, Result
from state import Log, World, spans


class Repairs:
    """Created before the run. FOUND is what causes.of_archive finds wrong with its ARCHIVE, which the run SYNCS or not."""

    def __init__(
        self, world: World, command: Command, log: Log, archive: ArchiveFiles, found: causes.Causes, syncs: bool
    ) -> None:
        self.world, self.command, self.log, self.path, self.syncs = world, command, log, archive.path, syncs
        local = world.local(log)
        self.usable = archive.stream == log.stream and not found.all & causes.FOREIGN
        self.owner = self.usable and archive.owner == local.owner
        self.in_log, self.in_archive = causes.damaged_rows(world, log), archive.unreadable & set(log.history)
        self.floor = local.floor
        sources = archive.rows if self.usable else set()
        self.curable = self.in_log <= sources and self.in_archive <= (local.sealed | local.journaled if self.owner else set())
        self.curable &= not (log.store and archive.unreadable - self.in_archive)  # a replica that lags reports those too

        # Only a full scrub must find a flipped byte, or each of several faults. A watcher need not look again in each round.
        scrubs, looks = command.options.get("--scrub") == "0", world.is_exact and not command.has("--watch")
        evident = archive.absent.union(*(rows for name, rows in archive.damaged.items() if archive.is_truncated(name)))
        evident -= set() if command.has("--check-archive") else archive.unwatched
        self.seen_in_log = self.in_log if scrubs else self.in_log - log.flipped if looks else set()
        self.seen_in_archive = self.in_archive if scrubs else self.in_archive & evident if looks else set()
        if not self.owner or not (scrubs or syncs):
            self.seen_in_archive = set()
        # A file is repaired whole or not at all.
        self.due_in_log = self.seen_in_log if self.in_log <= sources else set()
        self.due_in_archive = self.seen_in_archive if self.in_archive <= local.sealed else set()

    def reports_missing_objects(self) -> bool:
        """Other runs only seal or observe, and leave those to sc-log check and to the owner."""
        if not self.owner:
            return self.command.options.get("--scrub") == "0"
        has_deleted = self.world.local(self.log).floor > self.floor and not self.command.has("--drop-unarchived")
        return has_deleted or self.syncs or self.command.has("--scrub")

    def check(self, result: Result, hindered: bool) -> None:
        world, log = self.world, self.log
        if result.killed:
            return
        archive = world.archive(self.path)
        in_log = causes.damaged_rows(world, log)
        left = {"the log": self.due_in_log & in_log, self.path: {row for row in self.due_in_archive if not archive.covers(row)}}
        for where, rows in left.items():
            if rows and not hindered:
                self.fault("not-repaired", f"left the rows {spans(rows)} damaged in {where}, although the other copy is intact")
        if self.command.options.get("--scrub") == "0" and (hindered or set()) in (set(), {"full"}) and not world.full:
            log.found_in_log |= self.seen_in_log
            log.found_in_archive |= self.seen_in_archive
        repaired = self.in_log & world.local(log).rows
        # Sealing passes a damaged anchor unnoticed.
        in_journal = world.incident and world.incident.kind == "journal"
        if repaired and not result.messages and not self.command.has("--watch") and not in_journal:
            self.fault("unnamed", f"did not report that it repaired the rows {spans(repaired)}")

        lost = causes.lost_rows(world, log)
        recalled = log.reported - (set() if self.reports_missing_objects() else archive.absent - in_log)
        if result.status == 0 and (found := lost & (self.seen_in_log - log.reindexed | self.seen_in_archive | recalled)):
            self.fault("accepted", f"succeeded, although the rows {spans(found)} have no intact copy")
        if result.refused and result.error.get("why") in ("damaged", "lost") and lost:
            if "first" not in result.error:
                self.fault("unnamed", f"did not give the offsets of the damage; {result}")
            else:
                log.reported |= {row for row in lost if result.error["first"] <= row.offset <= result.error["last"]}

    def fault(self, rule: str, text: str) -> None:
        self.world.fault(rule, f"{self.command} {text}")
