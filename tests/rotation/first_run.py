"""first_run.py SCRIPT FORM: checks that a first run over a year of hourly files does a fixed amount of work for each.

FORM gives their names, through strftime. The work is counted as the calls of stat and the names that listings return.
"""

import gzip
import io
import os
import sys
import time
import types
from pathlib import Path

from simulation import Script

FILES = 365 * 24
WORK_PER_FILE_MAX = 30


def create_files(form):
    for n in range(FILES):
        seconds = 1_700_000_000 + n * 3600
        path, line = Path(time.strftime(form, time.gmtime(seconds))), b"%d\n" % n
        path.write_bytes(gzip.compress(line) if path.suffix == ".gz" else line)
        os.utime(path, (seconds, seconds))
    Path("app.log").write_text(f"{FILES}\n")


def main():
    work = 0

    def counted(function):
        def call(*arguments):
            nonlocal work
            result = function(*arguments)
            work += len(result) if isinstance(result, list) else 1
            assert work <= FILES * WORK_PER_FILE_MAX, "the work grows faster than the number of files"
            return result

        return call

    script, output = Script(Path(sys.argv[1])), io.BytesIO()
    create_files(sys.argv[2])
    calls = {name: counted(getattr(os, name)) for name in ("stat", "fstat", "listdir")}
    script.replace(os=types.SimpleNamespace(**{**vars(os), **calls}))
    script.main.Follower("app.log", script.main.Position(0, 0, None), output).catch_up()
    assert [int(row.split(b'"')[-2]) for row in output.getvalue().splitlines()] == list(range(FILES + 1))
    print(f"{work / FILES:.1f} for each file")


main()
