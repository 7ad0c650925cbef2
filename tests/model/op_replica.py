"""Operations on a replicated log."""

import signal
import time
from dataclasses import replace

import files
from advice import run, send
from appender import Appender
from audit import audit
from operations import LOGS_MAX, OPERATIONS, apply, batch, operation, store_option
from state import Log, World

LEASE_S = 1


@operation(5, always=True, on="replica", beside="leader archive-incident")
def replicate(world: World, log: Log) -> None:
    path = world.new_path(log.name) if len(world.logs) < LOGS_MAX and world.chance(0.5) else log.path
    if not (log.store.leader and log.store.leader.path == path):
        run(world, f"sc-log replicate {path} --once --store {log.store.url}", insist=True)


@operation(2, on="replica", needs_space=True)
def replace_node(world: World, log: Log) -> None:
    world.accidents += 1
    world.remove(log.path)
    run(world, f"sc-log replicate {world.new_path(log.name)} --once --store {log.store.url}", insist=True)


@operation(3, on="replica")
def prune_store(world: World, log: Log) -> None:
    run(world, f"sc-log append {log.path}{store_option(world, log)} --keep-store 0", batch(world), insist=True)


@operation(3, on="replica", needs_space=True)
def lead(world: World, log: Log) -> None:
    """Other operations happen while a leader runs. It then stops or is killed."""
    store = log.store
    leader = Appender(world, f"sc-log append {log.path}{store_option(world, log)} --lease-ttl {LEASE_S}s --keep-store 0")
    store.leader, world.leader = log, leader
    names = [name for name in world.enabled if "leader" in OPERATIONS[name].beside]
    for _ in range(world.pick([1, 2, 3])):
        if leader.running and not world.faults:
            send(leader, batch(world))
            leader.wait_for_lead()
            audit(world)
        if leader.running and not world.faults:
            apply(world, world.pick(names))
            audit(world)
    if leader.running and not world.faults:
        send(leader, batch(world))
    if world.chance(0.3):
        leader.signal(signal.SIGKILL)
    leader.stop()


def wait_for_renewal(world: World) -> None:
    """Until the running leader renews its lease, a copy of the store shows no sign of its age."""
    lease = f"{world.store.path}/leases/0"
    before = files.load(lease)
    world.leader.wait_until(lambda: files.load(lease) != before, "renew its lease")
    world.shell.note(f"sleep {LEASE_S}")


@operation(3, on="replica", beside="leader")
def copy_or_put_back_store(world: World, log: Log) -> None:
    store, copy = log.store, world.pick(world.store_copies) if world.chance(0.7) else None
    if store.leader:
        wait_for_renewal(world)
        world.leader.signal(signal.SIGSTOP)
    if copy:
        world.put_back_store(copy)
        world.use_copy(copy.path)
    else:
        world.store_copies.append(replace(store, path=world.fresh("store-copy"), kept=set(store.kept)))
        world.shell.sh(f"cp -a {store.path} {world.store_copies[-1].path}")
        world.note_copy(world.store_copies[-1].path)
    if store.leader:
        world.leader.signal(signal.SIGCONT)
    if store.leader and copy:
        # Nothing shows that the leader has looked: it is bound to have renewed its lease or lost it within this time.
        world.shell.note(f"sleep {LEASE_S}")
        time.sleep(LEASE_S)


@operation(0.5, on="replica", needs_space=True)
def share_store(world: World, log: Log) -> None:
    """A second log is given the same store."""
    path = world.new_path("other")
    run(world, f"sc-log append {path} --create{store_option(world, log)}", batch(world), insist=True)
    world.remove(path)
