"""A program that writes a log, on real files in the working directory and a simulated clock."""

import contextlib
import gzip
import itertools
import os
import random
import time
import types
from pathlib import Path

EPOCH = 1_799_400_000


class World:
    """What takes time is a generator, which yields the seconds of each step. follow-file can run between any two steps."""

    def __init__(self, seed, keep, same_lines=0):
        self.random = random.Random(seed)
        self.keep = keep  # rotated files
        self.same_lines = same_lines  # if not 0, each file gets the same so many lines, and no others
        self.now = float(EPOCH)
        self.fd = None  # the writer's
        self.written = []
        self.dropped = set()  # the numbers of the lines that copytruncate has destroyed
        self.late = {}  # by rotated file: the numbers of the lines that it got after the next file had begun
        self.names = []  # of the rotated files, oldest first
        self.files = {}  # by real inode
        self.neighbor = None  # a function that is given the lines of each write, for another log

    def close(self):
        for fd in [self.fd, *(file.pin for file in self.files.values())]:
            os.close(fd)

    def create(self, name):
        """Gives the file the lowest free inode number, so that numbers are reused at once on any file system."""
        os.makedirs(os.path.dirname(name) or ".", exist_ok=True)
        flags = os.O_RDONLY if os.path.isdir(name) else os.O_RDONLY | os.O_CREAT
        pin = os.open(name, flags, 0o644)  # the real number is not reused while this is open
        if (real := os.fstat(pin).st_ino) in self.files:
            os.close(pin)
            return
        used = self.open_inodes(pin) | {inode for inode, file in self.files.items() if os.fstat(file.pin).st_nlink}
        taken = {file.inode for inode, file in self.files.items() if inode in used and not file.is_gone}
        for inode, file in self.files.items():
            file.is_gone |= inode not in used
        free = next(n for n in itertools.count(1) if n not in taken)
        self.files[real] = types.SimpleNamespace(pin=pin, inode=free, is_gone=False)
        self.stamp(name)

    def open_inodes(self, new_pin):
        pins = {new_pin, *(file.pin for file in self.files.values())}
        inodes = set()
        for fd in set(map(int, os.listdir("/proc/self/fd"))) - pins:
            with contextlib.suppress(OSError):  # the listing's own descriptor
                if (status := os.fstat(fd)).st_dev == os.fstat(new_pin).st_dev:
                    inodes.add(status.st_ino)
        return inodes

    def simulated(self, status):
        file = self.files[status.st_ino]
        real = {name: getattr(status, name) for name in ("st_size", "st_mtime_ns", "st_nlink", "st_mode")}
        return types.SimpleNamespace(**real, st_ino=file.inode, st_ctime_ns=int(file.changed * 1e9))

    def stamp(self, file, modified_ns=None):
        self.now += 2e-6
        self.files[os.stat(file).st_ino].changed = self.now
        os.utime(file, ns=(0, modified_ns or int(self.now * 1e9)))

    def open(self, name):
        if self.fd is not None:
            os.close(self.fd)
        self.create(name)
        self.fd = os.open(name, os.O_WRONLY | os.O_APPEND)

    def append(self, lines):
        self.written += lines
        os.write(self.fd, "".join(line + "\n" for line in lines).encode())
        self.stamp(self.fd)
        if self.neighbor:
            self.neighbor(self, lines)

    def append_to(self, name, lines):
        """These lines are not to be stored."""
        self.create(name)
        with open(name, "a") as file:
            file.writelines(line + "\n" for line in lines)
        self.stamp(name)

    def write(self, count):
        """Each line begins with its number."""
        self.append([f"{len(self.written) + n} " + "x" * self.random.randrange(90) for n in range(count)])

    def truncate(self):
        os.ftruncate(self.fd, 0)
        self.stamp(self.fd)

    def move(self, old, new):
        os.makedirs(os.path.dirname(new) or ".", exist_ok=True)
        os.rename(old, new)
        self.files[os.stat(new).st_ino].changed = self.now

    def put(self, name, data, modified_ns=None):
        self.create(name)
        with open(name, "wb", buffering=0) as file:
            for part in data[: len(data) // 2], data[len(data) // 2 :]:
                self.stamp(name)
                yield self.random.choice([0.001, 0.02, 0.3])
                file.write(part)
        self.stamp(name, modified_ns)

    def compress(self, name, to=None, modified_ns=None, through=None):
        to = to or name + ".gz"
        yield from self.put(through or to, gzip.compress(Path(name).read_bytes(), 1), modified_ns)
        if through:
            self.move(through, to)
        os.remove(name)

    def shift(self, name):
        """Frees NAME.1."""
        for n, ending in itertools.product(range(self.keep, 0, -1), ["", ".gz"]):
            if os.path.exists(old := f"{name}.{n}{ending}"):
                if n == self.keep:
                    os.remove(old)
                else:
                    self.move(old, f"{name}.{n + 1}{ending}")
                yield 0.0001

    def dated(self, form):
        """A new name, an hour or a day after the previous one."""
        seconds = EPOCH + (len(self.names) + 1) * (3600 if "%H" in form else 86400)
        return self.named(time.strftime(form.replace("%s", str(seconds)), time.gmtime(seconds)))

    def named(self, name):
        """Retention deletes the oldest files."""
        self.names.append(name)
        for old in self.names[: -self.keep]:
            for ending in "", ".gz":
                Path(old + ending).unlink(missing_ok=True)
        return name
