"""When a retention limit applies to the last copy of a row: it is the newest one, and the row is that old by the true time."""

from pathlib import Path

from causes import damaged_rows
from files import ArchiveFiles, Limits, last
from state import DAY, HOUR, Log, World


def newest(world: World, log: Log, archive: ArchiveFiles | None) -> Limits:
    """The latest limits that the log can know of: its own, or those that have left a trace in its archive or store."""
    traces = [world.local(log).limits, archive and archive.limits, log.store and log.store.limits]
    return world.newest(limits for limits in traces if limits and limits.stream == log.stream)


def idle_times(world: World, log: Log) -> list[int]:
    """Without and with the damaged segments, whose times the index has unless it was rebuilt."""
    shell, local = world.shell, world.local(log)
    unsealed_from = min((int(Path(name).stem) for name in local.journals), default=float("inf"))
    damaged = {row for row in damaged_rows(world, log) if row.offset < unsealed_from}
    newest_rows = [last(rows) or log.tip for rows in (local.sealed, local.sealed | damaged)]
    return [shell.now - (log.stamp(row) if row else shell.started) for row in newest_rows]


def has_clock_record(log: Log) -> bool:
    return Path(log.path, "clock.state").exists()


def read_clock(world: World, log: Log) -> None:
    """A run of sc-seal starts. A first one can only compare the clock with the last sealed row, or else the last append."""
    shell, clock = world.shell, log.clock
    idle = idle_times(world, log)
    if clock.skew != shell.skew:
        clock.skew, clock.skew_since = shell.skew, shell.true_time
    # A change that was undone between two runs leaves no trace.
    has_stood = shell.true_time - min(world.clock_moved, clock.skew_since) >= DAY
    if clock.read is None and min(idle) <= DAY or has_stood:
        clock.believed = shell.skew
    if max(map(abs, idle)) > DAY - HOUR if clock.read is None else clock.read <= world.clock_moved:
        clock.jumped = shell.true_time
    if clock.ran is not None and clock.ran <= world.clock_moved and has_clock_record(log):
        clock.jumped = shell.true_time
    clock.ran = shell.true_time
    clock.in_doubt = clock.jumped is not None and shell.true_time - clock.jumped <= DAY


def believed_time(world: World, log: Log) -> int:
    """The latest time by which a last copy may expire."""
    shell = world.shell
    return max(shell.true_time, shell.now if log.clock.believed == shell.skew else 0)
