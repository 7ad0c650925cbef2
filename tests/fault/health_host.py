"""health_host.py: one machine that records, seals, archives and consumes a feed, under the test's clock.

With units, the jobs are those of examples/systemd, and the test plays systemd. Otherwise a shell starts them.
"""

import fcntl
import json
import mmap
import os
import signal
import socket
import struct
import subprocess
import threading
import time

from clock import preload
from lab import BIN, ROOT, Program, check, good, run, until

UNITS = os.path.join(ROOT, "examples", "systemd")


class Feed:
    """Numbered server-sent events for one client at a time."""

    def __init__(self):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}/"
        self.client, self.number, self.status = None, 0, 200
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            client, _ = self.listener.accept()
            try:
                client.recv(65536)
                status = self.status
                client.sendall(f"HTTP/1.1 {status} -\r\nContent-Type: text/event-stream\r\n\r\n".encode())
            except ConnectionError:
                status = None  # the capture was stopped meanwhile
            if status == 200:
                self.client = client
            else:
                client.close()

    def send(self):
        until(lambda: self.client, "the capture connects")
        self.number += 1
        self.client.sendall(f"data: {self.number}\n\n".encode())

    def drop(self):
        """Ends the connection. The client misses a message."""
        client, self.client = self.client, None
        self.number += 1
        if client:
            client.close()


class Host:
    def __init__(self, folder, units):
        os.chdir(folder)
        os.makedirs("data")
        os.makedirs("A")
        self.folder, self.units = folder, units
        self.feed, self.running, self.boots = Feed(), {}, 0
        self.now, self.uptime = time.time(), 1000
        with open("clock", "w+b") as file:
            file.truncate(24)
            self.clock = mmap.mmap(file.fileno(), 24)
        self.wait(0)
        self.services = ["sealer", "capture", "consumer"]
        self.port = 0
        self.set_script("consumer", "true")
        self.set_script("cron-read", "true")
        good(f"{BIN}/sc-log", "create", "data/t", env=self.env())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for name in list(self.running):
            self.kill(name)

    def wait(self, seconds):
        self.now += seconds
        self.uptime += seconds
        self.clock[:] = struct.pack("qqq", int(self.now * 1e6), 0, int(self.uptime * 1e6))

    def env(self):
        return {
            **preload("clock"),
            "SC_CLOCK_FILE": f"{self.folder}/clock",
            "SC_BOOT_ID": f"boot-{self.boots}",
            "PATH": f"{BIN}:{os.environ['PATH']}",
            "URL": self.feed.url,
            "SC_CAPTURE_OPTIONS": "--sse --sequence . --retry-wait 10ms",
            "SC_SEAL_OPTIONS": "--interval 200ms --keep-local 7d",
        }

    def command(self, name):
        script = ["--cursor", f"{name}.cursor", "--start", "earliest", "--exec", f". ./{name}.sh"]
        commands = {
            "capture": ["sc-capture", self.feed.url, "--log", "data/t"],
            "sealer": ["sc-seal", "data/t", "--watch", "--archive", "A"],
            "consumer": ["sc-log", "read", "data/t", "--follow", "--name", "live", *script],
            "cron-seal": ["sc-seal", "data/t", "--force", "--archive", "A"],
            "cron-read": ["sc-catchup", "data/t", "--name", "report-daily", *script],
        }
        if self.units:
            commands |= {
                "capture": [f"{UNITS}/capture-service", f"{self.folder}/data/t"],
                "sealer": ["sc-serve", "--dir", "data", "--maintain", "--archive", "A", "--ready-fd", "1",
                           "--listen", f"127.0.0.1:{self.port}"],
                "consumer": ["sc-sub", f"ws://127.0.0.1:{self.port}/t", "--name", "live", *script],
            }
        return [os.path.join(BIN, commands[name][0]), *commands[name][1:]]

    def set_script(self, name, text):
        with open(f"{name}.sh", "w", encoding="utf-8") as file:
            file.write(text)

    def start(self, name):
        self.wait(1)
        if name == "capture":
            self.feed.drop()
        program = self.running[name] = Program(self.folder, f"{name}-{self.now}", *self.command(name), env=self.env())
        if name == "sealer" and self.units:
            until(lambda: program.out().endswith(b"\n") or not program.running(), "the server is ready")
            check(program.running(), program.err())
            self.port = json.loads(program.out())["port"]
        # The test's clock must not run ahead of a job that is still starting.
        if name == "sealer":
            until(lambda: os.path.exists("data/t/.status/maintenance"), "sc-seal reports")
        if name == "capture":
            until(lambda: self.feed.client, "the capture connects")

    def start_all(self):
        for name in self.services:
            self.start(name)
        self.deliver()

    def stop(self, name):
        status = self.running.pop(name).end()
        if name == "capture" and self.units:
            with open(f"{UNITS}/sc-capture@.service", encoding="utf-8") as unit:
                hook = next(line for line in unit if line.startswith("ExecStopPost=")).partition("=")[2]
            subprocess.run(hook.replace("$$", "$").replace("/var/lib/sc/%i", "data/t"), shell=True, check=True,
                           env={"SERVICE_RESULT": "success" if status in (0, 143) else "exit-code"})

    def kill(self, name):
        self.running.pop(name).kill()
        if name == "sealer":  # a server's child outlives it for a moment
            until(lambda: not self.has_sealer(), "sc-seal exits")

    def suspend(self, name):
        """Stops it between two commits. Within one it would keep the log's lock, and the check would wait for that."""
        program = self.running[name]
        directory = os.open("data/t", os.O_RDONLY)
        fcntl.flock(directory, fcntl.LOCK_SH)
        program.signal(signal.SIGSTOP)
        os.waitid(os.P_PID, program.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        os.close(directory)

    def has_sealer(self):
        with open("data/t/watch.lock", "ab") as file:
            try:
                fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB, 1)
            except BlockingIOError:
                return True
        return False

    def cron(self, name, status=0, fault=None):
        """FAULT is an errno for the renames in the archive, or 0 for a kill there."""
        self.wait(1)
        env = self.env()
        if fault is not None:
            env["LD_PRELOAD"] += " " + preload("fail")["LD_PRELOAD"]
            env["SC_FAIL"] = f"rename:1+:{fault}:{self.folder}/A:fired"
        run(*self.command(name), env=env, ok=(status,))

    def boot(self, off_s):
        self.boots += 1
        self.now += off_s
        self.uptime = 0
        self.wait(20)

    def info(self):
        return json.loads(good("sc-log", "info", "--json", "data/t", env=self.env()).out)

    def record(self):
        """Sends a message, and waits until it is stored."""
        self.feed.send()
        last = ("sc-log", "read", "data/t", "--last", "1")
        until(lambda: good(*last, env=self.env()).out.endswith(b",%d]\n" % self.feed.number), "the row is stored")

    def deliver(self):
        """The same, and until the live consumer has reported it."""
        def has_caught_up():
            time.sleep(0.1)
            return any(c["name"] == "live" and not c["lag_rows"] for c in self.info()["consumers"])

        self.record()
        until(has_caught_up, "the consumer catches up")

    def check(self):
        done = run("sc-log", "check", "--json", "data/t", env=self.env(), ok=(0, 1, 2))
        report = json.loads(done.out)
        report["critical"] = {p["kind"] for p in report["problems"] if p["level"] == "critical"}
        check((done.status == 2) == bool(report["critical"]), "status", done.status, "for", report)
        return report
