"""Replays from the archive and with times, copies, and readers of a directory, against their plain forms (rows of bench.py)."""

import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

from durable import Report
from durable_peers import ticks
from s3_replay import elapsed_ms, start_server

ROWS, COPY_ROWS, DIRECTORY_ROWS = 4_000_000, 500_000, 300_000
# Each row is about a millisecond after the one before, as from a capture.
OWN_TIMES = '{ printf "%s,%.0f%s\\n", $1, 1.7e15 + NR * 997 + NR % 89 * 7, substr($0, length($1) + 1) }'


class Replays:
    def __init__(self, b: Any, record: Report) -> None:
        self.b, self.record, self.dir = b, record, Path(b.path("replays"))
        (self.dir / "bucket").mkdir(parents=True)
        self.env = {"PATH": f"{Path(b.prog('sc-log')).resolve().parent}:{os.environ['PATH']}"}

    def shell(self, script: str, *words: Any) -> list[Any]:
        return ["bash", "-o", "pipefail", "-ec", f'cd "$0"; {script}', self.dir, *words]

    def run(self, script: str, *words: Any) -> None:
        subprocess.run(self.shell(script, *words), env=self.env, check=True)

    def compare(self, what: str, rows: int, scripts: tuple[str, str], against: str, target: float | None) -> None:
        rates = [[rows * 1000 / elapsed_ms(self.shell(script), self.env) for script in scripts] for _ in range(self.b.rounds)]
        self.record(f"{what}, rows/s", "rows/s", *map(list, zip(*rates, strict=True)), against, target)

    def store_rows(self) -> None:
        source = [os.path.abspath(word) if os.path.exists(word) else word for word in ticks(self.b, ROWS)]
        self.run('"$@" --json /dev/null | sc-log append -q --create journals', *source)
        self.run('sc-log read journals | awk -F, "$1" | sc-log append -q --create --mirror own', OWN_TIMES)
        self.run("cp -a journals sealed; cp -a journals archived; cp -a own own-sealed; sc-seal -q --force sealed own-sealed")
        self.run("sc-seal -q --force archived --archive bucket --keep-rows 1")
        os.sync()

    def serve(self, *options: Any) -> tuple[Any, str]:
        command = self.shell('exec sc-serve -q --ring 64K --listen 127.0.0.1:0 --ready-fd 1 "$@"', *options)
        server = self.b.spawn(command, env=self.env, stdout=subprocess.PIPE)
        return server, f"ws://127.0.0.1:{json.loads(server.stdout.readline())['port']}"

    def bench_served(self) -> None:
        store, s3_env = start_server(self.b, self.dir / "bucket", delay_ms=0)
        self.env = s3_env | self.env
        server, url = self.serve("journals", "sealed", "archived", "own", "own-sealed")
        remote, remote_url = self.serve("archived", "--archive", "s3://bucket")
        sub = f"sc-sub --from 1 --until-end {url}"
        self.compare("replay of an archive", ROWS, (f"{sub}/archived", f"{sub}/sealed"), "local segments", 0.8)
        from_s3 = f"sc-sub --from 1 --until-end {remote_url}/archived"
        self.compare("the same from S3 on loopback", ROWS, (from_s3, f"{sub}/sealed"), "local segments", 0.6)
        for log in "journals", "sealed", "archived", "own", "own-sealed":
            self.compare(f"replay with times, {log}", ROWS, (f"{sub}/{log} --times", f"{sub}/{log}"), "without times", None)
        self.compare("replay of journals into wc -l", ROWS, (f"{sub}/journals | wc -l", f"{sub}/journals"), "/dev/null", None)
        pipe = f"rm -rf copy; sc-log read own --to {COPY_ROWS} | sc-log append -q --create copy"
        for name, source in ("a log", "own"), ("an archive", "bucket/archived"), ("a server", f"{url}/own"):
            copy = f"rm -rf copy; sc-log copy -q {source} copy --to {COPY_ROWS}"
            self.compare(f"copy from {name}", COPY_ROWS, (copy, pipe), "a plain pipe, without times", None)
        for child in server, remote, store:
            self.b.stop(child)

    def bench_directory(self, logs: int) -> None:
        self.run(f"for i in $(seq {logs}); do sc-log copy -q own dir{logs}/$i --to {DIRECTORY_ROWS // logs}; done")
        for reader in "sc-log read", "sc-catchup", "sc-log verify":
            scripts = (f"{reader} dir{logs}", f'for log in dir{logs}/*; do {reader} "$log"; done')
            self.compare(f"{reader} of {logs} logs", DIRECTORY_ROWS, scripts, "a loop, which does not merge", None)


def bench_replays(b: Any, record: Report) -> None:
    replays = Replays(b, record)
    replays.store_rows()
    replays.bench_served()
    for logs in 3, 300:
        replays.bench_directory(logs)
    shutil.rmtree(replays.dir)
