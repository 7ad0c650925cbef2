"""Serves the lines of the file `rows` as server-sent events, whose ids are their line numbers. Prints its URL.

The path selects a kind of feed:

    /exact       resumes after Last-Event-ID
    /inclusive   resumes with that event
    /flaky       like /exact, but each resumption first meets two responses with status 500
    /overloaded  like /exact, but each resumption first meets an error event
    /paged       like /exact, but ends each response after 500 events
    /named       like /exact, but the events are named odd and even
    /counter     never replays: sends the lines of `new`, with ids that start at 1
    /snapshot    sends one event that never changes
    /answer      sends the lines of `new` without ids, then [DONE], and ends the response
"""

import collections
import http.server
import pathlib

attempts = collections.Counter()


def events(file, after=0):
    lines = pathlib.Path(file).read_text().splitlines()
    return [f"id: {n}\ndata: {line}\n\n" for n, line in enumerate(lines, 1) if n > after]


class Feed(http.server.BaseHTTPRequestHandler):
    def respond(self, parts, stays=True):
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.end_headers()
        self.wfile.write("".join(parts).encode())
        if stays:
            self.rfile.read()

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        last = int(self.headers.get("Last-Event-ID", 0))
        size = pathlib.Path("rows").stat().st_size
        attempts[size] += 1
        is_later = size > min(attempts)

        if self.path == "/flaky" and is_later and attempts[size] <= 2:
            self.send_error(500)
        elif self.path == "/overloaded" and is_later and attempts[size] == 1:
            self.respond(["event: error\ndata: overloaded\n\n"], stays=False)
        elif self.path == "/inclusive":
            self.respond(events("rows", last - 1))
        elif self.path == "/paged":
            self.respond(events("rows", last)[:500], stays=False)
        elif self.path == "/named":
            self.respond(f"event: {('even', 'odd')[n % 2]}\n{event}" for n, event in enumerate(events("rows", last), last + 1))
        elif self.path == "/counter":
            self.respond(events("new"))
        elif self.path == "/snapshot":
            self.respond(['id: 1\ndata: {"state":"open"}\n\n'])
        elif self.path == "/answer":
            self.respond([event.partition("\n")[2] for event in events("new")] + ["data: [DONE]\n\n"], stays=False)
        else:
            self.respond(events("rows", last))

    do_POST = do_GET


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Feed)
print(f"http://127.0.0.1:{server.server_port}", flush=True)
server.serve_forever()
