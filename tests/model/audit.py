"""What holds after every step: the readers deliver each row or report it, and sc-log check agrees with them."""

import itertools
import json
import math
import os
import re
from dataclasses import dataclass

import causes
import files
import findings
from causes import FOREIGN
from shell import SECOND_USER, Result
from state import DAY, Log, Row, World, leads_to, spans, timeline


@dataclass
class View:
    """What a reader of a log or an archive must deliver."""

    history: list[Row]
    owed: set[Row]  # it may not skip these in silence
    at_hand: set[Row]  # it can reach an intact copy of these
    lost: set[Row]  # damage has left these without a copy
    excused: bool  # it may fail for another reason


def audit(world: World) -> None:
    if world.incident and world.incident.hides_archive:
        return
    for log in list(world.logs.values()):
        audit_rows(world, log)
        audit_check(world, log)
        audit_owner(world, log)
        audit_aside(world, log)
    for archive in world.archives():
        unlisted = archive.absent and world.incident and world.incident.kind == "listing"  # no trace is left of them
        if archive.tip and archive.fingerprint not in world.audited and not unlisted:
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


def audit_output(world: World, command: str, result: Result, rows: list[Row | None], view: View) -> bool:
    """A reader prints one timeline in order, and skips nothing in silence. True if it has failed for a good reason."""
    history, printed = view.history, set(rows)
    if rows != [row for row in history if row in printed]:
        strangers = [line for line, row in zip(result.lines, rows, strict=True) if row not in history]
        world.fault("foreign", f"{command} printed {strangers[0] if strangers else 'rows twice or out of order'}")
    elif result.status == 0:
        between = history[history.index(rows[0]) : history.index(rows[-1])] if rows else []
        if skipped := (view.owed | {row for row in between if row.is_due}) - printed:
            world.fault("hidden", f"{command} skipped the rows {spans(skipped)} with status 0")
    elif world.incident and world.incident.stops_readers:
        pass
    elif result.status < 0 or result.status == 70:
        world.fault("crash", f"{command} failed with {result}")
    elif view.excused or view.lost:
        return True
    else:
        world.fault("unreadable", f"{command} failed, although every row has an intact copy; {result}")
    return False


def audit_reader(world: World, command: str, view: View, log: Log | None = None) -> None:
    """If it fails, it names the rows that are lost, and can print the others."""
    result, rows = read(world, command, log)
    view.history = log.history if log else view.history
    if not audit_output(world, command, result, rows, view):
        return
    named = range(result.error.get("first", 0), result.error.get("last", 0) + 1)
    if not view.excused and not any(row.offset in named for row in view.lost):
        world.fault("unnamed", f"{command} did not name the lost rows {spans(view.lost)}; {result}")
    if log and world.is_exact:
        findings.audit_named(world, log, result)
    audit_advice(world, command, result, view.at_hand & set(view.history))  # a replica may lag behind its archive
    unread = view.owed & view.at_hand - set(rows)
    for wanted, run in itertools.groupby(view.history, unread.__contains__):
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
        rule = "foreign" if printed != [row for row in rows if row in printed] else "unreadable" if result.status else "hidden"
        world.fault(rule, f"{command} did not print exactly these rows, which are intact; {result}")


def lost_before_restore(world: World, history: list[Row], archive: files.ArchiveFiles) -> set[Row]:
    """Destroyed rows that the archive knows only as an accepted loss. A restored HISTORY omits them, but its readers may stop."""
    ends = {row.parent: row.offset for row in history}
    destroyed = {row for row in world.rows.values() if row.destroyed and row.parent in history and row not in history}
    return {row for row in destroyed if row.offset < ends.get(row.parent, math.inf) and archive.has_accepted(row)}


def view_of_log(world: World, log: Log) -> View:
    local, archive = world.local(log), world.archive(log.archive)
    found = causes.of_own_archive(world, log)
    if archive.stream == log.stream:
        log.owed -= {row for row in log.owed - local.rows if row.offset < archive.floor}  # --keep-archive
    if archive.stream == log.stream and log.store:  # it has followed a peer's --new-archive, which named the rows left behind
        start = min((row.offset for row in archive.rows | archive.unreadable), default=local.floor)
        log.owed -= {row for row in log.archiving.accepted if row.offset < min(start, local.floor)}
    foreign = found.binding & FOREIGN or log.store and found.all & (causes.ELSEWHERE | {"diverged"})
    is_earlier = found.all & {"archive_older", "taken_over"} and archive.epoch < local.epoch
    foreign = foreign or is_earlier  # it may be of another timeline
    at_hand = local.rows | (set() if foreign else archive.rows)
    absent, damaged = set(log.history) - at_hand, causes.damaged_rows(world, log)
    lost = absent & (damaged | archive.unreadable)
    excused = absent & (log.owed | log.archiving.dropped) - lost or causes.has_hole(log.history, at_hand | lost)
    needs_archive = local.floor > 1 or damaged
    explained = causes.LACKING if lost and all(map(archive.covers, absent - lost)) else set()
    excused = excused or needs_archive and (foreign or found.all - explained - {"taken_over"})
    excused = excused or world.incident and world.incident.kind == "journal"  # it cannot know which offsets had rows
    owed = log.owed | local.rows & set(log.history)
    return View(log.history, owed, at_hand, lost | lost_before_restore(world, log.history, archive), bool(excused))


def view_of_archive(world: World, archive: files.ArchiveFiles) -> View:
    history, owed = timeline(archive.tip), causes.expected_rows(archive)
    given_up = any(row.abandoned and row not in owed and row.offset >= archive.floor for row in history)
    lost = owed - archive.rows | archive.unsent | lost_before_restore(world, history, archive)
    return View(history, owed, archive.rows, lost, given_up or causes.has_hole(history, owed))


def audit_rows(world: World, log: Log) -> None:
    audit_reader(world, f"sc-catchup {log.path}", view_of_log(world, log), log)


def audit_archive(world: World, archive: files.ArchiveFiles) -> None:
    if strangers := {row for row in archive.rows if not leads_to(row, archive.tip)}:
        world.fault("mixed", f"{archive.path} holds rows of two timelines: {spans(strangers)} do not lead to its last row")
    else:
        audit_reader(world, f"sc-catchup {files.url(archive.path)}", view_of_archive(world, archive))


def audit_owner(world: World, log: Log) -> None:
    """Whatever root creates in the log of a service belongs to the service.

    DuckDB creates the files in table.tmp, which a killed run leaves. The service only has to delete those.
    """
    if os.stat(log.path).st_uid == SECOND_USER:
        paths = [os.path.dirname(name) if "/table.tmp/" in name else name for name in files.below(log.path)]
        if names := [name for name in paths if os.stat(name).st_uid != SECOND_USER]:
            world.fault("owner", f"{names[0]} does not belong to the owner of its log")


def audit_aside(world: World, log: Log) -> None:
    """A message that was set aside is in a side file, or has become a row."""
    waiting = world.local(log).aside
    log.aside |= waiting
    if lost := log.aside - waiting - log.stored_ids:
        world.fault("aside", f"{log.path} has lost the messages {sorted(lost)}")


def audit_check(world: World, log: Log) -> None:
    """sc-log check fails if something is wrong that it can know, and only if something is wrong."""
    local, found = world.local(log), causes.of_own_archive(world, log)
    result = world.shell.query(f"sc-log check {log.path}")
    report = json.loads(result.lines[0]) if result.lines else {}
    behind, hole = findings.take_warning(report, "max-unarchived"), findings.take_warning(report, "lost")
    failed = result.status != 0 and set(report.get("failed", ["all"])) - {"max-lag", "disk"}  # no follower runs between steps
    said = f"sc-log check {log.path} says '{report.get('message', result)}'"

    disk = os.statvfs(log.path)
    if "failed" in report and "disk" not in report["failed"] and not disk.f_bavail and not local.retired and not world.read_only:
        world.fault("check-disk", f"{said}, although the disk is full")
    used_disks = {"disk", (local.archive or local.shared_archive or "").partition("/")[0]}
    if "disk" in report.get("failed", []) and not world.full_disks & used_disks:
        world.fault("check-alarm", f"{said}, but the disk has space")
    if local.aside and "refused" not in report.get("failed", ["refused"]):
        world.fault("aside", f"{said}, although the messages {sorted(local.aside)} are set aside")
    failed = failed and failed - ({"refused"} if local.aside else set())

    evident = found.binding if local.archive and not local.follows_store else set()
    if log.archive and files.on_s3(log.archive):
        evident = evident if evident & log.noticed else evident & {"renamed"}
    # Its original owns the archive, also after restore --archive none.
    if local.is_backup or local.is_trial or local.is_plain_copy:
        evident = evident - {"taken_over"} - causes.APART
    if evident and not failed and not world.incident:
        world.fault("check-archive", f"{said} in spite of: {', '.join(sorted(evident))}")
    if log.tip in local.rows and causes.is_future(world, log, log.tip) and not failed:
        world.fault("check-clock", f"{said}, although the last row is in the future")
    delays_expiry = log.clock.withheld and world.shell.true_time - log.clock.jumped < DAY  # the check fails only for that day
    if delays_expiry and "clock" not in report.get("failed", ["clock"]):
        world.fault("check-clock", f"{said}, although sc-seal keeps rows because the clock has jumped")
    if log.reported and not failed and (known := log.reported & causes.lost_rows(world, log)):
        world.fault("check-damage", f"{said}, although sc-seal has found that the rows {spans(known)} have no intact copy")
    findings.audit_remembered(world, log, report.get("message", ""), bool(failed))

    archive = world.archive(log.archive)
    failed = failed and failed - ({"clock"} if log.clock.in_doubt else set()) - ({"capture"} if world.capture_failed else set())
    failed = failed and failed - ({"maintenance"} if log.failed_jobs else set())
    failed = failed and failed - findings.awaits_verification(world, log, report)
    observes = log.store and archive.owner != local.owner
    doubts = found.all - ({"taken_over", "ahead"} if observes else set())
    doubts = doubts or any(peer.failed for peer in world.peers(log)) or world.shell.latest_clock > world.shell.now
    doubts = doubts or world.incident or archive.stream == log.stream and archive.limits.tiers != local.limits.tiers
    if log.saw_other_limits and files.on_s3(archive.path) and "other retention limits" in said:
        failed = failed and failed - {"archive"}  # the check makes no request, so it cannot see that they have changed
    doubts = doubts or "lost" in files.load(f"{log.path}/archive-shared.json")  # until the owner leads again
    if doubts or not world.is_exact or causes.is_damaged(world, log) or log.store and log.store.replaced:
        return
    if failed:
        world.fault("check-alarm", f"{said}, and the model finds nothing wrong")
    findings.audit_hole(world, log, hole)
    shared = world.archive(local.shared_archive)  # replicas with different --archive each count the other's too
    unarchived = {row for row in local.rows & set(log.history) if not archive.covers(row) and row not in shared.rows}
    replaced = observes and local.epoch  # it counts the rows that it shipped until its next sc-seal
    unarchived -= log.archiving.accepted if log.store else set()
    unarchived -= findings.named_rows(log, said, "lost rows at ")  # it reports those as lost instead
    if observes and local.shared_epoch < archive.epoch:  # the store learns of a new archive when its owner leads
        unarchived = {row for row in unarchived if row.offset >= local.shared_end}
    if not log.archive or replaced:
        unarchived = set()
    if report.get("unarchived_rows", 0) < len(unarchived):
        world.fault("check-archive", f"{said}, but the rows {spans(unarchived)} are not archived")
    findings.audit_behind(world, log, behind, unarchived)
