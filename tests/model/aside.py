"""Gives the local logs of some seeds set-aside messages, which wait through other steps until they are recovered.

Like pages, these follow the steps and have random numbers of their own.
"""

import os
import random

from advice import run
from audit import audit
from judges import perform
from shell import Command, Result
from state import Log, World, leads_to, row_id


class SettingAside:
    def __init__(self, seed: int) -> None:
        self.seed, self.enabled = seed, random.Random(f"aside {seed}").random() < 0.4

    def after_step(self, world: World, number: int) -> None:
        if not self.enabled or world.store or world.full:
            return
        world.random.seed(f"aside {self.seed} {number}")
        log = world.pick(log for log in world.logs.values() if not world.local(log).retired)
        if not log or not world.chance(0.2):
            return
        if world.local(log).aside and world.chance(0.65):
            recover(world, log)
        else:
            set_aside(world, log)
        audit(world)


def capture_unmapped(world: World, messages: list[str], options: str) -> Result:
    """A --map fails on every message, which gives status 1."""
    _, port = world.shell.start_feed([word for line in messages for word in ("text", line)])
    world.recovered |= set(map(row_id, messages))
    return world.shell.run(Command(f"sc-capture ws://127.0.0.1:{port}/ --map=error --count {len(messages)} {options}"))


def set_aside(world: World, log: Log) -> None:
    messages = world.messages(2)
    result = capture_unmapped(world, messages, f"--json --log {log.path}")
    if result.status != 1:
        world.fault("no-cause", f"sc-capture --log {log.path} did not set its messages aside with status 1; {result}")
    log.aside |= set(map(row_id, messages))
    world.tally["messages set aside"] += len(messages)


def would_repeat_line(world: World, log: Log, waiting: list[str]) -> bool:
    """Another timeline has recovered one of these at the same offset. The model tells rows apart only by their lines."""
    start = max(world.local(log).reached, log.tip.offset + 1 if log.tip else 1)
    twins = (world.rows.get(f"[{start + n},{message}]") for message in waiting for n in range(len(waiting)))
    return any(twin and not leads_to(log.tip, twin) for twin in twins)


def delete_repeats(world: World, log: Log) -> None:
    """A takeover has advised this before the next recovery. It also applies to logs that were restored since."""
    names = {row_id(row.line) for row in world.aside_again.intersection(log.history)}
    for name in sorted(names & world.local(log).aside):
        world.shell.sh(f"sed -i /{name}/d {log.path}/refused*.jsonl")


def recover(world: World, log: Log) -> None:
    """It is an append of the messages that have no row yet. After a kill, the rest may wait for a later recovery."""
    command = Command(f"sc-capture {log.path}/refused.jsonl --json --log {os.path.abspath(log.path)}")  # kills match it
    waiting = [f'{{"id":"{name}"}}' for name in sorted(world.local(log).aside - log.stored_ids)]
    if would_repeat_line(world, log, waiting):
        return
    delete_repeats(world, log)
    if world.chance(0.5):
        world.shell.kill_at = world.pick(["write:1", "write:2", "sync:1", "sync:2", "unlink:1"])
    judged = Command(f"sc-log append {log.path} --recovery", waiting)  # only its judge sees that option
    result = perform(world, judged, lambda _: world.shell.run(command))
    world.tally["interrupted recoveries" if result.killed else "recoveries"] += 1
    if result.status == 0 and (left := world.local(log).aside):
        world.fault("not-done", f"{command} left {sorted(left)} in a side file")
    # Only the next writer shows whether the last commit of a killed one counts.
    if result.killed and world.chance(0.5):
        recover(world, log)
    elif result.killed:
        run(world, f"sc-log append {log.path}", world.messages(1), insist=True)
