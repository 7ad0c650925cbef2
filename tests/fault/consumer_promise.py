"""consumer_promise.py: every line reaches the consumer, whichever options and fault meet.

Goal    Lines arrive in order, repeats stay within the bounds of sc-read(7), LIMITS, and any loss is reported.
Method  Each seed of SC_CONSUMER_SEEDS draws cases until every accepted pair of CHOICES has met. A case stores half of
        its rows, starts the job, and causes the fault while a script is at a random line, or else as the other half is
        sent. A job that ends is started again. jq computes the expected lines from the messages that were sent.
        Each seed also rotates the output of every kind of --exec job in each way, also in a directory that the job cannot write.
        Arguments select the cases whose names contain them.
"""

import collections
import itertools
import json
import multiprocessing
import os
import random
import re
import signal
import subprocess
import sys
import tempfile
import traceback

from consumer_job import BATCH_ROWS, FILTERS, SCRIPTS, WRITERS, Case, Job
from lab import Skip, check, fill, remove, until

CHOICES = Case(reader=("read", "tail", "catchup", "sub"), tier=("journal", "segments", "archive"), where=(False, True),
               unique=(False, True), count=(False, True), filter=tuple(FILTERS), outages=(False, True),
               sink=("file", *SCRIPTS, *WRITERS),
               fault=("none", "stop", "kill-reader", "kill-consumer", "restart", "full", "rotate"),
               notes=(False,), joined=(False,), locked=(False,))
ROTATIONS = ("rotate", "rotate-twice", "rotate-full")
HALF_ROWS = 40
PARALLEL_CASES = 6  # they mostly wait for cursors, which move once a second
DELETED = "standard output was deleted"
NO_SPACE = "No space left"
OUTAGE_WARNING = re.compile(r".* warning: messages may be missing from log 'src': its capture recorded "
                            r"(?:an outage before offset (\d+),|0 gaps and (\d+) outages? in this range).*\n")
PIPE_BYTES = 4096


def is_accepted(case):
    refusals = (case.reader == "tail" and (case.unique or case.count or case.sink in ("exec", "exec-rows", "ack-fd")),
                case.outages and case.sink == "sc-pub",
                case.filter == "several" and case.sink in WRITERS,
                case.fault == "restart" and case.reader != "sub" and case.sink != "sc-pub",
                case.fault == "kill-consumer" and case.sink == "file")
    return not any(refusals)


def meets_fault(case):
    """sc-catchup does not follow, so only a script keeps it running. A full disk or a missing server meets its next run."""
    if case.reader == "tail" and case.sink == "pipe":  # it writes no file
        return case.fault != "full"
    return case.reader != "catchup" or case.sink in SCRIPTS or case.fault in ("none", "full", "restart")


def pairs_of(case):
    return set(itertools.combinations(enumerate(case), 2))


def draw_cases(seed):
    rng = random.Random(seed)
    accepted = [case for case in itertools.starmap(Case, itertools.product(*CHOICES)) if is_accepted(case)]
    missing = set().union(*map(pairs_of, accepted))
    usable = list(filter(meets_fault, accepted))
    while missing:
        (i, first), (j, second) = rng.choice(sorted(missing))
        candidates = [case for case in usable if case[i] == first and case[j] == second]
        best = max(rng.choices(candidates, k=20), key=lambda case: len(pairs_of(case) & missing))
        missing -= pairs_of(best)
        yield best
    either = (False, True)
    for sink, fault, notes, joined, locked in itertools.product(("exec", "exec-rows"), ROTATIONS, either, either, either):
        case = rng.choice([case for case in usable if case.sink == sink and case.fault == "rotate"])
        yield case._replace(fault=fault, notes=notes, joined=joined, locked=locked, outages=case.outages and not notes)


def draw_messages(rng):
    pad = "x" * 700  # a few lines need a new block of the disk
    for n in range(1, 2 * HALF_ROWS + 1):
        is_sure = n % 4 == 1  # whatever the seed, each half has lines
        yield json.dumps({"n": n, "keep": is_sure or rng.random() < 0.6, "key": -n if is_sure else rng.randint(1, 30), "pad": pad,
                          "after_outage": n == 2 or (n < 2 * HALF_ROWS - 8 and rng.random() < 0.15),
                          "data": [{"n": n, "part": i, "pad": pad} for i in range(3 if is_sure else rng.randint(0, 3))]},
                         separators=(",", ":"))


def lines_by_jq(case, messages):
    steps = ["map(select(.keep))"] * case.where + ["group_by(.key) | map(min_by(.n)) | sort_by(.n)"] * case.unique
    program = " | ".join([*steps, ".[]", ".n as $offset", FILTERS[case.filter] or ".", "[$offset, .]"])
    done = subprocess.run(["jq", "-sc", program], input="\n".join(messages), capture_output=True, text=True, check=True)
    return done.stdout.splitlines()


def offset(line):
    return int(line[1:line.index(",")])


def first_in_pipe_with(lines, last):
    """The earliest of LINES that can share a write to a pipe with LAST. A pipe that was emptied shows no progress within it."""
    piece = lines[:lines.index(last) + 1]
    while sum(len(line) + 1 for line in piece) > PIPE_BYTES:
        del piece[0]
    return piece[0]


def draw_count(rng, lines):
    """A --count with which a run is still going after LINES."""
    for count in itertools.count(rng.randint(3, 12)):
        printed = 0
        for row_lines in collections.Counter(map(offset, lines)).values():
            printed = 0 if printed + row_lines >= count else printed + row_lines
        if printed:
            return count


class Trial:
    def __init__(self, job):
        self.job, self.case = job, job.case
        self.messages = list(draw_messages(job.rng))
        self.expected = lines_by_jq(self.case, self.messages)
        if self.case.count:
            job.count = draw_count(job.rng, self.first_half())
        self.seen = self.reached = 0  # lines that ended runs have received, and how far they got in `expected`
        self.resume_min = self.resume_max = 0  # where the next run may begin
        self.confirmed = 0  # the cursor before the fault
        self.is_disturbed = False
        self.full_runs = 0

    def first_half(self):
        return [line for line in self.expected if offset(line) <= HALF_ROWS]

    def lines_up_to(self, last):
        return sum(offset(line) <= last for line in self.expected)

    def rows_back(self, rows):
        offsets = sorted(set(map(offset, self.expected[:self.reached])))
        return self.lines_up_to(max(offsets[:-rows], default=0))

    def earliest_repeat(self):
        """After a fault: the rows in progress, or all that were sent since the cursor was last known to be current."""
        if not self.job.has_cursor:
            return self.rows_back(1) if self.case.filter == "several" else self.reached
        if self.case.sink.startswith("exec"):
            return self.rows_back(BATCH_ROWS if self.case.sink == "exec-rows" else 1)
        return self.lines_up_to(self.confirmed)

    def check_run(self):
        statuses, lines = self.job.statuses(), self.job.received()[self.seen:]
        is_full = self.case.fault.endswith("full") and 74 in statuses
        has_failed, self.is_disturbed = self.is_disturbed or is_full, False
        self.full_runs += is_full
        check(has_failed or not any(statuses), "a run ended with", statuses)
        if not lines:
            return
        check(lines[0] in self.expected, "a foreign line:", lines[0][:80])
        start = self.expected.index(lines[0])
        check(start <= self.resume_max, "lines are lost before", lines[0][:40])
        check(start >= self.resume_min, "too many lines are repeated, from", lines[0][:40])
        check(lines == self.expected[start:start + len(lines)], "a run received", list(map(offset, lines)))
        if self.case.count:
            check(sum(offset(line) < offset(lines[-1]) for line in lines) < self.job.count, "a run exceeded --count")
        self.seen += len(lines)
        self.reached = self.resume_max = start + len(lines)
        self.resume_min = self.earliest_repeat() if has_failed else self.reached

    def run_until(self, condition, what):
        def holds():
            if condition():
                return True
            if self.job.has_ended():
                self.check_run()
                self.job.start()
            return False

        until(holds, what)

    def await_line(self, line):
        self.run_until(lambda: line in self.job.received(), f"offset {offset(line)} arrives")

    def await_cursor(self, last):
        if self.job.has_cursor:
            self.run_until(lambda: self.job.number_in("disk/cursor") >= last, f"the cursor reaches {last}")
            self.confirmed = last

    def reach_middle(self):
        job, lines = self.job, self.first_half()
        cut = job.rng.randrange(1, HALF_ROWS)
        job.store(self.messages[:cut])
        job.store(self.messages[cut:HALF_ROWS])
        job.serve()
        gate = job.rng.choice(lines)
        (job.folder / "gate").write_text(gate + "\n")
        job.start()
        if self.case.sink not in SCRIPTS:
            self.await_line(lines[-1])
            self.await_cursor(offset(lines[-1]))
            return
        self.run_until(lambda: job.number_in("waiting"), "the script reaches its gate")
        if self.case.sink != "exec-rows":
            unfinished = first_in_pipe_with(lines, gate) if self.case.sink == "pipe" else gate
            self.await_cursor(max((offset(line) for line in lines if offset(line) < offset(unfinished)), default=0))

    def end_reader(self, number):
        self.is_disturbed = True
        self.job.processes[0].send_signal(number)
        if self.job.rng.random() < 0.5:
            self.job.processes[0].wait()
        self.job.open_gate()
        until(self.job.has_ended, "the run ends")

    def send_rest(self):
        self.job.send(self.messages[HALF_ROWS:])

    def on_none(self):
        self.send_rest()

    def on_stop(self):
        self.send_rest()
        self.end_reader(signal.SIGTERM)

    def on_kill_reader(self):
        self.send_rest()
        self.end_reader(signal.SIGKILL)

    def on_kill_consumer(self):
        self.send_rest()
        self.is_disturbed = True
        self.job.kill_consumer()
        until(self.job.has_ended, "the reader notices")
        self.check_run()
        self.job.open_gate()
        if self.case.sink == "pipe":  # sc-read(7): at a stop condition, a line is finished as soon as it is read
            self.resume_max += self.case.count or self.case.reader == "catchup"
        self.job.start()

    def on_restart(self):
        for server in self.job.servers.values():
            server.program.signal(self.job.rng.choice([signal.SIGTERM, signal.SIGKILL]))
            server.program.wait()
        self.send_rest()
        for server in self.job.servers.values():
            server.start()

    def on_full(self):
        ballast = fill(self.job.disk)
        self.send_rest()
        self.job.open_gate()
        if self.case.sink == "sc-pub":  # a producer keeps retrying
            self.run_until(lambda: "cannot store rows" in self.job.errors, "sc-pub reports the full disk")
        else:
            self.run_until(lambda: self.full_runs >= 3, "three runs fail on the full disk")
            check(NO_SPACE in self.job.errors, "the full disk is not reported")
        os.unlink(ballast)

    def on_rotate(self):
        self.job.rotate()
        self.send_rest()
        self.job.open_gate()
        if self.case.sink == "file":
            until(lambda: self.job.has_ended() or DELETED in self.job.errors, "the deletion is reported")
            check(DELETED in self.job.errors, "the deletion is not reported")
            self.end_reader(signal.SIGTERM)

    def on_rotate_twice(self):
        job = self.job
        job.rotate()
        job.open_gate()
        self.await_cursor(offset(self.first_half()[-1]))
        (job.folder / "waiting").unlink()
        (job.folder / "gate").write_text(job.rng.choice(self.expected[len(self.first_half()):]) + "\n")
        self.send_rest()
        self.run_until(lambda: job.number_in("waiting"), "the script reaches its second gate")
        job.rotate()

    def on_rotate_full(self):
        """The deleted file has space for the command's lines, but the new one has none."""
        subprocess.run(["fallocate", "--keep-size", "--length", "1M", self.job.stdout], check=True)
        self.job.rotate()
        ballast = fill(self.job.disk)
        self.send_rest()
        self.job.open_gate()
        until(self.job.has_ended, "the job stops at the full disk")
        check(self.job.statuses() == [74], "the job ended with", self.job.statuses())
        check(self.case.joined or NO_SPACE in self.job.errors, "the full disk is not reported")
        os.unlink(ballast)

    def check_outages(self):
        """Apart from repeats, which need a fault, each precedes its row."""
        wanted = [(m["n"], "outage") for m in map(json.loads, self.messages) if m["after_outage"] and self.case.outages]
        got = [(offset(line), "row") if line.startswith("[") else (int(json.loads(line)["sc_outage"]["reason"]), "outage")
               for line in self.job.lines()]
        rows = {(offset(line), "row") for line in self.job.received()}
        check(list(dict.fromkeys(got)) == sorted([*wanted, *rows]), "outages are missing or misplaced:", got)
        if self.case.fault in ("none", "restart") or self.case.sink in WRITERS:
            check(all(got.count(outage) == 1 for outage in wanted), "an outage is repeated:", got)

    def check_warnings(self):
        """A healthy job that does not print outages warns of them. With a cursor, it does so once for each, over all its runs."""
        wanted = [m["n"] for m in map(json.loads, self.messages) if m["after_outage"] and not self.case.outages]
        warnings = OUTAGE_WARNING.findall(self.job.errors)
        named = [int(n) for n, _ in warnings if n]
        counted = sum(int(count) for _, count in warnings if count)
        check(set(named) <= set(wanted) and (wanted or not counted), "a warning of an outage is needless")
        if self.job.has_cursor and not self.case.joined:
            is_exact = counted == len(wanted) if self.case.reader == "catchup" else named == wanted
            check(is_exact, "the outages before", wanted, "were reported as", counted or named)

    def run(self):
        self.reach_middle()
        getattr(self, "on_" + self.case.fault.replace("-", "_"))()
        self.job.open_gate()
        self.await_line(self.expected[-1])
        rows = sorted(set(map(offset, self.expected)))  # a pipe's last row stays unfinished
        self.await_cursor(rows[-2] if self.case.sink == "pipe" else len(self.messages))
        self.job.has_ended()
        survives_rotation = self.case.sink.startswith("exec") and self.case.fault in ("rotate", "rotate-twice")
        is_healthy = self.case.fault in ("none", "restart") or survives_rotation
        check(not is_healthy or not OUTAGE_WARNING.sub("", self.job.errors), "a healthy job is not quiet")
        self.end_reader(signal.SIGTERM)
        if is_healthy:
            self.check_warnings()
        self.check_run()
        self.check_outages()
        check(not self.case.notes or list(dict.fromkeys(self.job.printed())) == self.expected, "printed lines are lost")
        check(max(collections.Counter(self.job.received()).values()) <= 2, "a line came more than twice")


def name_of(seed, case):
    return " ".join([f"seed={seed}", *(f"{key}={value}" for key, value in case._asdict().items())])


def run_case(named):
    name, case = named
    folder, job = tempfile.mkdtemp(prefix="sc-consumer."), None
    try:
        job = Job(folder, case, random.Random(name))
        Trial(job).run()
        return "passed"
    except Skip as reason:
        print(f"SKIP {name}: {reason}", flush=True)
        return "skipped"
    except Exception:
        print(f"FAILED {name} in {folder}:\n{traceback.format_exc(-2)}{job.errors[-1000:] if job else ''}", flush=True)
        return "failed"
    finally:
        if job:
            job.close()
        if not os.environ.get("SC_KEEP"):
            remove(folder)


def main():
    first, _, last = os.environ.get("SC_CONSUMER_SEEDS", "1-2").partition("-")
    cases = [(name_of(seed, case), case) for seed in range(int(first), int(last or first) + 1) for case in draw_cases(seed)]
    wanted = [(name, case) for name, case in cases if all(word in name for word in sys.argv[1:])]
    os.umask(0o022)  # logrotate refuses files that others can write
    with multiprocessing.Pool(PARALLEL_CASES) as pool:
        results = collections.Counter(pool.imap_unordered(run_case, wanted))
    print(f"consumer_promise.py: {results['passed']} passed, {results['failed']} failed, {results['skipped']} skipped")
    sys.exit(results["failed"] != 0)


if __name__ == "__main__":
    main()
