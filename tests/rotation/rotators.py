"""Models of log rotators, and the worst result that follow-file may give with each.

interop/rotators.bats compares the models of logrotate, cronolog, rotatelogs, rsync, lumberjack and Python's handlers with the
real programs. The others are written from their documents.
"""

import gzip
import os
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from verdicts import Verdict
from world import EPOCH


def logrotate(*options):
    def rotate(w):
        base = "old/app.log" if "olddir" in options else "app.log"
        if "delaycompress" in options and w.names and os.path.exists(w.names[-1]):
            yield from w.compress(w.names[-1], modified_ns=os.stat(w.names[-1]).st_mtime_ns)
        if "dateext" in options:
            name = w.dated("app-%Y%m%d.log" if "extension" in options else base + "-%Y%m%d")
        else:
            yield from w.shift(base)
            w.names.append(name := base + ".1")
        written_ns = os.stat("app.log").st_mtime_ns
        if "copy" in options or "copytruncate" in options:
            yield from w.put(name, Path("app.log").read_bytes())
            yield 12 if "slow" in options else 0.01
        else:
            yield from rename_and_create(w, name)
            written_ns = os.stat(name).st_mtime_ns
        if "copytruncate" in options:
            if not w.same_lines and w.random.random() < 0.3:
                w.dropped.add(len(w.written))
                w.write(1)
                yield 0.3
            w.truncate()
        if "compress" in options:
            yield from w.compress(name, modified_ns=written_ns)

    return rotate


def rename_and_create(w, name):
    w.move("app.log", name)
    yield 0.001
    w.create("app.log")
    if not w.same_lines and w.random.random() < 0.5:  # the writer has not yet reopened it
        yield 0.3
        w.write(1)
    w.open("app.log")


def renaming(form=None, compresses=False, through=""):
    """A library renames its own file, writes the line that caused the rotation, and compresses with the present time.

    FORM is for strftime, or has # for a rising number. Without it, the files are shifted, and the newest is app.log.1.
    """

    def rotate(w):
        if not form:
            yield from w.shift("app.log")
            name = "app.log.1"
        elif "#" in form:
            name = w.named(form.replace("#", str(len(w.names) + 8)))  # 10 follows 9
        else:
            name = w.dated(form)
        w.move("app.log", name + through)
        yield 0.001
        w.open("app.log")
        w.write(1)
        if compresses:
            yield from w.compress(name + through, name + ".gz")

    return rotate


def kubelet(w):
    name = w.dated("app.log.%Y%m%d-%H%M%S")
    for old in filter(os.path.exists, w.names[:-1]):
        yield from w.compress(old, through=old + ".tmp")
    w.move("app.log", name)
    yield 0.01
    w.open("app.log")


def clocks_go_back(w):
    """lumberjack with LocalTime and Compress, in the hour that is repeated."""
    name = w.named(f"app-2027-10-31T02-{(len(w.names) * 17 + 20) % 60:02}-00.000.log")
    w.move("app.log", name)
    w.open("app.log")
    yield from w.compress(name)


def new_names(form, link=None):
    """No file is renamed. LINK makes app.log a link to the newest."""

    def rotate(w):
        w.open(name := w.dated(form))
        yield 0.001
        if link:
            yield from link(name)

    return rotate


def hard_link(name):
    Path("app.log").unlink(missing_ok=True)
    yield 0.001
    os.link(name, "app.log")


def symbolic_link(name):
    Path("previous").unlink(missing_ok=True)
    if os.path.lexists("app.log"):
        os.rename("app.log", "previous")
    yield 0.001
    os.symlink(name, "app.log")


def outdated_link(name):
    """Without -P, the cronolog of Debian 12 fails to replace its link."""
    if not os.path.lexists("app.log"):
        yield from symbolic_link(name)


def circular(w):
    w.names.append(f"app.log.{(len(w.names) + 1) % 3}".removesuffix(".0"))
    w.open(w.names[-1])
    w.truncate()
    yield 0.001


def transfer(w, name="app.log"):
    remote, temporary = Path("remote", name), f".{name}.AbCdEf"
    if not os.path.exists(name) or os.stat(name).st_mtime_ns != remote.stat().st_mtime_ns:
        yield from w.put(temporary, remote.read_bytes(), remote.stat().st_mtime_ns)
        w.move(temporary, name)


def transfer_directory(w):
    """The other machine rotates, and both files arrive in one transfer."""
    name = w.dated("app.log-%Y%m%d")
    arriving = Path("remote/app.log").read_bytes().removeprefix(Path("app.log").read_bytes())
    w.late[name] = {int(line.split()[0]) for line in arriving.splitlines()}
    w.move("remote/app.log", "remote/" + name)
    w.open("remote/app.log")
    w.write(1)
    yield from transfer(w)
    yield from transfer(w, name)
    w.write(3)
    yield 1
    yield from transfer(w)


def today(w, form):
    """For the neighbors of app.log, a day lasts 20 seconds."""
    return form.format(f"202701{1 + int(w.now - EPOCH) // 20:02}")


def twin_log(w, lines):
    """The program writes each line to a daily file too."""
    w.append_to(today(w, "app-{}.log"), lines)


def dated_directory(w, _):
    for form in "app-{}", "app.log-{}":
        os.makedirs(today(w, form), exist_ok=True)
        w.create(today(w, form))


def dump(w, _):
    if not os.path.exists(name := today(w, "app-{}.gz")):
        w.create(name)
        Path(name).write_bytes(gzip.compress(b"0 a line of the dump\n"))
        w.stamp(name)


class Rotator(NamedTuple):
    rotate: Callable
    running: Verdict = Verdict.EXACT  # the worst while a capture runs all the time
    stops: Verdict = Verdict.EXACT  # and with stops, if retention deletes nothing
    first: str | None = "app.log"  # the file that the writer begins with; None: the rotator names it
    file: str = "app.log"  # the name that is followed
    same_lines: int = 0
    greets: bool = True  # the first file begins with two lines of its own
    has_local_times: bool = False
    neighbor: Callable | None = None  # at each write, it adds to what has a similar name
    overtaken: Verdict = Verdict.OUTAGE  # the worst if retention deletes unread files, unless stops is worse


RESTART, OUTAGE, SHORT_REPEAT, REPEAT = Verdict.RESTART, Verdict.OUTAGE, Verdict.SHORT_REPEAT, Verdict.REPEAT
IN_TRANSIT = Verdict.REPEAT_AFTER_OUTAGE  # a run may begin while the file of the last row has a temporary name
TWIN_IS_READ = REPEAT  # once the last row's file is deleted, the twin counts as rotated files
LUMBERJACK = "app-%Y-%m-%dT%H-%M-%S.000.log"
ROTATORS = {
    "logrotate create": Rotator(logrotate()),
    "logrotate compress": Rotator(logrotate("compress")),
    "logrotate delaycompress": Rotator(logrotate("delaycompress")),
    "logrotate dateext, delaycompress": Rotator(logrotate("dateext", "delaycompress")),
    "logrotate dateext, extension": Rotator(logrotate("dateext", "extension", "delaycompress")),
    "logrotate copytruncate": Rotator(logrotate("copytruncate")),
    "logrotate copytruncate, compress": Rotator(logrotate("copytruncate", "compress")),
    "logrotate copytruncate, slow": Rotator(logrotate("copytruncate", "slow"), SHORT_REPEAT, SHORT_REPEAT),
    "logrotate copy": Rotator(logrotate("copy"), stops=SHORT_REPEAT),
    "logrotate olddir, compress": Rotator(logrotate("olddir", "compress"), stops=OUTAGE),
    "kubelet": Rotator(kubelet),
    "kubelet, through its link": Rotator(kubelet, file="containers/pod.log"),
    "Docker json-file": Rotator(renaming(compresses=True), stops=OUTAGE),
    "lumberjack": Rotator(renaming(LUMBERJACK)),
    "lumberjack, compress": Rotator(renaming(LUMBERJACK, compresses=True)),
    "lumberjack, clocks go back": Rotator(clocks_go_back, stops=REPEAT, has_local_times=True),
    "Log4j app-DATE-N.log.gz": Rotator(renaming("app-2027-01-08-#.log", compresses=True)),
    "Log4j app-N.log.gz": Rotator(renaming("app-#.log", compresses=True), stops=OUTAGE),
    "logback, Spring Boot": Rotator(renaming("app.log.2027-01-08.#", compresses=True, through="4711.tmp"), RESTART, IN_TRANSIT),
    "Python RotatingFileHandler": Rotator(renaming()),
    "Python TimedRotatingFileHandler": Rotator(renaming("app.log.%Y-%m-%d_%H-%M-%S")),
    "cronolog -S": Rotator(new_names("app.log.%Y%m%d", outdated_link), first=None),
    "cronolog -S -P": Rotator(new_names("app.log.%Y%m%d", symbolic_link), first=None),
    "cronolog -S -P, directories": Rotator(new_names("%Y/%m/%d/app.log", symbolic_link), stops=OUTAGE, first=None),
    "cronolog -S, app-DATE.log": Rotator(new_names("app-%Y%m%d.log", outdated_link), first=None),
    "cronolog -S -P, app-DATE.log": Rotator(new_names("app-%Y%m%d.log", symbolic_link), first=None),
    "rotatelogs": Rotator(new_names("app.log.%s"), first=None),
    "rotatelogs -L": Rotator(new_names("app.log.%s", hard_link), first=None),
    "rotatelogs -n": Rotator(circular, Verdict.REPEAT_AFTER_OUTAGE, REPEAT),
    "daily names": Rotator(new_names("app_%Y-%m-%d.log"), first=None),
    "rsync": Rotator(transfer, first="remote/app.log"),
    "rsync of a rotated directory": Rotator(transfer_directory, OUTAGE, IN_TRANSIT, first="remote/app.log"),
    "twin log": Rotator(logrotate(), neighbor=twin_log, overtaken=TWIN_IS_READ),
    "twin log, compress": Rotator(logrotate("compress"), neighbor=twin_log, overtaken=TWIN_IS_READ),
    "twin log, copytruncate": Rotator(logrotate("copytruncate"), neighbor=twin_log, overtaken=TWIN_IS_READ),
    "twin log, no rotation": Rotator(lambda _: [], neighbor=twin_log),
    "dated directory": Rotator(logrotate(), neighbor=dated_directory),
    "dump": Rotator(logrotate(), neighbor=dump),
    "same output, 100 bytes": Rotator(logrotate("delaycompress"), same_lines=3),
    "same output, 7 KB": Rotator(logrotate("delaycompress"), same_lines=200),
    "same output, also in the first file": Rotator(logrotate("delaycompress"), same_lines=200, greets=False),
    "same output, compress": Rotator(logrotate("compress"), same_lines=200),
    "same output, copytruncate": Rotator(logrotate("copytruncate"), same_lines=200),
    "same output, olddir": Rotator(logrotate("olddir"), stops=OUTAGE, same_lines=200),
}


def begin(w, rotator):
    """Creates the first file."""
    w.neighbor = rotator.neighbor
    if rotator.first:
        w.open(rotator.first)
    else:
        list(rotator.rotate(w))
    if rotator.file != "app.log":
        os.mkdir(os.path.dirname(rotator.file))
        os.symlink("../app.log", rotator.file)
    if rotator.greets:
        w.write(2)
    if os.path.exists("remote"):
        list(transfer(w))


def write_and_rotate(w, rotator):
    """Bursts and pauses. Some files stay empty."""
    for _ in range(w.random.randint(3, 7)):
        pause = w.random.choice([0.3, 1, 1, 7, 13])
        if w.same_lines:
            w.append([f"the job has done step {n} of its work" for n in range(w.same_lines)])
        for _ in range(0 if w.same_lines else w.random.choice([0, 1, 1, 2, 2, 3, 3])):
            w.write(w.random.choice([1, 5, 120]))
            yield pause * w.random.uniform(0.8, 1.2)
        yield pause if w.same_lines else 0.3
        yield from rotator.rotate(w)
    yield 0.3
    w.write(2)


def end(w):
    """Time for the last stop to end, and for the script to catch up."""
    yield 45
    w.write(2)
    if os.path.exists("remote"):
        yield from transfer(w)
    yield 15
