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

import budget
import causes
import files
from advice import run
from aside import SettingAside
from audit import audit
from copying import Copying
from operations import OPERATIONS, apply, archive_option, create
from paging import Paging
from scenarios import Scenario, scenario_of
from shell import Fault, Shell
from state import World

STEP_S = 10  # how far the clock advances between steps
SUBJECTS = [None, None, None, "damage", "damage", "damage", "limits", "limits", "clock"]
HARMS = ["flipped", "missing", "missing", "flipped truncated", "flipped truncated missing"]
EXTRAS = {"pages": Paging, "aside": SettingAside, "copies": Copying}  # they act between the steps
FILLED_BY = {"disk": "fill_disk", "vault": "fill_archive_disk"}


@dataclass
class Settings:
    programs: Path
    steps: int
    without: set[str]
    ignored: set[str]
    may_mount: bool
    may_switch_user: bool
    keep: bool = False


@dataclass
class Outcome:
    faults: list[tuple[str, str]]  # rule and text
    step: int  # the last one that ran
    script: list[str]
    tally: Counter[str]


class Plan:
    """A seed uses only some of the operations, so that those meet often. Most seeds prefer those about one subject."""

    def __init__(self, seed: int, settings: Settings) -> None:
        rng = random.Random(seed)
        self.seed, self.extras = seed, [extra(seed) for name, extra in EXTRAS.items() if name not in settings.without]
        self.replicated, self.s3, self.archived = rng.random() < 0.25, rng.random() < 0.3, rng.random() < 0.85
        self.s3_stores = self.replicated and self.s3 and rng.random() < 0.3
        self.harms = rng.choice(HARMS).split()
        self.subject = subject = rng.choice(SUBJECTS)
        share = rng.choice([0.05, 0.15] if subject else [0.2, 0.35, 0.5])
        unsuited = "local" if self.replicated else "replica"
        without = settings.without | ({"lead", "kill"} if self.s3_stores else set())  # the mock is too slow for short leases
        weights = {}
        for name, op in sorted(OPERATIONS.items(), key=lambda item: item[1].function.__module__):  # not the order of imports
            chance = 0.7 if subject in op.about else share * (1.5 if op.on == "replica" else 1)  # fewer seeds have replicas
            chosen, emphasis = rng.random() < chance or op.always, rng.choice([0.3, 1, 1, 2])
            if chosen and op.on != unsuited and name not in without:
                weights[name] = op.weight * emphasis
        self.enabled = list(weights)
        self.steps = rng.choices(self.enabled, list(weights.values()), k=settings.steps)


def set_up(world: World, plan: Plan, settings: Settings) -> None:
    world.random.seed(plan.seed)
    world.enabled, world.harms, world.s3, world.s3_stores = plan.enabled, plan.harms, plan.s3, plan.s3_stores
    world.may_mount, world.may_switch_user = settings.may_mount, settings.may_switch_user
    world.shell.sh("chmod 755 .; mkdir disk vault")
    for disk, name in FILLED_BY.items():
        if settings.may_mount and name in plan.enabled:
            world.shell.sh(f"mount -t tmpfs -o size=8m,mode=755 sc-test {disk}")
            world.small_disks.append(disk)
    if plan.s3:
        world.shell.start_s3()
    options = f" --store {world.new_store()}" if plan.replicated else ""
    if "record_retention" in plan.enabled:
        options += world.pick(["", "", " --keep-archive 1d", " --keep-archive 7d"])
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
    world.variants.seed(f"variants {plan.seed} {number}")
    world.shell.note(f"\n# {number}: {name} (accidents: {world.accidents})")
    world.shell.pass_time(STEP_S)
    lines = len(world.shell.script)
    if name in OPERATIONS:
        apply(world, name)
    else:
        recover(world)
    if len(world.shell.script) > lines:
        audit(world)
    budget.settle(world)
    for extra in plan.extras:
        if name in OPERATIONS and not world.faults:
            extra.after_step(world, number)
            budget.settle(world)


@contextlib.contextmanager
def scratch_directory() -> Iterator[str]:
    with tempfile.TemporaryDirectory(prefix="sc-model.") as root, contextlib.chdir(root):
        try:
            yield os.getcwd()
        finally:
            for disk in filter(os.path.ismount, FILLED_BY):
                subprocess.run(["umount", "--lazy", disk], check=True)


@contextlib.contextmanager
def new_world(settings: Settings, outcome: Outcome, copy: str) -> Iterator[World]:
    """What happens in it is added to OUTCOME. Its files may be kept in COPY."""
    copy = os.path.abspath(copy)
    files.forget_damage()
    with scratch_directory() as root, contextlib.closing(Shell(settings.programs)) as shell:
        world = World(shell, settings.ignored)
        try:
            yield world
        except Fault as fault:
            world.faults.append(fault)
        except Exception:  # the other seeds are still worth running
            world.faults.append(Fault("model", traceback.format_exc()))
        if settings.keep:
            shutil.copytree(root, copy, symlinks=True)
    outcome.faults += [(fault.rule, str(fault).replace(root, "$PWD")) for fault in world.faults]
    outcome.script += [line.replace(root, "$PWD") for line in shell.script]
    outcome.tally += world.tally


def run_scenario(world: World, scenario: Scenario, seed: int) -> None:
    world.random.seed(f"scenario {seed}")
    world.variants.seed(f"scenario variants {seed}")
    world.shell.sh("mkdir disk")
    path = world.new_path("t")
    create(world, path, world.new_place())
    scenario(world, world.logs[path])
    audit(world)


def play(seed: int, settings: Settings, only: list[int] | None = None) -> Outcome:
    """Run the steps of a seed, or ONLY some of them, until one breaks a rule."""
    plan, outcome = Plan(seed, settings), Outcome([], 0, [], Counter())
    scenario, scenario_step = scenario_of(seed), len(plan.steps) + 2  # it follows the recovery
    steps = only or range(1, scenario_step + 1)
    with new_world(settings, outcome, f"seed-{seed}") as world:
        set_up(world, plan, settings)
        for number in steps:
            if number != scenario_step:
                outcome.step = number
                run_step(world, plan, number)
            if world.faults:
                break
    if scenario and scenario_step in steps and not outcome.faults:
        outcome.step = scenario_step
        outcome.script += [f"\n# {scenario_step}: {scenario.__name__}", "unset LD_PRELOAD SC_TEST_PAGE_SEGMENTS"]
        outcome.script.append("mkdir scenario; cd scenario")
        with new_world(settings, outcome, f"seed-{seed}/scenario") as world:
            run_scenario(world, scenario, seed)
    return outcome


def shrink(seed: int, settings: Settings, failed: Outcome) -> tuple[list[int], Outcome]:
    """Omit the steps that are not needed to break the same rule."""
    steps, rule = list(range(1, failed.step + 1)), failed.faults[0][0]
    for size in (8, 4, 2, 1, 1):
        for end in range(len(steps) - 1, 0, -size):
            fewer = steps[: max(0, end - size)] + steps[end:]
            if rule in dict((outcome := play(seed, settings, fewer)).faults):
                steps, failed = fewer, outcome
    return steps, failed
