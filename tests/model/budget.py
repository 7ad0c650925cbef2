"""Decides when an accident is over. Operations add to World.accidents, and only this module lowers it."""

import os

import causes
from state import Log, World, timeline


def settle(world: World) -> None:
    """Between steps, no more accidents are present than things that are still wrong."""
    if world.accidents:
        wrong = world.full_disks.union(*(of_log(world, log) | of_archive(world, log) for log in world.logs.values()))
        world.accidents = min(world.accidents, len(wrong))


def of_log(world: World, log: Log) -> set:
    local, damaged = world.local(log), causes.damaged_rows(world, log)
    missing = damaged - local.broken
    wrong = {
        "clock": world.shell.skew or causes.is_future(world, log, log.tip),
        "store": causes.is_forked(log) or log.store and log.store.disturbed_from,
        ("location", log.archive): log.archive and os.path.dirname(log.archive) != log.archiving.place,
        ("killed", log.path): "killed" in log.failed_jobs,
        ("repairing", log.path): "repairing" in log.failed_jobs,
    }
    holes = {(log.path, row) for row in missing if row.parent not in missing}
    return {name for name, holds in wrong.items() if holds} | set(local.damaged) | holes


def of_archive(world: World, log: Log) -> set:
    """Each damaged or missing object, each way in which the archive is not the log's, and any rows that it lacks."""
    # A copy that was put back may be older than its log's first upload, and so record no archive.
    path = log.archive or log.archiving.place and f"{log.archiving.place}/{log.name}"
    archive = world.archive(path)
    found = causes.of_archive(world, log, archive).all if log.archive or archive.stream else set()
    lacking = {row for row in log.history + timeline(archive.tip) if not archive.covers(row)} - archive.unreadable
    given_up = {row for row in lacking if row.abandoned}
    due = causes.expected_rows(archive) | log.archiving.confirmed | log.owed - world.local(log).rows - log.damaged
    wrong = {*archive.damaged, *archive.gone}
    wrong |= found & causes.FOREIGN - ({"taken_over", "ahead"} if log.store else set())
    if given_up:
        wrong.add("given up")
    if archive.stream and lacking & due - given_up:
        wrong.add("lacking")
    return wrong
