"""health.py: sc-log check is never CRITICAL in a normal month, and always is while a job is broken.

SC_SEED selects the month.
"""

import errno
import glob
import os
import random
import signal
import time

from health_host import Host
from lab import Lab, check, tagged, until

HOUR, DAY = 3600, 86400
lab = Lab()


def expect_calm(host, when):
    report = host.check()
    check(not report["critical"], f"{when}:", report["message"])
    return report["status"]


def stop_all(host, rng):
    for name in rng.sample(host.services, len(host.services)):
        host.stop(name)
        expect_calm(host, f"after stopping the {name}")


def reboot(host, rng):
    stop_all(host, rng)
    host.boot(rng.choice([30, HOUR, 3 * DAY]))
    expect_calm(host, "during a boot")
    host.start_all()


def power_cut(host, rng):
    """It meets a cron consumer in mid-run. A report that was never synced may be empty, or all zeros."""
    host.record()
    for name in host.services:
        host.kill(name)
    host.set_script("cron-read", "kill -9 $PPID")
    host.cron("cron-read", 137)
    host.set_script("cron-read", "true")
    for path in sorted(glob.glob("data/t/.status/*")):
        if rng.random() < 0.3 and os.path.getsize(path):
            with open(path, "wb") as file:
                file.write(bytes(rng.choice([0, 4096])))
    host.boot(rng.choice([30, HOUR]))
    expect_calm(host, "during the boot after a power cut")
    host.start_all()


def power_cut_in_cron_seal(host, rng):
    host.stop("sealer")
    host.record()
    host.stop("capture")
    host.stop("consumer")
    host.cron("cron-seal", 137, fault=0)
    host.boot(rng.choice([30, HOUR]))
    host.wait(HOUR)
    expect_calm(host, "before the next run of sc-seal")
    host.start_all()


def restart_services(host, rng):
    for name in rng.sample(host.services, len(host.services)):
        host.stop(name)
        expect_calm(host, f"while the {name} restarts")
        host.start(name)
    host.deliver()


def clean_stop(host, rng):
    name = rng.choice(host.services)
    host.stop(name)
    host.wait(rng.randrange(120, 5 * HOUR))
    expect_calm(host, f"while the {name} is stopped")
    host.start(name)
    host.deliver()


def reconnect(host, _):
    host.feed.drop()
    expect_calm(host, "during a reconnect")
    host.record()


def busy(host, _):
    host.record()


def quiet(*_):
    pass


def month(folder, units):
    seed = int(os.environ.get("SC_SEED", "1"))
    rng = random.Random(2 * seed + units)
    days = [reboot, power_cut, restart_services, clean_stop] * 2 + [power_cut_in_cron_seal] + [reconnect, busy, quiet] * 7
    rng.shuffle(days)
    seen = set()
    with Host(folder, units) as host:
        host.start_all()
        for day, event in enumerate(days, 1):
            event(host, rng)
            for seconds in (0, 120, DAY - 120):
                host.wait(seconds)
                seen.add(expect_calm(host, f"seed {seed}, day {day}, {seconds} s after {event.__name__}"))
            host.cron("cron-read")
    check(seen == {"ok", "warning"}, "the gaps should have been warnings that end, but the month was", seen)


def await_verdict(host, is_right, what, step_s=0):
    """The programs need real time to notice a change. Their clock advances by less than two minutes."""
    end = host.now + 119

    def has_verdict():
        time.sleep(0.1)
        host.wait(min(step_s, end - host.now))
        return is_right(host.check()["critical"])

    until(has_verdict, what)


def expect_broken(host, kind, what):
    await_verdict(host, lambda kinds: kind in kinds, f"CRITICAL for {what}", step_s=5)
    for seconds in (120, 2 * HOUR, 3 * DAY):
        host.wait(seconds)
        report = host.check()
        check(kind in report["critical"], what, "was forgotten:", report["message"])


def expect_repaired(host, what):
    await_verdict(host, lambda kinds: not kinds, f"the end of {what}")


def kill_services(host):
    for name, kind in ("capture", "capture"), ("sealer", "maintenance"), ("consumer", "consumer"):
        host.kill(name)
        expect_broken(host, kind, f"a killed {name}")
        host.start(name)
        host.deliver()
        expect_repaired(host, f"a killed {name}")
    for name in host.services:
        host.kill(name)
    host.boot(30)
    host.wait(100)
    check(host.check()["critical"] == {"capture", "maintenance", "consumer"}, "nothing has started:", host.check())
    host.start_all()
    expect_repaired(host, "a boot without services")


def suspend_services(host):
    """With units, a server runs sc-seal, and disconnects a suspended sc-sub by a clock that the test leaves alone."""
    kinds = {"capture": "capture"}
    if not host.units:
        kinds |= {"sealer": "maintenance", "consumer": "consumer"}
    for name, kind in kinds.items():
        host.suspend(name)
        expect_broken(host, kind, f"a suspended {name}")
        host.running[name].signal(signal.SIGCONT)
        expect_repaired(host, f"a suspended {name}")


def fail_services(host):
    for status in (503, 401):
        host.feed.status = status
        host.feed.drop()
        until(lambda status=status: f" {status}" in host.running["capture"].err(), "the capture is refused")
        expect_broken(host, "capture", f"a feed that responds with {status}")
        host.feed.status = 200
        if status == 401:
            host.kill("capture")
            host.start("capture")
        host.deliver()
        expect_repaired(host, f"status {status}")

    host.set_script("consumer", "false")
    host.record()
    for script in ("false", "true"):
        check(host.running["consumer"].wait() == 1, "the consumer should fail")
        expect_broken(host, "consumer", "a failing consumer")
        host.set_script("consumer", script)
        host.start("consumer")
    expect_repaired(host, "a failing consumer")

    os.rename("A", "unmounted")
    expect_broken(host, "archive", "a missing archive")
    os.rename("unmounted", "A")
    expect_repaired(host, "a missing archive")


def break_cron_jobs(host):
    host.stop("consumer")
    host.stop("sealer")
    for fault, status in (0, 137), (errno.EIO, 74):
        host.record()
        host.cron("cron-seal", status, fault)
        expect_broken(host, "maintenance", f"sc-seal with status {status}")
        host.cron("cron-seal")
        expect_calm(host, "after sc-seal has succeeded")
    for script, status in ("kill -9 $PPID", 137), ("false", 1):
        host.record()
        host.set_script("cron-read", script)
        host.cron("cron-read", status)
        expect_broken(host, "consumer", f"sc-catchup with status {status}")
        host.set_script("cron-read", "true")
        host.cron("cron-read")
        expect_calm(host, "after sc-catchup has succeeded")


def broken_jobs(folder, units):
    with Host(folder, units) as host:
        host.start_all()
        expect_calm(host, "at the start")
        kill_services(host)
        suspend_services(host)
        fail_services(host)
        break_cron_jobs(host)


@lab.test
@tagged("release")
def month_from_a_shell(folder):
    month(folder, units=False)


@lab.test
def month_with_units(folder):
    month(folder, units=True)


@lab.test
def broken_jobs_from_a_shell(folder):
    broken_jobs(folder, units=False)


@lab.test
@tagged("release")
def broken_jobs_with_units(folder):
    broken_jobs(folder, units=True)


lab.main()
