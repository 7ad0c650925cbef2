"""Send the requests of a table to a server on 127.0.0.1, and check each response. See access-rule.bats.

access_rows.py PROGRAM PORT [CERTIFICATE] <TABLE
"""

import http.client
import ssl
import sys

WEBSOCKET = {"Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "A" * 22 + "=="}
# method, target, headers, and the statuses of success
COMMON = {
    "get": ("GET", "/metrics", {}, {200}),
    "head": ("HEAD", "/metrics", {}, {200}),
    "health": ("GET", "/health", {}, {200}),
    "healthz": ("GET", "/healthz", {}, {200}),
}
REQUESTS = {
    "sc-serve": {**COMMON, "socket": ("GET", "/t", WEBSOCKET, {101}), "write": ("GET", "/t?publish", WEBSOCKET, {101})},
    "sc-broker": {**COMMON, "socket": ("GET", "/e", WEBSOCKET, {101}), "write": ("GET", "/e", WEBSOCKET, {101})},
    "sc-streams": {**COMMON, "socket": ("GET", "/metrics", WEBSOCKET, {200}), "write": ("PUT", "/v1/stream/a", {}, {200, 201})},
}


def connect(port, certificate=None):
    if certificate:
        return http.client.HTTPSConnection("127.0.0.1", port, timeout=60, context=ssl.create_default_context(cafile=certificate))
    return http.client.HTTPConnection("127.0.0.1", port, timeout=60)


def check(program, connection, row):
    """What is wrong with the response, or None."""
    expected, kind, host, origin, *extra = row.split(maxsplit=4)
    method, target, headers, successes = REQUESTS[program][kind]
    headers = {**headers, "Host": host, **dict(field.split(": ") for field in extra)}
    if origin != "-":
        headers["Origin"] = origin
    connection.request(method, target, headers=headers)
    response = connection.getresponse()
    body = response.read().decode()
    connection.close()
    if expected == "ok":
        right = response.status in successes
    elif expected == "401":
        right = response.status == 401
    else:
        option = expected.replace("--origin", "--cors") if program == "sc-streams" else expected
        right = response.status == 403 and (method == "HEAD" or body.endswith(f" {option}\n"))
    return None if right else f"{response.status} {body[:120]!r}"


def main(program, *address):
    rows = [row.strip() for row in sys.stdin if not row.startswith("#")]
    failed = not rows
    for row in rows:
        if problem := check(program, connect(*address), row):
            print(f"{program}: {row}: {problem}")
            failed = True
    return failed


sys.exit(main(*sys.argv[1:]))
