"""The real rotators, under the names of their models. Each writes in the working directory."""

import gzip
import logging.handlers
import os
import subprocess
import time
from functools import partial
from pathlib import Path

INTEROP = Path(os.environ["SC_INTEROP"])
WAIT_S = int(os.environ.get("SC_WAIT_S", 60))


def wait_until(condition):
    """Returns whether it became true."""
    deadline = time.monotonic() + WAIT_S
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.05)
    return True


def await_next_second():
    time.sleep(1.1 - time.time() % 1)


def is_on_disk(line):
    for path in Path().glob("app*"):
        try:
            data = path.read_bytes()
            if line.encode() in (gzip.decompress(data) if path.suffix == ".gz" else data).splitlines():
                return True
        except (OSError, EOFError):  # it is being rotated
            pass
    return False


class Program:
    def __init__(self):
        self.lines = []

    def write(self):
        self.lines.append(f"line {len(self.lines)}")
        self.send(self.lines[-1])
        assert wait_until(lambda: is_on_disk(self.lines[-1]))

    def send(self, line):
        with open("app.log", "a") as file:
            print(line, file=file)

    def rotate(self):
        """Some rotators act only when they get the next line."""

    def close(self):
        pass


class Logrotate(Program):
    def __init__(self, *directives):
        super().__init__()
        self.directives = directives
        os.makedirs("settings")
        os.makedirs("old")

    def rotate(self):
        if "dateext" in self.directives:
            await_next_second()
        lines = [f'"{Path.cwd()}/app.log" {{', "rotate 20", "dateformat -%s", *self.directives, "}", ""]
        Path("settings/conf").write_text("\n".join(lines))
        subprocess.run(["logrotate", "--force", "--state", "settings/state", "settings/conf"], check=True)


class Rsync(Program):
    def send(self, line):
        os.makedirs("remote", exist_ok=True)
        with open("remote/app.log", "a") as file:
            print(line, file=file)
        subprocess.run(["rsync", "-t", "remote/app.log", "app.log"], check=True)


class PythonHandler(Program):
    def __init__(self, kind, **options):
        super().__init__()
        self.handler = kind("app.log", backupCount=20, **options)

    def send(self, line):
        self.handler.emit(logging.makeLogRecord({"msg": line}))

    def rotate(self):
        self.handler.doRollover()

    def close(self):
        self.handler.close()


class TimedPythonHandler(PythonHandler):
    def rotate(self):
        assert wait_until(lambda: time.time() > self.handler.rolloverAt)


class Piped(Program):
    def __init__(self, command, *arguments):
        super().__init__()
        libraries = ":".join(map(str, INTEROP.glob("rotators/usr/lib/*-linux-gnu")))
        environment = {**os.environ, "LD_LIBRARY_PATH": libraries}
        self.process = subprocess.Popen([INTEROP / command, *arguments], stdin=subprocess.PIPE, text=True, env=environment)

    def send(self, line):
        print(line, file=self.process.stdin, flush=True)

    def close(self):
        self.process.stdin.close()
        self.process.wait()


class EachSecond(Piped):
    def rotate(self):
        await_next_second()


class Lumberjack(Piped):
    def __init__(self, *arguments):
        super().__init__("lumberjack/lumberjack", *arguments)
        self.compresses = bool(arguments)

    def rotate(self):
        self.send("")

    def write(self):
        super().write()
        assert wait_until(lambda: not self.compresses or not list(Path().glob("app-*.log")))


PROGRAMS = {
    "logrotate create": partial(Logrotate, "create"),
    "logrotate compress": partial(Logrotate, "create", "compress"),
    "logrotate delaycompress": partial(Logrotate, "create", "compress", "delaycompress"),
    "logrotate dateext, delaycompress": partial(Logrotate, "create", "dateext", "compress", "delaycompress"),
    "logrotate copytruncate": partial(Logrotate, "copytruncate"),
    "logrotate copytruncate, compress": partial(Logrotate, "copytruncate", "compress"),
    "logrotate copy": partial(Logrotate, "copy"),
    "logrotate olddir, compress": partial(Logrotate, "create", "olddir old", "compress"),
    "lumberjack": Lumberjack,
    "lumberjack, compress": partial(Lumberjack, "compress"),
    "Python RotatingFileHandler": partial(PythonHandler, logging.handlers.RotatingFileHandler),
    "Python TimedRotatingFileHandler": partial(TimedPythonHandler, logging.handlers.TimedRotatingFileHandler, when="S"),
    "cronolog -S": partial(EachSecond, "rotators/usr/bin/cronolog", "-S", "app.log", "app.log.%Y%m%d%H%M%S"),
    "cronolog -S -P": partial(EachSecond, "rotators/usr/bin/cronolog", "-S", "app.log", "-P", "previous", "app.log.%Y%m%d%H%M%S"),
    "rotatelogs": partial(EachSecond, "rotators/usr/bin/rotatelogs", "app.log", "1"),
    "rotatelogs -L": partial(EachSecond, "rotators/usr/bin/rotatelogs", "-L", "app.log", "app.log", "1"),
    "rotatelogs -n": partial(EachSecond, "rotators/usr/bin/rotatelogs", "-n", "3", "app.log", "1"),
    "rsync": Rsync,
}
