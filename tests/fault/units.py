"""units.py [WORD...]: each installed unit works again once something that it depends on returns.

A cell is SERVICE-DEPENDENCY-MOMENT. The dependency is unavailable for eleven simulated minutes, from a "start" of the unit,
from its very "first" one, or from "later" on. Monitoring must show that, unless rows still flow. Afterwards they must flow
within the longest retry delay, and none may be missing outside an outage.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from pathlib import Path

from lab import BUILD, LIMIT_S, Program, Wrong, check, fill, good, run, until
from units_host import DISK, PORTS, RELAYS, SECRETS, TIMER_S, Host, Unit

FAULT_S, STEP_S = 660, 30
RECOVERY_S = 30 + 15 + 5  # the longest backoff, a lease, and a restart
PARALLEL_CELLS = 10
LOG = f"{DISK}/sc/t"
FILES = ("token", "permission", "certificate")
S3 = ("names", "bucket", "credentials", "key")
CLIENT = ("--token-file", "own-token", "--ca", "own-cert.pem")
ALERTING = re.compile(r"^sc_\w+_(?:finding|problem|failing|unavailable|unusable)\b\S* [1-9]|^sc_streams_shard_owned\S* 0", re.M)
NAMESPACES = ["unshare", "--map-root-user", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]


class Service:
    """A unit with its peers. `send` returns whether a row was accepted, and `output` has the rows that arrived."""

    options = ""
    log = LOG
    large_row = 2 << 20  # more than a journal has allocated ahead

    def __init__(self, host):
        self.host = host
        self.count = 0
        self.accepted = {}  # when each row was sent
        if "bucket" in self.needs:
            host.start_bucket()
        name = self.unit_name.rstrip("@").upper().replace("-", "_") + "_OPTIONS"
        url = f"wss://far.test:{RELAYS['server']}/source"
        self.unit = Unit(host, self.unit_name, {name: self.options.replace("~", host.home), "URL": url})
        self.prepare()

    def prepare(self):
        good("sc-log", "create", self.log)

    def run(self, *command, row=""):
        return run(*command, input=row.encode(), env=self.host.env)

    def offer(self, size=0):
        self.count += 1
        began = self.host.now()
        if self.send(f'{{"row":{self.count},"pad":"{"x" * size}"}}\n'):
            self.accepted[self.count] = began, self.host.now()

    def arrived(self):
        return {int(number) for number in re.findall(rb'"row":(\d+)', self.output())}

    def await_flow(self):
        def flows():
            check(not self.unit.is_down(), "the unit stays down")
            self.offer()
            time.sleep(1)
            return max(self.arrived(), default=0) > before

        before = self.count
        until(flows, "rows flow", RECOVERY_S)

    def lost(self):
        return self.accepted.keys() - self.arrived()

    def alarm(self):
        done = self.run("sc-log", "check", "--levels", self.log)
        return done.status and (done.out + done.err).decode()

    def critical_alarm(self):
        text = str(self.alarm())
        return re.search("(?i)critical|unknown|failing|unavailable|unusable|owned|scraped", text) and text


class Client(Service):
    needs = ("names", "server", "login", *FILES, "disk")
    options = "--token-file ~/token --ca ~/cert.pem"

    def prepare(self):
        good("sc-log", "create", "source")
        Program(".", "source", "sc-serve", "source", "--listen", f":{PORTS['server']}", "--ping", "none",
                "--token-file", "own-token", "--cert", "own-cert.pem", "--key", "key.pem", env=self.host.env)
        self.host.connect("server")

    def send(self, row):
        return self.run("sc-log", "append", "source", row=row).status == 0


class Capture(Client):
    unit_name = "sc-capture@"

    def output(self):
        return self.run("sc-log", "read", LOG).out

    def lost(self):
        outages = json.loads(self.run("sc-log", "info", "--json", LOG).out)["outages"]
        spans = [[datetime.fromisoformat(o[key]).timestamp() for key in ("began", "ended")] for o in outages if "ended" in o]

        def in_outage(began, ended):
            return any(start <= ended and began <= end for start, end in spans)

        first = min(self.arrived())
        return {row for row in super().lost() if row > first and not in_outage(*self.accepted[row])}


class CaptureStore(Capture):
    needs = (*S3, "disk")
    options = Client.options + " --store s3://bucket/t"


class Sub(Client):
    unit_name = "sc-sub@"
    options = Client.options + " --start earliest --exec 'cat >>~/output'"
    log = "source"

    def output(self):
        Path("output").touch()
        return Path("output").read_bytes()


class SubBackup(Sub):
    needs = ("bucket", "credentials")
    options = Sub.options + " --cursor-uri s3://bucket/cursor"


class Seal(Service):
    unit_name = "sc-seal@"
    needs = (*S3, "disk")
    options = "--archive s3://bucket/archive --force"

    def send(self, row):
        return self.run("sc-log", "append", LOG, row=row).status == 0

    def output(self):
        return self.run("sc-catchup", "s3://bucket/archive/t").out

    def await_flow(self):
        """One run of the timer must be enough."""
        self.offer()
        until(lambda: self.unit.due > self.host.now() + 1, "the present run ends")
        runs = len(self.unit.statuses)
        self.host.skip(TIMER_S)
        until(lambda: len(self.unit.statuses) > runs, "the next run ends")
        check(self.count in self.arrived(), "the row was not archived")


class Server(Service):
    needs = (*FILES, "disk")
    options = "--listen :9000 --token-file ~/token --cert ~/cert.pem --key ~/key.pem"

    def request(self, path, *options):
        token = Path("own-token").read_text().strip()
        return subprocess.run(["curl", "-fsm3", "--cacert", "own-cert.pem", "--oauth2-bearer", token, *options,
                               f"https://127.0.0.1:9000/{path}"], capture_output=True, check=False)

    def alarm(self):
        """What the rules of alerts.yml look at."""
        done = self.request("metrics")
        if done.returncode:
            return "cannot be scraped"
        return ALERTING.findall(done.stdout.decode())


class Serve(Server):
    unit_name = "sc-serve"
    needs = (*Server.needs, *S3)
    options = Server.options + " --publish --archive s3://bucket/archive --ship"
    output = Seal.output

    def send(self, row):
        return self.run("sc-pub", "wss://127.0.0.1:9000/t", *CLIENT, "--retry", "0", row=row).status == 0


class Streams(Server):
    unit_name = "sc-streams"
    large_row = 32 << 20  # more than the store has allocated ahead

    def send(self, row):
        target = "v1/stream/s", "-H", "Content-Type: text/plain"
        if not self.accepted:
            self.request(*target, "-X", "PUT")
        Path("body").write_text(row)
        return self.request(*target, "--data-binary", "@body").returncode == 0

    def output(self):
        return self.request("v1/stream/s?offset=-1").stdout


class StreamsStore(Streams):
    large_row = 100_000  # these are accepted, and must fit into one response
    needs = (*S3, "disk")
    options = Server.options + " --store s3://bucket/streams --advertise https://127.0.0.1:9000"


class Broker(Server):
    unit_name = "sc-broker"
    large_row = 100_000  # it is an argument
    client = ("--url", "wss://127.0.0.1:9000/", *CLIENT)

    def prepare(self):
        self.worker = Program(".", "worker", "sc-node", "sub", "jobs", "--endpoint", "workers", *self.client, "--retry",
                              env=self.host.env)

    def send(self, row):
        has_queue = bool(self.output())
        return self.run("sc-node", "pub", "jobs", "new", row, *self.client).status == 0 and has_queue

    def output(self):
        return self.worker.out()


SERVICES = {s.__name__: s for s in (Capture, CaptureStore, Sub, SubBackup, Seal, Serve, Streams, StreamsStore, Broker)}


def cells():
    for name, service in SERVICES.items():
        for dependency in service.needs:
            yield f"{name}-{dependency}-start"
            yield f"{name}-{dependency}-later"
            if dependency == "disk":
                yield f"{name}-{dependency}-first"


def may_stay_down(dependency, moment):
    """The table in the guide's chapter on the service."""
    return dependency in SECRETS or (dependency in FILES and moment == "start")


def await_none(find, problem):
    deadline = time.monotonic() + LIMIT_S
    while found := find():
        check(time.monotonic() < deadline, problem, found)
        time.sleep(1)


def begin_fault(service, dependency, moment):
    host, unit = service.host, service.unit
    if moment != "first":
        unit.start()
        service.await_flow()
    if moment == "start":
        unit.stop()
        if isinstance(service, SubBackup):  # only then does it need the bucket
            os.remove(f"{DISK}/sc-sub/t.cursor")
    host.remove(dependency)
    if moment == "later":
        unit.reload()
    else:
        unit.start()


def play(name, dependency, moment):
    host = Host()
    service = SERVICES[name](host)
    unit = service.unit
    begin_fault(service, dependency, moment)
    for step in range(FAULT_S // STEP_S + 1):
        time.sleep(4 if step < 2 else 0.5)  # a skip times requests out, so let the first ones meet the fault
        if dependency == "disk":
            fill(DISK)
        if step % 5 == 0:
            service.offer(service.large_row if dependency == "disk" else 0)
        host.skip(STEP_S if step else 0)

    def is_shown_or_harmless():
        service.offer()
        time.sleep(1)
        return service.alarm() or max(service.arrived(), default=0) > before

    before = service.count
    until(is_shown_or_harmless, "monitoring shows the fault")
    print("alarm:", str(service.alarm() or None).strip()[:160], end="; ")
    host.restore(dependency)
    if unit.is_down() and may_stay_down(dependency, moment):
        print("needed a restart", end="; ")
        unit.start()
    if dependency == "certificate" and moment == "later":
        unit.reload()
    began = time.monotonic()
    service.await_flow()
    print(f"rows after {time.monotonic() - began:.0f} s; statuses {sorted(set(unit.statuses))}")
    await_none(service.lost, "rows are missing outside an outage:")
    host.skip(2 * STEP_S)
    service.await_flow()
    await_none(service.critical_alarm, "the alarm outlasts the fault:")


def isolate(cell):
    if "Store-" in cell and not os.path.exists(f"{BUILD}/lib/sc/libslatedb_uniffi.so"):
        print(f"SKIP {cell}: SlateDB is missing; run make slatedb")
        return "SKIP"
    if subprocess.run([*NAMESPACES, "true"], check=False).returncode:
        print(f"SKIP {cell}: cannot create namespaces")
        return "SKIP"
    with tempfile.TemporaryDirectory(prefix="sc-units.") as directory:
        journal = Path(directory, "journal")
        journal.touch()
        done = subprocess.run([*NAMESPACES, sys.executable, "-B", os.path.abspath(__file__), "--inside", cell],
                              cwd=directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        result = "FAILED" if done.returncode else "ok"
        details = journal.read_text().splitlines()[-6:] if done.returncode else []
        print(f"{result} {cell}: {done.stdout.strip()}", *details, sep="\n    ", flush=True)
        return result


def main(words):
    if words[:1] == ["--inside"]:
        try:
            return play(*words[1].split("-"))
        except Wrong as error:
            return str(error)
    with ThreadPoolExecutor(PARALLEL_CELLS) as pool:
        results = list(pool.map(isolate, (c for c in cells() if not words or any(w in c for w in words))))
    print(f"units.py: {results.count('ok')} passed, {results.count('FAILED')} failed, {results.count('SKIP')} skipped")
    return "FAILED" in results


sys.exit(main(sys.argv[1:]))
