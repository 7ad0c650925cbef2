"""Apply differences.txt to the TAP output of one of a release's test files.

    accept.py RELEASE FILE.bats <TAP >TAP
    accept.py --endless RELEASE FILE.bats

A case that fails at a listed line becomes a skipped one, with the reason. A listed case that passes becomes a failure,
because its entry would hide the next break. The status is 1 if a failure remains.
The second form prints the names of the cases that must not be started.
"""

import re
import sys
from pathlib import Path

DIFFERENCES = Path(__file__).with_name("differences.txt")
PLACES = r"(?: +[\w/-]+:\d+!?(?:,\d+!?)*)+"
ENTRY = re.compile(rf"(\w+)({PLACES}) +((?:wording|corrected|superseded|test): \S.*)")
HUNG_OR_CRASHED = re.compile(r"failed due to timeout|(got|with status) 13[2-9]$", re.MULTILINE)


def path_of(name):
    """The file that an entry names, relative to the directory of checkout.sh."""
    *tree, suite, stem = (name if "/" in name else f"cli/{name}").split("/")
    return Path(*tree, "tests", suite, f"{stem}.bats")


def read_reasons(release, source):
    """The reason for each line of SOURCE that may fail, and the lines that never end."""
    reasons, endless = {}, []
    checkout = source.parents[3 if source.parents[2].name == "upgraded" else 2]
    for number, line in enumerate(DIFFERENCES.read_text().splitlines(), 1):
        if not line or line.startswith("#"):
            continue
        entry = ENTRY.fullmatch(line)
        if not entry:
            sys.exit(f"{DIFFERENCES}:{number}: expected RELEASE FILE:LINE KIND: REASON")
        if entry[1] != release:
            continue
        for place in entry[2].split():
            name, stops = place.split(":")
            if not (checkout / path_of(name)).exists():
                sys.exit(f"{DIFFERENCES}:{number}: {release} has no {path_of(name)}; correct or delete the entry")
            if checkout / path_of(name) != source:
                continue
            for stop in stops.split(","):
                if stop.endswith("!"):
                    endless.append(int(stop[:-1]))
                else:
                    reasons[int(stop)] = entry[3]
    return reasons, endless


def case_at(source, line):
    before = "\n".join(source.read_text().split("\n")[:line])
    return re.findall(r'^@test "(.*?)" \{', before, re.MULTILINE)[-1]


def main():
    release, source = sys.argv[-2], Path(sys.argv[-1])
    reasons, endless = read_reasons(release, source)
    if sys.argv[1] == "--endless":
        for line in endless:
            print(case_at(source, line))
        return 0
    # A faulty test may pass with another build.
    listed = {case_at(source, line) for line, reason in reasons.items() if not reason.startswith("test:")}
    failed = False
    tap = sys.stdin.buffer.read().decode(errors="replace")
    for result in re.split(r"^(?=(?:not )?ok \d)", tap, flags=re.MULTILINE):
        title = result.partition("\n")[0]
        place = re.search(r"in test file .*, line (\d+)\)", result)
        is_accepted = place and int(place[1]) in reasons and not HUNG_OR_CRASHED.search(result)
        if title.startswith("not ok ") and is_accepted:
            print(f"{title.removeprefix('not ')} # skip {reasons[int(place[1])]}")
        elif title.startswith("ok ") and title.split(" ", 2)[-1] in listed:
            print(f"not {title}\n# it passes; delete its line in tests/released/differences.txt")
            failed = True
        else:
            print(result, end="")
            failed |= title.startswith("not ok ")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
