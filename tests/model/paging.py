"""Gives the archives of some seeds tiny pages, and adds the accidents that pages can have.

These follow the steps and have random numbers of their own, so a seed has the same steps with and without them.
"""

import random

import causes
import files
from advice import run
from audit import audit
from op_damage import damage_file
from operations import archive_option, feed_and_seal
from state import Log, World


class Paging:
    """Pages begin after a step, so that archives of any length change their format."""

    def __init__(self, seed: int) -> None:
        rng = random.Random(f"pages {seed}")
        self.seed, self.enabled = seed, rng.random() < 0.4
        self.segments, self.start = rng.choice([1, 2, 2, 3]), rng.randint(1, 10)

    def after_step(self, world: World, number: int) -> None:
        if not self.enabled or number < self.start:
            return
        world.random.seed(f"pages {self.seed} {number}")
        begins = "SC_TEST_PAGE_SEGMENTS" not in world.shell.env
        log = world.pick(log for log in world.logs.values() if log.archiving.place and not world.full_disks)
        if begins and log:
            feed_and_seal(world, log, self.segments + 2 - len(world.archive(log.archive).segments))
        if begins:
            world.shell.export(SC_TEST_PAGE_SEGMENTS=str(self.segments))
        if not log or world.logs.get(log.path) is not log or world.faults:
            return
        if begins or world.chance(0.1):
            kill_sealing(world, log)
        elif world.chance(0.1) and causes.owns_archive(world, log):
            damage_page(world, log)
        else:
            return
        audit(world)


def kill_sealing(world: World, log: Log) -> None:
    world.shell.kill_at = f"sync:{world.random.randint(1, 16)}"
    run(world, f"sc-seal {log.path} --force{archive_option(log)}")
    world.shell.kill_at = None


def damage_page(world: World, log: Log) -> None:
    if path := world.pick(files.pages(log.archive)):
        world.tally["damaged pages"] += 1
        damage_file(world, log, log.archive, "listing", path)
