"""Rule 1, the hold: each file that has been seen as FILE stays open until it is read."""

import os
import time
from contextlib import suppress
from dataclasses import dataclass
from typing import BinaryIO

from .listing import Entry, Name, describe
from .snapshot import Snapshot

STALL_S = 1  # after a longer pause between two looks, a file may have come and gone unseen
HELD_MAX = 100
OVERTAKEN = "rotated files are deleted or moved away faster than they are read"


@dataclass
class Held:
    fd: int
    successor: int = 0  # the inode of the next file, if that was seen
    successor_fd: int | None = None  # while that file is open, no other can get its inode
    is_outgrown: bool = False  # FILE became a file that was no shorter, as after rsync
    was_compressed: bool = False  # its copy was seen with its own time, so no newer file is that copy

    def note_successor(self, entry: Entry, is_held: bool) -> None:
        if entry.inode == self.successor:
            return
        self.forget_successor()
        if is_held:
            self.successor = entry.inode
            return
        with suppress(OSError), open(entry.path, "rb") as file:
            if os.fstat(file.fileno()).st_ino == entry.inode:
                self.successor, self.successor_fd = entry.inode, os.dup(file.fileno())

    def forget_successor(self) -> None:
        if self.successor_fd is not None:
            os.close(self.successor_fd)
        self.successor, self.successor_fd = 0, None


class Watcher:
    def __init__(self, path: str) -> None:
        self.path = path
        self.held: dict[int, Held] = {}  # by inode: the file of the last row, and then what FILE has been since
        self.live = Entry(path, Name(), inode=0, size=0, modified_us=0, changed_us=0, order_us=0)  # FILE at the last look
        self.compressed_fd: int | None = None  # the file of the last row, if it is compressed and so not held
        self.looked_s = 0.0
        self.steady_us = 0  # FILE's time when it had the last row, if it has since been seen only to grow; else 0

    def look(self) -> None:
        """Holds FILE if it is new, and notes how it has changed."""
        former = self.live
        self.live = former._replace(size=0)
        with suppress(OSError), open(self.path, "rb") as file:  # a new file may not have its permissions yet
            self.live = describe(self.path, os.fstat(file.fileno()))
            if self.live.inode not in (former.inode, *self.held) and len(self.held) < HELD_MAX:
                self.held[self.live.inode] = Held(os.dup(file.fileno()))
        has_missed_changes = time.monotonic() - self.looked_s > STALL_S and self.live != former
        self.looked_s = time.monotonic()
        if has_missed_changes or self.live.size < former.size:
            self.steady_us = 0
        if not has_missed_changes and former.inode != self.live.inode and (held := self.held.get(former.inode)):
            held.note_successor(self.live, self.holds(self.live))
            held.is_outgrown = 0 < former.size <= self.live.size

    def holds(self, entry: Entry) -> bool:
        return entry.inode in self.held

    def hold_last_row(self, entry: Entry, file: BinaryIO) -> None:
        """ENTRY has the last row. It may never have been FILE, but could be deleted before its next lines are read."""
        if not self.holds(entry) and not entry.is_compressed:
            self.held = {entry.inode: Held(os.dup(file.fileno())), **self.held}
        self.forget_compressed()
        if entry.is_compressed:
            self.compressed_fd = os.dup(file.fileno())
        self.steady_us = entry.modified_us if entry.path == self.path else 0

    def forget_compressed(self) -> None:
        if self.compressed_fd is not None:
            os.close(self.compressed_fd)
        self.compressed_fd = None

    def has_lost_compressed(self, snapshot: Snapshot) -> bool:
        """Whether the compressed file of the last row is deleted, and not just replaced with a copy, as in a mirror."""
        if self.compressed_fd is None:
            return False
        status = os.fstat(self.compressed_fd)
        return not status.st_nlink and all(entry.modified_us != status.st_mtime_ns // 1000 for entry in snapshot.entries)

    def release(self, entries: list[Entry]) -> None:
        """Also empties the list. The inodes are soon reused, so releasing them again could close a new file."""
        for entry in entries:
            if held := self.held.pop(entry.inode, None):
                held.forget_successor()
                os.close(held.fd)
        entries.clear()

    def held_files(self) -> list[Entry]:
        entries = []
        for held in self.held.values():
            status = os.fstat(held.fd)
            is_replaced = held.is_outgrown and not status.st_nlink
            entries.append(describe(f"/proc/self/fd/{held.fd}", status)._replace(is_original=not is_replaced))
        return entries

    def unread_files(self, snapshot: Snapshot, after_us: int) -> list[Entry]:
        """The listed files after that time, with the held files in their places."""
        entries = snapshot.newer_than(after_us)
        unlisted = set()
        place = 0  # the held files keep their own order
        for held in self.held_files():
            inodes = [entry.inode for entry in entries]
            if held.inode in inodes:
                place = inodes.index(held.inode)
                entries[place] = entries[place]._replace(is_original=True)
            elif held.inode == self.live.inode and not held.size:
                continue
            elif held.inode == self.live.inode and snapshot.lists(held):  # FILE is an outdated link to a file that was read
                snapshot.check()
                self.release([held])
                continue
            elif copy := self.find_compressed(snapshot, entries[place:], held):
                place = entries.index(copy)  # the held file replaces it, because a writer may have added lines since
                self.held[held.inode].was_compressed |= copy.modified_us == held.modified_us
                order_us = max(held.order_us, copy.order_us)
                entries[place] = held._replace(order_us=order_us, loss_after=copy.loss_after, is_original=True)
            else:
                place += self.count_older(snapshot, entries[place:], held)
                entries.insert(place, held)
                unlisted.add(held.inode)
            place += 1
        self.check_successors(entries, unlisted)
        return entries

    def count_older(self, snapshot: Snapshot, entries: list[Entry], held: Entry) -> int:
        """The files before an unlisted one. Compression can make them look newer, but they still precede what may be its copy."""
        older = sum(entry.path != self.path and entry.order_us < held.order_us for entry in entries)
        for i, entry in enumerate(entries[older:], older):
            if entry.is_compressed and snapshot.begins_with(entry, held) and not self.has_time_of_deleted(entry):
                return i
        return older

    def find_compressed(self, snapshot: Snapshot, entries: list[Entry], held: Entry) -> Entry | None:
        """The compressed copy of HELD. If output recurs, it is the one that is nearest in time."""
        nearest = sorted(entries, key=lambda entry: abs(entry.modified_us - held.modified_us))
        return next((entry for entry in nearest if entry.is_compressed and self.is_compressed_from(snapshot, entry, held)), None)

    def is_compressed_from(self, snapshot: Snapshot, entry: Entry, held: Entry) -> bool:
        # A newer file could also be a later one with the same output, or a mirror's longer version.
        known = self.held[held.inode]
        awaits_compression = known.successor not in (0, held.inode) and not known.was_compressed
        if not held.size:
            may_be_copy = entry.modified_us >= held.modified_us if awaits_compression else entry.modified_us == held.modified_us
            return may_be_copy and not snapshot.head(entry)
        if entry.modified_us <= held.modified_us:
            head = snapshot.head(entry)
            return bool(head) and snapshot.head(held).startswith(head)
        if not awaits_compression or self.has_time_of_deleted(entry) or not snapshot.begins_with(held, entry):
            return False
        return self.may_have_newer_copy(snapshot, held)

    def may_have_newer_copy(self, snapshot: Snapshot, held: Entry) -> bool:
        """Retention deletes the oldest first. So if the deleted files after HELD need all the newer copies, its own is gone."""
        later = self.held_files()[list(self.held).index(held.inode) + 1 :]
        unlisted = [entry for entry in later if entry.size and entry.is_original and not snapshot.lists(entry)]
        deleted = sum(not os.fstat(self.held[entry.inode].fd).st_nlink for entry in unlisted)
        return deleted < sum(entry.is_compressed and entry.modified_us > held.modified_us for entry in snapshot.entries)

    def has_time_of_deleted(self, entry: Entry) -> bool:
        """Then ENTRY was compressed from that open file, by a compressor that keeps times."""
        statuses = [os.fstat(fd) for held in self.held.values() for fd in (held.fd, held.successor_fd) if fd is not None]
        return any(not status.st_nlink and status.st_mtime_ns // 1000 == entry.modified_us for status in statuses)

    def check_successors(self, entries: list[Entry], unlisted: set[int]) -> None:
        """The listing shows which file follows a listed one. After any other, only a successor that was seen is certain."""
        for i, successor in enumerate([*entries, self.live][1:]):
            if not (held := self.held.get(entries[i].inode)):
                continue
            if entries[i].inode in unlisted:
                if held.successor != successor.inode:
                    entries[i] = entries[i]._replace(loss_after=OVERTAKEN)
            elif entries[i].size or not held.successor:  # an empty file's time can precede the last write to the one before
                held.note_successor(successor, self.holds(successor))
