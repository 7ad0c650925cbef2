"""retries.py: a client comes back when its server does.

Goal    A passing refusal, a broken address or a slow resolver ends no recording, and a lasting refusal keeps its status.
Method  retries_test.sh provides a private network. The system's resolver asks a name server of the test, and scripted
        feeds advance the capture's clock.
"""

import contextlib
import socket
import socketserver
import struct
import subprocess
import threading
import time
from pathlib import Path

from clock import MONOTONIC, Clock
from lab import Lab, Program, check, good, run, until

lab = Lab()
ROW = b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nConnection: close\r\n\r\ndata: 1\n\n"
FAST = ("--retry-wait", "10ms")


@contextlib.contextmanager
def serving(kind, address, handle):
    kind.allow_reuse_address = kind.daemon_threads = True
    with kind(address, lambda request, peer, _: handle(request, peer)) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


def name_server(folder, hosts, rotates=False, delay_s=0):
    """Every name has the addresses 127.0.0.N, for each N of HOSTS."""
    def answer(request, peer):
        query, port = request
        question = query[12:query.index(b"\0", 12) + 5]
        is_ipv4 = question[-4:-2] == b"\0\1"
        records = [struct.pack("!3HIH4B", 0xC00C, 1, 1, 0, 4, 127, 0, 0, n) for n in hosts if is_ipv4]
        if is_ipv4 and rotates:
            hosts.append(hosts.pop(0))
        time.sleep(delay_s)
        with contextlib.suppress(OSError):
            port.sendto(query[:2] + struct.pack("!5H", 0x8180, 1, len(records), 0, 0) + question + b"".join(records), peer)

    stack = contextlib.ExitStack()
    for name, text in (("resolv.conf", "nameserver 127.0.0.1\n"), ("nsswitch.conf", "hosts: dns\n")):
        Path(folder, name).write_text(text)
        subprocess.run(["mount", "--bind", Path(folder, name), "/etc/" + name], check=True)
        stack.callback(subprocess.run, ["umount", "/etc/" + name], check=True)
    stack.enter_context(serving(socketserver.ThreadingUDPServer, ("127.0.0.1", 53), answer))
    return stack


def capture_through(folder, responses, *options):
    """A response is "row", "cut" or a status, and takes 100 simulated seconds. Returns the exit status and a count."""
    clock, requests = Clock(folder, MONOTONIC), []

    def respond(connection, _):
        connection.recv(65536)
        response = responses[min(len(requests), len(responses) - 1)]
        requests.append(response)
        clock.advance(0 if "--for" in options else 100)
        refusal = f"HTTP/1.1 {response} x\r\nContent-Length: 0\r\n\r\n".encode()
        connection.sendall({"row": ROW, "cut": b""}.get(response, refusal))

    def has_ended():
        clock.advance(0.002 if requests else 0)
        return not capture.running()

    # After a jump of the clock, the capture sleeps until its connection would have timed out.
    with serving(socketserver.TCPServer, ("127.0.0.1", 0), respond) as port:
        capture = Program(folder, "capture", "sc-capture", f"http://127.0.0.1:{port}/", "--count", 2, "--upgrade-timeout", "1h",
                          "--sse", "--connect-timeout", "200ms", *FAST, *options, env=clock.env)
        try:
            until(has_ended, "the capture ends")
        finally:
            capture.kill()
    return capture.wait(), len(requests)


@lab.test
def ten_minutes_begin_with_the_first_refusal_of_a_series(folder):
    for responses in (["row", *[503] * 7, 404, "row"],
                      ["row", *[403] * 5, 502, *[404] * 5, "row"],
                      ["cut", 403, "row", "row"],
                      [503, 404, "row", "row"]):
        result = capture_through(folder, responses)
        check(result == (0, len(responses)), responses, "gave", result)


@lab.test
def a_lasting_refusal_or_a_first_one_keeps_its_status(folder):
    for responses, expected in ((["row", 404], (66, 8)), (["cut", 403], (77, 8)), (["cut", 404], (66, 2)),
                                ([404], (66, 1)), ([403], (77, 1)), ([451], (69, 1))):
        result = capture_through(folder, responses)
        check(result == expected, responses, "gave", result)
    check(capture_through(folder, ["cut", 403], "--for", "500ms")[0] == 77, "--for hides the refusal")
    check("blocked for your country" in Path(folder, "capture.err").read_text(), "451 has no advice")


@lab.test
def broken_addresses_do_not_hide_a_working_one(folder):
    log, url = Path(folder, "t"), "ws://feed.test:8765/t"
    good("sc-log", "append", "--create", log, input=b"1\n")
    server = Program(folder, "server", "sc-serve", "--publish", "--listen", "127.0.0.7:8765", log)
    clients = (["sc-capture", url + "?offset=1", "--count", 1], ["sc-sub", url, "--from", 1, "--count", 1], ["sc-pub", url])
    try:
        until(lambda: "listening" in server.err(), "the server listens")
        # .4 closes each connection, .5 refuses it, and .6 never responds.
        with serving(socketserver.TCPServer, ("127.0.0.4", 8765), lambda *_: None), socket.create_server(("127.0.0.6", 8765)):
            for client, rotates in zip(clients, (False, False, True), strict=True):
                with name_server(folder, [4, 7] if rotates else [4, 5, 6, 7], rotates):
                    done = good(*client, *FAST, "--retry", 5, "--upgrade-timeout", "1s", input=b"2\n")
                    check(done.out and b"warning" in done.err, client, "did not begin with the first address")
    finally:
        server.kill()


@lab.test
def a_slow_resolver_is_named_and_the_advice_works(folder):
    def respond(connection, _):
        connection.recv(65536)
        connection.sendall(ROW)

    with name_server(folder, [1], delay_s=1), serving(socketserver.TCPServer, ("127.0.0.1", 80), respond):
        capture = ("sc-capture", "http://feed.test/", "--count", 1, "--retry", 0, "--connect-timeout")
        error = run(*capture, "100ms", ok=(69,)).err.decode()
        check("look-up of its name" in error and "DNS settings, or raise --connect-timeout" in error, error)
        good(*capture, "30s")


if __name__ == "__main__":
    check(not subprocess.check_output(["ip", "link", "show", "up"]), "run it through retries_test.sh")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    lab.main()
