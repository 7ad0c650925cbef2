"""Sequences that random steps seldom produce. Some seeds end with one, on a new local log, under the usual judges."""

import json
from collections.abc import Callable

import files
from advice import run, send
from appender import Appender
from findings import BEHIND
from judges import perform
from operations import archive_option, batch, feed_and_seal
from shell import Command
from state import DAY, HOUR, Log, World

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


def expect_consumer(world: World, log: Log, level: str | None) -> None:
    report = json.loads(world.shell.query(f"sc-log check {log.path}").lines[0])
    found = next((problem["level"] for problem in report["problems"] if problem["kind"] == "consumer"), None)
    if found != level:
        world.fault("silent" if level else "check-alarm", f"sc-log check {log.path} says '{report['message']}', and not {level}")


def overtake_consumer(world: World, log: Log) -> None:
    """A consumer stops after one row. It is behind while the archive has its next ones, and a fault once they have expired."""
    job = f"sc-seal {log.path} --force"
    run(world, f"sc-log append {log.path}", world.messages(3))
    run(world, f"{job}{archive_option(log)}")
    run(world, f"sc-log read {log.path} --name slow --count 1")
    world.shell.pass_time(2 * DAY)
    feed_and_seal(world, log, 1)
    run(world, f"{job} --keep-local 1h")
    expect_consumer(world, log, "warning")
    run(world, f"{job} --keep-archive 1d")
    expect_consumer(world, log, "critical")
    run(world, f"sc-log retire {log.path} --consumer slow")
    expect_consumer(world, log, None)


def seal_without_disk(world: World, log: Log) -> None:
    """A job that names no archive leaves an absent one to another job, until a row has waited too long for that."""
    place = log.archiving.place
    feed_and_seal(world, log, 1)
    if files.on_s3(place):
        return
    world.away[place] = world.fresh("unmounted")
    world.shell.sh(f"mv {place} {world.away[place]}; mkdir {place}")
    run(world, f"sc-log append {log.path}", batch(world))
    for wait, options, must_fail in (BEHIND - HOUR, "", False), (2 * HOUR, "", True), (0, " --archive none", False):
        world.shell.pass_time(wait)
        command = Command(f"sc-seal {log.path}{options}")
        result = perform(world, command)
        if must_fail and not result.refused:
            world.fault("accepted", f"{command} succeeded, although a row has waited over 26 hours for the archive")
        elif not must_fail and (result.status or result.messages):
            world.fault("no-cause", f"{command} did not leave the archive to another job; {result}")
    world.bring_back(place)
    run(world, f"sc-seal {log.path}", insist=True)


def scenario_of(seed: int) -> Scenario | None:
    """Any five consecutive seeds have each one."""
    turns = [None, overtake_consumer, seal_without_disk, expire_by_outdated_limit, overtake_appender]
    return turns[seed % len(turns)]
