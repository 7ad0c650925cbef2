"""Real servers as sources for scenario.py."""

import contextlib
from http.client import HTTPConnection
from pathlib import Path

from scenario import INTEROP, WAIT_S, Source


class HttpSource(Source):
    def connect(self) -> HTTPConnection:
        return HTTPConnection("127.0.0.1", self.port, timeout=WAIT_S)

    def post(self, path: str, bodies: list[bytes], headers: dict[str, str] | None = None) -> None:
        with contextlib.closing(self.connect()) as connection:
            for body in bodies:
                connection.request("POST", path, body, headers or {})
                response = connection.getresponse()
                text = response.read()
                assert response.status < 300, text


class Nchan(HttpSource):
    """It replays only the last ten messages."""

    def server(self) -> list[str]:
        Path("conf").write_text(f"""
            load_module {INTEROP}/nchan/usr/lib/nginx/modules/ngx_nchan_module.so;
            daemon off;
            master_process off;
            pid nginx.pid;
            events {{}}
            http {{
                access_log off;
                client_body_temp_path temp;
                proxy_temp_path temp;
                fastcgi_temp_path temp;
                uwsgi_temp_path temp;
                scgi_temp_path temp;
                server {{
                    listen 127.0.0.1:{self.port};
                    location /t {{ nchan_pubsub; nchan_channel_id t; }}
                }}
            }}""")
        return [f"{INTEROP}/nchan/usr/sbin/nginx", "-p", ".", "-e", "stderr", "-c", "conf"]

    def capture(self) -> list[str]:
        return [f"http://{self.relay.address}/t", "--sse"]

    def publish(self, payloads: list[bytes]) -> None:
        self.post("/t", payloads)

    def payload(self, row: int) -> bytes:
        return b"%d" % row


class ForgetfulNtfy(HttpSource):
    """Without a cache file, a restart forgets the messages."""

    replays = True

    def server(self) -> list[str]:
        Path("conf").write_text("visitor-request-limit-burst: 100000\n")
        return [f"{INTEROP}/ntfy/bin/ntfy", "serve", "--config", "conf", "--listen-http", f"127.0.0.1:{self.port}"]

    def capture(self) -> list[str]:
        return [f"http://{self.relay.address}/t/json?since={{cursor}}", "--map", 'select(.event == "message")', "--resume", ".id"]

    def publish(self, payloads: list[bytes]) -> None:
        self.post("/t", payloads)

    def payload(self, row: dict) -> bytes:
        return row["message"].encode()
