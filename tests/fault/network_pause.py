"""network_pause.py [NAME]...: what TCP delivers after a pause of the network is recorded, also with --standby.

Each scenario runs in a process with a new network namespace, and takes down its only interface, the loopback.
"""

import asyncio
import ctypes
import fcntl
import multiprocessing
import os
import socket
import struct
import sys
from pathlib import Path

from broadcast import join_late
from feed_lab import Run, attempt, scenario, selected, summarize

CLONE_NEWUSER, CLONE_NEWNET = 0x10000000, 0x40000000
SIOCSIFFLAGS, IFF_UP = 0x8914, 1


def enter_new_network() -> None:
    """Without the privilege for that, it needs a user namespace too."""
    unshare, uid, gid = ctypes.CDLL(None, use_errno=True).unshare, os.geteuid(), os.getegid()
    if unshare(CLONE_NEWNET) < 0:
        if unshare(CLONE_NEWUSER | CLONE_NEWNET) < 0:
            raise OSError(os.strerror(ctypes.get_errno()))
        for name, text in ("setgroups", "deny"), ("uid_map", f"{uid} {uid} 1"), ("gid_map", f"{gid} {gid} 1"):
            Path("/proc/self", name).write_text(text)
    set_loopback(IFF_UP)


def set_loopback(flags: int) -> None:
    with socket.socket() as handle:
        fcntl.ioctl(handle, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", flags))


async def pause_and_check(run: Run, seconds: int) -> None:
    set_loopback(0)
    for peer in run.feed.peers:
        peer.catch_up()
    await run.play(seconds)
    set_loopback(IFF_UP)
    await run.play(seconds)  # TCP doubles its waits, so it can take as long again
    await run.stop()
    await run.check_rows()


@scenario(8, 15)
async def without_standby(run: Run, seconds: int) -> None:
    run.feed.rate, run.feed.admit = 200, join_late
    run.start()
    await run.play(1)
    await pause_and_check(run, seconds)


@scenario(8, 15)
async def standby_is_level(run: Run, seconds: int) -> None:
    run.feed.rate, run.feed.admit = 200, join_late
    run.start("--standby")
    await run.event("standby_ready")
    await pause_and_check(run, seconds)


@scenario(8, 15)
async def standby_is_ahead(run: Run, seconds: int) -> None:
    """The last messages before the pause have reached only the standby."""
    run.feed.rate, run.feed.admit = 200, join_late
    run.start("--standby")
    await run.event("standby_ready")
    run.feed.peers[0].slow_down(0)
    await run.play(0.1)
    await pause_and_check(run, seconds)


def attempt_in_new_network(name: str) -> str:
    try:
        enter_new_network()
    except OSError as error:
        print(f"SKIP {name}: cannot create a network namespace: {error}", flush=True)
        return "SKIP"
    return asyncio.run(attempt(name, 0))


names = selected()
with multiprocessing.get_context("fork").Pool(len(names) or 1, maxtasksperchild=1) as pool:
    sys.exit(summarize(pool.map(attempt_in_new_network, names, chunksize=1)))
