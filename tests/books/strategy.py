"""strategy.py: the guide's strategy script resets once for each connection, however it gets its rows.

    strategy.py SCRIPT [RECORDING]...

Each recording, or else a generated feed with numbers, is captured over five connections, with two reconnects, a stop and a kill
between them. The script follows the log, follows sc-serve, and runs from cron, and at last gets a replay.
All must print the same.
"""

import concurrent.futures
import json
import re
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

BOOKS = Path(__file__).resolve().parents[2] / "examples/books"
CONNECTIONS = 5
LISTEN_S, DEAF_S = 4.5, 1.5  # the capture extends an outage every two seconds
SAMPLE_ROWS = 100  # a run of the script takes far longer than a message
LIMIT_S = 120


def load(name):
    """Seconds and messages. A short recording is stretched."""
    if name == "generated":  # the second channel begins late in each connection
        books = [(n / 10, {"book": n}) for n in range(300)]
        trades = [(n / 10, {"trade": n}) for n in range(300) if n % 60 > 25]
        return [(seconds, json.dumps(message)) for seconds, message in sorted(books + trades, key=lambda pair: pair[0])]
    found = [(float(seconds), text) for seconds, text in re.findall(r"^([\d.]+): (.*)", Path(name).read_text(), re.M)]
    first, last = found[0][0], found[-1][0]
    return [((seconds - first) * CONNECTIONS * (LISTEN_S + DEAF_S) / (last - first), text) for seconds, text in found]


def play(name):
    """The next connection's feed. The first and the third then end; the others wait for the capture to end."""
    number = len(list(Path().glob("began.*")))
    Path(f"began.{number}").touch()
    messages, start = load(name), number * (LISTEN_S + DEAF_S)
    began = time.monotonic()
    for seconds, text in messages:
        if start <= seconds < start + LISTEN_S:
            time.sleep(max(0, began + seconds - start - time.monotonic()))
            print(text, flush=True)
    if number not in (0, 2):
        Path(f"played.{number}").touch()
        with open("hold") as hold:
            hold.read()


def sequences(name):
    if name == "generated":
        return ["--sequence", ".book // empty", "--sequence", ".trade // empty"]
    recipe = BOOKS / (Path(name).name.partition(".")[0].lower().replace("_", "-") + ".options")
    words = shlex.split(recipe.read_text(), comments=True) if recipe.exists() else []
    return [word for pair in zip(words, words[1:], strict=False) if pair[0] == "--sequence" for word in pair]


class Trial:
    def __init__(self, script, name):
        self.name, self.processes = name, []
        self.folder = Path(Path(name).name).resolve()
        self.log = self.folder / "t"
        step = len(load(name)) // SAMPLE_ROWS + 1
        self.job = ["-q", "--outages", "--payload", "--where", f".p % {step} == 0", "--exec", f"sh {script} >>said"]
        for mode in ("live", "sub", "cron", "replay"):
            (self.folder / mode).mkdir(parents=True)
        subprocess.run(["mkfifo", self.folder / "hold"], check=True)
        subprocess.run(["sc-log", "create", "-q", self.log], check=True)

    def start(self, mode, *argv):
        self.processes.append(subprocess.Popen(argv, cwd=self.folder / mode, stdin=subprocess.DEVNULL))
        return self.processes[-1]

    def cron_until(self, condition):
        end = time.monotonic() + LIMIT_S
        while not condition():
            assert time.monotonic() < end, f"{self.name} makes no progress"
            subprocess.run(["sc-log", "read", self.log, "--cursor", "c", *self.job], cwd=self.folder / "cron", check=True)
            time.sleep(0.3)

    def capture(self, last_connection, ending):
        player = shlex.join([sys.executable, "-B", str(Path(__file__).resolve()), "--play", self.name])
        capture = self.start(".", "sc-capture", "-q", "--log", self.log, "--source-cmd", player,
                             "--map", "{p: tojson[-200:] | explode | add}", *sequences(self.name))
        self.cron_until((self.folder / f"played.{last_connection}").exists)
        capture.send_signal(ending)
        capture.wait()
        with open(self.folder / "hold", "r+b", buffering=0):  # ends a feed that the kill has left
            pass

    def has_finished(self, mode, last):
        cursor = self.folder / mode / "c"
        return cursor.exists() and cursor.read_text() == str(last)

    def run(self):
        self.start("sub", "sc-serve", "-q", "--listen", "unix:socket", self.log)
        self.start("live", "sc-log", "read", self.log, "--follow", "--cursor", "c", *self.job)
        self.start("sub", "sc-sub", "ws+unix:socket:/t", "--start", "earliest", "--cursor", "c", *self.job)
        for connection, ending in ((1, signal.SIGTERM), (3, signal.SIGKILL), (4, signal.SIGTERM)):
            self.capture(connection, ending)
        last = json.loads(subprocess.check_output(["sc-log", "info", "--json", self.log]))["next"] - 1
        self.cron_until(lambda: all(self.has_finished(mode, last) for mode in ("live", "sub", "cron")))
        subprocess.run(["sc-catchup", self.log, *self.job], cwd=self.folder / "replay", check=True)
        return self.check()

    def check(self):
        said = {mode: (self.folder / mode / "said").read_text().splitlines() for mode in ("replay", "live", "sub", "cron")}
        record = [json.loads(line) for line in (self.log / "outages.jsonl").read_text().splitlines()]
        later_lines = sum("last_offset" in line or line["kind"] == "gap" for line in record)
        resets = [line.split()[-1] for line in said["replay"] if line.startswith("forgot")]
        assert resets == ["disconnect", "start"] * 2, (self.name, said["replay"])
        assert all(lines == said["replay"] for lines in said.values()), (self.name, said)
        assert later_lines, f"{self.name} has no line that could cause a second reset"
        return f"{self.folder.name}: {len(resets)} resets in each mode, although the record has {later_lines} revisions and gaps"


def run_trial(script, name):
    trial = Trial(script, name)
    try:
        return trial.run()
    finally:
        for process in trial.processes:
            process.kill()
            process.wait()


def main():
    if sys.argv[1] == "--play":
        play(sys.argv[2])
        return
    names = sys.argv[2:] or ["generated"]
    with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
        print(*pool.map(run_trial, [sys.argv[1]] * len(names), names), sep="\n")


if __name__ == "__main__":
    main()
