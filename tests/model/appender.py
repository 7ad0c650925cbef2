"""An `sc-log append` that keeps running while other commands do."""

import select
import signal
from collections.abc import Callable
from dataclasses import replace

from shell import PATIENCE_S, Command, Result, printf, read_until, waits_for_clock
from state import World, row_id


class Appender:
    """Its input is sent with advice.send."""

    def __init__(self, world: World, text: str) -> None:
        self.world, self.text, self.shell = world, text, world.shell
        self.shell.note(f"exec 7> >(exec {text}); appender=$!")
        self.child = self.shell.start(Command(text).words())
        self.early_stderr = b""  # read while it was running
        world.appenders += 1

    @property
    def running(self) -> bool:
        return self.child in self.shell.children

    def exchange(self, command: Command) -> Result:
        """The last line must be new, because its acknowledgement ends the wait."""
        self.shell.note(f"{printf(command.stdin)} >&7; sleep 1")
        try:
            self.child.stdin.write("".join(f"{line}\n" for line in command.stdin).encode())
        except BrokenPipeError:
            pass
        if self.is_waiting_for_clock():
            self.signal(signal.SIGTERM)
            return replace(self.stop(), killed=True)
        out = read_until(self.child, row_id(command.stdin[-1]))
        if row_id(command.stdin[-1]) in out:
            return Result(0, out.splitlines(), "")
        result = self.stop()
        result.lines = out.splitlines()
        return result

    def is_waiting_for_clock(self) -> bool:
        if select.select([self.child.stdout], [], [], PATIENCE_S)[0]:
            return False
        if select.select([self.child.stderr], [], [], 0)[0]:
            self.early_stderr += self.child.stderr.read(65536)
        return waits_for_clock(self.early_stderr)

    def wait_until(self, condition: Callable[[], bool], what: str) -> None:
        self.shell.wait_until(self.child, condition, what)

    def wait_for_lead(self) -> None:
        """Other programs learn that the replica leads a moment after its first commit."""
        info = f"sc-log info {Command(self.text).path}"
        self.wait_until(lambda: '"leader":true' in "".join(self.shell.query(info).lines), "become the leader")

    def signal(self, number: signal.Signals) -> None:
        if self.running:
            self.shell.note(f"kill -s {number.name} $appender")
            self.child.send_signal(number)

    def stop(self) -> Result | None:
        if not self.running:
            return None
        self.shell.note("exec 7>&-; wait $appender")
        result = self.shell.finish(self.child)
        result = replace(result, stderr=self.early_stderr.decode() + result.stderr)
        self.shell.note_result(result)
        self.world.appenders -= 1
        if self.world.store:
            self.world.store.leader = None
        return result
