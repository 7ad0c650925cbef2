"""What sc-log check and info must report about damaged and lost rows."""

import json
import os
import re
from pathlib import Path

import causes
import files
from shell import Result
from state import Log, Row, World, leads_to, spans


def named_rows(log: Log, text: str, prefix: str = "") -> set[Row]:
    ranges = re.findall(prefix + r"offsets (\d+) to (\d+)", text)
    return {row for row in log.history for first, last in ranges if int(first) <= row.offset <= int(last)}


def is_missing(world: World, path: str) -> bool:
    return bool(world.incident) and world.incident.damage.path == path and not os.path.exists(path)


def erased_losses(world: World, log: Log) -> list[dict]:
    """The entries that the present incident has destroyed in the log's own record."""
    path = Path(log.path, "outages.jsonl")
    if not world.incident or world.incident.damage.path != str(path):
        return []
    left = path.read_bytes() if path.exists() else b""
    erased = [json.loads(line) for line in Path(world.incident.damage.saved).read_bytes().splitlines() if line not in left]
    return [entry["key"] for entry in erased if entry["kind"] == "loss"]


def audit_remembered(world: World, log: Log, message: str, failed: bool) -> None:
    """Damage that was found stays reported until it is repaired, accepted or expired. MESSAGE is that of sc-log check."""
    due = log.owed - log.archiving.accepted
    log.found_in_log |= named_rows(log, message, "local file with ")
    damaged = causes.damaged_rows(world, log)
    log.tolerated &= damaged
    log.found_in_log &= (damaged - log.reindexed - log.tolerated) & due
    log.found_in_archive |= named_rows(log, message, "(?:archived object with|lost rows at) ")
    log.found_in_archive &= world.archive(log.archive).unreadable & due
    if is_missing(world, f"{log.archive}/list.json") and not causes.owns_archive(world, log) and world.local(log).floor == 1:
        log.found_in_archive -= world.archive(log.archive).absent  # it has every row, and leaves the list to the owner
    if not failed and (rows := log.found_in_log | log.found_in_archive):
        world.fault("forgotten", f"sc-log check {log.path} says '{message}', but the rows {spans(rows)} are still damaged")


def awaits_verification(world: World, log: Log, report: dict) -> set[str]:
    """The problems that last until the log's own sc-seal finds out that somebody else has repaired an object."""
    if {"damage", "lost"} & set(report.get("failed", [])):
        archive = world.archive(log.archive)
        hole = {row for row in log.archiving.dropped if log.store and not archive.covers(row)}  # another replica can fill it
        log.suspects |= archive.unreadable | hole
    message, problems = report.get("message", ""), set()
    if log.suspects & named_rows(log, message, "archived object with "):
        problems.add("damage")
    recorded = files.load(f"{log.path}/archive.json").get("lost", [])
    saw_loss = any(first <= row.offset < end for row in log.suspects for first, end in recorded)
    if saw_loss and "the archive has lost rows" in message and not causes.owns_archive(world, log):
        problems |= {"archive", "lost"}
    return problems


def owners_rows(world: World, archive: files.ArchiveFiles) -> set[Row]:
    copies = map(world.local, [*world.logs.values(), *world.backups.values()])
    return set().union(*(local.rows for local in copies if local.owner == archive.owner))


def awaits_owner(world: World, log: Log, rows: set[Row]) -> bool:
    """Another replica owns the archive, and has ROWS or still lags behind them. Only it can tell that they are lost."""
    if not log.store or causes.owns_archive(world, log):
        return False
    owned = owners_rows(world, world.archive(log.archive))
    ahead = {row for row in rows if owned and leads_to(files.last(owned), row)}
    return rows <= owned | ahead


def audit_named(world: World, log: Log, stopped: Result) -> None:
    """A reader of LOG has STOPPED. Any offsets that it gives are named by info or check."""
    if "first" not in stopped.error:
        return
    first, last = stopped.error["first"], stopped.error["last"]
    if not os.statvfs(log.path).f_bavail or world.read_only == log.path:
        return  # the reader cannot record what it has met
    archive = world.archive(log.archive)
    end = archive.tip.offset if archive.tip else 0
    # A store's record outlasts the new archive that a lagging replica starts.
    recorded = log.archiving.confirmed | {row for row in log.history if end < row.offset < world.local(log).shared_end}
    withdrawn = {row for row in recorded - archive.unreadable if not archive.covers(row)}  # it is an older copy
    diverged = stopped.error.get("why") == "diverged" and "diverged" in causes.of_own_archive(world, log).all
    starts_earlier = any(row.offset <= last for row in archive.rows | archive.unreadable | archive.unsent)  # it is an older copy
    had_expired = starts_earlier and last < files.load(f"{log.path}/archive.json").get("start", 0)
    was_replaced = diverged or had_expired or any(first <= row.offset <= last for row in withdrawn)
    if was_replaced and files.on_s3(archive.path) and not log.noticed:
        return  # the check makes no request, and sc-seal has not seen this archive yet
    states = {archive.loss_state(row) for row in log.history if first <= row.offset <= last}
    given_up = states & {"accepted", "dropped", "unexplained"}
    if given_up and (log.store or world.local(log).is_backup) and not causes.owns_archive(world, log):
        return  # the archive's owner keeps the record, and another replica or a backup copies it only in a full scrub
    missing = {row for row in log.history if first <= row.offset <= last}
    if given_up and missing & log.accepted_by_clone:
        return  # its own next sc-seal copies the archive's record
    if missing and missing <= log.dropped_as_copy - archive.unreadable and not world.local(log).epoch:
        return  # the original may yet archive them, so they are no loss until this copy takes its place
    is_after_archive = missing and first > end and not missing & (log.owed | recorded)
    if is_after_archive and awaits_owner(world, log, missing - log.archiving.dropped):
        return  # the archive's owner has yet to upload them, or its record of having dropped them
    info = world.shell.query(f"sc-log info {log.path}").lines
    if info and any(loss["first"] <= last and first <= loss["last"] for loss in json.loads(info[0])["losses"]):
        return
    if any(loss["first"] <= last and first <= loss["last"] for loss in erased_losses(world, log)):
        return  # until the cure, which fetches the record or finds the hole again
    check = world.shell.query(f"sc-log check {log.path}")
    report = json.loads(check.lines[0]) if check.lines else {}
    if world.incident and world.incident.stops_readers and check.status:
        return  # it reports the damaged file, without which no range is known
    if world.incident and report.get("status") == "unknown" and world.incident.damage.path in report["message"]:
        return  # the check of an unreadable log reports only the file that stops it
    if "archive" in report.get("failed", []) and causes.of_own_archive(world, log).all - {"lost"}:
        return  # it rightly reports the whole archive
    if ", among others, is damaged" in report.get("message", ""):
        return  # it names only the first damaged file, and its advice repairs all
    if not any(first <= row.offset <= last for row in named_rows(log, report.get("message", ""))):
        world.fault("unnamed", f"neither info nor check of {log.path} names the offsets {first} to {last}; {stopped}")
