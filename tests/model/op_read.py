"""Readers that are too slow to run after every step."""

import contextlib
import json
import subprocess
from collections.abc import Iterator

import causes
import files
from audit import View, audit_output, view_of_archive, view_of_log
from operations import operation
from shell import get_stats, read_until
from state import Log, Row, World, row_id, spans

CATCHING_UP = ("--no-replay-archive", "--catch-up")  # the options of a server, and of a client that reads the archive itself


def readable(world: World, log: Log) -> list[Row]:
    """The rows of a log and its archive, if each has an intact copy."""
    view = view_of_log(world, log)
    sound = not view.excused and not view.lost and not causes.of_own_archive(world, log).all and not log.archiving.dropped
    return [row for row in log.history if row in view.at_hand] if sound and not world.incident else []


def expect(world: World, command: str, rows: list[Row], key=lambda line: line) -> None:
    world.shell.note(command)
    result = world.shell.query(command)
    if result.status:
        world.fault("no-cause", f"{command} failed, and the model finds nothing wrong; {result}")
    elif list(map(key, result.lines)) != [key(row.line) for row in rows]:
        world.fault("hidden", f"{command} printed {len(result.lines)} rows, which are not the log's {len(rows)}")


def check_merge(world: World, paths: list[str] | None = None) -> None:
    """In any state, a replay of all logs has the rows of each, and fails if one of them does. It may refuse copies of one log."""
    alone = {path: world.shell.query(f"sc-catchup {path} --names") for path in paths or world.logs}
    command = f"sc-catchup {' '.join(alone)} --names"
    world.shell.note(command)
    merged = world.shell.query(command)
    one_of_each = list({world.logs[path].stream: path for path in alone}.values())
    if merged.status == 64 and not merged.lines and len(one_of_each) < len(alone):
        check_merge(world, one_of_each)
        return
    failed = any(result.status for result in alone.values())
    if failed != bool(merged.status):
        world.fault("hidden" if failed else "no-cause", f"{command} disagrees with the single replays; {merged}")
    for path, result in alone.items():
        if not failed and [line for line in merged.lines if json.loads(line)[0] == path] != result.lines:
            world.fault("hidden", f"{command} does not print the rows of {path}")


def inspect_archive(world: World, archive: files.ArchiveFiles) -> None:
    """sc-log verify and info agree with the model about an intact archive, and verify fails on a damaged one."""
    if not archive.tip or world.incident:
        return
    view, url = view_of_archive(world, archive), files.url(archive.path)
    world.shell.note(f"sc-log verify {url}; sc-log info {url}")
    verify, info = (world.shell.query(f"sc-log {name} {url} --json") for name in ("verify", "info"))
    # A loss after the archive's end or in a restore's gap gives only a warning.
    warned = [range(m["first"], m["last"] + 1) for m in verify.messages if "recorded as lost" in m.get("reason", "")]
    unread = {row for row in view.lost if row.offset > archive.tip.offset or any(row.offset in gap for gap in archive.gaps)}
    told = {row for row in unread if any(row.offset in offsets for offsets in warned)}
    hidden = {row for row in view.lost - told if row.offset >= archive.floor}
    if hidden and verify.status == 0:
        world.fault("hidden", f"sc-log verify {url} passed without the rows {spans(hidden)}")
    if view.lost or view.excused or not archive.rows:
        return
    offsets = [row.offset for row in archive.rows]
    for name, result in ("verify", verify), ("info", info):
        if result.status:
            world.fault("no-cause", f"sc-log {name} {url} failed, and the model finds nothing wrong; {result}")
            continue
        report = json.loads(result.lines[0])
        is_counted = report["rows"] in (None, len(offsets))  # info cannot count from the middle of a file
        if not is_counted or (report["first"], report["last"]) != (min(offsets), max(offsets)):
            world.fault("hidden", f"sc-log {name} {url} does not report the rows {spans(archive.rows)}: {report}")


@operation(1)
def read_and_verify(world: World, log: Log) -> None:
    inspect_archive(world, world.archive(log.archive))
    check_merge(world)
    if not causes.damaged_rows(world, log):
        local = world.local(log).rows
        expect(world, f"sc-log read {log.path} --archive none", [row for row in log.history if row in local])
        if (result := world.shell.query(f"sc-log verify {log.path}")).status:
            world.fault("no-cause", f"sc-log verify {log.path} failed, and the model finds nothing wrong; {result}")


def select(world: World, path: str, view: View) -> None:
    """SQL has the contract of any other reader."""
    infer = " --infer" * world.chance(0.5)
    command = f"sc-sql {files.url(path)}{infer} 'FROM log ORDER BY litelink_offset'"
    world.shell.note(command)
    result = world.shell.query(command)
    rows = {(row.offset, row_id(row.line)): row for row in view.history}  # advice can add a message a second time
    printed = [rows.get((json.loads(line)["litelink_offset"], row_id(line))) for line in result.lines]
    audit_output(world, command, result, printed, view)


@operation(2, about="damage", beside="backup routine")
def query(world: World, log: Log) -> None:
    """sc-sql(1) admits that a changed byte of a table can give a wrong result."""
    if world.incident and world.incident.kind == "table" or causes.is_forked(log):
        return
    archive = world.archive(log.archive)
    inspect_archive(world, archive)
    if archive.tip and world.chance(0.4):
        select(world, archive.path, view_of_archive(world, archive))
    else:
        select(world, log.path, view_of_log(world, log))
    if (rows := readable(world, log)) and world.chance(0.3):
        expect(world, f"sc-catchup {log.path} --latest null", rows[-1:])
        pipe = f"sc-catchup {log.path} | sc-sql - --format rows 'SELECT sc_offset, msg FROM log ORDER BY sc_offset'"
        expect(world, f'bash -o pipefail -c "{pipe}"', rows)


def consumers(port: int) -> list[tuple[str, int]]:
    return [(consumer["name"], consumer["lag_rows"]) for consumer in get_stats(port)["streams"][0]["consumers"]]


@contextlib.contextmanager
def serving(world: World, log: Log, options: str) -> Iterator[tuple[subprocess.Popen, int | None]]:
    """An sc-serve, and its port if it has started."""
    child = world.shell.start(f"sc-serve {log.path} {options} --listen 127.0.0.1:0 --ready-fd 1".split())
    ready = read_until(child, "\n")
    port = json.loads(ready)["port"] if ready else None
    world.shell.note(f"sc-serve {log.path} {options} --listen 127.0.0.1:{port or 0} & sleep 1")
    yield child, port
    world.shell.note("kill $!")
    child.terminate()
    result = world.shell.finish(child)
    if not ready:
        world.fault("no-cause", f"sc-serve {log.path} did not start; {result}")


def subscribe_to_history(world: World, log: Log) -> None:
    """With default options, a subscriber that asks for the earliest row has the contract of any other reader."""
    with serving(world, log, "") as (_, port):
        if port:
            command = f"sc-sub ws://127.0.0.1:{port}/{log.name} --from earliest --until-end"
            world.shell.note(command)
            result = world.shell.query(command)
            audit_output(world, command, result, [world.rows.get(line) for line in result.lines], view_of_log(world, log))


def retire_consumer(world: World, log: Log, name: str, is_known: bool) -> None:
    retire = f"sc-log retire {log.path} --consumer {name}"
    world.shell.note(retire)
    if (result := world.shell.query(retire)).status and is_known and not world.incident:
        world.fault("no-cause", f"{retire} failed, and the model finds nothing wrong; {result}")


@operation(2, on="local")
def subscribe(world: World, log: Log) -> None:
    """A subscriber resumes after a row, often the last one that the log has deleted. Another one starts at the earliest."""
    if not causes.damaged_rows(world, log) or readable(world, log):
        subscribe_to_history(world, log)
    rows, local = readable(world, log), world.local(log).rows
    if len(rows) < 2:
        return
    deleted = [row for row in rows[:-1] if row not in local]
    cursor = world.pick(deleted[-1:] if deleted and world.chance(0.5) else rows[:-1])
    rows = rows[rows.index(cursor) + 1 :]
    server, client = ("", "") if local.issuperset(rows) else world.pick([("", ""), CATCHING_UP])
    if causes.damaged_rows(world, log):
        server, client = "", ""
    named = world.chance(0.3)
    with serving(world, log, server) as (child, port):
        if not port:
            return
        client += " --name job" * named
        expect(world, f"sc-sub ws://127.0.0.1:{port}/{log.name} --after {cursor.offset} --until-end {client}", rows)
        if named and not world.faults:
            world.shell.wait_until(child, lambda: consumers(port) == [("job", 0)], "list the consumer without a lag")
    if named:  # the check would rightly report the rows that retention later deletes before this consumer
        retire_consumer(world, log, "job", is_known=not (world.full or world.read_only or world.faults))


@operation(4, about="damage", beside="routine")
def consume(world: World, log: Log) -> None:
    """One cron job keeps its cursor, whichever log it is pointed at. After a refusal it starts again."""
    program, local = world.pick(["sc-log read --archive none", "sc-catchup"]), world.local(log).rows
    command = f"{program} {log.path} --cursor job/cursor --exec cat --exec-rows 100"
    world.shell.sh("mkdir -p job")
    world.shell.note(command)
    result = world.shell.query(command)
    stream, last = world.consumed or (log.stream, None)
    due = [row for row in log.history if not last or row.offset > last.offset]
    rows = [world.rows.get(line) for line in result.lines]
    if stream != log.stream and (rows or not result.status):
        world.fault("accepted", f"{command} accepted the cursor of another stream")
    elif rows != [row for row in due if row in rows]:
        world.fault("foreign", f"{command} delivered rows twice, out of order or from another timeline")
    elif not result.status and (skipped := {row for row in due if row in local or last and row.is_due} - set(rows)):
        world.fault("hidden", f"{command} skipped the rows {spans(skipped)} with status 0")
    elif result.status and stream == log.stream and last in log.history:
        at_hand = set(readable(world, log)) if program == "sc-catchup" else local & set(readable(world, log))
        if at_hand.issuperset([last, *due]) and not (program != "sc-catchup" and causes.damaged_rows(world, log)):
            world.fault("no-cause", f"{command} failed, and the model finds nothing wrong; {result}")
    if result.status or not (rows or last):
        world.shell.sh("rm -r job")
        world.consumed = None
    elif rows:
        world.consumed = (log.stream, rows[-1])
    if rows and world.variants.random() < 0.3:
        fail_and_retire(world, log)


def fail_and_retire(world: World, log: Log) -> None:
    """A named job fails. The audit after this step finds no alarm, because the name is then retired."""
    if world.full or world.read_only:
        return
    job = f"sc-log read {log.path} --archive none --name trial --exec false"
    world.shell.note(job)
    has_failed = world.shell.query(job).status != 0
    report = json.loads(world.shell.query(f"sc-log check {log.path}").lines[0])
    is_critical = any(p["kind"] == "consumer" and p["level"] == "critical" for p in report.get("problems", []))
    if "problems" in report and is_critical != has_failed:
        world.fault("silent" if has_failed else "check-alarm", f"after {job}, sc-log check says '{report['message']}'")
    retire_consumer(world, log, "trial", is_known=has_failed)
    world.tally["failed consumers"] += has_failed


@operation(0.7)
def consume_skipping(world: World, log: Log) -> None:
    """A job fails on one row, which goes to the skip file. It finishes all the others."""
    if not (rows := readable(world, log)):
        return
    poison = world.pick(rows)
    # The operator may have copied a message into the log twice, so only its offset identifies a row.
    script = f'rows=$(cat); case $rows in *"[{poison.offset},"*) exit 1;; esac; echo "$rows"'
    command = f"sc-catchup {log.path} --exec '{script}' --exec-rows 100 --exec-skip skipped"
    world.shell.sh("rm -f skipped")
    world.shell.note(command)
    result = world.shell.query(command)
    finished, skipped = [row.line for row in rows if row is not poison], files.read("skipped")[0].decode().splitlines()
    if (result.status, result.lines, skipped) != (1, finished, [poison.line]):
        world.fault("hidden", f"{command} finished {len(result.lines)} of {len(rows)} rows and skipped {skipped}; {result}")
