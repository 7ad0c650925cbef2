"""record.py NAME COMMAND...: checks that the capture COMMAND stores each line of that real rotator once, in the log t."""

import contextlib
import subprocess
import sys

from programs import PROGRAMS, wait_until
from rotators import ROTATORS
from verdicts import Verdict


def stored():
    return subprocess.run(["sc-log", "read", "-q", "-r", "t"], capture_output=True, text=True).stdout.splitlines()


def await_lines(program):
    assert wait_until(lambda: stored() == program.lines), (stored(), program.lines)


@contextlib.contextmanager
def capturing(command):
    with subprocess.Popen(command) as capture:
        try:
            yield
        finally:
            capture.terminate()


def main():
    name, *command = sys.argv[1:]
    with contextlib.closing(PROGRAMS[name]()) as program:
        program.write()
        program.write()
        with capturing(command):
            await_lines(program)
            for _ in range(2):
                program.rotate()
                program.write()
                await_lines(program)
        if ROTATORS[name].stops is Verdict.EXACT:
            for _ in range(3):
                program.rotate()
                program.write()
            with capturing(command):
                await_lines(program)


main()
