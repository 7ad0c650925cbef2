"""Runs the operator's commands, and after a refusal does what its message advises.

The advice is the member `next` of the error. Its alternatives are separated by "; " or ", or ". One is chosen at random:

    ...: COMMAND          the rest, as written; it may have && and |
    add --OPTION          the refused command, with that option
    ... sc-seal --OPTION  a command in a sentence, completed with the log, archive and store of the refused one
    other words           something done by hand, if BY_HAND knows them

Words in capitals, such as DIR, are filled in. An alternative must lead past the refusal, unless it has a condition ("if")
or is done by hand: the model cannot tell whether those apply, so it tries the next one.
"""

import contextlib
import os
import re
import shlex
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import damage
import files
from appender import Appender
from audit import audit
from causes import LACKING, of_archive, owns_archive
from judges import perform
from shell import VALUED, Command, Result
from state import Log, World

ONCE = ("--take-over", "--accept-loss", "--new-archive", "--move-archive")
ROUNDS_MAX = 6


class Refusal:
    """A refused command, and the log that it was about."""

    def __init__(self, world: World, command: Command, result: Result, rest: str = "") -> None:
        self.world, self.command, self.result = world, command, result
        self.rest = rest  # the advised commands that were to follow it
        backup = os.path.relpath(command.options.get("--backup") or command.path)
        self.log = world.logs.get(command.path) or world.backups.get(backup)
        self.kind = (result.status, result.error.get("why") or result.error.get("next"))

    @property
    def archive(self) -> str | None:
        """A replica that has yet to catch up reads the one that its store records."""
        store = self.log.store if self.log else self.world.store
        return self.log and self.log.archive or store and files.store_archive(store.path)

    @property
    def places(self) -> list[str]:
        """The archive locations that the command may have used."""
        given = self.command.archive
        recorded = [self.log and self.log.archive, self.world.store and files.store_archive(self.world.store.path)]
        return ([files.directory(given)] if given else []) + [os.path.dirname(path) for path in recorded if path]

    def other_place(self) -> str | None:
        """Another location that has an archive of this log."""
        found = [a for a in self.world.archives() if self.log and a.stream == self.log.stream]
        found = [a for a in found if os.path.dirname(a.path) not in self.places[:1] and a.path.endswith(f"/{self.log.name}")]
        return os.path.dirname(max(found, key=lambda a: a.tip.offset if a.tip else 0).path) if found else None


@dataclass
class Way:
    """One alternative. `take` returns the commands to run, or None if the refused one is not to be repeated."""

    text: str
    take: Callable[[], str | None]
    certain: bool


def mount(r: Refusal):
    place = next((place for place in r.places if place in r.world.away), None)
    return place and (lambda: r.world.bring_back(place) or "")


def free_space(r: Refusal):
    def act() -> str:
        for disk in sorted(r.world.full_disks):
            r.world.free_disk(disk)
        return ""

    return r.world.full_disks and act


def put_back_files(r: Refusal):
    """The operator has copies of the damaged files that are still there, and of any that went missing in this step."""

    def act() -> str:
        for path in paths:
            damage.put_back(world, path, files.ORIGINALS[files.identity(path)])
        return ""

    world = r.world
    paths = [*(world.local(r.log).damaged if r.log else []), *world.archive(r.archive).damaged]
    paths += [world.incident.damage.path] if world.incident else []
    paths = [path for path in paths if files.identity(path) in files.ORIGINALS and damage.is_writable(world, path)]
    return paths and act


def cut_journal(r: Refusal):
    """Gives up the rest of a damaged journal."""

    def act() -> str:
        intact = len(b"".join(files.blocks(Path(path).read_bytes())))
        r.world.shell.sh(f"truncate -s {intact} {path}" if intact else f"rm {path}")
        return f"sc-log reindex {r.log.path}"

    path = r.world.incident and r.world.incident.damage.path
    return r.log and path in r.world.local(r.log).journals and act


def use_other_copy(r: Refusal):
    others = [log for log in r.world.logs.values() if r.log and log is not r.log and log.stream == r.log.stream]
    return others and (lambda: r.world.retire(r.log))


def use_recorded_archive(r: Refusal):
    place = r.log and r.log.archive and os.path.dirname(r.log.archive)
    return r.command.has("--archive") and place and (lambda: with_options(r, f"--archive {files.url(place)}"))


def rename_back(r: Refusal):
    path = r.log and r.log.archive and f"{os.path.dirname(r.log.path)}/{os.path.basename(r.log.archive)}"
    return path and not os.path.exists(path) and (lambda: r.world.move(r.log.path, path) or "")


def use_other_archive(r: Refusal):
    return r.command.has("--archive") and (lambda: with_options(r, f"--archive {files.url(r.world.new_place())}"))


def move_away(r: Refusal):
    def act() -> str:
        r.world.move(r.log.path, r.world.fresh(f"{r.log.path}.old"))
        r.world.retire(r.log)
        return ""

    return r.log and r.log.store and act


def use_own_store(r: Refusal):
    return r.command.has("--store") and not r.log and (lambda: None)


def restore_store(r: Refusal):
    copy = r.world.store and r.world.store.disturbed_from
    return copy and (lambda: r.world.put_back_store(copy) or "")


def wait_for_clock(r: Refusal):
    def act() -> str:
        r.world.set_clock(0)
        shell.pass_time(shell.latest_clock + 1 - shell.now)
        return ""

    shell = r.world.shell
    return shell.latest_clock > shell.now and act


def retry(r: Refusal):
    return lambda: ""


# Words, and a function that returns the act if the state allows it.
BY_HAND = {
    r"\bmount|\bput\b.*\bback|restore the objects|replace the missing": mount,
    r"\bput\b.*\bback|(restore|replace) (it|the file)": put_back_files,
    r"Lost and damaged files": cut_journal,
    r"\bfree\b": free_space,
    r"restore the store": restore_store,
    r"(use|continue with) (the log (on that host|there)|that copy|the other)": use_other_copy,
    r"(different|another) --archive": use_other_archive,
    r"use the (recorded archive|archive that this log)": use_recorded_archive,
    r"rename it back": rename_back,
    r"move (the|this) (directory|replica) (away|aside)|\bremove (it|the|this)": move_away,
    r"(another|own|empty|different) (prefix|store)": use_own_store,
    r"\bclocks?\b": wait_for_clock,
    r"\b(retry|again)\b": retry,
}


def with_options(r: Refusal, options: str) -> str:
    command = r.command.copy()
    command.options |= Command(f"sc {options}").options
    return str(command)


def options_in(text: str) -> str:
    """The options in a sentence, with those values that are not just its next word."""
    found = re.findall(r"(--[a-z-]+)(?: (none|[^\s,;]*[A-Z0-9/][^\s,;]*))?", text)
    return " ".join(f"{name} {value}" if name in VALUED else name for name, value in found if value or name not in VALUED)


def complete(r: Refusal, name: str, text: str) -> str | None:
    if "on a new replica" in text:
        path = r.world.new_path(r.log.name)
        there = complete(r, name, options_in(text)).replace(r.command.path, path)
        return f"sc-log replicate {path} --once --store {r.log.store.url} && {there}"
    path = r.command.path
    if "archive's owner" in text:
        owners = [log.path for log in r.world.logs.values() if log.archive == r.archive and owns_archive(r.world, log)]
        if not owners:
            return None
        path = owners[0]
    command = Command(f"{name} {path} {options_in(text)}")
    if name in ("sc-seal", "sc-log restore") and r.places and not command.has("--archive"):
        command.options["--archive"] = files.url(r.places[0])
    if name == "sc-log replicate":
        command.options |= {"--store": r.world.store.url, "--once": None}
    attach = f" && sc-log attach {r.command.path} --store NEW" if name == "sc-log detach" and "attach" in text else ""
    return f"{command}{attach}"


def commands_in(r: Refusal, text: str) -> str | None:
    if whole := re.search(r": ((?:sc-seal|sc-log|mv) .*)", text):
        return whole[1]
    if named := re.search(r"\b(sc-seal|sc-log [a-z]+)(.*?)(?:, and sc-|$)", text):
        return complete(r, named[1], named[2]) if r.log or named[1] in ("sc-log restore", "sc-log replicate") else None
    added = re.search(r"\b(?:add|with) (--.*)", text)
    return with_options(r, options_in(added[1]) + " --archive DIR" * ("another --archive" in text)) if added else None


def applies(r: Refusal, sentence: str) -> bool:
    """The conditions that only the operator can judge, such as whether a log and an archive have the same history."""
    if "no common row can be compared" in sentence:
        return "diverged" in archive_causes(r)
    if "both have the same history" in sentence:
        return "diverged" not in archive_causes(r)
    if "the owner has accepted their loss" in sentence:
        return any(row.offset == r.result.error["last"] for row in r.log.archiving.accepted)
    return True


def way_of(r: Refusal, text: str, certain: bool) -> Way | None:
    if "see DAMAGE in sc-streams(5)" in text:
        text = "run sc-log detach on its newest replica, and attach that to a new store"  # as that section advises
    commands = commands_in(r, text)
    if not commands:
        acts = (offer(r) for words, offer in BY_HAND.items() if re.search(words, text))
        return next((Way(text, act, certain=False) for act in acts if act), None)
    damaged = r.world.incident and r.world.incident.damage.path
    if text.startswith("remove it and") and damaged and os.path.dirname(damaged) == r.command.path:
        commands = f"rm {damaged} && {commands}"
    if first := re.search(r"\bonce (sc-seal)( .*?) has ", text):
        commands = f"{complete(r, first[1], first[2])} && {commands}"
    commands = re.sub(r"\bLOG\b", r.command.path, commands)
    commands = re.sub(r"\bLIMIT\b", "forever", commands)
    if r.world.store:
        commands = commands.replace("--once --store URL", f"--once --store {r.world.store.url}")
    if re.search(r"sc-log attach .*--store [A-Z]", commands):
        return Way(text, lambda: re.sub(r"(?<=--store )[A-Z][A-Z_]+\b", r.world.new_store(), commands), certain)
    blank = re.compile(r"(?<=--archive )[A-Z][A-Z_|]+\b")
    if not blank.search(commands):
        return Way(text, lambda: commands, certain)
    if re.search("--new-archive|--move-archive", commands):
        return Way(text, lambda: blank.sub(files.url(r.world.new_place()), commands), certain)
    place = r.other_place()
    return Way(text, lambda: blank.sub(files.url(place), commands), certain=False) if place else None


def has_crashed_on_index(r: Refusal) -> bool:
    return r.result.status < 0 and bool(r.world.incident) and r.world.incident.kind == "index"


def ways_out(r: Refusal) -> list[Way]:
    if has_crashed_on_index(r):
        return [Way("after a crash in LMDB, see sc-log(5)", lambda: f"sc-log reindex {r.command.path}", certain=True)]
    ways = []
    for sentence in r.result.error.get("next", "").split("; "):
        if not applies(r, sentence):
            continue
        certain = not re.search(r"\b(if|unless)\b|on a new replica|archive's owner", sentence)
        certain = certain or "to restore it and add the new rows" in sentence  # that works even if the other log is alive
        ways += [way_of(r, text, certain) for text in re.split(r", or |, (?=run sc-.*, or )", sentence)]
    return [way for way in ways if way]


def copy_intact_rows(world: World, command: Command) -> Result:
    """A copy that stops at damaged rows names them, and the operator continues after them. Its judge gets the due rows."""
    start = f"--from {command.options['--from']}" if command.has("--from") else ""
    read = perform(world, Command(f"sc-log read {shlex.quote(command.operands[0])} {start}"))
    command.stdin, command.meets_damage = read.lines, read.status == 65
    if read.refused and not command.meets_damage:
        return read
    result = perform(world, command)
    if result.status != 65 or "last" not in result.error or world.faults:
        return result
    rest = command.copy()
    rest.options["--from"] = str(result.error["last"] + 1)
    return copy_intact_rows(world, rest)


def run_commands(r: Refusal, text: str) -> Refusal | None:
    """Run advised commands as a shell would, each under its judge. Returns the refusal that ends them."""
    world = r.world
    while text:
        first, _, text = text.partition(" && ")
        command = Command(first)
        if command.name == "mv":
            world.move(*map(os.path.relpath, command.operands))
        elif command.name == "rm":
            for path in command.operands:
                world.remove(os.path.relpath(path))
        else:
            command.stdin = again(r).stdin if command.name == r.command.name else []
            result = (copy_intact_rows if command.name == "sc-log copy" else perform)(world, command)
            if result.refused:
                return Refusal(world, command, result, rest=text)
    return None


def again(r: Refusal, advised: str = "") -> Command:
    """The refused command, as the operator would repeat it."""
    command = r.command.copy()
    if command.stdin and not command.has("--source") and command.name != "sc-log copy":
        command.stdin = r.world.messages(len(command.stdin))  # the first ones may have been stored
    if r.log and r.log.path in r.world.logs and command.path not in r.world.logs:
        command.operands[0] = r.log.path
    if "sc-" in advised:
        command.options = {option: value for option, value in command.options.items() if option not in ONCE}
        log = r.world.logs.get(command.path)
        if command.has("--store") and log and log.store:
            command.options["--store"] = log.store.url
        if command.archive and log and log.archiving.place:
            command.options["--archive"] = files.url(log.archiving.place)
    return command


@contextlib.contextmanager
def leading(log: Log | None, world: World) -> Iterator[None]:
    """Make LOG the leader meanwhile."""
    leader = None
    for _ in range(2):  # the first may be refused, and its advice may give the log another store
        if log and log.store and world.logs.get(log.path) is log and not (leader and leader.running):
            leader = Appender(world, f"sc-log append {log.path} --store {log.store.url}")
            send(leader, world.messages(1))
            leader.wait_for_lead()
    yield
    if leader:
        leader.stop()


def take(r: Refusal, way: Way, tried: set[str]) -> Refusal | None:
    """Follow one alternative and repeat the refused command. Returns the refusal that remains."""
    world = r.world
    world.shell.note(f"# advice: {way.text}")
    world.tally["remedies"] += 1
    advised = way.take()
    if advised is None:
        return None
    with leading(r.log if "on the leader" in way.text else None, world):
        stopped = run_commands(r, advised) if advised else None
    if r.log and r.log.path in world.logs and advised.startswith("mv "):
        world.retire(r.log)  # it was set aside, for another log to take its place
    if stopped and not is_unrelated(stopped, r):
        if way.certain:
            world.fault("advice", f"{r.command} advised '{way.text}', but {stopped.command} failed with {stopped.result}")
        return r
    if stopped:
        if stopped.result.error.get("why") == "ahead" and untried_ways(stopped, tried):
            tried.discard(way.text)  # it applies again once the replica has caught up
        resolve(stopped, tried)
        if stopped.command.name == "sc-log restore" and stopped.rest and not world.faults:
            resolve(run_commands(r, stopped.rest), set())  # the new rows have yet to be added
    if r.result.status == 1 or r.command.name != "sc-seal" and r.command.name in advised:
        return None  # the advice has done the command's work
    if has_restored_rows(r) or "--archive none" in way.text and r.log and world.local(r.log).is_plain_copy:
        return None
    command = again(r, advised)
    log = world.logs.get(command.path)
    if command.name in ("sc-seal", "sc-log trim") and not log or command.has("--store") and log and not log.store:
        return None  # the log is gone, or is no longer a replica
    result = perform(world, command)
    remaining = Refusal(world, command, result) if result.refused else None
    if remaining and remaining.kind == r.kind and way.certain and not stopped:
        world.fault("advice", f"{r.command} advised '{way.text}', and is refused again with {result}")
    return remaining


def has_restored_rows(r: Refusal) -> bool:
    """A restore has copied a backup, and only its takeover of the archive was refused."""
    backup = r.command.options.get("--backup")
    return bool(backup and r.log and r.result.error.get("why")) and r.log.path == r.command.path != os.path.relpath(backup)


def archive_causes(r: Refusal) -> set[str]:
    return of_archive(r.world, r.log, r.world.archive(f"{r.places[0]}/{r.log.name}")).all if r.log and r.places else set()


def is_referred_to_owner(r: Refusal) -> bool:
    return "archive's owner" in r.result.error.get("next", "")


def is_unrelated(second: Refusal, first: Refusal) -> bool:
    """Advice need not foresee another accident, lost rows, a replica's lag, or retention.

    It may end with status 1. The judges still require a cause for the SECOND refusal, and its own advice must work.
    """
    why = second.result.error.get("why")
    added = second.command.options.keys() - first.command.options.keys()
    if not first.world.is_exact or "follow its advice" in first.result.error.get("next", ""):
        return True
    if why in ("damaged", "lost") and is_referred_to_owner(first) and not is_referred_to_owner(second):
        return True  # only the owner finds out that no copy is left, and it has advice of its own
    if why in ("damaged", "lost") and second.command.has("--take-over") and second.command.path != first.command.path:
        return True  # a new replica lacks some of the rows too, and as the owner only it can give them up
    if why == "ahead" and first.log and first.log.store and added & {"--move-archive", "--take-over"}:
        return True
    if second.kind == first.kind:
        return False
    if second.command.name == "sc-log copy" and "--no-times" in second.result.error.get("next", ""):
        return True  # both logs have recorded at the same time, or one had a wrong clock
    if second.command.name == "sc-seal" and why in ("outdated_limits", "unarchived"):
        return True  # it has done what was advised, and only the retention after that is refused
    if "--store" in added and second.command.name in ("sc-log replicate", "sc-log migrate"):
        return True  # only replication finds out whether a replica can catch up with its store
    return second.result.status in (1, 74) or why in LACKING | {"damaged", "evicted", "retired"}


def untried_ways(r: Refusal, tried: set[str]) -> list[Way]:
    return [way for way in ways_out(r) if way.text not in tried] if len(tried) < ROUNDS_MAX else []


def resolve(r: Refusal | None, tried: set[str]) -> None:
    while r and not r.world.faults:
        ways = untried_ways(r, tried)
        if not ways:
            outcome = "and its advice does not help" if ways_out(r) else "without advice that the model can follow"
            r.world.fault("advice", f"{r.command} is refused, {outcome}; {r.result}")
            return
        way = r.world.pick([way for way in ways if not way.text.startswith("if that cannot")] or ways)
        tried.add(way.text)
        r = take(r, way, tried)


def heed(world: World, text: str, result: Result) -> bool:
    """Run the command that a warning advises. False if it names none."""
    warning = Refusal(world, Command(text), result)
    advised = next(filter(None, (commands_in(warning, part) for part in result.error.get("next", "").split("; "))), None)
    if advised and (stopped := run_commands(warning, advised)):
        resolve(stopped, set())
    return bool(advised)


def run(world: World, text: str, stdin: list[str] | None = None, insist: bool = False, via=None) -> Result:
    """Run a command. Unless the caller INSISTS, the operator may leave a refusal to a later step."""
    command = Command(text, stdin)
    result = perform(world, command, via)
    if result.killed and (command.name not in ("sc-seal", "sc-log trim") or command.has(*ONCE)):
        if command.name == "sc-log restore" and command.path in world.logs:
            return result  # it had finished
        command = again(Refusal(world, command, result))
        result = perform(world, command)
    if not result.refused or world.faults:
        return result
    audit(world)
    refusal = Refusal(world, command, result)
    if not world.is_busy and (insist or result.status == 1 or not ways_out(refusal) or world.chance(2 / 3)):
        resolve(refusal, set())
    return result


def send(appender: Appender, lines: list[str]) -> Result:
    return run(appender.world, appender.text, lines, insist=True, via=appender.exchange)
