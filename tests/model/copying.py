"""Copies a log's directory with cp, and runs commands on the copy that do not name its archive.

This follows the steps and has random numbers of its own, so a seed has the same steps with and without it.
"""

import os

import files
from audit import audit
from shell import Command
from state import Log, World

SEAL_OPTIONS = [
    "",
    " --force",
    " --force --keep-archive 1K",
    " --force --keep-archive 1s --keep-rows 1",
    " --force --keep-rows 1 --drop-unarchived",
    " --archive none --force --keep-rows 1",
    " --scrub 0 --accept-loss",
    " --drop-table",
]


def knows_its_home(log: Log) -> bool:
    """Otherwise the log has moved since it was last sealed, and a copy can pass for it."""
    return str(files.load(f"{log.path}/archive.json").get("home", "")).endswith(f":{os.path.abspath(log.path)}")


class Copying:
    """After one step in twenty."""

    def __init__(self, seed: int) -> None:
        self.seed = seed

    def after_step(self, world: World, number: int) -> None:
        world.random.seed(f"copies {self.seed} {number}")
        log = world.pick(log for log in world.logs.values() if knows_its_home(log))
        if log and world.chance(0.05):
            work_on_copy(world, log)
            audit(world)


def work_on_copy(world: World, log: Log) -> None:
    """The copy's own rows are not followed. The original must keep every row, and its archive every byte."""
    world.tally["plain copies"] += 1
    host = world.fresh("staging")
    path = f"{host}/{log.name}"
    before = {archive.path: archive.fingerprint for archive in world.archives()}
    world.shell.sh(f"mkdir {host} && cp {world.pick(['-a', '-r'])} {log.path} {path}")
    for _ in range(world.pick([1, 2, 4])):
        if not log.store and world.chance(0.6):
            world.shell.run(Command(f"sc-log append {path}", ['{"id":"test"}'] * 3))
        command = Command(f"sc-seal {world.pick([host, path])}{world.pick(SEAL_OPTIONS)}")
        result = world.shell.run(command)
        if result.status < 0:
            world.fault("crash", f"{command} ended with {result}")
        for archive in world.archives():
            if archive.fingerprint != before.get(archive.path):
                world.fault("archive-written", f"{command} changed the archive {archive.path} of the original")
    world.shell.sh(f"rm -r {host}")
