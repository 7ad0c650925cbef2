"""tests/imports/run FIRST[-LAST]: import a generated feed's files, with kills and repeats, and judge the log after every run.

The log must always be a beginning of the feed, and have all that a successful run was given. A refusal must change no row, and
its advice must work. After a case that sc cannot decide, the seed continues with a new log. The last line counts those cases.
"""

import array
import fcntl
import random
import subprocess
import sys
import tempfile
import termios
from collections import Counter
from contextlib import suppress
from pathlib import Path

import feed
import oracle

LIMIT_S = 120
REFUSED = 65
IMPORT = ["sc-log", "append", "--time-from", ".t"]


class Job:
    def __init__(self, seed, directory, counts):
        self.rng = random.Random(seed)
        self.rows = feed.generate(self.rng)
        self.files = feed.divide(self.rng, self.rows)
        self.log, self.input = f"{directory}/log", Path(directory, "input")
        self.counts, self.stored, self.history = counts, 0, []
        self.eviction_rng, self.archive = random.Random(f"eviction {seed}"), Path(directory, "archive")
        self.archive.mkdir()
        subprocess.run(["sc-log", "create", self.log], check=True)

    def evict(self):
        """Sometimes leave the rows only in the archive, which must change no result. They are all over a day old."""
        if self.eviction_rng.random() < 0.15:
            subprocess.run(["sc-seal", "-q", "--force", "--archive", self.archive, "--keep-local", "1d", self.log], check=True)
            self.counts["evictions"] += 1
            self.history.append("evicted")

    def command(self):
        batch = self.rng.choice([[], [], ["--batch-rows", str(max(len(self.rows) // self.rng.choice([3, 12]), 1))]])
        return [*IMPORT, *batch, self.log]

    def text(self, sent):
        return "".join(f"{row.line}\n" for row in self.rows[sent.start : sent.stop]).encode()

    def judge(self, how, sent, is_finished):
        self.history.append(f"lines {sent.start + 1} to {sent.stop}: {how}")
        output = subprocess.run(["sc-log", "read", "--times", self.log], capture_output=True, text=True, check=True).stdout
        log = [(int(time), line) for _, time, line in (row[1:-1].split(",", 2) for row in output.splitlines())]
        try:
            self.stored = oracle.judge(self.rows, self.stored, sent, log, is_finished)
        except oracle.Undecidable as case:
            self.counts[f"inputs {case}"] += 1
            self.history.append("a new log")
            self.log, self.stored = f"{self.log}+", max(self.stored, sent.stop)
            subprocess.run([*IMPORT, "-q", "--create", self.log], input=self.text(range(self.stored)), check=True)

    def run(self, sent):
        """Returns the message of a refusal, or ""."""
        self.evict()
        command, is_file = self.command(), self.rng.random() < 0.5
        self.input.write_bytes(self.text(sent))
        with self.input.open() as file:
            source = {"stdin": file} if is_file else {"input": self.text(sent)}
            result = subprocess.run(command, **source, capture_output=True, timeout=LIMIT_S, check=False)
        message, before = result.stderr.decode().strip(), self.stored
        self.counts["runs"] += 1
        how = f"{command[4:-1]} from a {'file' if is_file else 'pipe'}, status {result.returncode} {message}"
        self.judge(how, sent, not result.returncode)
        if result.returncode and (result.returncode != REFUSED or self.stored != before):
            raise oracle.Wrong("the run failed, or stored rows before its refusal")
        return message if result.returncode else ""

    def kill(self, sent):
        """Kill a run once it has read SENT from a pipe that stays open, or has stored its first rows from a file."""
        self.evict()
        command, is_file = self.command(), self.rng.random() < 0.5
        self.input.write_bytes(self.text(sent))
        with self.input.open() as file, tempfile.TemporaryFile() as sink:
            streams = {"stdin": file, "stdout": subprocess.PIPE} if is_file else {"stdin": subprocess.PIPE, "stdout": sink}
            with subprocess.Popen(command, **streams, stderr=sink, bufsize=0) as process:
                if is_file:
                    process.stdout.read(1)
                else:
                    send(process, self.text(sent))
                process.kill()
        self.counts["kills"] += 1
        self.judge(f"{command[4:-1]} from a {'file' if is_file else 'pipe'}, killed", sent, False)

    def finish(self, index):
        """Import that file, and follow the advice of a refusal by adding the files before it."""
        for first in range(index, -1, -1):
            message = self.run(range(self.files[first].start, self.files[index].stop))
            if not message:
                return
            if "cat PREVIOUS THIS" not in message:
                raise oracle.Wrong("the refusal has no advice that applies")
            self.counts["refusals"] += 1
        raise oracle.Wrong("the advice does not work")

    def interrupt(self, sent):
        part = range(sent.start, self.rng.randint(sent.start + 1, sent.stop))
        if self.rng.random() < 0.5:
            self.kill(self.rng.choice([part, sent]))
        else:  # as if its producer had died
            self.run(part)

    def play(self):
        for index, sent in enumerate(self.files):
            for _ in range(self.rng.choice([0, 1, 1, 2])):
                self.interrupt(sent)
                if self.rng.random() < 0.3:  # the loop over the files begins again
                    for earlier in range(index):
                        self.finish(earlier)
            if self.rng.random() < 0.2:
                subprocess.run(["sc-seal", "--force", self.log], check=True)
            self.finish(index)
            if self.rng.random() < 0.3:
                self.finish(index)
        if self.run(range(len(self.rows))):
            raise oracle.Wrong("the whole feed was refused")


def send(process, text):
    unread = array.array("i", [1])
    with suppress(BrokenPipeError):
        while text:
            text = text[process.stdin.write(text) :]
    while unread[0] and process.poll() is None:
        with suppress(subprocess.TimeoutExpired):
            process.wait(0.005)
        fcntl.ioctl(process.stdin, termios.FIONREAD, unread)


def main():
    first, _, last = sys.argv[1].partition("-")
    counts = Counter()
    for seed in range(int(first), int(last or first) + 1):
        with tempfile.TemporaryDirectory() as directory:
            job = Job(seed, directory, counts)
            try:
                job.play()
                counts["good seeds"] += 1
            except oracle.Wrong as wrong:
                counts["wrong seeds"] += 1
                print(f"seed {seed}: {wrong}", *job.history, sep="\n    ")
                print(*(f"    {number}\t{row.line}" for number, row in enumerate(job.rows[:60], 1)), sep="\n")
    print(", ".join(f"{count} {name}" for name, count in sorted(counts.items())))
    return bool(counts["wrong seeds"])


if __name__ == "__main__":
    sys.exit(main())
