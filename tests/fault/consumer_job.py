"""consumer_job.py: a log, a reader and its consumer, as consumer_promise.py combines them."""

import collections
import gzip
import json
import os
import signal
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "books"))
from lab import Program, environment, good, read_ready, small_disk, until
from recorders import outage_line

Case = collections.namedtuple("Case", "reader tier where unique count filter outages sink fault notes joined locked",
                              defaults=(False, False, False))
READERS = {"read": "sc-log read src --follow", "tail": "sc-log tail src --follow", "catchup": "sc-catchup src"}
FILTERS = {"no": None, "none": "select(.n % 3 > 0) | {n, pad}", "one": "{n, pad}", "several": ".data[]"}
SCRIPTS = ("pipe", "exec", "exec-rows", "ack-fd")
WRITERS = ("sc-pub", "append")
BATCH_ROWS = 4
# Without its capabilities, root obeys the mode of a directory as any user does.
UNPRIVILEGED = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"] if os.geteuid() == 0 else []

# It waits before the line in the file `gate`, until that file is removed. $1 handles a line.
SCRIPT = r"""
gate=
[ -z "$SC_OUTAGE" ] || echo "{\"sc_outage\":$SC_OUTAGE}"
[ ! -e gate ] || read -r gate <gate
while read -r line; do
	if [ "$line" = "$gate" ]; then
		echo $$ >waiting
		while [ -e gate ]; do sleep 0.02; done
	fi
	eval "$1"
done
"""


class Server:
    def __init__(self, folder, name, *options):
        self.folder, self.name, self.options = folder, name, options
        self.socket = Path(folder, name + ".socket")
        self.start()

    def start(self):
        reader, writer = os.pipe()
        self.program = Program(self.folder, self.name, "sc-serve", "--listen", "unix:" + self.socket.name, "--ready-fd", writer,
                               *self.options, pass_fds=[writer], preexec_fn=lambda: os.chdir(self.folder))
        os.close(writer)
        assert read_ready(reader), self.program.err()
        os.close(reader)

    def url(self, stream):
        return f"ws+unix:{self.socket.name}:/{stream}"


class Job:
    """The cursor and the copy are in `disk`, and so is the output if sc writes it."""

    def __init__(self, folder, case, rng):
        self.folder, self.case, self.rng = Path(folder), case, rng
        self.disk = Path(small_disk(folder)) if case.fault.endswith("full") else self.folder / "disk"
        self.disk.mkdir(exist_ok=True)
        # With `notes`, the command's work is elsewhere, and it also prints each line. With `joined`, errors go there too.
        self.stdout = (self.disk if case.sink == "file" or case.fault == "rotate-full" else self.folder) / "log" / "out"
        self.stdout.parent.mkdir()
        self.out = self.folder / "work" if case.notes else self.stdout
        self.source, self.copy = self.folder / "src", self.disk / "copy"
        self.has_cursor = case.sink not in WRITERS and case.reader != "tail"
        self.servers, self.processes = {}, []
        self.count, self.errors, self.errors_fd = None, "", None
        self.out.touch()
        self.stdout.touch()
        if case.locked:  # as in /var/log, the job can write its file but not the directory, and the mode is not its umask's
            self.stdout.chmod(0o664)
        self.restrict_directory()
        (self.folder / "script").write_text(SCRIPT)
        (self.folder / "archive").mkdir()
        good("sc-log", "append", "--create", self.source)

    def restrict_directory(self):
        self.stdout.parent.chmod(0o555 if self.case.locked else 0o755)

    def send(self, messages):
        """As a capture does, it stores the outages first. Their reasons identify them in a copy with other offsets."""
        with open(self.source / "outages.jsonl", "ab") as record:
            for message in map(json.loads, messages):
                n = message["n"]
                if message["after_outage"]:
                    record.write(outage_line("disconnect", n - 1, n, n, reason=str(n)))
        good("sc-log", "append", "-q", self.source, input="".join(m + "\n" for m in messages).encode())

    def store(self, messages):
        """Sends rows, and moves them to the case's tier."""
        self.send(messages)
        if self.case.tier != "journal":
            archive = ["--archive", self.folder / "archive"] if self.case.tier == "archive" else []
            good("sc-seal", self.source, "--force", *archive)
        if self.case.tier == "archive":
            good("sc-log", "trim", self.source, "--before", json.loads(messages[-1])["n"] + 1)

    def serve(self):
        if self.case.sink in WRITERS:
            good("sc-log", "append", "--create", "--journal-size", 4096, self.copy)
        if self.case.sink == "sc-pub":
            self.servers["copy"] = Server(self.folder, "copy", "--publish", self.copy)
        if self.case.reader == "sub":
            self.servers["src"] = Server(self.folder, "src", "--no-replay-archive", self.source)

    def reader_command(self):
        case = self.case
        if case.reader == "sub":
            argv = ["sc-sub", self.servers["src"].url("src")] + ["--catch-up"] * (case.tier == "archive")
        else:
            needs_archive = case.tier == "archive" and case.reader != "catchup"
            argv = READERS[case.reader].split() + ["--archive", "archive"] * needs_archive
        selection = {"--where": case.where and ".keep", "--unique": case.unique and ".key", "--filter": FILTERS[case.filter],
                     "--unique-within": case.unique and "1h", "--count": self.count}
        argv += ["-q"] + ["--outages"] * case.outages
        argv += [f"{option}={value}" for option, value in selection.items() if value]
        if not self.has_cursor:  # it resumes after what has arrived; a writer accepts any earlier position too
            stored = [json.loads(line)[0] for line in self.received()]
            # A run may have ended among the lines of its last row.
            following = max(stored, default=1) if case.filter == "several" else max(stored, default=0) + 1
            start = self.rng.randint(1, following) if case.sink in WRITERS and not case.count else following
            return argv + [f"--lines=+{start}" if case.reader == "tail" else f"--start={start}"]
        argv += ["--cursor", "disk/cursor", "--start", "earliest"]
        if case.sink.startswith("exec"):
            argv += ["--exec", """sh script 'echo "$line"%s'""" % (" | tee -a work" * case.notes)]
        return argv + {"exec-rows": ["--exec-rows", str(BATCH_ROWS)], "ack-fd": ["--ack-fd", "0"]}.get(case.sink, [])

    def consumer_command(self):
        if self.case.sink == "sc-pub":
            quiet = [] if self.case.fault == "full" else ["-q"]  # only a warning shows that it is retrying
            return ["sc-pub", *quiet, "--producer", "job", self.servers["copy"].url("copy")]
        return {"pipe": ["sh", "script", 'echo "$line" >>log/out'],
                "ack-fd": ["sh", "script",
                           r'echo "$line" >>log/out; case $line in \[*) line=${line#?}; echo "${line%%,*}"; esac'],
                "append": ["sc-log", "append", "-q", "--sparse", "--source", "job", self.copy]}.get(self.case.sink)

    def start(self):
        rows, acks, errors = os.pipe(), os.pipe(), os.pipe()
        out = os.open(self.stdout, os.O_WRONLY | os.O_APPEND)
        consumer = self.consumer_command()
        commands = [(UNPRIVILEGED * self.case.locked + self.reader_command(), acks[0], rows[1] if consumer else out)]
        if consumer:
            commands.append((consumer, rows[0], acks[1] if self.case.sink == "ack-fd" else out))
        self.processes = [subprocess.Popen(argv, stdin=stdin, stdout=stdout, stderr=out if self.case.joined else errors[1],
                                           pass_fds=[errors[1]], cwd=self.folder, env=environment())
                          for argv, stdin, stdout in commands]
        for fd in (*rows, *acks, errors[1], out):
            os.close(fd)
        self.errors_fd = errors[0]
        os.set_blocking(self.errors_fd, False)

    def has_ended(self):
        """Standard error is open as long as any process of the run exists, including a command that was left behind."""
        try:
            while self.errors_fd is not None:
                text = os.read(self.errors_fd, 65536)
                self.errors += text.decode()
                if not text:
                    os.close(self.errors_fd)
                    self.errors_fd = None
        except BlockingIOError:
            return False
        return True

    def statuses(self):
        return [process.wait() for process in self.processes]

    def number_in(self, name):
        file = self.folder / name
        return int(file.read_text() or 0) if file.exists() else 0

    def received(self):
        return [line for line in self.lines() if line.startswith("[")]

    def lines(self):
        """The consumer's lines. Those of a copy get the offsets of the source, which each message has as `n`."""
        if self.case.sink in WRITERS:
            lines = good("sc-log", "read", *["--outages"] * self.case.outages, self.copy).out.decode().splitlines()
            return [f"[{json.loads(line)[1]['n']},{line.partition(',')[2]}" if line.startswith("[") else line for line in lines]
        return self.out.read_text().split("\n")[:-1] if self.case.notes else self.printed()

    def printed(self):
        """Of all generations of the file. A new one repeats the lines of the command that ran during the rotation."""
        older = [gzip.decompress(path.read_bytes()) for path in sorted(self.stdout.parent.glob("out.?.gz"), reverse=True)]
        lines = []
        for data in (*older, self.stdout.read_bytes()):
            part = [line for line in data.decode().split("\n")[:-1] if not (self.case.joined and line.startswith("sc-"))]
            repeated = next((n for n in range(1, len(part) + 1) if lines[-n:] == part[:n]), 0) * self.case.sink.startswith("exec")
            rows = {line.partition(",")[0] for line in part[:repeated]}
            if self.case.fault == "rotate-full":  # a restart also repeats the outage before its first row
                rows = {row for row in rows if row.startswith("[")}
            assert len(rows) <= (BATCH_ROWS if self.case.sink == "exec-rows" else 1), f"a rotation repeated {rows}"
            lines += part[repeated:]
        return lines

    def rotate(self):
        config = self.folder / "logrotate.conf"
        config.write_text(f"{self.stdout} {{\nrotate 2\ncreate\ncompress\n}}\n")
        self.stdout.parent.chmod(0o755)  # for a logrotate without root; a locked job waits at its gate meanwhile
        subprocess.run(["logrotate", "--force", "--state", self.folder / "logrotate.state", config], check=True,
                       env={"PATH": os.environ["PATH"] + ":/usr/sbin"})
        self.restrict_directory()

    def kill_consumer(self):
        os.kill(self.number_in("waiting") if self.case.sink in SCRIPTS else self.processes[1].pid, signal.SIGKILL)

    def open_gate(self):
        (self.folder / "gate").unlink(missing_ok=True)

    def close(self):
        self.stdout.parent.chmod(0o755)  # so that any user can remove it
        self.open_gate()
        for process in self.processes:
            process.kill()
        for server in self.servers.values():
            server.program.kill()
        until(self.has_ended, "the job ends")
        self.statuses()
