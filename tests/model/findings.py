"""What sc-log check and info must report about damaged and lost rows."""

import json
import re

import causes
from shell import Result
from state import Log, Row, World, spans


def named_rows(log: Log, text: str, prefix: str = "") -> set[Row]:
    ranges = re.findall(prefix + r"offsets (\d+) to (\d+)", text)
    return {row for row in log.history for first, last in ranges if int(first) <= row.offset <= int(last)}


def audit_remembered(world: World, log: Log, message: str, failed: bool) -> None:
    """Damage that was found stays reported until it is repaired, accepted or expired. MESSAGE is that of sc-log check."""
    due = log.owed - log.archiving.accepted
    log.found_in_log |= named_rows(log, message, "local file with ")
    log.found_in_log &= (causes.damaged_rows(world, log) - log.reindexed) & due
    log.found_in_archive |= named_rows(log, message, "(?:archived object with|lost rows at) ")
    log.found_in_archive &= world.archive(log.archive).unreadable & due
    if not failed and (rows := log.found_in_log | log.found_in_archive):
        world.fault("forgotten", f"sc-log check {log.path} says '{message}', but the rows {spans(rows)} are still damaged")


def audit_named(world: World, log: Log, stopped: Result) -> None:
    """A reader of LOG has STOPPED. Any offsets that it gives are named by info or check."""
    if "first" not in stopped.error or not world.shell.supports("sc-log check", "--levels"):
        return
    first, last = stopped.error["first"], stopped.error["last"]
    if world.full or world.read_only:
        return  # the reader cannot record what it has met
    if first < world.local(log).floor and not causes.owns_archive(world, log):
        return  # the owner keeps the record of an archive's losses
    info = world.shell.query(f"sc-log info {log.path}").lines
    if info and any(loss["first"] <= last and first <= loss["last"] for loss in json.loads(info[0])["losses"]):
        return
    check = world.shell.query(f"sc-log check {log.path}")
    report = json.loads(check.lines[0]) if check.lines else {}
    refuses_whole = not info or "archive" in report.get("failed", [])
    if not refuses_whole and not any(first <= row.offset <= last for row in named_rows(log, report["message"])):
        world.fault("unnamed", f"neither info nor check of {log.path} names the offsets {first} to {last}; {stopped}")
