"""Damages files, and records it so that files.py knows what is intact."""

import os
from dataclasses import dataclass
from pathlib import Path

import causes
import files
from state import World


@dataclass
class Damage:
    """One damaged file."""

    path: str
    how: str  # flipped, truncated or missing
    identity: object
    saved: str  # an intact copy

    @property
    def remains(self) -> bool:
        return files.identity(self.path) == self.identity


def forget_repaired(world: World) -> None:
    """New damage to rows that were repaired has yet to be found."""
    for log in [*world.logs.values(), *world.backups.values()]:
        local, archived = causes.damaged_rows(world, log), world.archive(log.archive).unreadable
        log.found_in_log &= local
        log.found_in_archive &= archived
        log.reported &= local | archived


def inflict(world: World, path: str) -> Damage:
    """Like rot on a disk, a flipped byte leaves the file's time unchanged."""
    forget_repaired(world)
    how = world.pick(world.harms)
    data, saved, is_journal = Path(path).read_bytes(), world.fresh("intact"), path.endswith(".journal")
    used = b"".join(files.blocks(data)) if is_journal else data
    world.shell.sh(f"cp -a {path} {saved}")
    if how == "flipped":
        at = int(world.random.random() * len(used))
        at = next((n for n in range(at, len(used)) if used[n]), at)  # zeros are mostly unused space
        # Without a checksum, JSON that is still valid cannot be told from an edit.
        mask = 0xFF if path.endswith(".json") and b'"checksum"' not in data else 0x01
        write = f"printf '\\{data[at] ^ mask:o}' | dd of={path} bs=1 seek={at} conv=notrunc status=none"
        world.shell.sh(f"{write}; touch -r {saved} {path}")
    elif how == "truncated":
        world.shell.sh(f"truncate -s {world.pick([0, len(used) // 2, len(used) - 2])} {path}")
    else:
        world.shell.sh(f"rm {path}")
    world.tally["damaged files"] += 1
    world.accidents += 1
    world.audited.clear()
    damage = Damage(path, how, files.identity(path), saved)
    if not is_journal:
        files.ORIGINALS[damage.identity] = saved
    elif how == "flipped":
        files.DAMAGED_BLOCKS |= set(files.blocks(Path(path).read_bytes())) - set(files.blocks(data))
    return damage


def forget(damage: Damage) -> None:
    """The model no longer reads a missing file as if it were there."""
    if damage.how == "missing":
        files.ORIGINALS.pop(damage.identity, None)


def put_back(world: World, path: str, saved: str) -> None:
    world.shell.sh(f"cp -a {saved} {path}")
    directory = os.path.dirname(path)
    if os.stat(path).st_uid != os.stat(directory).st_uid:  # the log has changed its owner since the file was saved
        world.shell.sh(f"chown --reference={directory} {path}")
    world.audited.clear()


def is_writable(world: World, path: str) -> bool:
    return os.path.isdir(os.path.dirname(path)) and path.split("/")[0] not in world.full_disks
