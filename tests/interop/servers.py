"""Real servers as sources for scenario.py."""

import base64
import contextlib
import json
import socket
import ssl
import subprocess
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path

from scenario import EVERY_BYTE, INTEROP, WAIT_S, Source, is_listening, recipe, reserve_port, run


class HttpSource(Source):
    def headers(self) -> dict[str, str]:
        return {}

    def connect(self) -> HTTPConnection:
        return HTTPConnection("127.0.0.1", self.port, timeout=WAIT_S)

    def request(self, method: str, path: str, *bodies: bytes) -> bytes:
        """Sends a request for each body, and returns the last response."""
        with contextlib.closing(self.connect()) as connection:
            for body in bodies or [b""]:
                connection.request(method, path, body, self.headers())
                response = connection.getresponse()
                text = response.read()
                if response.status >= 300:
                    raise OSError(text)
        return text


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
        self.request("POST", "/t", *payloads)

    def payload(self, row: int) -> bytes:
        return b"%d" % row


class Ntfy(HttpSource):
    replays = is_durable = has_backlog = True
    is_ordered = False
    burst = 200

    def server(self) -> list[str]:
        conf = {
            "listen-http": f"127.0.0.1:{self.port}",
            "base-url": f"http://127.0.0.1:{self.port}",
            "attachment-cache-dir": "attachments",
            "cache-file": "cache.db" if self.is_durable else "",
            "cache-startup-queries": "pragma journal_mode = WAL; pragma synchronous = normal;",
            "visitor-request-limit-burst": 100000,
        }
        Path("conf").write_text(json.dumps(conf))
        return [f"{INTEROP}/ntfy/bin/ntfy", "serve", "--config", "conf"]

    def capture(self) -> list[str]:
        return recipe("ntfy", {"https://ntfy.example": f"http://{self.relay.address}"})

    def publish(self, payloads: list[bytes]) -> None:
        self.request("POST", "/events", *payloads)

    def payload(self, row: dict) -> bytes:
        return self.request("GET", row["attachment"]["url"]) if "attachment" in row else row["message"].encode()


class ForgetfulNtfy(Ntfy):
    """A restart forgets the messages, and a replay after an id repeats none."""

    is_durable = False

    def capture(self) -> list[str]:
        return [*super().capture(), "--resume", ".id"]


class ProtectedNtfy(Ntfy):
    """Anyone may publish, but reading needs the token."""

    def server(self) -> list[str]:
        token = "tk_" + "s" * 29
        Path("token").write_text(token)
        unusable_hash = "$2a$10$" + "a" * 53
        options = f"""--auth-file users.db --auth-default-access write-only
            --auth-users test:{unusable_hash}:admin --auth-tokens test:{token}"""
        return [*super().server(), *options.split()]

    def capture(self) -> list[str]:
        return [*super().capture(), "--token-file", "token"]


class Nats(Source):
    # Text with every control character, which also imitates the protocol.
    binary = EVERY_BYTE.decode("latin-1").encode() + b"MSG events.a 1 1\r\n1\r\nPING\r\n-ERR 'Authorization Violation'\r\n"

    def __init__(self) -> None:
        super().__init__()
        self.publisher_port = reserve_port()

    def server(self) -> list[str]:
        Path("conf").write_text(f"""
            listen: "127.0.0.1:{self.publisher_port}"
            websocket {{listen: "127.0.0.1:{self.port}", no_tls: true, authorization {{token: secret, timeout: {WAIT_S}}}}}
            """)
        return [f"{INTEROP}/nats/usr/sbin/nats-server", "-c", "conf"]

    def is_ready(self) -> bool:
        return is_listening(self.publisher_port)

    def capture(self) -> list[str]:
        return recipe("nats", {"wss://nats.example": f"ws://{self.relay.address}"})

    def publish(self, payloads: list[bytes]) -> None:
        messages = b"".join(b"PUB events.a %d\r\n%s\r\n" % (len(payload), payload) for payload in payloads)
        with socket.create_connection(("127.0.0.1", self.publisher_port), WAIT_S) as connection:
            connection.sendall(b'CONNECT {"verbose":false}\r\n' + messages + b"PING\r\n")
            assert b"PONG\r\n" in connection.makefile("rb")

    def payload(self, row: dict) -> bytes:
        assert row["subject"] == "events.a"
        return row["data"].encode()


class Centrifuge(HttpSource):
    replays = True
    history = 300  # as in centrifuge/main.go

    def server(self) -> list[str]:
        return [f"{INTEROP}/centrifuge/centrifuge", f"127.0.0.1:{self.port}"]

    def capture(self) -> list[str]:
        return recipe("centrifuge", {"wss://centrifuge.example": f"ws://{self.relay.address}"})

    def publish(self, payloads: list[bytes]) -> None:
        # Indentation puts the separator inside each message.
        messages = json.dumps([{"text": payload.decode("latin-1")} for payload in payloads], indent=1)
        self.request("POST", "/publish", messages.encode())

    def payload(self, row: dict) -> bytes | None:
        return row["data"]["text"].encode("latin-1") if "data" in row else None


class Kubernetes(HttpSource):
    """Each message replaces the same object, so a new list cannot pass for a replay."""

    replays = True
    burst = 300
    objects = "/api/v1/namespaces/default/configmaps"
    certificate = "certificates/apiserver.crt"
    etcd: subprocess.Popen

    def __init__(self) -> None:
        super().__init__()
        self.etcd_url = f"http://127.0.0.1:{reserve_port()}"
        Path("token").write_text("secret\n")
        Path("accounts").write_text("secret,test,test,system:masters\n")
        run("openssl", "genrsa", "-out", "key", "2048").check_returncode()

    def server(self) -> list[str]:
        options = f"""--etcd-servers {self.etcd_url} --secure-port {self.port} --permit-address-sharing --cert-dir certificates
            --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none --token-auth-file accounts
            --service-account-key-file key --service-account-signing-key-file key --service-account-issuer test
            --authorization-mode RBAC"""
        # WatchList needs a newer etcd than the pinned one.
        return [f"{INTEROP}/kubernetes/bin/kube-apiserver", *options.split(), "--feature-gates", "WatchList=false"]

    def start(self) -> None:
        options = f"""--listen-client-urls {self.etcd_url} --advertise-client-urls {self.etcd_url}
            --listen-peer-urls http://127.0.0.1:0"""
        self.etcd = subprocess.Popen([f"{INTEROP}/etcd/bin/etcd", *options.split()])
        super().start()

    def stop(self) -> None:
        super().stop()
        self.etcd.kill()
        self.etcd.wait()

    def headers(self) -> dict[str, str]:
        return {"Authorization": "Bearer secret", "Content-Type": "application/apply-patch+yaml"}

    def connect(self) -> HTTPConnection:
        context = ssl.create_default_context(cafile=self.certificate)
        return HTTPSConnection("127.0.0.1", self.port, timeout=WAIT_S, context=context)

    def is_ready(self) -> bool:
        try:
            self.request("GET", "/readyz")
            self.request("GET", "/api/v1/namespaces/default")
        except OSError:
            return False
        return True

    def capture(self) -> list[str]:
        options = recipe("kubernetes", {"kubernetes.example": self.relay.address, Kubernetes.objects: self.objects})
        return [*options, "--ca", self.certificate, "--token-file", "token"]

    def state(self, payload: bytes) -> dict:
        return {"kind": "ConfigMap", "binaryData": {"payload": base64.b64encode(payload).decode()}}

    def publish(self, payloads: list[bytes], name: str = "events") -> None:
        states = [{"apiVersion": "v1", "metadata": {"name": name}} | self.state(payload) for payload in payloads]
        self.request("PATCH", f"{self.objects}/{name}?fieldManager=test", *(json.dumps(state).encode() for state in states))

    def payload(self, row: dict) -> bytes | None:
        return base64.b64decode(row["object"]["binaryData"]["payload"]) if row["type"] in ("ADDED", "MODIFIED") else None


class KubernetesEvents(Kubernetes):
    """Events have no watch cache, so every expiry gives the same error."""

    objects = "/api/v1/namespaces/default/events"

    def state(self, payload: bytes) -> dict:
        return {"kind": "Event", "involvedObject": {"namespace": "default"}, "message": payload.decode()}

    def payload(self, row: dict) -> bytes | None:
        is_ours = row["object"]["metadata"].get("name") == "events"
        return row["object"]["message"].encode() if is_ours else None

    def compact(self) -> None:
        """As the API server does every five minutes."""
        version = json.loads(self.request("GET", self.objects))["metadata"]["resourceVersion"]
        run(f"{INTEROP}/etcd/bin/etcdctl", "--endpoints", self.etcd_url, "compact", "--physical", version).check_returncode()
