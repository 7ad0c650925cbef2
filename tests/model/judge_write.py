"""The commands that create a log, add rows to it, or bring a replica up to date."""

import json
import os

import causes
import files
from judges import Judge
from shell import Result
from state import HOUR, Archiving, Log, Store, World, row_id, spans, timeline


class Create(Judge, commands=("sc-log create",)):
    def after(self, result: Result) -> None:
        if result.status == 0:
            path = self.command.path
            log = self.world.logs[path] = Log(path, files.LogFiles(path, {}).stream, Archiving(None))
            if self.command.has("--store"):
                start_store(self.world, log, self.command.options["--store"])
            record_limits(self.world, log)


def record_limits(world: World, log: Log) -> None:
    world.limit_changes.append(world.local(log).limits)
    if log.store:
        log.store.limits = world.limit_changes[-1]


class Retire(Judge, commands=("sc-log retire", "sc-log revive")):
    def after(self, result: Result) -> None:
        retires = self.command.name == "sc-log retire" and not self.command.has("--consumer")
        if result.status == 0 and self.world.local(self.log).retired != retires:
            self.fault("not-done", "did not change the log")


class Reindex(Judge, commands=("sc-log reindex",)):
    """It accepts the loss of local files, with status 1. Rows that the archive has are not given up."""

    def conclude(self, result: Result) -> None:
        world, log = self.world, self.log
        damaged = causes.damaged_rows(world, log)
        if result.status == 0 and (missing := damaged - log.flipped - log.reindexed):
            self.fault("silent", f"did not report that the rows {spans(missing)} are missing")
        if result.status == 1 and (damaged or world.incident):
            result.status = 0
            log.reindexed |= damaged
            lost = damaged - world.archive(log.archive).rows
            log.owed -= lost
            log.archiving.drop(lost, destroyed=True)
        if result.status == 0 and "sources" in self.causes.all:
            self.forget_sources()
        super().conclude(result)


def start_store(world: World, log: Log, url: str) -> None:
    """The operator abandons the previous store and its replicas."""
    for logs in (world.logs, world.backups):
        for path in [path for path, other in logs.items() if other.store]:
            del logs[path]
    kept = world.local(log).rows - log.archiving.confirmed
    world.store = log.store = Store(files.directory(url), log.name, log.stream, log.archiving, log.tip, kept, log.archive)
    world.store.written, world.store.limits = world.shell.now, world.local(log).limits
    world.store_copies = []


class Attach(Judge, commands=("sc-log attach",)):
    def before(self) -> None:
        self.causes.possible |= causes.of_own_archive(self.world, self.log).all

    def after(self, result: Result) -> None:
        if result.status == 0:
            start_store(self.world, self.log, self.command.options["--store"])
            self.log.store.replaced = self.log.may_reuse


class Detach(Judge, commands=("sc-log detach",)):
    def after(self, result: Result) -> None:
        if result.status == 0:
            self.log.store, self.log.archiving = None, self.log.archiving.copy()
            self.world.skipped(self.log, self.local)
            self.log.may_reuse |= self.command.options.get("--jump") == "0"


def allow_pruning(world: World, leader: Log) -> None:
    """A leader may delete from the store what was archived or given up, and what it deleted before archiving began."""
    store, archiving = leader.store, leader.archiving
    deleted = set(leader.history) - world.local(leader).rows
    if leader.archive or store.archive:
        first = min((row.offset for row in archiving.confirmed), default=float("inf"))
        deleted = {row for row in deleted if row.offset < first}
    # If an outdated replica starts a new archive, the store may still record the one that the others use.
    recorded = world.archive(files.store_archive(store.path))
    still_archived = set(filter(recorded.covers, store.archived_before_move))
    store.kept -= archiving.confirmed | still_archived | archiving.accepted | deleted


class Update(Judge, commands=("sc-log replicate", "sc-log migrate")):
    """With --store, a command first creates or updates the replica."""

    def before(self) -> None:
        world, command = self.world, self.command
        self.store: Store | None = world.store_of(command.options.get("--store"))
        self.records_limits = command.name == "sc-log migrate" and command.has(*sum(files.TIERS.values(), ()))
        self.changes_limits = bool(self.store) or self.records_limits
        refuses = self.log and self.local.retired and not self.records_limits
        self.causes.add("retired", refuses, binding=command.name == "sc-log append")
        if not self.store:
            return
        self.leads = command.name != "sc-log replicate"
        if self.store.leader:
            allow_pruning(world, self.store.leader)
        self.replica = self.log or Log(command.path, self.store.stream, self.store.archiving, self.store)
        self.causes.add("forked", causes.is_forked(self.replica), binding=command.name != "sc-log migrate")
        migrated = world.counters["schema"] or len(world.limit_changes) > 1
        self.causes.add("schema", self.log and self.store.replaced and migrated)  # the copy may lack the change
        self.causes.add("damaged", self.store.disturbed_from or self.log and causes.damaged_rows(world, self.log))
        self.causes.add("renamed", self.leads and self.replica.name != self.store.name, binding=True)
        self.causes.add("clock", self.leads and self.store.written > world.shell.now)
        self.needed = set(timeline(self.store.tip)) - set(self.replica.history)
        if pruned := self.needed - self.store.kept:
            self.expect_from_archive(pruned)

    def expect_from_archive(self, rows: set) -> None:
        """A new replica starts at the earliest row that is left. An existing one needs them all."""
        path = files.store_archive(self.store.path)
        archive = self.world.archive(path)
        lacking = rows - archive.rows
        may_be_overtaken = self.store.leader  # it can prune between a new replica's creation and its first read
        self.causes.add("behind", (self.log or may_be_overtaken) and lacking)
        skips_damage = not self.log and path and not files.on_s3(path)  # a new replica verifies a directory first
        self.causes.add("damaged", archive.absent or archive.damaged and not skips_damage)
        if path:
            probe = Log(self.replica.path, self.replica.stream, self.replica.archiving, self.store, self.store.tip, archive=path)
            self.causes.possible |= causes.of_archive(self.world, probe, archive).all - {"taken_over"}
            self.causes.add("lost", any(row.offset >= archive.floor for row in lacking) and archive.rows)

    def has_new_limits(self, log: Log) -> bool:
        """A replica that the command has created begins with limits that were recorded earlier."""
        local = self.world.local(log)
        earlier = [self.local.limits] if self.log else self.world.limit_changes
        return bool(local.stream) and local.limits not in earlier

    def after(self, result: Result) -> None:
        world, store = self.world, self.store
        log = self.replica if store else self.log
        if self.records_limits and log and (result.status == 0 or self.has_new_limits(log)):
            record_limits(world, log)
        if not store or "forked" in self.causes.all:
            return
        local = world.local(log)
        if not local.stream:
            return
        world.logs[log.path] = log
        complete = result.status == 0 and self.command.name != "sc-log migrate"
        if complete:
            log.tip = store.tip
            log.owed |= self.needed & store.kept
            log.archive = local.archive or files.store_archive(store.path) or store.archive or log.archive
            archive = world.archive(log.archive)
            if lost := (self.needed & store.kept) - local.rows - archive.rows - archive.unreadable:
                self.fault("deleted", f"did not get the rows {spans(lost)}, which the store had to keep")
        if complete or not world.full:  # otherwise the journal may be ahead of the index
            world.adopt(log, [row.line for row in timeline(store.tip) if row in local.rows])
            log.owed |= self.needed & local.rows
        if self.leads:
            store.written = max(store.written, world.shell.now)
            allow_pruning(world, log)
            store.archive = store.archive or (local.archive if complete else None)


class Append(Update, commands=("sc-log append",)):
    def before(self) -> None:
        super().before()
        self.causes.add("overlap", self.command.has("--source") and self.world.appenders)
        if self.command.has("--recovery") and os.path.exists(f"{self.log.path}/refused.recovering.jsonl"):
            # To resume would delete the side file, which may be the only copy of a damaged row.
            damaged = {row_id(row.line) for row in causes.damaged_rows(self.world, self.log)}
            self.causes.add("damaged", damaged & self.local.aside)
        self.repeated = set(self.log.history) if self.log and self.command.has("--source") else set()
        self.must_warn = self.log and causes.is_future(self.world, self.log, self.local.tip) and not self.world.appenders

    def after(self, result: Result) -> None:
        super().after(result)
        world, log = self.world, self.world.logs.get(self.command.path)
        if not log or "forked" in self.causes.all:
            return
        # Rows that a killed or failed append did not acknowledge may be stored all the same.
        follows = result.lines and result.lines[0].startswith(f"[{log.tip.offset + 1 if log.tip else 1},")
        if result.status or not follows:
            world.adopt(log, self.last_lines(log))
        world.adopt(log, result.lines)
        if log.damaged or world.incident:  # rows after a damaged block do not count as intact
            new = {row for row in log.history if row_id(row.line) in map(row_id, self.command.stdin)} - world.local(log).rows
            new -= self.repeated
            log.damaged |= new
            log.flipped |= new
        stored = {row.line for row in log.history}
        if unknown := [line for line in result.lines if line not in stored]:
            self.fault("reused", f"acknowledged {unknown[0]}, which does not continue the log")
        if result.status == 0:
            self.check_complete(log)
            if self.must_warn and result.lines and not result.messages:
                self.fault("check-clock", "did not warn that the log is ahead of the clock")

    def last_lines(self, log: Log) -> list[str]:
        """Fewer, if damage before them stops the reader."""
        most = len(self.command.stdin) + 30  # an earlier append may have left rows too
        results = (self.world.shell.query(f"sc-log tail {log.path} -A none --lines {count}") for count in range(most, 0, -1))
        return next((result.lines for result in results if result.status == 0), [])

    def check_complete(self, log: Log) -> None:
        """Each message is stored, unless the log has a row with its source offset."""
        ids, sources = log.stored_ids, [row.source for row in log.history if row.source]
        absent = [line for line in self.command.stdin if row_id(line) not in ids and self.world.sent[row_id(line)] not in sources]
        if absent:
            self.fault("not-done", f"did not store {absent[0]}")
        remembered = [row for row in log.history if not (row in log.damaged or row.abandoned or row.source_forgotten)]
        sources = [row.source for row in remembered if row.source]
        if twice := [row for row in log.history if sources.count(row.source) > 1]:
            self.fault("repeated", f"left the same source offsets in the rows {spans(twice)}")


class Copy(Append, commands=("sc-log copy",)):
    """Its input is what a reader has found in FROM. The rows keep their times and outages."""

    def before(self) -> None:
        super().before()
        world, command = self.world, self.command
        world.sent.update({row_id(line): 0 for line in command.stdin})  # copied rows no longer come from their source
        self.must_warn, self.tip = False, self.log.tip.offset if self.log and self.log.tip else 0
        self.times, self.outages = self.read(command.operands[0], command.options.get("--from") or "earliest")
        info = world.shell.query(f"sc-log info --json {command.path}").lines
        self.last_us = info and json.loads(info[0]).get("last_us") or 0
        self.causes.add("damaged", command.meets_damage)
        fit = all(self.last_us <= time_us < (world.shell.now + HOUR) * 10**6 for time_us in self.times.values())
        self.causes.add("times", not fit and not command.has("--no-times"))

    def read(self, path: str, start: str) -> tuple[dict[str, int], set[tuple[str, str]]]:
        """The time of each message, and the periods of the outages before one."""
        times, outages, pending = {}, set(), set()
        for line in self.world.shell.query(f"sc-log read {path} --from {start} --times --outages").lines:
            value = json.loads(line)
            if isinstance(value, list):
                times[row_id(line)] = value[1]
                outages |= pending
            else:
                pending.add((value["sc_outage"].get("began"), value["sc_outage"].get("ended")))
        return times, outages

    def after(self, result: Result) -> None:
        result.lines = []
        super().after(result)
        log = self.world.logs.get(self.command.path)
        if not log or "forked" in self.causes.all or self.command.has("--no-times"):
            return
        times, outages = self.read(log.path, str(self.tip or "earliest"))
        for row in log.history:
            message = row_id(row.line)
            if row.offset > self.tip and message in times and message in self.times:
                row.stamp = times[message] // 10**6
                twins = [other for other in self.world.rows.values() if row_id(other.line) == message]
                row.earliest = min(row.stamp, *(twin.earliest for twin in twins))
                if times[message] != max(self.times[message], self.last_us):
                    self.fault("copied-time", f"gave {row.line} the time {times[message]} instead of {self.times[message]}")
        if result.status == 0 and times and (missing := self.outages - outages):
            self.fault("copied-outage", f"did not copy the outages {sorted(missing)}")
