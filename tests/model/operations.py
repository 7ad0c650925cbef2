"""The registry of operations, and what their modules (op_*.py) share.

An operation is a function of the world and one of its logs. It uses `run` for the commands of sc, and `world.shell.sh`
for others. If it does not apply to the present state, it returns without running anything.
"""

from collections.abc import Callable
from dataclasses import dataclass

import files
from advice import run
from audit import audit
from state import Log, World

LOGS_MAX = 3


@dataclass
class Operation:
    function: Callable[[World, Log], None]
    weight: float
    always: bool  # otherwise each seed decides whether to use it
    on: str  # "local", "replica" or "any": the logs that it applies to
    needs_space: bool  # it is skipped while the disk is full
    about: list[str]  # the subjects of the seeds that prefer it
    beside: list[str]  # the situations in which it may run; see `meanwhile`


OPERATIONS: dict[str, Operation] = {}


def operation(weight: float, always=False, on="any", needs_space=False, about="", beside=""):
    def register(function):
        OPERATIONS[function.__name__] = Operation(function, weight, always, on, needs_space, about.split(), beside.split())
        return function

    return register


def apply(world: World, name: str, log: Log | None = None) -> None:
    op = OPERATIONS[name]
    logs = [log] if log else world.logs.values()
    log = world.pick(log for log in logs if op.on in ("any", "replica" if log.store else "local"))
    if log and not (op.needs_space and world.full):
        op.function(world, log)


def meanwhile(world: World, log: Log, situations: str, count: int) -> None:
    """Apply COUNT of the seed's operations to LOG within one step.

    The situations are a running "leader" or "watcher", work on a "backup", a damaged file in the archive ("archive-incident"),
    and "routine", whose operations neither copy nor replace the log or its archive.
    """
    names = [name for name in world.enabled if set(situations.split()) & set(OPERATIONS[name].beside)]
    for name in world.random.choices(names, [OPERATIONS[name].weight for name in names], k=count):
        if world.logs.get(log.path) is log and not world.faults:
            apply(world, name, log)
            audit(world)


def store_option(world: World, log: Log) -> str:
    """A leader that is to be killed gets a short lease, for which its successor waits."""
    return f" --store {log.store.url} --poll 50ms" + " --lease-ttl 500ms" * bool(world.shell.kill_at) if log.store else ""


def archive_option(log: Log) -> str:
    return f" --archive {files.url(log.archiving.place)}" if log.archiving.place else ""


def other_job_option(world: World) -> str:
    """A job that names no archive uses the recorded one, unless it leaves that to another job."""
    return " --archive none" * (world.variants.random() < 0.5)


def any_archive_option(world: World, log: Log, chance: float) -> str:
    """The job's own --archive with that CHANCE."""
    return archive_option(log) if world.chance(chance) else other_job_option(world)


def batch(world: World) -> list[str]:
    """Most batches have one size, so that different timelines have segments with the same names and sizes."""
    return world.messages(world.pick([3, 3, 3, 3, 3, 6, 1]))


def create(world: World, path: str, place: str | None, options: str = "") -> None:
    run(world, f"sc-log create {path}{options}", insist=True)
    if path in world.logs:
        world.logs[path].archiving.place = place


def feed_and_seal(world: World, log: Log, segments: int) -> None:
    """The feed and the cron job take turns."""
    for _ in range(segments):
        if world.logs.get(log.path) is log and not world.faults:
            run(world, f"sc-log append {log.path}{store_option(world, log)}", batch(world), insist=True)
        if world.logs.get(log.path) is log and not world.faults:
            run(world, f"sc-seal {log.path} --force{archive_option(log)}")
