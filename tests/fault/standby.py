"""standby.py [NAME]...: with --standby, a capture has each message once; and what any capture misses is in an outage."""

import asyncio
import fcntl
import gzip
import itertools
import json
import os
import re
import signal
import subprocess
import sys
import termios
import time
from collections.abc import Callable
from pathlib import Path

import lab
from broadcast import BINARY, Peer, numbered
from feed_lab import Run, main, microseconds, scenario

NOTICE = b'{"stream":"!serverShutdown","data":{"e":"serverShutdown"}}'
ON_NOTICE = '--reconnect-on=.stream == "!serverShutdown"'
ONLY_DATA = "--map=select(.n)"
SEQUENCE = "--sequence=select(.n) | {key: .channel, last: .n}"


def omit(peer: Peer) -> None:
    peer.omits = b"quotes"


def notify(peer: Peer) -> None:
    peer.send(NOTICE)


# One connection fails at a time.


@scenario("ws log", "ws pipe", "sse log", "sse pipe", "jsonl log", "jsonl pipe")
async def every_fault(run: Run, variant: str) -> None:
    run.feed.protocol, output = variant.split()
    run.start("--standby", ON_NOTICE, SEQUENCE, "--on-gap=exit", log=output == "log")
    await run.switch(Peer.cut, Peer.stall, notify, omit)
    await run.stop_exact(NOTICE, switches=4)


@scenario()
async def real_recording(run: Run) -> None:
    archive = Path(os.environ.get("SC_FEEDS", ""), "recorded.tar.zst")
    if not archive.exists():
        raise lab.Skip("SC_FEEDS is not set")
    text = subprocess.check_output(["tar", "--zstd", "-xOf", archive, "recorded/BINANCE_FUTURES.ws.1.0"])
    run.feed.messages = itertools.cycle(re.findall(rb"(?m)^[0-9.]+: (.*)", text))
    run.feed.rate = 50
    run.start("--standby")
    await run.switch(Peer.close, Peer.stall, lambda peer: setattr(peer, "omits", b"@depth"))
    await run.stop_exact(switches=3)


@scenario("active", "standby")
async def lagging(run: Run, which: str) -> None:
    late = 1 if which == "active" else 2
    later = asyncio.get_running_loop().call_later
    run.feed.deliver = lambda peer, message: later(0.4 * (peer.number == late), peer.send, message)
    run.start("--standby")
    await run.switch(Peer.cut)
    await run.stop_exact()


@scenario(Peer.cut, Peer.stall, omit, notify)
async def standby_is_replaced(run: Run, fault: Callable) -> None:
    run.start("--standby", "--retry=0", ON_NOTICE)
    await run.event("standby_ready")
    fault(run.feed.peers[1])
    await run.event("standby_lost")
    await run.event("standby_ready", 2)
    await run.switch(Peer.cut)
    await run.stop_exact()


@scenario("active first", "standby first", "active first, together", "standby first, together")
async def notice_to_both(run: Run, order: str) -> None:
    run.feed.handshake_s = 0.3
    run.start("--standby", ON_NOTICE, ONLY_DATA)
    await run.event("standby_ready")
    old = run.feed.peers[:: 1 if "active" in order else -1]
    if "together" in order:
        await run.drain()
        run.process.send_signal(signal.SIGSTOP)
    for peer in old:
        notify(peer)
        await run.play(0.1)
    run.process.send_signal(signal.SIGCONT)
    await run.until(lambda: not set(old) & set(run.feed.peers))
    await run.stop()
    await run.check_exact()


@scenario()
async def two_hosts(run: Run) -> None:
    run.start("--standby-url", run.feed.url + "other")
    await run.switch(Peer.cut)
    await run.event("standby_ready", 2)
    assert [peer.path for peer in run.feed.peers] == [b"/other", b"/"]
    await run.switch(Peer.cut)
    await run.stop_exact(switches=2)


@scenario("/", "/other")
async def one_host_is_down(run: Run, path: str) -> None:
    run.feed.refusal = lambda peer: peer.path == path.encode() and 503
    run.start("--standby-url", run.feed.url + "other")
    await run.event("standby_lost", 6)
    run.feed.refusal = lambda _: None
    await run.switch(Peer.cut)
    await run.stop_exact()


@scenario()
async def first_host_is_silent(run: Run) -> None:
    run.feed.admit = lambda peer: peer.receive() if peer.path == b"/" else asyncio.sleep(0)
    run.start("--standby-url", run.feed.url + "other")
    await run.event("connected", 2)
    await run.stop()
    await run.check_covered()


@scenario()
async def decode(run: Run) -> None:
    run.feed.deliver = lambda peer, message: peer.send(gzip.compress(message, mtime=peer.number), BINARY)
    run.start("--standby", "--decode=gzip")
    await run.switch(Peer.stall)
    await run.stop_exact()


@scenario()
async def logins_and_snapshots(run: Run) -> None:
    tokens = set()

    async def admit(peer: Peer) -> None:
        assert await peer.receive() == b"hello"
        tokens.add(await peer.receive())
        peer.send(b'{"challenge":%d}' % peer.number)
        assert await peer.receive() == b"%d" % peer.number
        peer.send(b'{"snapshot":%d}' % len(run.feed.sent))

    run.feed.admit = admit
    run.start("--standby", "--send-file=-", "--send-cmd=echo $$", "--reply=.challenge", stdin=subprocess.PIPE)
    with run.process.stdin as stdin:
        stdin.write(b"hello\n")
    await run.switch(Peer.stall, Peer.cut)
    await run.stop_exact(b'{"challenge":1}', b'{"snapshot":0}', switches=2)
    assert len(tokens) >= 3


@scenario()
async def send_follow(run: Run) -> None:
    run.feed.respond = lambda peer, request: peer.send(b'{"snapshot":"%s","at":%d}' % (request, peer.number))
    (run.directory / "requests").write_text("a\n")
    run.start("--standby", "--send-file=requests", "--send-follow")
    await run.event("standby_ready")
    (run.directory / "requests").write_text("a\nb\n")
    await run.event("standby_ready", 2)
    assert [peer.requests for peer in run.feed.peers] == [[b"a", b"b"]] * 2
    await run.switch(Peer.stall)
    await run.stop_exact(b'{"snapshot":"a","at":1}', b'{"snapshot":"b","at":1}')


@scenario("--no-idle-rows", "--idle-rows")
async def idle(run: Run, option: str) -> None:
    run.start("--standby", "--idle=2900ms", option, log=False)
    await run.switch(Peer.stall)
    await run.stop_exact()


@scenario()
async def count_is_reached_in_a_switch(run: Run) -> None:
    run.start("--standby", "--count=2000")
    await run.event("standby_ready")
    while len(run.feed.sent) < 1995:
        run.feed.publish(next(run.feed.messages))
    run.feed.peers[0].stall()
    await run.ended()
    run.feed.is_paused = True
    del run.feed.sent[2000:]
    await run.check_exact()


@scenario("SIGINT", "SIGTERM")
async def stop_with_a_ready_standby(run: Run, name: str) -> None:
    run.start("--standby")
    await run.event("standby_ready")
    await run.stop(signal.Signals[name])
    await run.check_exact()
    assert "standby" not in run.text("err")


@scenario()
async def rows_keep_their_arrival_times(run: Run) -> None:
    run.start("--standby", "--stamp=at")
    await run.event("standby_ready")
    first = len(run.feed.sent)
    run.feed.peers[0].stall()
    switch_us = microseconds((await run.event("standby_switch"))["time"])
    await run.stop()
    stamps = [json.loads(row)["at"] for row in await run.rows()]
    assert run.feed.sent[first - 1][0] < stamps[first] < switch_us - 2e6
    assert len((await run.sc_log("read", f"--until=@{switch_us / 1e6 - 2:.6f}")).splitlines()) > first


@scenario()
async def reader_waits_for_backdated_rows(run: Run) -> None:
    run.start("--standby")
    await run.event("standby_ready")
    run.feed.peers[0].stall()
    await run.play(1)
    until = f"--until=@{time.time():.6f}"
    early = await run.sc_log("read", until)
    await run.stop_exact()
    assert early == await run.sc_log("read", until)


@scenario()
async def reports(run: Run) -> None:
    async def info_is_ready() -> bool:
        return (await run.info())["standby_connection"] == {"ready": True, "switches": 1}

    def is_shown(text: bytes) -> bool:
        shown.extend(terminal.read() or b"")
        return text in shown

    shown, (master, slave) = bytearray(), os.openpty()
    os.set_blocking(master, False)
    with open(master, "rb", 0) as terminal, open(slave, "wb") as stderr:
        foreground = {"start_new_session": True, "preexec_fn": lambda: fcntl.ioctl(slave, termios.TIOCSCTTY, 0)}
        run.start("--standby", "--metrics-file=m.prom", "--metrics-interval=500ms", stderr=stderr, **foreground)
        await run.until(lambda: is_shown(b"standby ready, 0 switches"))
        await run.switch(Peer.close)
        await run.until(lambda: is_shown(b"standby ready, 1 switch"))
        await run.until(lambda: re.search(r"(?m)^sc_capture_standby_ready\S* 1", run.text("m.prom")))
        await run.until(info_is_ready)
        await run.stop_exact()
    assert "1011" in run.events("standby_switch")[0]["reason"]
    assert re.findall(r"(?m)^sc_capture_standby_\S* (\d)", run.text("m.prom")) == ["0", "1"]
    assert "standby_connection" not in await run.info()
    assert b"standby" not in await run.sc_log("info")


@scenario("--resume=.n", "--resume-start=1", "--reply-stored=.n", "--source-cmd=true", "--url-cmd=true")
async def excluded(run: Run, option: str) -> None:
    source = [] if "-cmd" in option else [run.feed.url]
    command = ["sc-capture", *source, "--standby-url", run.feed.url, option, "--log", run.log]
    done = await asyncio.to_thread(lab.run, *command, ok=[64])
    assert re.search(f"--standby.* excludes .*{option.partition('=')[0]}", done.err.decode()), done.err
    assert not run.log.exists()


@scenario("--standby-key=(", "--standby-url=ftp://127.0.0.1/")
async def invalid(run: Run, option: str) -> None:
    run.start(option)
    await run.ended(78 if "key" in option else 64)
    assert not run.feed.connections


# Feeds whose two connections are not quite the same.


@scenario()
async def recurring_message(run: Run) -> None:
    run.feed.messages = itertools.chain.from_iterable((b'{"channel":"index","price":7}', m) for m in numbered())
    run.start("--standby")
    await run.switch(Peer.cut, Peer.stall)
    await run.stop_exact(switches=2)


@scenario("--standby", "--standby-key=[.channel, .n]")
async def stamped_for_each_connection(run: Run, option: str) -> None:
    run.feed.deliver = lambda peer, message: peer.send(message[:-1] + b',"session":%d}' % peer.number)
    run.start(option, "--map=del(.session)", log=False)
    if "key" in option:
        await run.switch(Peer.stall)
    else:
        await run.event("standby_different")
        await run.play(5)
        assert len(re.findall(r"\.session.*--standby-key", run.text("err"))) == 1
    await run.stop_exact(switches="key" in option)


@scenario("pong", '{"pong":1700000000}')
async def lone_pong(run: Run, text: str) -> None:
    run.feed.respond = lambda peer, _: peer.number == 2 and peer.send(text.encode())
    run.start("--standby", "--heartbeat=ping", "--heartbeat-every=2s")
    await run.event("standby_ready")
    await run.play(12)
    await run.stop_exact(switches=0)
    assert run.feed.connections == 2


@scenario("401", "409", "message", "close")
async def second_login_is_refused(run: Run, how: str) -> None:
    async def admit(peer: Peer) -> None:
        if run.feed.peers:
            peer.close() if how == "close" else peer.send(b'{"error":true}')
            await peer.receive()

    run.feed.admit = admit
    run.feed.refusal = lambda _: run.feed.peers and how.isdigit() and int(how)
    run.start("--standby", "--exit-on=.error")
    await run.until(lambda: "only one login" in run.text("err"))
    assert run.events("standby_lost")[-1]["retry_ms"] >= 600000
    await run.stop_exact(switches=0)


@scenario("--exit-on-close=1011", "--retry=-1")
async def second_login_evicts_the_first(run: Run, option: str) -> None:
    async def admit(_: Peer) -> None:
        if run.feed.peers:
            run.feed.peers[0].close()
        await asyncio.sleep(0)

    run.feed.admit = admit
    run.start("--standby", option)
    await run.until(lambda: "only one login" in run.text("err"))
    await run.play(5)
    await run.stop()
    assert run.feed.connections <= 5


@scenario("recognized", "stopped early", "cut early")
async def queue(run: Run, end: str) -> None:
    peers = run.feed.peers
    run.feed.deliver = lambda peer, message: peer is peers[json.loads(message)["n"] % len(peers)] and peer.send(message)
    run.start("--standby")
    await run.until(lambda: len(peers) > 1)
    await run.play(0.8)
    if end == "stopped early":
        run.feed.publish(b'{"channel":"last","n":0}')
        await run.drain()
        run.feed.is_paused = True
        run.process.terminate()
        await run.ended(128 + signal.SIGTERM)
    else:
        if end == "cut early":
            peers[-1].cut()
        await run.until(lambda: "so the standby was closed" in run.text("err") and len(peers) == 1)
        await run.stop()
    discarded = sum(event["discarded"] for event in run.events("standby_different"))
    assert 0 < discarded <= len(run.feed.sent) - len(await run.rows())
    assert "if it is a queue, remove --standby" in run.text("err")
    await run.check_covered(by_offset=False)


@scenario()
async def blocked_output(run: Run) -> None:
    run.start("--standby", "--metrics-file=m.prom", "--metrics-interval=500ms", log=False, stdout=subprocess.PIPE)
    await run.event("standby_ready")
    for n in range(50):
        run.feed.publish(b'{"channel":"large","n":%d,"text":"%s"}' % (n, b"x" * 100000))
    await run.until(lambda: re.search(r"(?m)^sc_capture_output_blocked\S* 1", run.text("m.prom")))
    await run.play(5)
    with (run.directory / "out").open("wb") as out:
        reader = await asyncio.create_subprocess_exec("cat", stdin=run.process.stdout, stdout=out)
    await run.play(4)
    assert run.feed.connections == 2
    await run.switch(Peer.cut)
    await run.stop_exact()
    await reader.wait()


@scenario()
async def suspended(run: Run) -> None:
    run.start("--standby")
    await run.event("standby_ready")
    run.process.send_signal(signal.SIGSTOP)
    await run.play(5)
    run.process.send_signal(signal.SIGCONT)
    await run.play(4)
    await run.stop_exact(switches=0)


# Messages are missed. The feed is drained first, because a capture cannot know that it lags.


async def lose_all(run: Run, seconds: float, end: Callable) -> None:
    await run.play(0.5)
    await run.drain()
    peers = run.feed.peers[:]
    for peer in peers:
        peer.stall()
    await run.play(seconds)
    for peer in peers:
        end(peer)


def close_with_an_error(peer: Peer) -> None:
    peer.send(b'{"error":500}')
    peer.close()


def close_normally(peer: Peer) -> None:
    peer.close(1000)


@scenario(Peer.cut, Peer.close, close_normally, close_with_an_error, notify)
async def outage_after_a_stall(run: Run, end: Callable) -> None:
    run.start(ON_NOTICE)
    await lose_all(run, 3, end)
    await run.event("connected", 2)
    await run.stop()
    assert not (await run.check_covered())[-1].get("resumed")


@scenario('{"channel":"heartbeat"}', '{"type":"heartbeat","time":1700000000}', '{"pong":1700000000}', '[17,"hb"]')
async def outage_with_heartbeats(run: Run, text: str) -> None:
    run.feed.respond = lambda peer, _: peer.send(text.encode())
    run.start("--heartbeat=ping", "--heartbeat-every=500ms")
    await lose_all(run, 4, Peer.close)
    await run.stop()
    await run.check_covered()


@scenario("", '{"event":"welcome"}', '{"result":null,"id":1}')
async def outage_with_a_late_subscription(run: Run, greeting: str) -> None:
    async def admit(peer: Peer) -> None:
        await peer.receive()
        if greeting:
            peer.send(greeting.encode())
        await asyncio.sleep(1)

    run.feed.admit = admit
    run.start("--send=subscribe")
    await run.play(3)
    await lose_all(run, 0, Peer.cut)
    await run.stop()
    assert len(await run.check_covered()) == 1


@scenario()
async def outage_soon_after_a_slow_handshake(run: Run) -> None:
    run.feed.handshake_s = 2
    run.start("--send=subscribe", SEQUENCE)
    await lose_all(run, 1, Peer.cut)
    await run.stop()
    (disconnect,) = await run.check_covered()
    gaps = [outage for outage in (await run.info())["outages"] if outage["kind"] == "gap"]
    assert [gap["began"] <= disconnect["began"] for gap in gaps] == [True, True]


@scenario("SIGKILL --standby", "SIGKILL --no-standby", "SIGTERM --standby", "SIGTERM --no-standby")
async def outage_between_runs(run: Run, variant: str) -> None:
    name, option = variant.split()
    run.start(option)
    await run.play(4)
    await lose_all(run, 2, lambda _: None)
    run.process.send_signal(signal.Signals[name])
    await run.ended(128 + signal.Signals[name])
    run.start(option)
    await run.event("connected", 2)
    await run.stop()
    await run.check_covered()


@scenario("both", "active", "standby")
async def outage_of_both(run: Run, cut: str) -> None:
    """Both stall, and one or both of them end."""
    run.start("--standby")
    await run.event("standby_ready")
    spared = {"active": 2, "standby": 1}.get(cut)
    await lose_all(run, 1, lambda peer: peer.number == spared or peer.cut())
    await run.event("connected", 2)
    await run.stop()
    await run.check_covered()


@scenario()
async def outage_of_a_channel_on_both(run: Run) -> None:
    run.start("--standby")
    await run.event("standby_ready")
    first = run.feed.peers[0]
    omit(first)
    run.feed.peers[1].cut()
    await run.until(lambda: first not in run.feed.peers)
    await run.stop()
    await run.check_covered()


@scenario("kill", "cut")
async def outage_before_an_omission_is_noticed(run: Run, end: str) -> None:
    run.start("--standby")
    await run.event("standby_ready")
    await run.drain()
    omit(run.feed.peers[0])
    if end == "kill":
        await run.play(1.5)
        run.process.kill()
        await run.ended(128 + signal.SIGKILL)
        run.start("--standby")
    else:
        await run.play(0.4)
        for peer in run.feed.peers[::-1]:
            peer.cut()
            await run.play(0.1)
    await run.event("connected", 2)
    await run.stop()
    if len(await run.rows()) < len(run.feed.sent):  # on a slow machine, a switch may come first
        await run.check_covered()


@scenario()
async def gap_gets_a_new_subscription(run: Run) -> None:
    run.start("--standby", SEQUENCE, "--on-gap=reconnect")
    await run.event("standby_ready")
    next(run.feed.messages)
    await run.event("connected", 2)
    await run.stop()
    assert not run.events("standby_switch")
    assert "gap" in [outage["kind"] for outage in (await run.info())["outages"]]


@scenario()
async def doubt_gets_a_new_subscription(run: Run) -> None:
    run.feed.deliver = lambda peer, message: peer.send(message[:-1] + b',"to":%d}' % id(peer))
    run.start("--standby", SEQUENCE, "--on-gap=reconnect")
    await run.event("standby_different")
    await run.event("connected", 2)
    assert "it may have a gap" in run.events("lost")[0]["reason"]
    run.process.terminate()
    await run.ended(128 + signal.SIGTERM)


@scenario()
async def briefly_omitted_message_is_recorded_late(run: Run) -> None:
    run.start("--standby")
    await run.event("standby_ready")
    await run.play(20)  # until the message cannot be taken for a part of the opening
    first = run.feed.peers[0]
    omit(first)
    run.feed.publish(next(run.feed.messages))
    run.feed.publish(next(run.feed.messages))
    first.omits = None
    await run.event("standby_switch")
    await run.stop()
    assert sorted(await run.rows()) == sorted(message for _, message in run.feed.sent)


@scenario("ws", "sse")
async def outage_is_marked_as_resumed(run: Run, protocol: str) -> None:
    """The feed never replays, so an event id is not enough. With --resume, the user has stated that it does."""
    run.feed.protocol = protocol
    if protocol == "sse":
        run.feed.deliver = lambda peer, message: peer.send(message + b"\nid: %d" % len(run.feed.sent))
        run.start()
    else:
        run.start("--resume=.n", "--send={cursor}")
    await lose_all(run, 1, Peer.cut)
    await run.stop()
    assert (await run.check_covered())[-1].get("resumed", False) == (protocol == "ws")


sys.exit(asyncio.run(main()))
