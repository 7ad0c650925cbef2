"""Operations on the location of an archive."""

import os

import files
from advice import run
from operations import archive_option, operation
from state import Log, World, leads_to


def mounted_place(world: World, log: Log) -> str | None:
    place = log.archiving.place
    return place if place and place not in world.away and os.path.exists(f"{place}/{log.name}") else None


def aside(world: World, place: str, prefix: str) -> str:
    """A new name on the same disk, which may be full by the time that PLACE returns."""
    return "vault/" * place.startswith("vault/") + world.fresh(prefix)


@operation(2, beside="leader watcher")
def unmount(world: World, log: Log) -> None:
    """For S3 this is another endpoint with the same bucket name. A second call mounts it again."""
    if place := world.pick(world.away):
        world.accidents += bool(os.listdir(place))  # it hides what was written there
        world.bring_back(place)
    elif place := mounted_place(world, log):
        world.away[place] = aside(world, place, "unmounted")
        world.accidents += 1
        world.shell.sh(f"mv {place} {world.away[place]}; mkdir {place}")


@operation(3, beside="leader watcher")
def copy_or_put_back_archive(world: World, log: Log) -> None:
    if not (place := mounted_place(world, log)) or "vault" in world.full_disks:
        return
    copy = world.pick(copy for origin, copy in world.place_copies if origin == place)
    if not copy or world.chance(0.3):
        world.place_copies.append((place, world.fresh("archive-copy")))
        world.shell.sh(f"cp -a {place} {world.place_copies[-1][1]}")
        world.note_copy(world.place_copies[-1][1])
        return
    world.use_copy(copy)
    if world.chance(0.5):
        world.away[place] = aside(world, place, "newer")
        world.shell.sh(f"mv {place} {world.away[place]}; cp -a {copy} {place}")
    else:
        world.shell.sh(f"rm -r {place}; cp -a {copy} {place}")


@operation(1.5)
def move_archive_by_hand(world: World, log: Log) -> None:
    if (old := mounted_place(world, log)) and "vault" not in world.full_disks:
        log.archiving.place = new = world.new_place()
        world.accidents += 1
        world.shell.sh(f"{world.pick(['mv', 'cp -a'])} {old}/{log.name} {new}/")
        if world.chance(0.7):
            run(world, f"sc-seal {log.path}{archive_option(log)}")


@operation(1.5)
def change_archive(world: World, log: Log) -> None:
    """The cron job gets another --archive, which is empty or was used before."""
    world.accidents += bool(log.archive)
    log.archiving.place = world.pick(world.places) if world.places and world.chance(0.3) else world.new_place()


@operation(1.5)
def change_archive_as_documented(world: World, log: Log) -> None:
    option = world.pick(["--move-archive", "--move-archive", "--new-archive"])
    if log.archive:
        run(world, f"sc-seal {log.path} --archive {files.url(world.new_place())} {option}")
        world.accidents += option == "--new-archive"  # it can leave rows behind


def warns_of_other_history(world: World, command: str) -> bool:
    """sc-seal(1) leaves the decision to the operator if no common row can be compared."""
    trial = world.shell.query(f"{command} --dry-run")
    return trial.status == 0 and "this joins two histories" in trial.stderr


@operation(2)
def take_over(world: World, log: Log) -> None:
    archive = world.archive(f"{log.archiving.place}/{log.name}")
    if archive.stream and archive.owner != world.local(log).owner:
        command = f"sc-seal {log.path}{archive_option(log)} --take-over"
        is_foreign = not leads_to(archive.tip, log.tip) and not leads_to(log.tip, archive.tip)
        if not (is_foreign and warns_of_other_history(world, command)):
            run(world, command)
