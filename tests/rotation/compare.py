"""compare.py: checks that each model changes a directory as its real program does, at its second rotation."""

import contextlib
import ctypes
import os
import re
import struct
import sys
from pathlib import Path

import rotators
from programs import PROGRAMS
from world import World

EVENTS = {0x100: "create", 0x200: "delete", 0x40: "rename", 0x80: "to"}  # inotify(7)
EVENT = struct.Struct("iIII")
libc = ctypes.CDLL(None)


def shape(name):
    """Without the digits of times, and rsync's random letters."""
    return re.sub(r"\d\d+", "N", re.sub(r"^(\..*\.)\w{6}$", r"\1X", name))


def files():
    return [*Path().glob("app*"), *Path().glob("old/*")]


def observe(rotate):
    """What ROTATE does to names, in order, and what each name then is."""
    with contextlib.ExitStack() as stack:
        before = {shape(str(path)): os.fstat(stack.enter_context(open(path)).fileno()) for path in sorted(files())}
        inotify = stack.enter_context(open(libc.inotify_init1(os.O_NONBLOCK), "rb"))
        for directory in b".", b"old":
            libc.inotify_add_watch(inotify.fileno(), directory, sum(EVENTS))
        rotate()
        data, events = inotify.read() or b"", []
        while data:
            _, mask, _, size = EVENT.unpack_from(data)
            events.append((EVENTS[mask], shape(data[EVENT.size : EVENT.size + size].rstrip(b"\0").decode())))
            data = data[EVENT.size + size :]
        return events, sorted(describe(path, before) for path in files())


def describe(path, before):
    status = path.stat()
    was = sorted(name for name, former in before.items() if former.st_ino == status.st_ino)
    has_kept_time = path.suffix == ".gz" and any(former.st_mtime_ns == status.st_mtime_ns for former in before.values())
    return shape(str(path)), f"symbolic={path.is_symlink()} links={status.st_nlink} {was=} {has_kept_time=}"


def observe_model(rotator):
    def rotate():
        world.now += 1
        list(rotator.rotate(world))
        world.write(1)

    with contextlib.closing(World(seed=0, keep=20, same_lines=1)) as world:  # no write comes at a random moment
        rotators.begin(world, rotator)
        rotate()
        return observe(rotate)


def observe_program(start):
    def rotate():
        program.rotate()
        program.write()

    with contextlib.closing(start()) as program:
        program.write()
        rotate()
        return observe(rotate)


def main():
    has_failed = False
    for i, (name, start) in enumerate(PROGRAMS.items()):
        for directory in f"model{i}", f"program{i}":
            os.mkdir(directory)
        with contextlib.chdir(f"model{i}"):
            model = observe_model(rotators.ROTATORS[name])
        with contextlib.chdir(f"program{i}"):
            real = observe_program(start)
        if model != real or not real[0]:
            print(f"{name}:\n  model:   {model}\n  program: {real}")
            has_failed = True
    sys.exit(has_failed)


main()
