"""Other ways to run the job that seals a log: continuously, and on a directory."""

import os

from advice import run
from audit import audit
from operations import archive_option, meanwhile, operation
from shell import Command, Result
from state import Log, World
from watcher import Watcher


def some_limits(world: World, log: Log) -> str:
    local = world.pick(["", "", " --keep-local 1h", " --keep-local 1K"])
    return local + world.pick(["", " --keep-archive 1d", " --keep-archive 1K"]) * bool(log.archiving.place)


@operation(1.5, about="limits clock damage", needs_space=True)
def watch(world: World, log: Log) -> None:
    """Other operations happen between the rounds."""
    relies_on_record = log.archive and world.variants.random() < 0.3
    text = f"sc-seal {log.path}{archive_option(log) * (not relies_on_record)}{some_limits(world, log)}"
    world.watcher = Watcher(world, text, served=world.chance(0.3))
    rounds = world.pick([1, 2, 3])
    while world.watcher.round() and rounds and not world.faults:
        audit(world)
        meanwhile(world, log, "watcher", world.pick([1, 2]))
        rounds -= 1
    world.watcher.stop()
    world.watcher = None


@operation(1)
def seal_directory(world: World, log: Log) -> None:
    """The log's host has no other log, so the directory must behave like the log."""

    def on_directory(command: Command) -> Result:
        command = command.copy()
        command.operands = [host]
        return world.shell.run(command)

    host = os.path.dirname(log.path)
    if [name for name in os.listdir(host) if not name.startswith(".")] == [log.name]:
        run(world, f"sc-seal {log.path} --force{archive_option(log)}{some_limits(world, log)}", via=on_directory)
