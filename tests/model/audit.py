"""What holds after every step: the readers deliver each row or report it, and sc-log check agrees with them."""

import itertools
import json
import os
import re

import causes
import files
from causes import FOREIGN
from shell import Result
from state import Log, Row, World, leads_to, spans, timeline


def audit(world: World) -> None:
    for log in list(world.logs.values()):
        audit_rows(world, log)
        audit_check(world, log)
    for archive in world.archives():
        if archive.rows and archive.fingerprint not in world.audited:
            world.audited.add(archive.fingerprint)
            audit_archive(world, archive)


def read(world: World, command: str, log: Log | None = None):
    """Run a reader with --times, and return its result and its rows. A line that was never appended is None."""
    result = world.shell.query(f"{command} --times")
    fields = [line.split(",", 2) for line in result.lines]
    lines = [f"{offset},{rest}" for offset, _, rest in fields]
    if log and not causes.is_forked(log):
        stored = {row.line for row in timeline(log.store and log.store.tip)}
        world.adopt(log, [line for line in lines if line not in world.rows or line in stored])  # what a failed command has left
    rows = [world.rows.get(line) for line in lines]
    for row, (_, time_us, _) in zip(rows, fields, strict=True):
        if row and log:
            log.stamps[row] = int(time_us) // 10**6
    return result, rows


def audit_reader(world: World, command: str, history: list[Row], owed: set[Row], at_hand: set[Row], excused: bool, log=None):
    """A reader prints one timeline in order. It skips none of OWED in silence, and can print those AT_HAND."""
    result, rows = read(world, command, log)
    history = log.history if log else history
    printed = set(rows)
    if rows != [row for row in history if row in printed]:
        strangers = [line for line, row in zip(result.lines, rows, strict=True) if row not in history]
        world.fault("foreign", f"{command} printed {strangers[0] if strangers else 'rows twice or out of order'}")
    elif result.status == 0:
        between = history[history.index(rows[0]) : history.index(rows[-1])] if rows else []
        if skipped := (owed | {row for row in between if not row.abandoned}) - printed:
            world.fault("hidden", f"{command} skipped the rows {spans(skipped)} with status 0")
    elif not excused:
        world.fault("no-cause", f"{command} failed, and the model finds nothing wrong; {result}")
    else:
        audit_advice(world, command, result, at_hand)
        for wanted, run in itertools.groupby(history, lambda row: row in owed and row in at_hand and row not in printed):
            if wanted:
                audit_range(world, command, list(run), log)


def audit_advice(world: World, command: str, result: Result, at_hand: set[Row]) -> None:
    """A reader that advises --from must get further with it."""
    start = re.search(r"--from (\d+)", result.error.get("next", ""))
    intact = start and any(row.offset == int(start[1]) for row in at_hand)
    if intact and not world.shell.query(f"{command} {start[0]} --to {start[1]}").lines:
        world.fault("advice", f"{command} advised {start[0]}, which prints nothing")


def audit_range(world: World, command: str, rows: list[Row], log: Log | None) -> None:
    command += f" --from {rows[0].offset} --to {rows[-1].offset}"
    result, printed = read(world, command, log)
    if printed != rows:
        world.fault("hidden", f"{command} did not print these rows, which are intact; {result}")


def audit_rows(world: World, log: Log) -> None:
    local, archive = world.local(log), world.archive(log.archive)
    found = causes.of_own_archive(world, log)
    if archive.stream == log.stream:
        log.owed -= {row for row in log.owed - local.rows if row.offset < archive.floor}  # --keep-archive
    foreign = found.binding & FOREIGN or log.store and found.all & (causes.ELSEWHERE | {"diverged"})
    at_hand = (local.rows | (set() if foreign else archive.rows)) - log.damaged
    absent = set(log.history) - at_hand
    excused = absent & (log.owed | log.archiving.dropped | log.damaged) or causes.has_hole(log.history, at_hand)
    excused = excused or found.all - {"taken_over"} and local.floor > 1 or foreign and local.floor > 1
    owed = log.owed | local.rows & set(log.history)
    audit_reader(world, f"sc-catchup {log.path}", log.history, owed, at_hand, bool(excused), log)


def audit_archive(world: World, archive: files.ArchiveFiles) -> None:
    history = timeline(archive.tip)
    if strangers := {row for row in archive.rows if not leads_to(row, archive.tip)}:
        world.fault("mixed", f"{archive.path} holds rows of two timelines: {spans(strangers)} do not lead to its last row")
        return
    command = f"sc-catchup {files.url(archive.path)}"
    audit_reader(world, command, history, archive.rows, archive.rows, causes.is_incomplete(archive))


def audit_check(world: World, log: Log) -> None:
    """sc-log check fails if something is wrong that it can know, and only if something is wrong."""
    local, found = world.local(log), causes.of_own_archive(world, log)
    result = world.shell.query(f"sc-log check {log.path}")
    report = json.loads(result.lines[0]) if result.lines else {}
    failed = result.status != 0 and set(report.get("failed", ["all"])) - {"max-lag", "disk"}  # no follower runs between steps
    said = f"sc-log check {log.path} says '{report.get('message', result)}'"

    disk = os.statvfs(log.path)
    if "failed" in report and "disk" not in report["failed"] and not disk.f_bavail:
        world.fault("check-disk", f"{said}, although the disk is full")
    if "disk" in report.get("failed", []) and not world.full:
        world.fault("check-alarm", f"{said}, but the disk has space")

    evident = found.binding if local.archive and not local.follows_store else set()
    if log.archive and files.on_s3(log.archive):
        evident = evident if evident & log.noticed else evident & {"renamed"}
    if evident and not failed:
        world.fault("check-archive", f"{said} in spite of: {', '.join(sorted(evident))}")
    if log.tip in local.rows and causes.is_future(world, log, log.tip) and not failed:
        world.fault("check-clock", f"{said}, although the last row is in the future")

    archive = world.archive(log.archive)
    observes = log.store and archive.owner != local.owner
    doubts = found.all - ({"taken_over", "ahead"} if observes else set())
    doubts = doubts or any(peer.failed for peer in world.peers(log)) or world.shell.latest_clock > world.shell.now
    if doubts or causes.is_damaged(world, log) or causes.is_forked(log) or log.store and log.store.replaced:
        return
    if failed:
        world.fault("check-alarm", f"{said}, and the model finds nothing wrong")
    shared = world.archive(local.shared_archive)  # replicas with different --archive each count the other's too
    unarchived = {row for row in local.rows & set(log.history) if not archive.covers(row) and row not in shared.rows}
    replaced = observes and local.epoch  # it counts the rows that it shipped until its next sc-seal
    unarchived -= log.archiving.accepted if log.store else set()
    if observes and local.shared_epoch < archive.epoch:  # the store learns of a new archive when its owner leads
        unarchived = {row for row in unarchived if row.offset >= local.shared_end}
    if log.archive and not replaced and report.get("unarchived_rows", 0) < len(unarchived):
        world.fault("check-archive", f"{said}, but the rows {spans(unarchived)} are not archived")
