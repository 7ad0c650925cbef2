"""Operations on the machine: its disk, its clock and its processes."""

import os

import causes
from advice import heed, run
from audit import audit
from operations import apply, batch, operation
from state import DAY, HOUR, Log, World

KILLABLE = (
    "append append_from_source seal ship keep_local keep_archive trim migrate take_over change_archive_as_documented "
    "restore_lost_host replicate"
).split()


@operation(2.5)
def fill_disk(world: World, log: Log) -> None:
    """A second call frees the space."""
    if world.full:
        world.free_disk()
    elif world.small_disk:
        disk = os.statvfs("disk")
        world.shell.sh(f"fallocate -l {disk.f_bavail * disk.f_frsize - world.pick([0, 0, 0, 4096, 98304])} disk/ballast")
        world.full = True


@operation(2)
def wait(world: World, log: Log) -> None:
    world.shell.pass_time(world.pick([2 * HOUR, 2 * DAY]))


@operation(2)
def move_clock(world: World, log: Log) -> None:
    """A second call corrects it."""
    wrong = not world.shell.skew
    world.set_clock(wrong * world.pick([365 * DAY, 365 * DAY, -30 * DAY]))
    if not wrong and world.chance(0.6):
        correct_times(world, log)


def correct_times(world: World, log: Log) -> None:
    """If the log is ahead of the clock, append's warning must lead to rows with their true time."""
    append = f"sc-log append {log.path}"
    if log.store or world.full or not causes.is_future(world, log, log.tip):
        return
    if not heed(world, append, run(world, append, batch(world), insist=True)):
        world.fault("check-clock", f"{append} names no command that corrects the log's times")
        return
    audit(world)
    run(world, append, batch(world), insist=True)
    audit(world)
    if causes.is_future(world, log, log.tip):
        world.fault("check-clock", f"{append} still dates its rows in the future")


@operation(4)
def kill(world: World, log: Log) -> None:
    """The first command of another operation is killed before one of its writes."""
    call = world.pick(["write", "sync", "sync", "rename", "unlink"])
    world.shell.kill_at = f"{call}:{world.random.randint(1, 8 if call in ('write', 'sync') else 3)}"
    apply(world, world.pick(name for name in KILLABLE if name in world.enabled))
    world.shell.kill_at = None
