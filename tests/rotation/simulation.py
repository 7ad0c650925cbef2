"""One run of follow-file, in this process, against a rotator and a model of sc-capture."""

import contextlib
import glob
import gzip
import io
import json
import math
import os
import random
import sys
import types
import zlib
from pathlib import Path

import rotators
from verdicts import Verdict, judge_numbered, judge_recurring
from world import EPOCH, World


class Killed(BaseException):
    pass


class Script:
    def __init__(self, path):
        self.main = sys.modules[str(path)] = types.ModuleType(str(path))
        sys.path.insert(0, str(path.parent))
        exec(compile(path.read_text(), path, "exec"), vars(self.main))
        self.modules = [self.main, *(module for name, module in sys.modules.items() if name.startswith("logfile."))]

    def replace(self, **imports):
        for module in self.modules:
            vars(module).update(imports)


class Capture:
    """Like sc-capture, it drops the rows that it has, and records an outage unless a run begins with the last of them."""

    def __init__(self):
        self.rows = []
        self.outages = set()  # the indexes of the rows that follow one
        self.connect()

    def connect(self):
        self.known = set(self.rows)
        self.is_in_outage = bool(self.rows)
        return json.loads(self.rows[-1])["sc_at"] if self.rows else [0, 0, None]

    def receive(self, row):
        if row not in self.known:
            self.end_outage()
            self.rows.append(row)
        elif row == self.rows[-1]:
            self.is_in_outage = False

    def end_outage(self):
        if self.is_in_outage:
            self.outages.add(len(self.rows))
        self.is_in_outage = False


class Simulation:
    def __init__(self, rotator, mode, seed):
        self.rotator = rotator
        self.has_stops = mode in ("stops", "overtaken")
        self.world = World(seed, 2 if mode == "overtaken" else 20, rotator.same_lines)
        self.calls, self.stops = random.Random(f"calls {seed}"), random.Random(f"stops {seed}")
        self.capture = Capture()
        self.messages = io.StringIO()
        self.fds = set()  # that the script holds
        self.steps = self.life()
        self.due = self.acted = self.world.now  # the times of the world's next step, and of its last
        self.kill_at = math.inf
        self.is_rotating, self.is_done = True, False
        self.had_lookalike = False

    def life(self):
        rotators.begin(self.world, self.rotator)
        yield 1
        yield from rotators.write_and_rotate(self.world, self.rotator)
        self.is_rotating = False
        yield from rotators.end(self.world)
        self.is_done = True
        yield math.inf

    def pass_time(self, seconds):
        world, end = self.world, self.world.now + seconds
        while self.due <= end:
            world.now = self.acted = max(world.now, self.due)
            self.due = next(self.steps) + world.now
        world.now = max(world.now, end)

    # What the script calls.

    def wait(self, seconds):
        self.pass_time(seconds)
        if self.is_done or self.world.now > self.kill_at:
            raise Killed

    def sleep(self, seconds):
        is_idle = self.world.now - self.acted > 0.5  # then fewer looks see the same
        self.wait(max(seconds, min(0.8, self.due - self.world.now)) if is_idle else seconds)

    def system_call(self, function):
        def call(*arguments):
            self.wait(2e-3 if self.calls.random() < 0.25 else 1e-5)
            result = function(*arguments)
            return self.world.simulated(result) if isinstance(result, os.stat_result) else result

        return call

    def dup(self, fd):
        self.fds.add(fd := os.dup(fd))
        return fd

    def close(self, fd):
        self.fds.remove(fd)
        os.close(fd)

    def write(self, data):
        """The pipe may be full for a while, and a kill may lose the last rows."""
        rows = data.splitlines()
        if self.has_stops and self.is_rotating and self.calls.random() < 0.08:
            self.pass_time(self.calls.uniform(1, 8))
        if self.world.now > self.kill_at:
            rows = rows[: self.calls.randint(0, len(rows))]
        for row in rows:
            self.capture.receive(row)
        self.note_lookalike()
        self.wait(0.001)

    def flush(self):
        pass

    # The runs of the script.

    def note_lookalike(self):
        """The listed loss: the file of the last row is out of sight, and the directory looks as if it were not."""
        if not self.rotator.same_lines or not self.capture.rows:
            return
        after_us, start, crc = json.loads(self.capture.rows[-1])["sc_at"]
        files = [Path(name).read_bytes() for name in glob.glob("app.log*")]
        texts = []
        for data in files:
            with contextlib.suppress(EOFError):
                texts.append(gzip.decompress(data) if data.startswith(b"\x1f") else data)
        is_out_of_sight = sum(text.count(b"\n") for text in texts) <= len(self.world.written) - len(self.capture.rows)
        lookalikes = sum(zlib.crc32(io.BytesIO(text[start:]).readline()) == crc for text in texts)
        self.had_lookalike |= is_out_of_sight and (lookalikes == 1 or lookalikes > 1 and after_us == 0)

    def run_script(self, script):
        """Returns the seconds until the next run."""
        calls = {name: self.system_call(getattr(os, name)) for name in ("stat", "fstat", "listdir")}
        script.replace(
            os=types.SimpleNamespace(**{**vars(os), **calls, "dup": self.dup, "close": self.close}),
            time=types.SimpleNamespace(time=lambda: self.world.now, monotonic=lambda: self.world.now, sleep=self.sleep),
        )
        self.note_lookalike()
        try:
            with contextlib.redirect_stderr(self.messages):
                script.main.Follower(self.rotator.file, script.main.Position(*self.capture.connect()), self).follow()
        except SystemExit as error:
            print(error, file=self.messages)
        except Killed:
            if self.has_stops:
                return self.stops.choice([0.1, 2, 10, 30])
        finally:
            for fd in list(self.fds):
                self.close(fd)
        return 0.5

    def plan_stop(self):
        if not self.has_stops or not self.is_rotating:
            self.kill_at = math.inf
        elif not self.world.now < self.kill_at < math.inf:
            # The first run has time to store a row, or a loss would precede the log.
            self.kill_at = self.world.now + self.stops.uniform(0.1, 15) + (0 if self.capture.rows else 9)

    def run(self, script, former_script=None):
        """Returns the verdict, or None if FORMER_SCRIPT, which runs first, has already gone wrong."""
        with contextlib.closing(self.world):
            self.pass_time(0.01)
            if former_script:
                self.kill_at = EPOCH + self.stops.uniform(2, 30)
                self.pass_time(self.run_script(former_script))
                stored = [json.loads(row)["$text"] for row in self.capture.rows]
                if self.messages.tell() or stored != self.world.written[: len(stored)]:
                    return None
            while not self.is_done:
                self.plan_stop()
                self.pass_time(self.run_script(script))
        self.capture.end_outage()
        return self.verdict()

    def verdict(self):
        result = self.capture.rows, self.capture.outages, self.world
        if self.rotator.same_lines:
            verdict = judge_recurring(*result, self.had_lookalike)
        else:
            verdict = judge_numbered(*result, self.rotator.has_local_times)
        messages = self.messages.getvalue().splitlines()
        if self.rotator.neighbor is rotators.twin_log:
            messages = [message for message in messages if not message.startswith("follow-file: omitting")]
        return max(verdict, Verdict.RESTART) if messages else verdict
