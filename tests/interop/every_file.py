"""every_file.py LOG ARCHIVE DIRECTORY...: damage each file below the directories in turn, and have sc read and repair it.

Each trial starts from the same copy. A file gets one of the harms, or all of them with SC_EVERY_HARM=1, which also repeats
each trial without the index, as after a reboot.
"""

import os
import random
import re
import shutil
import subprocess
import sys
from pathlib import Path

LOG, ARCHIVE, *DIRECTORIES = sys.argv[1:]
EVERY_HARM = bool(os.environ.get("SC_EVERY_HARM"))
CRON = f"sc-seal {LOG} --archive {ARCHIVE} --ship --target 4K"
OUTAGES = re.compile(rb"its capture recorded 0 gaps and [35] outages in this range")  # between the runs of the capture
READERS = [f"sc-catchup {LOG} --times", f"sc-sql {LOG} 'SELECT count(*), sum(hash(sc_offset, msg)::HUGEINT) FROM log'"]
CHECKS = [f"sc-log verify {LOG}", f"sc-catchup {ARCHIVE}/{LOG} --verify", f"sc-log check {LOG}"]
# Without these a log does not open, or cannot tell that it owns its archive. The manual has one command for each.
NEEDED_TO_READ = {"log.json", "index.mdb"}
COMMANDS = {"archive.json": f"{CRON} --take-over --jump 0"}
CAPTURE_REPORT = Path(LOG, ".status/capture")


def flip(path):
    data = bytearray(path.read_bytes())
    data[random.Random(path.name).randrange(len(data.rstrip(b"\0")) or len(data))] ^= 1
    with path.open("r+b") as file:
        file.write(data)


def truncate(path):
    os.truncate(path, len(path.read_bytes().rstrip(b"\0")) // 2)


def remove(path):
    path.unlink()


def run(command):
    return subprocess.run(command, shell=True, capture_output=True, check=False)


def must(command):
    result = run(command)
    assert result.returncode == 0, f"{command}: status {result.returncode}: {(result.stderr + result.stdout[:300]).decode()}"
    return result


def put_back():
    for number, directory in enumerate([LOG, *DIRECTORIES]):
        shutil.rmtree(directory)
        shutil.copytree(f"saved/{number}", directory)
    must(f"sc-log info {LOG}")  # builds the index


def clear_capture_report():
    """The report has no copy, so sc-seal cannot repair it. If the harm makes the check fail, follow its advice."""
    check = run(f"sc-log check {LOG}")
    if check.returncode:
        advice = f"rm {CAPTURE_REPORT.absolute()}"
        assert advice in check.stdout.decode(), f"the check does not advise '{advice}': {check.stdout.decode()}"
        must(advice)


def trial(path, harm, expected, reboot):
    put_back()
    harm(path)
    if reboot:
        Path(LOG, "index.mdb").unlink(missing_ok=True)
    may_fail = path.parent == Path(LOG) and path.name in NEEDED_TO_READ
    for reader in READERS:
        result = run(reader) if may_fail else must(reader)
        assert result.returncode or result.stdout == expected[reader], f"{reader} gave other rows"
    if run(CRON).returncode:
        must(COMMANDS.get(path.name, f"sc-seal {LOG} --scrub 0"))
    must(f"sc-seal {LOG} --scrub 0")  # in place of the days in which the cron job would scrub
    if path == CAPTURE_REPORT:
        clear_capture_report()
    for command in [*CHECKS, f"{CRON} --scrub 0"]:
        assert not must(command).stderr, f"{command} still warns: {run(command).stderr.decode()}"
    for reader in READERS:
        for command in reader, reader.replace(f" {LOG} ", f" {ARCHIVE}/{LOG} "):
            result = must(command)
            others = [line for line in result.stderr.splitlines() if not OUTAGES.search(line)]
            assert (result.stdout, others) == (expected[reader], []), f"{command} after the repair: {result.stderr}"


def main():
    must(CRON)
    for number, directory in enumerate([LOG, *DIRECTORIES]):
        shutil.copytree(directory, f"saved/{number}")
    expected = {reader: must(reader).stdout for reader in READERS}
    files = sorted(path for directory in DIRECTORIES for path in Path(directory).rglob("*") if path.is_file())
    files = [path for path in files if path.stat().st_size]
    harms, failed, trials = [flip, truncate, remove], 0, 0
    for number, path in enumerate(files):
        for harm in harms if EVERY_HARM else [harms[number % len(harms)]]:
            for reboot in [False, True] if EVERY_HARM else [False]:
                trials += 1
                try:
                    trial(path, harm, expected, reboot)
                except AssertionError as failure:
                    failed += 1
                    print(f"{harm.__name__} {path}{', then a reboot' * reboot}: {failure}")
    print(f"{trials} trials, {failed} failed")
    return bool(failed or not trials)


sys.exit(main())
