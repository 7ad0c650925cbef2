"""Operations on one log: appending, sealing, deleting rows, and changing or replacing the log."""

import functools
import json
import os
import shlex

import causes
import files
from advice import run, send
from appender import Appender
from aside import capture_unmapped, delete_repeats
from operations import any_archive_option, archive_option, batch, create, feed_and_seal, operation, other_job_option, store_option
from shell import Command, Result, read_until
from state import Log, Row, World, row_id, timeline


@operation(10, always=True, beside="watcher routine")
def append(world: World, log: Log) -> None:
    options = store_option(world, log) + interval_option(world, "20ms", 0.1)
    imports = world.variants.random() < 0.15
    via = functools.partial(import_rows, world, log) if imports and not log.store else None
    run(world, f"sc-log append {log.path}{options}", batch(world), insist=True, via=via)


def import_rows(world: World, log: Log, append: Command) -> Result:
    """An import of rows that are dated now is an append, except that it refuses a log that is ahead of the clock."""

    def dated(time: int) -> Command:
        return Command(f"{append} --mirror", [f"[null,{time},{line}]" for line in append.stdin])

    def is_too_old(result: Result) -> bool:
        return result.status == 65 and "sort the input" in result.error.get("next", "")

    result = world.shell.run(dated(world.shell.now))
    if "may repeat archived rows" in result.error.get("next", ""):  # the clock is behind those rows
        return world.shell.run(append)
    if is_too_old(result):
        result = world.shell.run(append)
        last = world.shell.query(f"sc-log tail {log.path} --archive none --lines 1 --times").lines
        if result.status == 0 and last and json.loads(last[0])[1] <= (world.shell.now + 60) * 10**6:
            world.fault("no-cause", f"{append} --mirror refused rows that are in order")
    elif result.status == 0 and world.shell.run(dated(world.shell.now - 61)).status == 0:
        world.fault("accepted", f"{append} --mirror changed the times of its rows by over a minute")
    return result


def interval_option(world: World, interval: str, chance: float) -> str:
    waits = world.variants.random() < chance
    return f" --commit-interval={interval}" * waits


@operation(2)
def append_evolving(world: World, log: Log) -> None:
    """A row without drift comes first, so that no new column is required. The next two add a column and widen it."""
    key, lines = world.fresh("schema"), world.messages(3)
    lines[1:] = [f'{line[:-1]},"{key}":{{"n":{number}}}}}' for line, number in zip(lines[1:], ("1", "1.5"), strict=True)]
    run(world, f"sc-log append {log.path} --evolve{store_option(world, log)}", lines, insist=True)


@operation(1)
def append_skipping_bad(world: World, log: Log) -> None:
    """A line that is not JSON goes to the side file, with status 1, and the others are stored."""

    def with_bad_line(append: Command) -> Result:
        world.shell.sh("rm -f refused")
        result = world.shell.run(Command(f"{append} --skip-bad refused", [*append.stdin[:1], "{bad", *append.stdin[1:]]))
        if result.status in (0, 1) and (result.status, files.read("refused")[0]) != (1, b"{bad\n"):
            world.fault("silent", f"{append} --skip-bad did not set the bad line aside with status 1; {result}")
        result.status = 0 if result.status == 1 else result.status
        return result

    run(world, f"sc-log append {log.path}{store_option(world, log)}", batch(world), insist=True, via=with_bad_line)


@operation(1)
def capture(world: World, log: Log) -> None:
    """sc-capture --log has the contract of an append, and so its judge. With --resume, it asks for what follows the last row."""

    def from_feed(append: Command) -> Result:
        feed, port = world.shell.start_feed([word for line in append.stdin for word in ("text", line)])
        target = f"'ws://127.0.0.1:{port}/" + ("{cursor}' --resume .id --resume-start none" if last else "'")
        options = shlex.join(append.words()[2:])
        result = world.shell.run(Command(f"sc-capture {target} --json --count {len(append.stdin)} --log {options}"))
        world.capture_failed |= result.status != 0
        if last and result.status == 0 and row_id(asked := read_until(feed, "\n")) != row_id(last.line):
            world.fault("resumed", f"sc-capture --resume {asked.strip()}, although the last row is {last.line}")
        return result

    resumes = not log.store and not causes.is_damaged(world, log) and log.tip in world.local(log).rows and world.chance(0.5)
    last = log.tip if resumes and row_id(log.tip.line) not in world.recovered else None
    options = store_option(world, log) + interval_option(world, "20ms", 0.5)
    run(world, f"sc-log append {log.path}{options}", world.messages(3), insist=True, via=from_feed)


@operation(1)
def capture_and_recover(world: World, log: Log) -> None:
    """A --map fails on every message. The capture and the recovery of its side file are together one append."""
    side = f"{log.path}/refused.jsonl"

    def through_side_file(append: Command) -> Result:
        options = f"--json --log {shlex.join(append.words()[2:])}"
        delete_repeats(world, log)
        result = capture_unmapped(world, append.stdin, options)
        world.capture_failed |= result.status != 1
        if result.status == 1:
            os.utime(side, (world.shell.now, world.shell.now))  # the kernel does not follow the model's clock
            if '"refused"' not in "".join(world.shell.query(f"sc-log check {log.path}").lines):
                world.fault("silent", f"sc-log check {log.path} does not mention the messages in {side}")
            result = world.shell.run(Command(f"sc-capture {side} {options}"))
        if result.status:
            world.shell.sh(f"rm -f {log.path}/refused*.jsonl")
            log.aside &= log.stored_ids
        return result

    run(world, f"sc-log append {log.path}{store_option(world, log)}", world.messages(3), insist=True, via=through_side_file)


def source_rows(log: Log) -> list[Row]:
    return [row for row in timeline(log.store.tip if log.store else log.tip) if row.source]


def next_source(log: Log) -> int:
    rows = source_rows(log)
    return rows[-1].source + 1 if rows else 1


@operation(2)
def append_from_source(world: World, log: Log) -> None:
    """The input starts with lines that are stored already. Other messages for their offsets would be refused."""
    rows = source_rows(log)
    repeats = rows[max(0, len(rows) - world.pick([0, 1, 2])) :]
    if any(row in log.damaged or row.abandoned or row.source_forgotten for row in repeats):
        repeats = []  # the log may have forgotten them, and would rightly store them again
    lines = [f'[{row.source},{{"id":"{row_id(row.line)}"}}]' for row in repeats]
    lines += world.messages(3 - len(lines), first_source=next_source(log))
    run(world, f"sc-log append {log.path} --source feed{store_option(world, log)}", lines, insist=True)


@operation(2, on="local", needs_space=True)
def append_twice_at_once(world: World, log: Log) -> None:
    lines, command = world.messages(5, first_source=next_source(log)), f"sc-log append {log.path} --source feed"
    first = Appender(world, command + interval_option(world, "200ms", 0.5))
    send(first, lines[:1])
    run(world, command, lines[world.pick([0, 1]) : world.pick([1, 2, 4])], insist=True)
    if first.running:
        send(first, lines[1:])
    first.stop()


def sealing(world: World, log: Log) -> str:
    options = " --force" * world.chance(0.8) + " --compact" * world.chance(0.1) + " --ship none" * world.chance(0.5)
    return f"sc-seal {log.path}{options}"


@operation(7, always=True, beside="leader backup routine")
def seal(world: World, log: Log) -> None:
    run(world, sealing(world, log) + any_archive_option(world, log, 0.85))


@operation(2, about="clock")
def run_normally(world: World, log: Log) -> None:
    feed_and_seal(world, log, world.pick([2, 3]))


@operation(3, about="damage", beside="leader routine")
def ship(world: World, log: Log) -> None:
    if log.archiving.place:
        run(world, f"sc-seal {log.path}{archive_option(log)}")


@operation(5, always=True, beside="leader backup routine")
def keep_local(world: World, log: Log) -> None:
    limit = world.pick(["--keep-rows 1", "--keep-rows 1", "--keep-rows 4", "--keep-local 1h", "--keep-local 1K"])
    run(world, f"{sealing(world, log)}{any_archive_option(world, log, 0.7)} {limit}")


@operation(1, beside="leader backup")
def drop_unarchived(world: World, log: Log) -> None:
    run(world, f"{sealing(world, log)}{other_job_option(world)} --keep-rows 1 --drop-unarchived")


@operation(4, about="limits clock", beside="leader backup routine")
def keep_archive(world: World, log: Log) -> None:
    if log.archiving.place:
        run(world, f"{sealing(world, log)}{archive_option(log)} --keep-archive {world.pick(['1d', '7d', '1K', '1K', '2K'])}")


@operation(4, about="limits", beside="watcher backup routine")
def record_retention(world: World, log: Log) -> None:
    tier, option, value = world.pick(
        [("local", "--keep-rows", "4")]
        + [("local", "--keep-local", value) for value in ("1h", "forever", "default")]
        + [("archive", "--keep-archive", value) for value in ("1d", "7d", "1K", "forever", "forever", "default")]
    )
    if log.store and world.shell.kill_at:
        return
    if log.store and log.store.written > world.shell.now:
        return  # it would wait for the stopped clock
    world.shell.pass_time(1)  # two changes at one instant have no order
    result = run(world, f"sc-log migrate {log.path} {option} {value}" + (f" --store {log.store.url}" if log.store else ""))
    wanted = {"forever": {}, "default": None}.get(value, {option: value})
    if result.status == 0 and log.path in world.logs and world.local(log).limits.options.get(tier) != wanted:
        world.fault("limits", f"{log.path} did not record {option} {value}")
    if log.path in world.logs and not world.is_busy and world.chance(0.5):  # it reaches the archive with the next run
        run(world, f"sc-seal {log.path}{archive_option(log)}")


@operation(0.7, on="local")
def retire_or_revive(world: World, log: Log) -> None:
    run(world, f"sc-log {'revive' if world.local(log).retired else 'retire'} {log.path}")


@operation(3, about="damage", beside="leader watcher backup routine")
def trim(world: World, log: Log) -> None:
    row = world.pick([row for row in log.history if row.offset >= world.local(log).floor] + [log.tip] * 2)
    if row:
        run(world, f"sc-log trim {log.path} --before {row.offset + 1}")


@operation(0.5, about="damage", beside="backup")
def table(world: World, log: Log) -> None:
    infer = world.pick(["", " --infer", " --infer", " --no-infer"])
    run(world, f"{sealing(world, log)}{archive_option(log)} --table{infer}")


@operation(1)
def migrate(world: World, log: Log) -> None:
    """Each schema has one more nullable column than any before it."""
    name = world.fresh("schema")
    columns = {f"c{n}": {"type": ["integer", "null"]} for n in range(world.counters["schema"])}
    schema = {"type": "object", "properties": {"id": {"type": "string"}, **columns}, "required": ["id"]}
    world.shell.sh(f"echo '{json.dumps(schema)}' >{name}")
    if not log.store or not world.shell.kill_at:  # its lease could not be shortened
        run(world, f"sc-log migrate {log.path} --schema {name}" + (f" --store {log.store.url}" if log.store else ""))


@operation(1.5, on="local")
def rename(world: World, log: Log) -> None:
    archive, name = log.archive, world.fresh("t")
    world.accidents += 1
    world.move(log.path, f"{os.path.dirname(log.path)}/{name}")
    if archive and os.path.exists(archive) and world.chance(0.3):
        world.shell.sh(f"mv {archive} {os.path.dirname(archive)}/{name}")
        run(world, f"sc-seal {log.path}{archive_option(log)}")
    elif archive and world.chance(0.4):
        run(world, f"sc-seal {log.path}{archive_option(log)} --move-archive")


@operation(0.7, on="local", needs_space=True)
def recreate(world: World, log: Log) -> None:
    world.accidents += 1
    world.remove(log.path)
    if world.chance(0.3):
        world.shell.sh(f"mkdir -p {log.path}/lost+found")  # on a new volume
    create(world, log.path, log.archiving.place)


@operation(2, about="damage")
def lose_index(world: World, log: Log) -> None:
    """A reboot has the effect of the first."""
    world.shell.sh("rm -f " + world.pick([f"{log.path}/index.mdb", f"{log.path}/index.*"]))
