"""One stream in sc, Redis, NATS JetStream or Kafka, each of which syncs a row before it acknowledges it (see durable.py)."""

import json
import os
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, nullcontext
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from peer_programs import PEERS, free_port, unpacked, wait_for

Setting = tuple[str, ...]

SAMPLE_ROWS = 1_000_000  # Kafka's client holds these in memory, and repeats them
SUBSCRIBE_S = 20
LATENCY_RATE = 500
LATENCY_ROWS = 4 * LATENCY_RATE  # the first second is not counted


def ticks(b: Any, rows: int, seed: int = 1) -> list[str]:
    """The command that generates 100-byte trades with random prices, amounts and ids."""
    return [b.tool("pubbench"), "--format", "tick", "--first", "1000000", "--seed", str(seed), "--msgs", str(rows)]


def sub_command(b: Any, url: str, rows: int) -> list[str]:
    """It exits with status 0 only after printing the first ROWS rows."""
    return [b.prog("sc-sub"), "-q", "--from", "1", "--count", str(rows), "--idle", "20s", "--retry", "0", url]


def count_lines(command: list[str]) -> int:
    with subprocess.Popen(command, stdout=subprocess.PIPE) as child:
        return int(subprocess.check_output(["wc", "-l"], stdin=child.stdout))


def wall_seconds(command: list[str]) -> float:
    """Discards the output. A timeout would make Python poll, which rounds the time up by as much as 50 ms."""
    began = time.perf_counter()
    subprocess.run(command, stdout=subprocess.DEVNULL, check=True)
    return time.perf_counter() - began


def windows(in_flight: int, counts: tuple[int, ...] = (1, 2, 5)) -> list[Setting]:
    """Ways to divide the rows in flight into batches."""
    return [(f"window={window}", f"batch={in_flight // window}") for window in counts if window <= in_flight]


def finish(b: Any, child: Any) -> bytes:
    """Waits for a child that must succeed, and returns its output if that is a pipe."""
    output = child.communicate()[0] or b""
    b.stop(child)
    if child.returncode:
        sys.exit(f"bench: {shlex.join(child.args)} exited with status {child.returncode}: {output.decode()}")
    return output


def wait_until_subscribed(child: Any, is_subscribed: Callable[[], bool]) -> None:
    deadline = time.monotonic() + SUBSCRIBE_S
    while not is_subscribed():
        if child.poll() is not None or time.monotonic() > deadline:
            sys.exit(f"bench: {shlex.join(child.args)} did not subscribe")
        time.sleep(0.005)


def check_received(got: Any, rows: int) -> None:
    """GOT is fanbench's result. With --pub, it has two reasons to stop at the last row, and reports the first that it notices."""
    received_all = got["end"] == "msgs" or (got["end"] == "published" and got["published"] == rows)
    if not received_all or "error" in got or got.get("pub_status"):
        sys.exit(f"bench: a subscriber did not receive {rows} rows: {got}")


class Stream(ABC):
    """An empty stream, whose files are below `dir`."""

    dir: str
    replay_rows = 8_000_000  # enough to make the start of a subscriber negligible

    @abstractmethod
    def settings(self, in_flight: int) -> list[Setting]:
        """The client settings worth trying, none of which exceeds IN_FLIGHT unacknowledged rows."""

    @abstractmethod
    def publish(self, rows: int, in_flight: int, setting: Setting, live: bool = False) -> float:
        """The seconds until every row is acknowledged and, if LIVE, received by a subscriber that was waiting for the first."""

    @abstractmethod
    def load(self, compressed: bool) -> None:
        """Store `replay_rows` rows, untimed."""

    @abstractmethod
    def stored(self) -> int:
        """The server's count of rows."""

    @abstractmethod
    def latency(self) -> list[float]:
        """The p50 and p99 from publisher to subscriber, in microseconds."""

    @abstractmethod
    def replay(self) -> float:
        """Rows a second to one subscriber."""

    def replay_with_times(self) -> float:
        """The peers deliver each row's time anyway."""
        return self.replay()

    @abstractmethod
    def close(self) -> None:
        """Delete the stream."""

    def disk_bytes(self) -> int:
        return sum(path.stat().st_blocks * 512 for path in Path(self.dir).rglob("*"))


class Served(Stream):
    """A stream with a server of its own, which pubbench writes and fanbench reads."""

    server: subprocess.Popen[bytes]
    port: int
    path = "/"
    pub_options: Setting
    fan_options: Setting

    def __init__(self, b: Any) -> None:
        self.b = b
        self.dir = tempfile.mkdtemp(dir=b.dir)

    def start(self, peer: str, program: str, *args: str) -> None:
        command, env = unpacked(peer, program, *args)
        self.server = self.b.spawn(command, env=env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, cwd=self.dir)
        wait_for(self.server, self.port, peer)

    def publisher(self, source: list[str], in_flight: int) -> list[str]:
        return [*source, "--port", str(self.port), "--acks", str(in_flight), *self.pub_options]

    def settings(self, in_flight: int) -> list[Setting]:
        return [("connections=1",)]

    def publish(self, rows: int, in_flight: int, setting: Setting, live: bool = False) -> float:
        count = int(setting[0].removeprefix("connections="))
        return self.acknowledge(rows, [self.publisher(ticks(self.b, (rows + i) // count, i + 1), in_flight // count)
                                       for i in range(count)], live)

    @contextmanager
    def subscribed(self, rows: int) -> Iterator[None]:
        """Begins once a subscriber waits for the first row, and ends once it has received ROWS rows."""
        ready = Path(self.dir, "subscribed")
        child = self.b.spawn([self.b.tool("fanbench"), "--port", str(self.port), "--path", self.path, "--quiet",
                              "--ready-file", str(ready), *self.receiving(rows)], stdout=subprocess.PIPE)
        wait_until_subscribed(child, ready.exists)
        yield
        check_received(json.loads(finish(self.b, child)), rows)

    def run(self, rows: int, publishers: list[list[str]], live: bool) -> tuple[float, list[bytes]]:
        """The seconds of `publish` for these commands, and their outputs."""
        with self.subscribed(rows) if live else nullcontext():
            began = time.perf_counter()
            children = [self.b.spawn(command, stdout=subprocess.PIPE) for command in publishers]
            outputs = [finish(self.b, child) for child in children]
        return time.perf_counter() - began, outputs

    def acknowledge(self, rows: int, publishers: list[list[str]], live: bool) -> float:
        """The seconds of `publish` for these pubbench commands."""
        seconds, outputs = self.run(rows, publishers, live)
        if (acknowledged := sum(json.loads(output)["acked"] for output in outputs)) != rows:
            sys.exit(f"bench: {acknowledged} of {rows} rows were acknowledged")
        return seconds

    def receiving(self, rows: int) -> list[str]:
        """The options with which fanbench reads the first ROWS rows."""
        return ["--msgs", str(rows), "--idle", "20", *self.fan_options]

    def subscribe(self, rows: int, *options: str) -> Any:
        got = self.b.fan(self.port, self.path, *self.receiving(rows), *options)
        check_received(got, rows)
        return got

    def latency(self) -> list[float]:
        source = [self.b.tool("pubbench"), "--format", "trade", "--rate", str(LATENCY_RATE), "--msgs", str(LATENCY_ROWS)]
        got = self.subscribe(LATENCY_ROWS, "--latency", "--warmup", "1", "--pub", shlex.join(self.publisher(source, 10_000)))
        return [got["lat_us"]["p50"], got["lat_us"]["p99"]]

    def replay(self) -> float:
        got = self.subscribe(self.replay_rows)
        if got["frames"] != self.replay_rows:
            sys.exit(f"bench: a replay had {got['frames']} of {self.replay_rows} rows")
        return float(got["frames_s"])

    def close(self) -> None:
        self.b.stop(self.server)
        shutil.rmtree(self.dir)


class ScMinimal(Served):
    """sc-serve with the same minimal clients as the peers."""

    path = "/bench?offset=1"
    pub_options = ("--proto", "ws", "--path", "/bench?publish")
    fan_options = ("--greeting",)

    def __init__(self, b: Any) -> None:
        super().__init__(b)
        self.log = os.path.join(self.dir, "bench")
        subprocess.run([b.prog("sc-log"), "-q", "create", self.log], check=True)
        self.server, self.port = b.serve("--publish", self.log)

    def settings(self, in_flight: int) -> list[Setting]:
        return windows(in_flight, (1, 2, 5, 10))

    def publish(self, rows: int, in_flight: int, setting: Setting, live: bool = False) -> float:
        batch = setting[1].removeprefix("batch=")
        return self.acknowledge(rows, [[*self.publisher(ticks(self.b, rows), in_flight), "--frame-rows", batch]], live)

    def load(self, compressed: bool) -> None:
        self.publish(self.replay_rows, 10_000, ("window=5", "batch=2000"))
        self.b.stop(self.server)
        if compressed:
            subprocess.run([self.b.prog("sc-seal"), "-q", "--force", self.log], check=True)
        # The smallest ring makes a replay read the files.
        self.server, self.port = self.b.serve("--ring", "64K", self.log)

    def stored(self) -> int:
        return count_lines([self.b.prog("sc-log"), "read", self.log])


class Sc(ScMinimal):
    """sc-serve with sc-pub and sc-sub. Latency is measured by fanbench."""

    def pub_command(self, *options: str) -> str:
        """sc-pub exits with status 0 only if every row was acknowledged."""
        return shlex.join([self.b.prog("sc-pub"), "-q", "--bare", *options, f"ws://127.0.0.1:{self.port}/bench"])

    def publisher(self, source: list[str], in_flight: int) -> list[str]:
        return ["sh", "-c", f"{shlex.join(source)} --json /dev/null | {self.pub_command()}"]

    def publish(self, rows: int, in_flight: int, setting: Setting, live: bool = False) -> float:
        """The rows are generated beforehand, as they are for Kafka."""
        with tempfile.NamedTemporaryFile(dir=self.b.dir) as file:
            subprocess.run([*ticks(self.b, rows), "--json", "/dev/null"], stdout=file, check=True)
            os.fsync(file.fileno())
            command = self.pub_command(*("--" + option for option in setting))
            return self.run(rows, [["sh", "-c", f"exec {command} <{shlex.quote(file.name)}"]], live)[0]

    def subscriber(self, rows: int) -> list[str]:
        return sub_command(self.b, f"ws://127.0.0.1:{self.port}/bench", rows)

    def has_subscriber(self) -> bool:
        with closing(HTTPConnection("127.0.0.1", self.port, timeout=SUBSCRIBE_S)) as connection:
            connection.request("GET", "/stats")
            return bool(json.load(connection.getresponse())["streams"][0]["subscribers"])

    @contextmanager
    def subscribed(self, rows: int) -> Iterator[None]:
        child = self.b.spawn(self.subscriber(rows), stdout=subprocess.DEVNULL)
        wait_until_subscribed(child, self.has_subscriber)
        yield
        finish(self.b, child)

    def load(self, compressed: bool) -> None:
        super().load(compressed)
        if (printed := count_lines(self.subscriber(self.replay_rows))) != self.replay_rows:
            sys.exit(f"bench: sc-sub printed {printed} of {self.replay_rows} rows")

    def replay(self) -> float:
        return self.replay_rows / wall_seconds(self.subscriber(self.replay_rows))

    def replay_with_times(self) -> float:
        return self.replay_rows / wall_seconds([*self.subscriber(self.replay_rows), "--times"])


class Redis(Served):
    replay_rows = 1_000_000
    pub_options = ("--proto", "redis", "--xadd")
    fan_options = ("--proto", "redis-stream")

    def __init__(self, b: Any) -> None:
        super().__init__(b)
        self.port = free_port()
        self.start("redis", "usr/bin/redis-server", "--bind", "127.0.0.1", "--port", str(self.port), "--save", "",
                   "--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", "0")

    def ask(self, *words: str) -> str:
        command, env = unpacked("redis", "usr/bin/redis-cli", "-h", "127.0.0.1", "-p", str(self.port), *words)
        return subprocess.check_output(command, env=env, text=True)

    def settings(self, in_flight: int) -> list[Setting]:
        """Redis reads little from each connection between two syncs, so more connections make larger commits."""
        return [(f"connections={count}",) for count in (1, 4, 20) if count <= in_flight]

    def load(self, compressed: bool) -> None:
        self.publish(self.replay_rows, 10_000, ("connections=1",))
        if compressed:
            self.ask("BGREWRITEAOF")
            while "aof_rewrite_in_progress:1" in self.ask("INFO", "persistence"):
                time.sleep(0.1)

    def stored(self) -> int:
        return int(self.ask("XLEN", "bench"))


class JetStream(Served):
    replay_rows = 1_000_000
    pub_options = ("--proto", "nats", "--js")
    fan_options = ("--proto", "nats", "--js-replay", "bench")

    def __init__(self, b: Any) -> None:
        super().__init__(b)
        self.create("always", "none")

    def create(self, sync_interval: str, compression: str) -> None:
        self.port = free_port()
        store = tempfile.mkdtemp(dir=self.dir)
        config = self.b.path("nats.conf")
        Path(config).write_text(json.dumps({"listen": f"127.0.0.1:{self.port}",
                                            "jetstream": {"store_dir": store, "sync_interval": sync_interval}}))
        self.start("jetstream", "usr/sbin/nats-server", "-c", config)
        self.ask("CREATE", json.dumps({"name": "bench", "storage": "file", "compression": compression}))

    def ask(self, verb: str, body: str = "") -> Any:
        with socket.create_connection(("127.0.0.1", self.port), 60) as connection, connection.makefile() as lines:
            connection.sendall(f'CONNECT {{"verbose":false}}\r\nSUB reply 1\r\n'
                               f'PUB $JS.API.STREAM.{verb}.bench reply {len(body)}\r\n{body}\r\n'.encode())
            reply = json.loads(next(line for line in lines if line.startswith("{")))
        if "error" in reply:
            sys.exit(f"bench: JetStream refused {verb}: {reply['error']}")
        return reply

    def load(self, compressed: bool) -> None:
        """A sync for each row would take minutes, and changes neither the files nor their replay."""
        self.b.stop(self.server)
        self.create("2m", "s2" if compressed else "none")
        self.publish(self.replay_rows, 4000, ("connections=1",))

    def stored(self) -> int:
        return int(self.ask("INFO")["state"]["messages"])


class KafkaNode:
    """A combined broker and controller, and the client of peers/KafkaClient.java. Both stay warm for the whole group."""

    # The heap and collector of Kafka's start scripts, without their JMX agent.
    JAVA = ["java", "-Xms1G", "-Xmx1G", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
            "-Djava.net.preferIPv4Stack=true", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", f"{PEERS}/kafka/*"]

    def __init__(self, b: Any) -> None:
        self.b, self.dir, self.topics = b, b.path("kafka"), 0
        port = controller = free_port()
        while controller == port:
            controller = free_port()
        config, rows = b.path("kafka.properties"), b.path("ticks")
        Path(config).write_text(f"""
            process.roles=broker,controller
            node.id=1
            listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@127.0.0.1:{controller}
            log.dirs={self.dir}
            log.flush.interval.messages=1
            socket.send.buffer.bytes=-1
            socket.receive.buffer.bytes=-1
            message.max.bytes=2097152
            auto.create.topics.enable=false
            # No background writes during the turns of the other servers.
            metadata.max.idle.interval.ms=0
            log.segment.delete.delay.ms=0
            log.initial.task.delay.ms=0
            """)
        subprocess.run([*self.JAVA, "kafka.tools.StorageTool", "format", "--cluster-id", "c2MtYmVuY2gtY2x1c3Rlcg",
                        "--config", config], stdout=subprocess.DEVNULL, check=True)
        self.broker = b.spawn([*self.JAVA, "kafka.Kafka", config], stdout=subprocess.DEVNULL)
        with open(rows, "wb") as file:
            subprocess.run([*ticks(b, SAMPLE_ROWS), "--json", os.devnull], stdout=file, check=True)
        wait_for(self.broker, port, "kafka")
        source = os.path.join(os.path.dirname(os.path.realpath(__file__)), "peers", "KafkaClient.java")
        self.client = b.spawn([*self.JAVA, source, str(port), rows], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def ask(self, *words: object) -> list[float]:
        print(*words, file=self.client.stdin, flush=True)
        if not (reply := self.client.stdout.readline()):
            sys.exit(f"bench: Kafka's client failed at '{words[0]}'")
        return [float(word) for word in reply.split()]

    def close(self) -> None:
        self.b.stop(self.client)
        self.b.stop(self.broker)
        shutil.rmtree(self.dir)


class Kafka(Stream):
    """A topic of one partition, which is ordered like the other streams."""

    def __init__(self, node: KafkaNode) -> None:
        node.topics += 1
        self.node, self.topic = node, f"bench{node.topics}"
        self.dir = os.path.join(node.dir, self.topic + "-0")
        node.ask("create", self.topic)

    def settings(self, in_flight: int) -> list[Setting]:
        """The advice for throughput is large batches and lz4."""
        return [(*setting, f"compression={codec}") for setting in windows(in_flight)
                for codec in (("none", "lz4") if in_flight > 100 else ("none",))]

    def publish(self, rows: int, in_flight: int, setting: Setting, live: bool = False) -> float:
        return self.node.ask("live" if live else "publish", self.topic, rows, *(option.split("=")[1] for option in setting))[0]

    def load(self, compressed: bool) -> None:
        self.publish(self.replay_rows, 10_000, ("window=5", "batch=2000", "compression=" + ("zstd" if compressed else "none")))

    def stored(self) -> int:
        return int(self.node.ask("stored", self.topic)[0])

    def latency(self) -> list[float]:
        return self.node.ask("latency", self.topic, LATENCY_ROWS, LATENCY_RATE)

    def replay(self) -> float:
        return self.node.ask("replay", self.topic, self.replay_rows)[0]

    def close(self) -> None:
        self.node.ask("delete", self.topic)
