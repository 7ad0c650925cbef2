"""What sc-log check and info must report about damaged, lost and unarchived rows."""

import json
import os
import re

import causes
import files
from shell import Result
from state import HOUR, Log, Row, World, spans

BEHIND = 26 * HOUR  # the age of an unarchived row at which the check warns


def take_warning(report: dict, kind: str) -> str:
    """Remove the warning of that KIND from REPORT, so that it cannot pass for a failure that is due, and return its text."""
    for i, name in enumerate(report.get("failed", [])):
        if name == kind and report["problems"][i]["level"] == "warning":
            del report["failed"][i]
            return report["problems"].pop(i)["reason"]
    return ""


def audit_hole(world: World, log: Log, warning: str) -> None:
    """The WARNING of a hole without a recorded cause names rows that the archive lacks."""
    archive = world.archive(log.archive)
    if warning and all(map(archive.covers, named_rows(log, warning))):
        world.fault("check-alarm", f"sc-log check {log.path} says '{warning}', but the archive lacks no such row")


def audit_behind(world: World, log: Log, warning: str, unarchived: set[Row]) -> None:
    """The check gives its WARNING if any of the UNARCHIVED rows is old, and not if it has seen all old rows in the archive."""
    local, archive = world.local(log), world.archive(log.archive)
    old = {row for row in local.rows if world.shell.now - log.stamp(row) > BEHIND}
    if not warning and old & unarchived:
        world.fault("check-archive", f"sc-log check {log.path} does not warn that the rows {spans(old & unarchived)} are overdue")
    seen = {row for row in log.archiving.confirmed if archive.covers(row)}
    if log.store and not causes.owns_archive(world, log):  # the store learns what is archived only when the owner leads
        seen = {row for row in seen if row.offset < local.shared_end}
    if warning and not (log.archive and old - seen):
        world.fault("check-alarm", f"sc-log check {log.path} says '{warning}', but no old row waits for an archive")


def named_rows(log: Log, text: str, prefix: str = "") -> set[Row]:
    ranges = re.findall(prefix + r"offsets (\d+) to (\d+)", text)
    ranges += [(only, only) for only in re.findall(prefix + r"(?:(?<=with )|(?<=at )|(?<=lacks ))offset (\d+)", text)]
    return {row for row in log.history for first, last in ranges if int(first) <= row.offset <= int(last)}


def audit_remembered(world: World, log: Log, message: str, failed: bool) -> None:
    """Damage that was found stays reported until it is repaired, accepted or expired. MESSAGE is that of sc-log check."""
    due = log.owed - log.archiving.accepted
    log.found_in_log |= named_rows(log, message, "local file with ")
    damaged = causes.damaged_rows(world, log)
    log.tolerated &= damaged
    log.found_in_log &= (damaged - log.reindexed - log.tolerated) & due
    log.found_in_archive |= named_rows(log, message, "(?:archived object with|lost rows at) ")
    log.found_in_archive &= world.archive(log.archive).unreadable & due
    if not os.path.exists(f"{log.archive}/list.json") and not causes.owns_archive(world, log) and world.local(log).floor == 1:
        log.found_in_archive -= world.archive(log.archive).absent  # it has every row, and leaves the list to the owner
    if not failed and (rows := log.found_in_log | log.found_in_archive):
        world.fault("forgotten", f"sc-log check {log.path} says '{message}', but the rows {spans(rows)} are still damaged")


def awaits_verification(world: World, log: Log, report: dict) -> set[str]:
    """The problems that last until the log's own sc-seal finds out that somebody else has repaired or given up rows."""
    if {"damage", "lost"} & set(report.get("failed", [])):
        archive = world.archive(log.archive)
        hole = {row for row in log.archiving.dropped if log.store and not archive.covers(row)}  # another replica can fill it
        log.suspects |= archive.unreadable | hole
    message, problems = report.get("message", ""), set()
    if log.suspects & named_rows(log, message, "archived object with "):
        problems.add("damage")
    has_old_news = log.suspects or log.archiving.accepted - log.known_accepted
    if has_old_news and "the archive has lost rows" in message and not causes.owns_archive(world, log):
        problems |= {"archive", "lost"}
    return problems


def audit_accepted(world: World, log: Log, rows: set[Row]) -> None:
    """sc-log info lists ROWS, which the operator has given up, as losses."""
    info = world.shell.query(f"sc-log info {log.path}").lines
    losses = [range(loss["first"], loss["last"] + 1) for loss in json.loads(info[0])["losses"]] if info else []
    if unlisted := {row for row in rows if not any(row.offset in offsets for offsets in losses)}:
        world.fault("unnamed", f"sc-log info {log.path} does not list the rows {spans(unlisted)}, which were given up")


def audit_named(world: World, log: Log, stopped: Result) -> None:
    """A reader of LOG has STOPPED. Any offsets that it gives are named by info or check."""
    if "first" not in stopped.error:
        return
    first, last = stopped.error["first"], stopped.error["last"]
    missing = {row for row in log.history if first <= row.offset <= last} - world.local(log).rows
    archive = world.archive(log.archive)
    is_replaced = causes.of_own_archive(world, log).all - {"lost"}
    if is_replaced and files.on_s3(archive.path) and not log.noticed and not missing & archive.unreadable:
        return  # the check makes no request, and sc-seal has not seen this archive yet
    if log.store and not causes.owns_archive(world, log) and not missing & log.owed:
        return  # the archive's owner has yet to upload them, or keeps the record of their loss
    info = world.shell.query(f"sc-log info {log.path}").lines
    if info and any(loss["first"] <= last and first <= loss["last"] for loss in json.loads(info[0])["losses"]):
        return
    check = world.shell.query(f"sc-log check {log.path}")
    report = json.loads(check.lines[0]) if check.lines else {}
    if is_replaced and "archive" in report.get("failed", []):
        return  # it rightly reports the whole archive
    if not missing & named_rows(log, report.get("message", "")):
        world.fault("unnamed", f"neither info nor check of {log.path} names the offsets {first} to {last}; {stopped}")
