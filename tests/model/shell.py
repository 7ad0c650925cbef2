"""Runs commands in the working directory, under a stopped clock, and records them as a shell script."""

import contextlib
import http.client
import json
import math
import os
import select
import shlex
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

TESTS = Path(__file__).resolve().parent.parent
BUILD = Path(os.environ.get("SC_BUILD", TESTS.parent / "build")).resolve()
HANG_S = float(os.environ.get("SC_WAIT_S", "60"))
PATIENCE_S = 30  # two default leases; the operator then reads the warnings of a command

# Options that are followed by a value.
VALUED = set(
    "--after --age --archive --backup --before --consumer --count --from --interval --jump --keep-archive --keep-local "
    "--keep-rows --keep-store --lease-ttl --lines --listen --log --metrics-file --name --poll --ready-fd --resume "
    "--resume-start --schema --scrub --seal-options --ship --skip-bad --source --store --to".split()
)

SECOND_USER = 1500
AS_SECOND_USER = ["setpriv", f"--reuid={SECOND_USER}", f"--regid={SECOND_USER}", "--clear-groups"]

SET_CLOCK = """clock() { python3 -c "import struct; open('clock', 'wb').write(struct.pack('qqq', $1*10**6, 0, $2*10**6))"; }"""


class Fault(Exception):
    """A broken rule."""

    def __init__(self, rule: str, text: str) -> None:
        super().__init__(f"[{rule}] {text}")
        self.rule = rule


class Command:
    """A command line, as an operation or a message gives it."""

    def __init__(self, text: str, stdin: list[str] | None = None) -> None:
        self.stdin = stdin or []
        self.meets_damage = False  # in the source of a copy
        words = ["--archive" if word == "-A" else word for word in shlex.split(text)]
        length = 2 if words[0] == "sc-log" else 1
        self.name = " ".join(words[:length])
        self.operands: list[str] = []
        self.options: dict[str, str | None] = {}
        rest = iter(words[length:])
        for word in rest:
            if word.startswith("-"):
                self.options[word] = next(rest, None) if word in VALUED else None
            else:
                self.operands.append(word)

    @property
    def path(self) -> str:
        return os.path.relpath(self.operands[self.name == "sc-log copy"])

    @property
    def archive(self) -> str | None:
        """The location that --archive names."""
        place = self.options.get("--archive")
        return None if place == "none" else place

    @property
    def ships(self) -> bool:
        """Whether sc-seal uploads unsealed rows, if it uploads at all. The model's watchers never have --ship."""
        return not self.has("--watch") and self.options.get("--ship") != "none"

    def has(self, *options: str) -> bool:
        return any(option in self.options for option in options)

    def words(self) -> list[str]:
        return self.name.split() + self.operands + [word for pair in self.options.items() for word in pair if word]

    def copy(self) -> "Command":
        return Command(str(self), self.stdin)

    def __str__(self) -> str:
        return shlex.join(self.words())


@dataclass
class Result:
    """What a command printed, and its exit status."""

    status: int
    lines: list[str]
    stderr: str
    killed: bool = False
    elapsed_s: float = 0
    messages: list[dict] = field(init=False)

    def __post_init__(self) -> None:
        self.messages = [json.loads(line) if line[0] == "{" else {"reason": line} for line in self.stderr.splitlines() if line]

    @property
    def refused(self) -> bool:
        return self.status != 0 and not self.killed

    @property
    def error(self) -> dict:
        """The message that explains the status. Warnings have a level, and errors have none."""
        errors = [m for m in self.messages if "level" not in m and m.get("status") == self.status]
        return (errors or [m for m in self.messages if "next" in m][-1:] or self.messages[-1:] or [{}])[0]

    def __str__(self) -> str:
        return f"status {self.status}: {describe(self.error)}"


def describe(message: dict) -> str:
    if "reason" not in message:
        return message.get("text", "no message")
    subject = " ".join(message[part] for part in ("tried", "object") if part in message)
    text = f"{subject}: {message['reason']}; {message.get('next', '')}"
    return text.strip(":; ") + (f" ({message['why']})" if "why" in message else "")


class Shell:
    """The environment of one seed."""

    def __init__(self, programs: Path) -> None:
        self.script: list[str] = []
        self.children: dict[subprocess.Popen, float] = {}  # and when each was started
        self.servers: set[subprocess.Popen] = set()  # the children that only respond to others
        self.commands = 0  # how many were started
        self.kill_at: str | None = None  # CALL:N, for the next command that run() starts
        self.prefix: list[str] = []  # AS_SECOND_USER while commands run as that user
        self.env = {"LC_ALL": "C", "ASAN_OPTIONS": f"{os.environ.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0"}
        self.env |= {name: os.environ[name] for name in ("SC_DUCKDB", "SC_SLATEDB", "UBSAN_OPTIONS") if name in os.environ}
        self.note(SET_CLOCK)
        self.started = self.true_time = self.latest_clock = int(time.time())  # files keep the real time, near the first
        self.skew = 0  # how far the clock is ahead of the true time
        self.pass_time(0)
        self.export(PATH=f"{programs}:/usr/sbin:/usr/bin:/sbin:/bin", SC_CLOCK_FILE="clock", LD_PRELOAD=f"{BUILD}/fault/clock.so")
        self.export(**{f"SC_{name}_OPTIONS": "--json" for name in ("LOG", "SEAL", "CATCHUP", "SUB")})

    def close(self) -> None:
        for child in self.children:
            child.kill()
            child.communicate()

    @property
    def is_idle(self) -> bool:
        """No file changes until the next command starts."""
        return self.children.keys() <= self.servers

    def note(self, line: str) -> None:
        self.script.append(line)

    @contextlib.contextmanager
    def as_second_user(self) -> Iterator[None]:
        self.prefix = AS_SECOND_USER
        yield
        self.prefix = []

    def export(self, **variables: str) -> None:
        self.env |= variables
        self.note("export " + " ".join(f"{name}={value}" for name, value in variables.items()))

    @property
    def now(self) -> int:
        return self.true_time + self.skew

    def pass_time(self, seconds: int) -> None:
        """The uptime follows the true time, so a program can tell a wrong clock from a long wait."""
        self.true_time += seconds
        self.latest_clock = max(self.latest_clock, self.now)
        uptime = self.true_time - self.started + 1
        with open(os.open("clock", os.O_WRONLY | os.O_CREAT, 0o644), "wb") as file:  # not truncated: programs have it mapped
            file.write(struct.pack("qqq", self.now * 10**6, 0, uptime * 10**6))
        self.note(f"LD_PRELOAD= clock {self.now} {uptime}")

    def sh(self, text: str) -> None:
        """Something that the operator does without sc. It must succeed."""
        self.note(text)
        self.commands += 1
        subprocess.run(["sh", "-ec", text], env={"PATH": self.env["PATH"]}, check=True, timeout=HANG_S)

    def start(self, words: list[str], env: dict[str, str] | None = None) -> subprocess.Popen:
        pipe, words = subprocess.PIPE, self.prefix + words
        child = subprocess.Popen(words, env=self.env | (env or {}), stdin=pipe, stdout=pipe, stderr=pipe, bufsize=0)
        self.children[child] = time.monotonic()
        self.commands += 1
        return child

    def finish(self, child: subprocess.Popen, stdin: str = "") -> Result:
        out, err, interrupted = communicate(child, stdin)
        elapsed = time.monotonic() - self.children.pop(child)
        if "--store" in child.args:
            self.pass_time(math.ceil(elapsed))  # SlateDB dates commits by a running clock, for which the next leader would wait
        return Result(child.returncode, out.decode().splitlines(), err.decode(), killed=interrupted, elapsed_s=elapsed)

    def wait_until(self, child: subprocess.Popen, condition: Callable[[], bool], what: str) -> None:
        """It also returns when CHILD ends."""
        end = time.monotonic() + HANG_S
        while child.poll() is None and not condition():
            if time.monotonic() > end:
                raise hang(child, what)
            time.sleep(0.02)

    def run(self, command: Command) -> Result:
        env = {}
        if self.kill_at:
            preload = f"{self.env['LD_PRELOAD']}:{BUILD}/fault/fail.so"
            env = {"LD_PRELOAD": preload, "SC_FAIL": f"{self.kill_at}:0:{os.getcwd()}:killed"}
            self.kill_at = None
        prefix = "".join(f"{name}={value} " for name, value in env.items()).replace(os.getcwd(), "$PWD")
        prefix += "".join(f"{word} " for word in self.prefix)
        self.note(f"{printf(command.stdin)} | {prefix}{command}" if command.stdin else f"{prefix}{command}")
        result = self.finish(self.start(command.words(), env), "".join(f"{line}\n" for line in command.stdin))
        if env and os.path.exists("killed"):
            os.unlink("killed")
            result.killed |= True
        self.note_result(result)
        return result

    def note_result(self, result: Result) -> None:
        for message in result.messages:
            self.note(f"#   {describe(message)}")
        if result.status:
            self.note(f"#   {'killed' if result.killed else f'status {result.status}'}")

    def query(self, text: str) -> Result:
        """Run a reader. It appears in the script only as part of a fault."""
        return self.finish(self.start(shlex.split(text)))

    def start_server(self, words: list[str]) -> subprocess.Popen:
        server = self.start(words, {"LD_PRELOAD": ""})
        self.servers.add(server)
        return server

    def start_feed(self, steps: list[str]) -> tuple[subprocess.Popen, str]:
        """A WebSocket feed on loopback, and its port."""
        words = [sys.executable, "-B", f"{TESTS}/lib/peer.py", *steps]
        feed = self.start_server(words)
        port = read_until(feed, "\n").strip()
        self.note(f"LD_PRELOAD= {shlex.join(words)} &  # use the port that it prints in place of {port}")
        return feed, port

    def start_s3(self) -> None:
        """An S3 mock on loopback, whose objects are the files below s3/."""
        self.sh("mkdir -p s3/bucket; echo {} >s3.rules")
        mock = [sys.executable, "-B", f"{TESTS}/interop/s3mock.py", "--ready"]
        port = json.loads(read_until(self.start_server([*mock, "/dev/stdout"]), "}"))["port"]
        self.env["AWS_ENDPOINT_URL"] = f"http://127.0.0.1:{port}"
        self.note(f"LD_PRELOAD= {shlex.join(mock)} s3.ready & until [ -s s3.ready ]; do sleep 0.1; done")
        self.note("export AWS_ENDPOINT_URL=http://127.0.0.1:$(jq .port s3.ready)")
        self.export(AWS_ACCESS_KEY_ID="TEST", AWS_SECRET_ACCESS_KEY="secret/of+TEST", AWS_EC2_METADATA_DISABLED="true")
        self.export(AWS_CONFIG_FILE="/dev/null", AWS_SHARED_CREDENTIALS_FILE="/dev/null")


def hang(child: subprocess.Popen, what: str) -> Fault:
    child.kill()
    last = child.stderr.read(65536) if select.select([child.stderr], [], [], 0)[0] else b""
    return Fault("hang", f"{shlex.join(child.args)} did not {what}; {last.decode()[-500:].strip()}")


def waits_for_clock(stderr: bytes) -> bool:
    """A writer that found the lease held only warns of a commit far in the future, and waits: see CLOCKS in sc-cluster(7)."""
    marks = (b'"level":"warning"', b"synchronize the clocks")
    return any(all(mark in line for mark in marks) for line in stderr.splitlines())


def communicate(child: subprocess.Popen, stdin: str) -> tuple[bytes, bytes, bool]:
    """Its output, and whether the operator has interrupted it."""
    try:
        return *child.communicate(stdin.encode(), timeout=PATIENCE_S), False
    except subprocess.TimeoutExpired as waiting:
        interrupted = waits_for_clock(waiting.stderr or b"")
    if interrupted:
        child.terminate()
    try:
        return *child.communicate(timeout=HANG_S), interrupted
    except subprocess.TimeoutExpired:
        raise hang(child, "end") from None


def printf(lines: list[str]) -> str:
    return f"printf '%s\\n' {shlex.join(lines)}"


def read_until(child: subprocess.Popen, wanted: str) -> str:
    """The output of CHILD, up to the write that contains WANTED or to its end."""
    text = ""
    while wanted not in text:
        if not select.select([child.stdout], [], [], HANG_S)[0]:
            raise hang(child, f"print {wanted}")
        if not (data := child.stdout.read(65536)):
            break
        text += data.decode()
    return text


def get_stats(port: int) -> dict:
    """From the sc-serve on that port."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=HANG_S)) as connection:
        connection.request("GET", "/stats")
        return json.load(connection.getresponse())
