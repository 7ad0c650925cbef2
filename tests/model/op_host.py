"""Operations on the machine: its disks, its users, its clock and its processes."""

import os

import causes
import files
from advice import heed, run
from audit import audit
from judges import perform
from operations import apply, archive_option, batch, operation
from shell import AS_SECOND_USER, SECOND_USER, Command, Result
from state import DAY, HOUR, Log, World

KILLABLE = (
    "append append_from_source seal ship keep_local keep_archive trim migrate take_over change_archive_as_documented "
    "restore_lost_host replicate scrub"
).split()


def fill(world: World, disk: str) -> None:
    """A second call frees the space."""
    if disk in world.full_disks:
        world.free_disk(disk)
    elif disk in world.small_disks:
        free = os.statvfs(disk)
        world.shell.sh(f"fallocate -l {free.f_bavail * free.f_frsize - world.pick([0, 0, 0, 4096, 98304])} {disk}/ballast")
        world.full_disks.add(disk)
        world.accidents += 1


@operation(2.5)
def fill_disk(world: World, log: Log) -> None:
    fill(world, "disk")


@operation(1.5, about="limits", beside="watcher")
def fill_archive_disk(world: World, log: Log) -> None:
    fill(world, "vault")


@operation(0.7)
def mount_read_only(world: World, log: Log) -> None:
    """Readers need no write access. Retention may fail without it, but must delete nothing that it cannot replace."""
    path = world.pick([log.path, log.archive or log.path])
    if not world.may_mount or files.on_s3(path) or not os.path.isdir(path):
        return
    world.shell.sh(f"mount --bind -o ro {path} {path}")
    world.accidents += 1
    try:
        world.read_only = path
        world.audited.clear()
        audit(world)
        perform(world, Command(f"sc-seal {log.path} --force --keep-rows 1{archive_option(log)}"))
    finally:
        world.read_only = None
        world.shell.sh(f"umount {path}")


@operation(0.7)
def read_as_second_user(world: World, log: Log) -> None:
    if world.may_switch_user:
        world.shell.note(f"# the readers run under {' '.join(AS_SECOND_USER)}")
        world.audited.clear()
        with world.shell.as_second_user():
            audit(world)


@operation(1.5, on="local")
def append_as_service(world: World, log: Log) -> None:
    """The log is given to a user that only appends. Root continues to do everything else."""

    def as_service(command: Command) -> Result:
        with world.shell.as_second_user():
            return world.shell.run(command)

    if world.may_switch_user:
        if os.stat(log.path).st_uid != SECOND_USER:
            world.shell.sh(f"chown -R {SECOND_USER}:{SECOND_USER} {log.path}")
        run(world, f"sc-log append {log.path}", batch(world), insist=True, via=as_service)


@operation(2, about="limits clock", beside="watcher routine")
def wait(world: World, log: Log) -> None:
    world.shell.pass_time(world.pick([2 * HOUR, 2 * DAY]))


@operation(2, about="clock", beside="watcher")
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
    result = run(world, append, batch(world), insist=True)
    if result.status:  # the advice of that refusal was followed, and only a successful append warns
        result = run(world, append, batch(world), insist=True)
    if not heed(world, append, result):
        world.fault("advice", f"{append} names no command that corrects the log's times")
        return
    audit(world)
    run(world, append, batch(world), insist=True)
    audit(world)
    if result.refused and world.is_busy:
        return  # the advice that was heeded was that of the refusal, which run leaves unresolved here
    if causes.is_future(world, log, log.tip):
        world.fault("advice", f"{append} still dates its rows in the future")


@operation(4)
def kill(world: World, log: Log) -> None:
    """The first command of another operation is killed before one of its writes."""
    call = world.pick(["write", "sync", "sync", "rename", "unlink"])
    world.shell.kill_at = f"{call}:{world.random.randint(1, 8 if call in ('write', 'sync') else 3)}"
    apply(world, world.pick(name for name in KILLABLE if name in world.enabled))
    world.shell.kill_at = None
