"""Operations that copy a log, or replace it from an archive or a copy."""

import os

import files
from advice import run, send
from appender import Appender
from audit import audit_rows
from operations import LOGS_MAX, batch, meanwhile, operation
from state import Log, World


def restorable(world: World, log: Log) -> str | None:
    """The option with which the log's archive is restored."""
    archive = world.archive(log.archive)
    is_only_claimed = not archive.limits.stream and not archive.tip  # the first run has failed before it wrote log.json
    if log.archive and os.path.basename(log.archive) == log.name and archive.stream == log.stream and not is_only_claimed:
        return f"--archive {files.url(os.path.dirname(log.archive))}"
    return None


@operation(2, on="local", needs_space=True, about="damage", beside="archive-incident")
def restore_lost_host(world: World, log: Log) -> None:
    if option := restorable(world, log):
        world.remove(log.path)
        world.accidents += 1
        limit = " --keep-local 1K" * world.chance(0.3)
        run(world, f"sc-log restore {world.pick([log.path, world.new_path(log.name)])} {option}{limit}", insist=True)


@operation(1.5, on="local", needs_space=True)
def restore_beside(world: World, log: Log) -> None:
    if len(world.logs) < LOGS_MAX and (option := restorable(world, log)):
        run(world, f"sc-log restore {world.new_path(log.name)} {option}", insist=True)
        world.accidents += 1  # the log has lost its archive


@operation(2, needs_space=True, beside="archive-incident")
def trial_restore(world: World, log: Log) -> None:
    """Without --copy, it takes the archive over."""
    if not (option := restorable(world, log)):
        return
    path = world.new_path(log.name)
    if world.chance(0.8):
        if world.chance(0.3):
            path, option = world.new_path("trial"), f"{option}/{log.name}"
        option += " --copy"
    run(world, f"sc-log restore {path} {option}" + " --detach" * bool(log.store and "--copy" not in option), insist=True)
    if path in world.logs:
        audit_rows(world, world.logs[path])
    world.remove(path)
    world.accidents += "--copy" not in option


def back_up(world: World, log: Log) -> str:
    path = f"{world.fresh('backup')}/{log.name}"
    world.shell.sh(f"mkdir {os.path.dirname(path)}")
    world.origins[path] = log.path
    world.note_copy(path)
    if log.store or world.chance(0.5):
        world.shell.sh(f"cp -a {log.path} {path}")
        world.backups[path] = log.copied_to(path)
        return path
    appender = Appender(world, f"sc-log append {log.path}")
    send(appender, batch(world))
    run(world, f"sc-log backup {log.path} {path}")
    appender.stop()
    return path


def put_back(world: World, log: Log, backup: Log) -> None:
    """With or without the documented step."""
    documented = not log.store and world.chance(0.6)
    path = f"{os.path.dirname(log.path)}/{backup.name}"
    archive = not backup.archive and backup.name == log.name and world.chance(0.7) and restorable(world, log) or ""
    world.remove(log.path)
    world.use_copy(backup.path)
    if documented and world.chance(0.6):
        run(world, f"sc-log restore {path} --backup {backup.path} {archive}", insist=True)
        return
    world.shell.sh(f"cp -a {backup.path} {path}")
    world.logs[path] = backup.copied_to(path)
    world.logs[path].archiving.place = log.archiving.place
    world.logs[path].may_reuse |= not log.store
    if documented:
        run(world, f"sc-log restore {path} --backup {path} {archive}", insist=True)


@operation(4, needs_space=True, about="limits")
def copy_or_put_back_log(world: World, log: Log) -> None:
    host = os.path.dirname(log.path)
    backup = world.pick(b for b in world.backups.values() if os.path.dirname(world.origins.get(b.path, "")) == host)
    if backup and world.chance(0.7):
        put_back(world, log, backup)
    else:
        back_up(world, log)


@operation(3, about="limits", needs_space=True)
def work_on_backup(world: World, log: Log) -> None:
    """The operator tries a command on a copy, or a job that covers every log finds it. Often the copy is recent."""
    backup = world.pick(b for b in world.backups.values() if b.path in world.origins)
    if not backup or world.chance(0.6):
        backup = world.backups.get(back_up(world, log))
        meanwhile(world, log, "routine", world.pick([1, 2, 3]))
    if backup and backup.path in world.backups and not world.faults:
        world.logs[backup.path] = world.backups.pop(backup.path)
        world.use_copy(backup.path)
        meanwhile(world, backup, "backup", 1)
        for path in [path for path in world.logs if os.path.dirname(path) == os.path.dirname(backup.path)]:
            audit_rows(world, world.logs[path])
            world.retire(world.logs[path])
