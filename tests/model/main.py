"""Runs random sequences of an operator's commands, and checks after each that no row is lost, hidden or repeated."""

import argparse
import importlib
import multiprocessing
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from collections import Counter
from dataclasses import replace
from functools import partial
from pathlib import Path

from operations import OPERATIONS
from seed import EXTRAS, Outcome, Settings, play, shrink
from shell import AS_SECOND_USER, BUILD

# Each module registers its judges or operations.
for module in sorted(Path(__file__).parent.glob("*_*.py")):
    importlib.import_module(module.stem)


def numbers(text: str) -> list[int]:
    """1-3,7 is 1, 2, 3 and 7."""
    ranges = [part.split("-") for part in text.split(",")]
    return [n for bounds in ranges for n in range(int(bounds[0]), int(bounds[-1]) + 1)]


def names(text: str) -> set[str]:
    return set(text.split(","))


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/model/run", description=__doc__)
    optional = [*EXTRAS, *OPERATIONS]
    add = parser.add_argument
    add("seeds", type=numbers, help="such as 7, 1-300 or 3,10-12")
    add("--programs", type=Path, default=BUILD / "bin", metavar="DIR", help="test the programs in DIR")
    add("--steps", type=int, default=40, metavar="N", help="steps for each seed (default 40)")
    add("--jobs", type=int, default=1, metavar="N", help="seeds to run at once")
    add("--replay", action="store_true", help="print the commands as a bash script, with their messages")
    add("--shrink", action="store_true", help="replay a failing seed with only the steps that it needs")
    add("--only", type=numbers, metavar="STEPS", help="run only these steps")
    add("--keep", action="store_true", help="copy the files of each seed to ./seed-N")
    add("--without", type=names, default=set(), metavar="OPERATIONS", help=f"omit some of: {', '.join(optional)}")
    add("--ignore", type=names, default=set(), metavar="RULES", help="continue after a fault with one of these names")
    arguments = parser.parse_args()
    if unknown := arguments.without - set(optional):
        parser.error(f"no such operation: {', '.join(unknown)}")
    return arguments


def may_mount() -> bool:
    with tempfile.TemporaryDirectory() as path:
        mounted = subprocess.run(["mount", "-t", "tmpfs", "sc-test", path], capture_output=True, check=False).returncode == 0
        return mounted and subprocess.run(["umount", path], check=False).returncode == 0


def may_switch_user(programs: Path) -> bool:
    probe = [*AS_SECOND_USER, "test", "-x", programs / "sc-log", "-a", "-r", BUILD / "fault/clock.so"]
    return bool(shutil.which(probe[0])) and subprocess.run(probe, capture_output=True, check=False).returncode == 0


def run_seed(arguments: argparse.Namespace, settings: Settings, seed: int) -> tuple[Outcome, str]:
    steps, outcome = arguments.only, play(seed, settings, arguments.only)
    if outcome.faults and arguments.shrink and not steps:
        settings = replace(settings, keep=False)
        steps, outcome = shrink(seed, settings, outcome)
    report = outcome.script if arguments.replay or arguments.shrink and outcome.faults else []
    report += [f"# seed {seed}, step {outcome.step}: {text}" for _, text in outcome.faults]
    if outcome.faults:
        option = f"--only {','.join(map(str, steps))} --replay" if steps else "--shrink"
        report.append(f"# to see its commands, run seed {seed} with the same options and {option}")
    return outcome, "".join(f"{line}\n" for line in report)


def main() -> int:
    arguments = parse_arguments()
    # Nothing here cuts the power, so memory will do, and waits for no disk.
    if os.access("/dev/shm", os.W_OK) and shutil.disk_usage("/dev/shm").free > 2**30:
        tempfile.tempdir = "/dev/shm"
    os.umask(0o022)  # for the second user
    programs = arguments.programs.resolve()
    settings = Settings(programs, arguments.steps, arguments.without, arguments.ignore, may_mount(), may_switch_user(programs))
    settings.keep = arguments.keep
    if not settings.may_mount:
        print("# nothing can be mounted, so no disk fills or is read-only")
    if not settings.may_switch_user:
        print("# no other user can run the programs")
    passed, tally = 0, Counter()
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))  # a worker then removes its directory
    with multiprocessing.get_context("fork").Pool(arguments.jobs) as pool:
        for outcome, report in pool.imap(partial(run_seed, arguments, settings), arguments.seeds):
            passed += not outcome.faults
            tally += outcome.tally
            print(report, end="", flush=True)
        pool.close()  # leaving the block would send SIGTERM, which an idle worker can miss
        pool.join()
    print("# " + ", ".join(f"{count} {name}" for name, count in sorted(tally.items())))
    print(f"# {passed} passed, {len(arguments.seeds) - passed} failed")
    return 0 if passed == len(arguments.seeds) else 1


if __name__ == "__main__":
    sys.exit(main())
