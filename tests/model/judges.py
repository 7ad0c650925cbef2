"""The contract of each command that changes something: when it refuses, what it may delete, and what it achieves.

A judge is created before its command runs, and collects the causes for a refusal. Its method `after` checks the
outcome and updates the model. Commands that a message advises pass through the same judges.
"""

from causes import Causes, explain, has_lost_sources
from files import ArchiveFiles
from shell import Command, Result
from state import Row, World, row_id, spans

JUDGES: dict[str, type["Judge"]] = {}
DEFAULT_LEASE_VALID_S = 12  # a leader relies on four fifths of --lease-ttl


class Judge:
    """A command that may fail on a full disk, and deletes no row."""

    changes_limits = writes_archive = False

    def __init_subclass__(cls, commands: tuple[str, ...] = ()) -> None:
        JUDGES.update(dict.fromkeys(commands, cls))

    def __init__(self, world: World, command: Command) -> None:
        self.world, self.command = world, command
        self.log = world.logs.get(command.path) or world.backups.get(command.path)
        self.local = world.local(self.log) if self.log else None
        self.archives = world.archives()
        self.causes = Causes()
        self.causes.add("full", world.full_disks if self.writes_archive else world.full)
        self.causes.add("read-only", world.read_only)
        self.causes.add("sources", self.log and has_lost_sources(self.local))
        self.before()

    def forget_sources(self) -> None:
        self.world.aside_again |= {row for row in self.log.history if row_id(row.line) in self.local.aside}
        for row in self.log.history:
            row.source_forgotten = True

    def before(self) -> None:
        pass

    def after(self, result: Result) -> None:
        pass

    def deleted_locally(self, rows: set[Row]) -> None:
        self.fault("deleted", f"deleted the local rows {spans(rows)}")

    def changed_archive(self, before: ArchiveFiles, now: ArchiveFiles) -> None:
        self.fault("archive-written", f"changed the archive {now.path}")

    def check_aside_kept(self, before: ArchiveFiles, now: ArchiveFiles) -> None:
        """An archive keeps a set-aside message until it reaches its row, that row is given up, or its owner discards it."""
        gone = before.aside - now.aside
        if log := self.world.logs.get(self.command.path):
            gone -= {row_id(row.line) for row in log.history if row.abandoned or now.tip and row.offset <= now.tip.offset}
            gone &= log.aside if now.owner == before.owner else gone
        if gone:
            self.fault("aside", f"deleted the messages {sorted(gone)} from {now.path}")

    def fault(self, rule: str, text: str) -> None:
        self.world.fault(rule, f"{self.command} {text}")

    def conclude(self, result: Result) -> None:
        explain(self.world, self.command, result, self.causes)
        self.after(result)
        now = self.world.local(self.log) if self.log else None
        if now and (rows := self.local.rows - now.rows):
            self.deleted_locally(rows)
        if now and now.stream and now.limits.tiers != self.local.limits.tiers and not self.changes_limits:
            self.fault("limits", f"changed the recorded retention from {self.local.limits.options} to {now.limits.options}")
        expiring_in = now.archive if now and now.expiring > self.local.expiring else None
        for before in self.archives:
            now = self.world.archive(before.path)
            if now.fingerprint != before.fingerprint or before.path == expiring_in:
                self.changed_archive(before, now)
                self.check_aside_kept(before, now)
            changed = now.limits.stream and now.limits.tiers != before.limits.tiers
            if changed and self.world.is_older(now.limits, before.limits):
                self.fault("limits", f"replaced {before.limits.options} in {now.path} by the older {now.limits.options}")


def has_outlived_lease(command: Command, result: Result) -> bool:
    """Leases follow the real time, so one can end on a busy machine. That is as good as a kill."""
    was_starved = result.elapsed_s > DEFAULT_LEASE_VALID_S and "not renewed in time" in result.stderr
    return result.status in (69, 75) and (command.has("--lease-ttl") or was_starved)


def perform(world: World, command: Command, run=None) -> Result:
    """Run a command under its judge."""
    judge = JUDGES.get(command.name, Judge)(world, command)
    result = (run or world.shell.run)(command)
    result.killed |= has_outlived_lease(command, result)
    world.tally.update(commands=1, refusals=result.refused, kills=result.killed)
    world.tally["commands judged exactly"] += world.is_exact
    world.accidents += result.killed
    judge.conclude(result)
    log = world.logs.get(command.path) or world.backups.get(command.path)
    if log and "delete those lines from its refused.jsonl" in result.stderr:
        world.aside_again |= {row for row in log.history if row_id(row.line) in world.local(log).aside}
    return result
