"""Nodes of a replicated log on a local SeaweedFS, and publishers and a subscriber that know them all."""
import json
import os
import shutil
import signal
import subprocess
import threading

from link import Link
from nodes import BUILD, WAIT_S, Client, Cluster, environment, wait_until

CLIENT_OPTIONS = ["--retry-wait", "200ms", "--ping", "500ms", "--pong-timeout", "1s", "--upgrade-timeout", "1s"]


class LogNode:
    """An sc-serve whose clients and bucket are behind links of their own."""

    def __init__(self, log, name, options):
        self.log, self.name, self.options, self.process, self.port = log, name, options, None, None
        self.s3, self.clients = Link(log.s3["weed"], log.delay_s), Link()
        self.url = f"ws://127.0.0.1:{self.clients.port}/t"
        self.path, self.messages = log.directory / name / "t", log.directory / f"{name}.log"
        self.env = environment(AWS_ENDPOINT_URL=f"http://127.0.0.1:{self.s3.port}")

    def command(self):
        return [self.log.programs / "sc-serve", "--store", self.log.url, "--listen", "127.0.0.1:0", *self.options, self.path]

    def start(self, new_disk=False):
        if new_disk:
            shutil.rmtree(self.path.parent, ignore_errors=True)
        with open(self.messages, "ab") as messages:
            read_fd, write_fd = os.pipe()
            self.process = subprocess.Popen([*self.command(), "--ready-fd", str(write_fd)], pass_fds=[write_fd], env=self.env,
                                            stdin=subprocess.DEVNULL, stdout=messages, stderr=messages, start_new_session=True)
        os.close(write_fd)
        with open(read_fd) as ready:
            line = ready.readline()
        assert line, f"{self.name} did not start"
        self.port = self.clients.target = json.loads(line)["port"]

    def send_signal(self, how):
        """Also reaches its sc-seal."""
        os.killpg(self.process.pid, how)

    def stop(self, how=signal.SIGKILL):
        self.port = self.clients.target = None  # another program may be given the port
        if how == signal.SIGKILL:
            self.send_signal(how)
        else:
            self.process.send_signal(how)
        status = self.process.wait(WAIT_S)
        assert status == (-how if how == signal.SIGKILL else 0), f"{self.name} ended with status {status}"

    def health(self, query=""):
        assert self.process.poll() is None, f"{self.name} ended with status {self.process.returncode}"
        return Client(self.port).request("GET", "/healthz" + query).status

    def leads(self):
        return self.health("?leader") == 200

    def resident_mib(self):
        with open(f"/proc/{self.process.pid}/status") as status:
            return int(status.read().split("VmRSS:")[1].split()[0]) // 1024


class ReplicatedLog(Cluster):
    """A new store and its nodes, not yet started. Prints their messages if the `with` block fails."""

    def __init__(self, s3, size=3, options=("--publish",), delay_s=0, programs=BUILD / "bin"):
        super().__init__(s3, size=0, delay_s=delay_s)
        self.programs, self.clients = programs, []
        self.archive = self.url + "-archive"
        self.env = environment(AWS_ENDPOINT_URL=f"http://127.0.0.1:{s3['weed']}")
        self.nodes = [LogNode(self, f"node{i + 1}", list(options)) for i in range(size)]

    def __exit__(self, _, error, __):
        for client in self.clients:
            client.kill()
            client.wait()
        for node in self.nodes:
            if node.process and node.process.poll() is None:
                node.stop()
            node.s3.close()
            node.clients.close()
        if isinstance(error, Exception):
            for path in sorted(self.directory.glob("*.log")):
                print(f"--- {path.stem}", *path.read_text().splitlines()[-20:], sep="\n")
        shutil.rmtree(self.directory)

    def run(self, program, *arguments, **options):
        return subprocess.run([self.programs / program, *arguments], **{
            "env": self.env, "text": True, "timeout": WAIT_S, "check": True, "stdout": subprocess.PIPE, **options})

    def spawn(self, name, program, *arguments):
        """A client whose output goes to NAME.out."""
        with open(self.directory / f"{name}.out", "wb") as out, open(self.directory / f"{name}.log", "wb") as messages:
            self.clients.append(subprocess.Popen([self.programs / program, *arguments], stdin=subprocess.PIPE, stdout=out,
                                                 stderr=messages, env=self.env, bufsize=0))
        return self.clients[-1]

    def start(self):
        """Returns the nodes, the leader first."""
        self.run("sc-log", "create", "--store", self.url, self.nodes[0].path)
        for node in self.nodes:
            node.start()
        leader = self.leader()
        return [leader, *self.others(leader)]

    def leader(self, *excluded):
        return wait_until("a leader", lambda: next((node for node in self.others(*excluded) if node.leads()), None))


class Traffic:
    """Three producers and a subscriber. Everything that they print is compared with the log in the end."""

    def __init__(self, log, pause_s=0.1):
        urls = [node.url for node in log.nodes]
        self.log, self.pause_s, self.done, self.sent = log, pause_s, threading.Event(), 0
        self.producers = {f"p{i}": log.spawn(f"p{i}", "sc-pub", "--producer", f"p{i}", "--numbered", *CLIENT_OPTIONS,
                                             *urls[i:], *urls[:i]) for i in range(3)}
        self.subscriber = log.spawn("sub", "sc-sub", "--offset", "1", *CLIENT_OPTIONS, *urls)
        self.feeder = threading.Thread(target=self._feed, daemon=True)
        self.feeder.start()

    def _feed(self):
        while not self.done.wait(self.pause_s):
            self.sent += 1
            for name, producer in self.producers.items():
                producer.stdin.write(b'{"p":"%s","n":%d}\n' % (name.encode(), self.sent))

    def output(self, name):
        return (self.log.directory / f"{name}.out").read_text().splitlines()

    def progress(self):
        """Waits until a row that is sent from now on has reached the subscriber, from each producer."""
        path = self.log.directory / "sub.out"
        at, wanted = path.stat().st_size, [f'{{"p":"{name}","n":{self.sent + 2}}}' for name in self.producers]

        def arrived():
            assert all(client.poll() is None for client in self.log.clients), "a client has ended"
            with open(path) as out:
                out.seek(max(0, at - 100))
                text = out.read()
            return all(row in text for row in wanted)
        wait_until("new rows", arrived)

    def audit(self):
        """Returns the number of rows."""
        self.done.set()
        self.feeder.join()
        for producer in self.producers.values():
            producer.stdin.close()
            assert producer.wait(WAIT_S) == 0
        total = self.sent * len(self.producers)
        wait_until("the subscriber", lambda: len(self.output("sub")) >= total)
        lines = self.output("sub")
        rows = [json.loads(line) for line in lines]
        assert [offset for offset, _ in rows] == list(range(1, total + 1)), "offsets are missing or repeated"
        for name in self.producers:
            assert [row["n"] for _, row in rows if row["p"] == name] == list(range(1, self.sent + 1)), f"{name}: not exactly once"
            acknowledged = [line for line in self.output(name) if not line.startswith("[null")]
            assert acknowledged and set(acknowledged) <= set(lines), f"{name}: an acknowledgement does not match the log"
        copies = set()
        for path in [*(node.path for node in self.log.nodes), self.log.directory / "fresh/t"]:
            self.log.run("sc-log", "replicate", "--once", "--store", self.log.url, path)
            self.log.run("sc-log", "verify", path)
            read = ("sc-log", "read", "--archive", "none", "--from", "1", path)
            assert self.log.run(*read).stdout.splitlines() == lines, f"{path} differs"
            copies.add(self.log.run(*read, "--times").stdout)
        assert len(copies) == 1, "the times differ"
        return total
