"""Operations that flip a byte of a file, truncate it or delete it.

Damage to a segment or a shipped piece stays until something repairs it. Any other file is damaged for one step, an incident,
in which other operations run and the operator then applies the manual's cure.
"""

import os
import re

import causes
import damage
import files
from advice import run
from audit import audit
from damage import Damage
from operations import any_archive_option, archive_option, feed_and_seal, meanwhile, operation
from state import Incident, Log, Row, World

# The kinds of other files. Each is as likely as any other, however many files it has.
KINDS = {
    "settings": r"log(\.copy)?\.json",
    "listing": r"(epoch|list)\.json",
    "record": r"archive(-shared)?\.json",
    "index": r"index\.mdb",
    "table": r"(data|metadata)/.*|table\.json",
    "state": r"(?!refused)[^/.][^/]*(?<!-lock)",
}


def own_archive(world: World, log: Log) -> files.ArchiveFiles | None:
    archive = world.archive(log.archive)
    return archive if archive.stream == log.stream else None


def gather_segments(world: World, log: Log) -> bool:
    """Retention leaves few local segments, and damage has more effects among several. False if the log has gone."""
    if not world.is_busy and world.chance(0.6):
        feed_and_seal(world, log, world.pick([2, 3, 4]) - len(world.local(log).segments))
    return world.logs.get(log.path) is log and not world.faults


def pick_file(world: World, candidates: dict[str, set[Row]], other_copy: set[Row]) -> str | None:
    """Mostly one whose rows have another copy, because more can go wrong with it."""
    copied = [name for name, rows in candidates.items() if rows <= other_copy]
    return world.pick(copied if copied and world.chance(0.8) else candidates)


def lose_rows(world: World, log: Log, path: str) -> Damage:
    before = world.local(log).rows
    done = damage.inflict(world, path)
    damage.forget(done)
    rows = before - world.local(log).rows
    log.damaged |= rows
    for row in rows:
        row.was_damaged = True
    log.flipped = log.flipped | rows if done.how == "flipped" else log.flipped - rows
    log.reindexed -= rows
    return done


@operation(4, about="damage", beside="watcher")
def damage_segment(world: World, log: Log) -> None:
    if not gather_segments(world, log):
        return
    segments = world.local(log).segments
    archived = world.archive(log.archive).rows
    name = pick_file(world, segments, archived)
    if name and (not log.store or segments[name] <= archived):  # a replica that has lost rows is simply replaced
        lose_rows(world, log, name)
        if not (world.full or world.is_busy or log.store) and world.chance(0.5):
            audit(world)
            reindex(world, log)


@operation(3, about="damage", beside="watcher leader")
def damage_object(world: World, log: Log) -> None:
    archive = gather_segments(world, log) and own_archive(world, log)
    if archive and (name := pick_file(world, archive.segments | archive.pieces, world.local(log).rows)):
        done = damage.inflict(world, name)
        damage.forget(done)
        if done.how == "missing" and name in archive.segments:
            first, last = re.findall(r"\d{20}", name)
            files.DELETED[log.stream, int(first), int(last)] = archive.segments[name]


@operation(0.5, on="local", about="damage", needs_space=True)
def reindex(world: World, log: Log) -> None:
    run(world, f"sc-log reindex {log.path}")


@operation(1, about="damage")
def check_archive(world: World, log: Log) -> None:
    if log.archiving.place:
        run(world, f"sc-seal {log.path}{archive_option(log)} --check-archive")


@operation(2, about="damage", beside="leader")
def scrub(world: World, log: Log) -> None:
    run(world, f"sc-seal {log.path}{any_archive_option(world, log, 0.5)} --scrub {world.pick(['0', '0', '1h'])}")


def cure(world: World, log: Log) -> bool:
    """True if the manual's one command for a damaged file has succeeded at once."""
    return run(world, f"sc-seal {log.path}{archive_option(log)} --scrub 0", insist=True).status == 0


@operation(1.5, on="local", about="damage", needs_space=True)
def damage_journal(world: World, log: Log) -> None:
    if not os.path.exists(f"{log.path}/index.state"):
        return  # a log that was never opened has no other trace of its offsets, and is rightly refused
    done = lose_rows(world, log, world.pick(world.local(log).journals))
    world.incident = Incident("journal", done, stops_readers=False, stops_writers=False)
    audit(world)
    meanwhile(world, log, "routine", world.pick([0, 0, 1, 2]))
    if not world.faults and world.logs.get(log.path) is log:
        if world.chance(0.3):
            reindex(world, log)
        audit(world)
        cure(world, log)
    if not world.faults:
        world.incident = None


def files_by_kind(root: str) -> dict[str, list[str]]:
    found: dict[str, list[str]] = {}
    for path in files.below(root):
        kind = next((kind for kind, pattern in KINDS.items() if re.fullmatch(pattern, os.path.relpath(path, root))), None)
        if kind and os.path.getsize(path) and not path.endswith(".lock") and not is_unused_table_file(root, path):
            found.setdefault(kind, []).append(path)
    return found


def is_unused_table_file(root: str, path: str) -> bool:
    """It belongs to an earlier version of the table."""
    if not re.match(r"(data|metadata)/", os.path.relpath(path, root)) or path.endswith("version-hint.text"):
        return False
    hint = files.read(f"{root}/metadata/version-hint.text")[0].decode()
    current = f"{root}/metadata/v{hint.lstrip('v0')}.metadata.json"
    snapshot = files.load(current).get("properties", {}).get("sc.file-list", "none").rpartition("/")[2].partition(".")[0]
    listed = files.read(f"{root}/metadata/{snapshot}.files.jsonl")[0].decode()
    name = os.path.basename(path)
    return path != current and not name.startswith(f"{snapshot}.") and name not in listed


@operation(4, about="damage", needs_space=True)
def damage_other_file(world: World, log: Log) -> None:
    root = log.archive if own_archive(world, log) and world.chance(0.4) else log.path
    found = files_by_kind(root)
    kind = world.pick(found)
    damage_file(world, log, root, kind, world.pick(found[kind]))


def damage_file(world: World, log: Log, root: str, kind: str, path: str) -> None:
    if not files.read(path)[1] or world.full_disks or kind == "record" and world.away:
        return
    done, earlier_logs = damage.inflict(world, path), list(world.logs.values())
    without_outages = [other for other in earlier_logs if not has_outages(other)]
    is_gone = done.how == "missing" and path == f"{log.path}/log.json"
    stops_readers = is_gone or kind == "record" or kind == "index" and done.how != "missing"
    world.incident = Incident(kind, done, stops_readers, stops_readers or kind == "table")
    if kind == "state":
        log.forget_state()
    if not world.incident.hides_archive:
        audit(world)
        situations = "routine" if root == log.path else "routine archive-incident"
        meanwhile(world, log, situations, world.pick([0, 1, 2]))
    cured = not world.faults and world.logs.get(log.path) is log and cure_other_file(world, log, done)
    if world.faults:
        return
    if kind == "index" and not cured:
        world.shell.sh(f"rm -f {path}")
    elif done.remains and damage.is_writable(world, path) and (root != log.path or world.logs.get(log.path) is log):
        if not cured or kind != "table":
            damage.put_back(world, path, done.saved)
        if path.endswith("/archive-shared.json"):  # as after replication, the store's location is news to the replica
            log.archive = world.local(log).archive or log.archive
    if path.endswith("/outages.jsonl") and done.how != "missing":  # a restore keeps a damaged line, which may hide a gap
        for restored in [other for other in world.logs.values() if other not in earlier_logs]:
            cure(world, restored)
            give_up_damaged_outage(world, restored)
        if root != log.path:
            cure_inherited_outages(world, without_outages, done)
        elif cured:
            give_up_damaged_outage(world, log)
    damage.forget(done)
    world.incident = None


def has_outages(log: Log) -> bool:
    return bool(files.read(f"{log.path}/outages.jsonl")[0])


def give_up_damaged_outage(world: World, log: Log) -> None:
    """A log that has rewritten or uploaded its record with the damaged line has left no intact copy to put back."""
    report = world.shell.query(f"sc-log check {log.path}").lines
    if report and (advice := re.search(r"if it remains, give it up: (sed -i \d+d \S+\.jsonl)", report[0])):
        world.shell.sh(advice[1])
        cure(world, log)


def cure_inherited_outages(world: World, logs: list[Log], done: Damage) -> None:
    """LOGS had no record of outages. One that has fetched the archive's keeps the damaged line, until it gets an intact copy."""
    for log in logs:
        if world.logs.get(log.path) is log and has_outages(log) and damage.is_writable(world, done.path):
            damage.put_back(world, done.path, done.saved)
            cure(world, log)


def has_trace_of_table(world: World, log: Log) -> bool:
    """Otherwise a log without table.json is like one whose table was dropped."""
    in_archive = causes.owns_archive(world, log) and os.path.exists(f"{log.archive}/table.json")
    return in_archive or os.path.exists(f"{log.path}/metadata/version-hint.text")


def needs_replication(log: Log, done: Damage) -> bool:
    """Only the operator knows a store's URL. A record whose key "checksum" is damaged passes for that of an earlier release."""
    is_shared_record = log.store and done.path == f"{log.path}/archive-shared.json" and done.how == "flipped"
    return causes.has_wrong_store_url(log) or bool(is_shared_record and b'"checksum"' not in done.identity)


def cure_other_file(world: World, log: Log, done: Damage) -> bool:
    if not cure(world, log):
        return False
    if needs_replication(log, done):
        if run(world, f"sc-log replicate {log.path} --once --store {log.store.url}", insist=True).status:
            return False
    root = log.path if done.path.startswith(f"{log.path}/") else log.archive if causes.owns_archive(world, log) else None
    kind = world.incident.kind
    in_use = root and done.path.startswith(f"{root}/") and kind in ("settings", "listing", "record", "table")
    in_use = in_use and not (done.path.endswith("-shared.json") and done.how == "missing")  # replication fetches it again
    in_use = in_use and ("/pages/" not in done.path or done.path in files.pages(root))  # it may have a successor
    if done.path == f"{log.path}/table.json" and done.how == "missing":
        in_use = has_trace_of_table(world, log)
    if in_use and done.remains and not (kind == "table" and is_unused_table_file(root, done.path)):
        world.fault("not-repaired", f"sc-seal {log.path} --scrub 0 left {done.path} {done.how}")
    return bool(root)
