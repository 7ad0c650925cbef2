"""units_host.py: a machine whose dependencies can fail, and the part of systemd that runs a unit file on it.

It needs its own network, mount and PID namespaces.
"""

import mmap
import os
import shlex
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

from clock import preload
from lab import BIN, ROOT, environment, fill, until

UNITS = f"{ROOT}/examples/systemd"
DISK = "/var/lib"
PORTS = {"server": 9001, "bucket": 9002}  # the test's own; a unit reaches each through a relay
RELAYS = {"server": 9101, "bucket": 9102}
FILES = {"token": "token", "certificate": "cert.pem", "credentials": "credentials-work"}
SECRETS = {"login": ("token", "0123"), "key": ("credentials", "secret/of")}  # a file, and the text to spoil in it
START_LIMIT, START_LIMIT_S = 5, 10  # systemd's defaults
TIMER_S = 300
CREDENTIALS = """test -e "$0-work" || exit 255
printf '{"Version":1,"AccessKeyId":"TEST","SecretAccessKey":"secret/of+TEST","SessionToken":"s","Expiration":"%s"}' \\
    "$(date -u -d '2 minutes' +%FT%TZ)"
"""


def shell(command):
    subprocess.run(command, shell=True, check=True, capture_output=True)


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Host:
    def __init__(self):
        self.home = os.getcwd()
        self.relays = {}
        Path("skipped").write_bytes(bytes(8))
        with open("skipped", "r+b") as file:
            self.skipped = memoryview(mmap.mmap(file.fileno(), 8)).cast("q")
        common = preload("skip") | {"SC_SKIP_FILE": f"{self.home}/skipped", "HOME": self.home}
        self.env = common | {
            "AWS_ENDPOINT_URL": f"http://127.0.0.1:{PORTS['bucket']}",
            "AWS_ACCESS_KEY_ID": "TEST",
            "AWS_SECRET_ACCESS_KEY": "secret/of+TEST",
        }
        self.unit_env = common | {
            "AWS_ENDPOINT_URL": f"http://far.test:{RELAYS['bucket']}",
            "AWS_CONFIG_FILE": f"{self.home}/aws",
            "PATH": environment()["PATH"],
        }
        Path("aws").write_text(f"[default]\ncredential_process = sh {self.home}/credentials\n")
        Path("credentials").write_text(CREDENTIALS)
        Path("resolv.conf").write_text("nameserver 127.0.0.1\n")
        self.set_names("far.test")
        shell(f"""set -e
            ip link set lo up
            mount --bind hosts /etc/hosts
            mount --bind resolv.conf /etc/resolv.conf
            mount -t tmpfs -o size=160m sc-test {DISK}
            mkdir -p {DISK}/sc s3/bucket
            touch credentials-work
            echo {{}} >s3.rules
            echo 0123456789abcdef0123456789abcdef | tee token >own-token
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=far.test \
                -addext subjectAltName=DNS:far.test,IP:127.0.0.1 -keyout key.pem -out cert.pem
            cp cert.pem own-cert.pem
            chmod 600 token own-token""")

    def now(self):
        return time.time() + self.skipped[0]

    def skip(self, seconds):
        self.skipped[0] += seconds

    def set_names(self, names):
        Path("hosts").write_text(f"127.0.0.1 localhost {names}\n")

    def start_bucket(self):
        mock = [sys.executable, f"{ROOT}/tests/interop/s3mock.py", "--ready", "s3.ready"]
        subprocess.Popen([*mock, "--port", str(PORTS["bucket"])], stderr=subprocess.DEVNULL)
        self.connect("bucket")

    def connect(self, peer):
        until(lambda: listens(PORTS[peer]), f"the {peer} listens")
        ends = f"TCP-LISTEN:{RELAYS[peer]},fork,reuseaddr,nodelay,backlog=64", f"TCP:127.0.0.1:{PORTS[peer]},nodelay"
        self.relays[peer] = subprocess.Popen(["socat", *ends], start_new_session=True, stderr=subprocess.DEVNULL)
        until(lambda: listens(RELAYS[peer]), "the relay listens")

    def disconnect(self, peer):
        relay = self.relays.pop(peer)
        os.killpg(relay.pid, signal.SIGKILL)
        relay.wait()
        until(lambda: not listens(RELAYS[peer]), "the relay's port is free")

    def remove(self, dependency):
        if dependency in PORTS:
            self.disconnect(dependency)
        elif dependency in FILES:
            os.rename(FILES[dependency], "away")
        elif dependency in SECRETS:
            file, text = SECRETS[dependency]
            shell(f"sed -i 's|{text}|wrong&|' {file}")
        elif dependency == "permission":
            os.chmod("token", 0)
        elif dependency == "names":
            self.set_names("")
        else:
            fill(DISK)
        for peer in list(self.relays):  # an open connection needs no name, token or certificate
            self.disconnect(peer)
            self.connect(peer)

    def restore(self, dependency):
        if dependency in PORTS:
            self.connect(dependency)
        elif dependency in FILES:
            os.rename("away", FILES[dependency])
        elif dependency in SECRETS:
            shell(f"sed -i s/wrong// {SECRETS[dependency][0]}")
        elif dependency == "permission":
            os.chmod("token", 0o600)
        elif dependency == "names":
            self.set_names("far.test")
        else:
            os.remove(f"{DISK}/ballast")


class Unit:
    """The instance "t" of a unit file. VARIABLES stand for its file in /etc/sc."""

    def __init__(self, host, name, variables):
        text = Path(f"{UNITS}/{name}.service").read_text()
        for old, new in ("%i", "t"), ("/usr/local/bin", BIN), ("/usr/local/lib/sc", UNITS), ("$$", "$"):
            text = text.replace(old, new)
        text = text.replace("$URL", variables.get("URL", ""))
        self.settings = dict(line.split("=", 1) for line in text.splitlines() if line[:1].isalpha())
        self.env = host.unit_env | dict(word.split("=", 1) for word in self.words("Environment")) | variables
        self.host = host
        self.has_timer = os.path.exists(f"{UNITS}/{name}.timer")
        self.statuses = []
        self.process = self.thread = None
        self.stopping, self.due = False, 0
        for directory in self.words("StateDirectory"):
            os.makedirs(f"{DISK}/{directory}", exist_ok=True)

    def words(self, key):
        return shlex.split(self.settings.get(key, ""))

    def hook(self, key, **variables):
        if key in self.settings:
            subprocess.run(self.words(key), env=variables | {"PATH": self.env["PATH"]}, check=False)

    def run_once(self):
        command = ["setpriv", "--bounding-set=-all", "--inh-caps=-all", *self.words("ExecStart")]
        with open("journal", "ab") as journal:
            self.process = subprocess.Popen(command, env=self.env, cwd=self.settings.get("WorkingDirectory", "/"),
                                            stdin=subprocess.DEVNULL, stdout=journal, stderr=journal)
        self.statuses.append(self.process.wait())
        return str(self.statuses[-1])

    def supervise(self):
        pauses = []
        while not self.stopping:
            status = self.run_once()
            succeeded = status in ["0", str(-signal.SIGTERM), *self.words("SuccessExitStatus")]
            ended = time.monotonic()
            self.hook("ExecStopPost", EXIT_STATUS=status, SERVICE_RESULT="success" if succeeded else "exit-code")
            restarts = self.has_timer or self.settings["Restart"] == "always" or not succeeded
            if not restarts or status in self.words("RestartPreventExitStatus"):
                return
            delay_s = TIMER_S if self.has_timer else int(self.settings["RestartSec"])
            # Only the pauses count, because a faster machine would fail in no time.
            pauses.append(time.monotonic() - ended + delay_s)
            if len(pauses) >= START_LIMIT and sum(pauses[-START_LIMIT:]) < START_LIMIT_S:
                return
            self.due = self.host.now() + delay_s
            while self.host.now() < self.due and not self.stopping:
                time.sleep(0.1)

    def start(self):
        self.stopping, self.due = False, 0
        self.thread = threading.Thread(target=self.supervise, daemon=True)
        self.thread.start()

    def stop(self):
        self.stopping = True
        if not self.has_timer:
            self.process.terminate()
        until(self.is_down, "the unit stops")

    def reload(self):
        self.hook("ExecReload", MAINPID=str(self.process.pid))

    def is_down(self):
        return not self.thread.is_alive()
