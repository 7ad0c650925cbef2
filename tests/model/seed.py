"""One seed: a plan of steps, and its run in a new directory."""

import contextlib
import os
import random
import shutil
import subprocess
import tempfile
import traceback
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import causes
from advice import run
from audit import audit
from operations import OPERATIONS, apply, archive_option, create
from shell import Fault, Shell
from state import World

STEP_S = 10  # how far the clock advances between steps


@dataclass
class Settings:
    programs: Path
    steps: int
    without: set[str]
    ignored: set[str]
    small_disk: bool  # a tmpfs may be mounted
    keep: bool = False


@dataclass
class Outcome:
    faults: list[tuple[str, str]]  # rule and text
    step: int  # the last one that ran
    script: list[str]
    tally: Counter[str]


class Plan:
    """A seed uses only some of the operations, so that those meet often."""

    def __init__(self, seed: int, settings: Settings) -> None:
        rng = random.Random(seed)
        self.seed = seed
        self.replicated, self.s3, self.archived = rng.random() < 0.3, rng.random() < 0.3, rng.random() < 0.85
        share = rng.choice([0.2, 0.35, 0.5])
        unsuited = "local" if self.replicated else "replica"
        shares = {"any": share, "local": share, "replica": 1.5 * share}  # fewer seeds can use the last
        chosen = [name for name, op in OPERATIONS.items() if rng.random() < shares[op.on] or op.always]
        self.enabled = [name for name in chosen if OPERATIONS[name].on != unsuited and name not in settings.without]
        self.steps = rng.choices(self.enabled, [OPERATIONS[name].weight for name in self.enabled], k=settings.steps)


def set_up(world: World, plan: Plan, settings: Settings) -> None:
    world.random.seed(plan.seed)
    world.enabled, world.s3 = plan.enabled, plan.s3
    world.shell.sh("mkdir disk")
    if settings.small_disk and "fill_disk" in plan.enabled:
        world.shell.sh("mount -t tmpfs -o size=8m sc-test disk")
        world.small_disk = True
    if plan.s3:
        world.shell.start_s3()
    options = f" --store {world.new_store()}" if plan.replicated else ""
    create(world, world.new_path("t"), world.new_place() if plan.archived else None, options)


def recover(world: World) -> None:
    """In the end the operator runs each log's job, and follows the advice until it succeeds."""
    for log in list(world.logs.values()):
        if log.path in world.logs and not causes.is_forked(log) and not world.faults:
            run(world, f"sc-seal {log.path} --force{archive_option(log)}", insist=True)


def run_step(world: World, plan: Plan, number: int) -> None:
    """Each step has its own random numbers, so that others can be omitted."""
    name = plan.steps[number - 1] if number <= len(plan.steps) else "recover"
    world.random.seed(f"{plan.seed} {number}")
    world.shell.note(f"\n# {number}: {name}")
    world.shell.pass_time(STEP_S)
    lines = len(world.shell.script)
    if name in OPERATIONS:
        apply(world, name)
    else:
        recover(world)
    if len(world.shell.script) > lines:
        audit(world)


@contextlib.contextmanager
def scratch_directory() -> Iterator[str]:
    with tempfile.TemporaryDirectory(prefix="sc-model.") as root, contextlib.chdir(root):
        try:
            yield os.getcwd()
        finally:
            if os.path.ismount("disk"):
                subprocess.run(["umount", "--lazy", "disk"], check=True)


def play(seed: int, settings: Settings, only: list[int] | None = None) -> Outcome:
    """Run the steps of a seed, or ONLY some of them, until one breaks a rule."""
    plan, number, copy = Plan(seed, settings), 0, os.path.abspath(f"seed-{seed}")
    with scratch_directory() as root, contextlib.closing(Shell(settings.programs)) as shell:
        world = World(shell, settings.ignored)
        try:
            set_up(world, plan, settings)
            for number in only or range(1, len(plan.steps) + 2):
                run_step(world, plan, number)
                if world.faults:
                    break
        except Fault as fault:
            world.faults.append(fault)
        except Exception:  # the other seeds are still worth running
            world.faults.append(Fault("model", traceback.format_exc()))
        if settings.keep:
            shutil.copytree(root, copy, symlinks=True)
    faults = [(fault.rule, str(fault).replace(root, "$PWD")) for fault in world.faults]
    return Outcome(faults, number, [line.replace(root, "$PWD") for line in shell.script], world.tally)


def shrink(seed: int, settings: Settings, failed: Outcome) -> tuple[list[int], Outcome]:
    """Omit the steps that are not needed to break the same rule."""
    steps, rule = list(range(1, failed.step + 1)), failed.faults[0][0]
    for size in (8, 4, 2, 1, 1):
        for end in range(len(steps) - 1, 0, -size):
            fewer = steps[: max(0, end - size)] + steps[end:]
            if rule in dict((outcome := play(seed, settings, fewer)).faults):
                steps, failed = fewer, outcome
    return steps, failed
