"""Sequences that random steps seldom produce. Some seeds end with one, on a new local log, under the usual judges."""

from collections.abc import Callable

from advice import run, send
from appender import Appender
from operations import archive_option, feed_and_seal
from state import DAY, Log, World

Scenario = Callable[[World, Log], None]


def expire_by_outdated_limit(world: World, log: Log) -> None:
    """A copy is put back that has every row and still owns the archive, so only its older limit is wrong."""
    job = f"sc-seal {log.path}{archive_option(log)}"
    world.shell.pass_time(1)  # two changes at one instant have no order
    run(world, f"sc-log migrate {log.path} --keep-archive 1d")
    feed_and_seal(world, log, world.pick([2, 3]))
    run(world, f"{job} --keep-rows 1")
    world.shell.sh(f"cp -a {log.path} copy")
    copy = log.copied_to(log.path)
    world.shell.pass_time(1)
    run(world, f"sc-log migrate {log.path} --keep-archive {world.pick(['7d', 'forever'])}")
    run(world, job)
    world.remove(log.path)
    world.shell.sh(f"mv copy {copy.path}")
    world.logs[copy.path] = copy
    world.shell.pass_time(2 * DAY)
    run(world, job, insist=True)


def overtake_appender(world: World, log: Log) -> None:
    """A running append receives rows of its source that another append has stored since it started."""
    lines, command = world.messages(5, first_source=1), f"sc-log append {log.path} --source feed"
    first = Appender(world, command)
    send(first, lines[:1])
    run(world, command, lines[world.pick([0, 1]) : world.pick([2, 3, 4])], insist=True)
    if first.running:
        send(first, lines[1:])
    first.stop()


def scenario_of(seed: int) -> Scenario | None:
    """Any five consecutive seeds have each one."""
    turns = [None, None, None, expire_by_outdated_limit, overtake_appender]
    return turns[seed % len(turns)]
