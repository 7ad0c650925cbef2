"""Check the tree in the current directory against lib/layers.txt.

    python3 tests/layers.py OBJECT_DIRECTORY

Dependencies are read from the includes and from the symbols of the objects, so a function that is declared in a lower
module and defined in a higher one is found too. The modules have a total order, which rules out cycles between
directories. The files of one directory may use each other freely.
"""

import re
import subprocess
import sys
from fnmatch import fnmatch
from pathlib import Path

PROTOCOLS = {"cast", "durable", "msg"}
LIB = Path("lib")
# What a read-only module may call in lib/store. A new function counts as a write until it is listed here.
STORE_READS = re.compile(
    r"sc_(place|prefetch)_\w+|sc_store_(open|close|url|folder|is_\w+|watch_\w+|report_decay|head|get|range|tail|list|verify)"
)


def read_layers():
    """Each module, lowest first, with the patterns of the third-party headers that it may include, and any "read-only"."""
    rows = (line.split("#")[0].split() for line in (LIB / "layers.txt").read_text().splitlines())
    return {LIB / row[0]: row[1:] for row in rows if row}


def may_use(layers, user, used):
    families = {user.parts[1], used.parts[1]}
    if len(families) == 2 and families <= PROTOCOLS:
        return False
    order = list(layers)
    return order.index(used) <= order.index(user)


def includes(path):
    for number, line in enumerate(path.read_text().splitlines(), 1):
        if found := re.match(r'\s*#\s*include\s*([<"])([^>"]+)', line):
            yield f"{path}:{number}", found[1] == "<", found[2]


def check_directories(layers):
    directories = {path.parent for path in LIB.rglob("*.[ch]")}
    for directory in sorted(directories ^ set(layers)):
        yield f"{directory} {'has no sources' if directory in layers else 'is not in lib/layers.txt'}"


def check_includes(layers):
    for path in sorted([*LIB.rglob("*.[ch]"), *Path("bin").rglob("*.[ch]")]):
        for place, system, name in includes(path):
            header = LIB / name
            if system:
                owners = [module for module in layers if any(fnmatch(name, pattern) for pattern in layers[module])]
                if owners and path.parent not in owners:
                    yield f"{place}: <{name}> belongs in {', '.join(map(str, owners))}"
            elif name.endswith("_internal.h") and path.parts[:2] != header.parts[:2]:
                yield f"{place}: {name} is internal to lib/{header.parts[1]}"
            elif path.parent not in layers:
                continue
            elif not header.is_file():
                yield f"{place}: there is no {header}; name headers by their path below lib/"
            elif not may_use(layers, path.parent, header.parent):
                yield f"{place}: {path.parent} may not include {name}"


def read_symbols(objects):
    """The source that defines each symbol, and the symbols that each source needs."""
    defined, needed = {}, {}
    for source in sorted(LIB.rglob("*.c")):
        listing = subprocess.check_output(["nm", "-gP", objects / source.with_suffix(".o")], text=True)
        symbols = [line.split()[:2] for line in listing.splitlines()]
        needed[source] = [name for name, kind in symbols if kind in "Uwv"]
        defined.update((name, source) for name, kind in symbols if kind not in "Uwv")
    return defined, needed


def check_symbols(layers, objects):
    defined, needed = read_symbols(objects)
    for name, source in defined.items():
        if not name.startswith(("sc_", "__asan", "__odr")):
            yield f"{source} exports {name}"
    uses = {source: {defined[name]: name for name in names if name in defined} for source, names in needed.items()}
    for source in uses:
        for used, name in uses[source].items():
            if not may_use(layers, source.parent, used.parent):
                yield f"{source} may not use {name} of {used}"
        if "read-only" in layers[source.parent]:
            for name in needed[source]:
                if name in defined and defined[name].parent == LIB / "store" and not STORE_READS.fullmatch(name):
                    yield f"{source} is read-only, and may not use {name}"


def main(objects):
    layers = read_layers()
    problems = list(check_directories(layers))
    if not problems:
        problems = [*check_includes(layers), *check_symbols(layers, Path(objects))]
    for problem in problems:
        print("layers:", problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
