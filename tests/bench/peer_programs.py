"""Find the third-party servers that setup.sh unpacks, and wait for them to listen."""
import os
import socket
import sys
import time

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
PEERS = os.environ.get("SC_PEERS", os.path.join(ROOT, "build", "peers"))


def free_port():
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]


def why_missing(peer):
    """The reason why setup.sh did not install a peer, or None if it did."""
    if os.path.exists(os.path.join(PEERS, peer + ".stamp")):
        return None
    try:
        with open(os.path.join(PEERS, peer + ".why"), encoding="utf-8") as f:
            return f.read().strip()
    except OSError:
        return "run tests/bench/setup.sh"


def unpacked(peer, program, *args):
    """The command line and environment that run a program of an unpacked Debian package."""
    root = os.path.join(PEERS, peer)
    libraries = [directory for directory, _, names in os.walk(root) if any(".so" in name for name in names)]
    return [os.path.join(root, program), *args], dict(os.environ, LD_LIBRARY_PATH=":".join(libraries))


def wait_for(child, port, what):
    end = time.monotonic() + 20
    while time.monotonic() < end and child.poll() is None:
        with socket.socket() as s:
            if s.connect_ex(("127.0.0.1", port)) == 0:
                return
        time.sleep(0.02)
    sys.exit("bench: %s did not start" % what)
