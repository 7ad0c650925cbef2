"""An `sc-seal --watch`, alone or under `sc-serve --maintain`, whose rounds run only when the model asks for one."""

import json
import os
import shlex
import signal
from pathlib import Path

from judges import perform
from shell import Command, Result, get_stats, read_until
from state import World

METRICS = "watcher.metrics"  # written at the end of each round


class Watcher:
    """Each round is judged as a single run. After the first, SIGHUP starts one, and so it also has --force."""

    def __init__(self, world: World, text: str, served: bool) -> None:
        self.world, self.shell, self.served = world, world.shell, served
        self.command, self.child = Command(f"{text} --watch --no-table"), None

    def round(self) -> bool:
        """False if the round failed, which stops the watcher."""
        if self.child:
            self.shell.pass_time(1)  # sc-seal tells its rounds apart by their start, and checks the archive once in each
        command = Command(f"{self.command}{' --force' * bool(self.child)}")
        return perform(self.world, command, self.run).status == 0

    def run(self, _: Command) -> Result:
        self.shell.sh(f"rm -f {METRICS}")
        if self.child:
            self.shell.note("pkill -HUP -P $! || kill -HUP $!; sleep 1")
            os.kill(self.pid(), signal.SIGHUP)
        else:
            self.start()
        self.shell.wait_until(self.child, lambda: os.path.exists(METRICS), "end a round")
        metrics = Path(METRICS).read_text().splitlines() if os.path.exists(METRICS) else []
        if any(line.startswith("sc_seal_failed{") and line.endswith(" 0") for line in metrics):
            return Result(0, [], "")
        result = self.stop()
        if result.status:
            return result
        errors = [report["error"] for report in map(json.loads, result.lines) if report.get("error")]
        # The server does not pass the error on. Every cause justifies this status.
        error = errors[-1] if errors else {"status": 74, "reason": "the round failed"}
        result = Result(error["status"], [], json.dumps(error))
        self.shell.note_result(result)
        return result

    def start(self) -> None:
        command = Command(f"{self.command} --interval 1d --metrics-file {METRICS}")
        if self.served:
            del command.options["--watch"]
            archive = f" --archive {command.options.pop('--archive')}" if command.has("--archive") else ""
            self.shell.sh(f"echo {shlex.join(command.words()[2:])} >watcher.options")
            options = "--maintain --seal-options watcher.options --listen 127.0.0.1:0 --ready-fd 1"
            command = Command(f"sc-serve {command.path}{archive} {options}")
        self.shell.note(f"{command} & sleep 1")
        self.child = self.shell.start(command.words())
        self.ready = read_until(self.child, "\n") if self.served else ""

    def pid(self) -> int:
        return get_stats(json.loads(self.ready)["port"])["maintenance"]["pid"] if self.served else self.child.pid

    def stop(self) -> Result | None:
        if self.child not in self.shell.children:
            return None
        self.shell.note("kill $!; wait $!")
        self.child.terminate()
        return self.shell.finish(self.child)
