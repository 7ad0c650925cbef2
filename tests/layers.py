"""Check the tree in the current directory against lib/layers.txt.

    python3 tests/layers.py OBJECT_DIRECTORY

Dependencies are read from the includes and from the symbols of the objects, so a function that is declared in a lower
module and defined in a higher one is found too. The modules have a total order, which rules out cycles between
directories. The files of one directory may use each other freely, except that CYCLE_FILES_MAX limits their cycles.
"""

import itertools
import re
import subprocess
import sys
from fnmatch import fnmatch
from pathlib import Path

PROTOCOLS = {"cast", "durable", "msg"}
LIB = Path("lib")
# What a read-only module may call in lib/store. A new function counts as a write until it is listed here.
STORE_READS = re.compile(
    r"sc_(place|prefetch)_\w+|sc_store_check_endpoint"
    r"|sc_store_(open|close|url|folder|is_\w+|watch_\w+|report_decay|head|get|range|tail|list|verify|uncache)"
)
# The most files that may call each other in a cycle, in a directory and below it.
CYCLE_FILES_MAX = {LIB / "capture": 4}
# What a pure module may use besides itself: all of these sources, and these symbols. None reads a clock or does I/O.
PURE_SOURCES = re.compile(r"lib/(base/(bytes|heap|table|utf8)|json/(scan|walk|number))\.c")
PURE_SYMBOLS = re.compile(
    r"""sc_(malloc|calloc|realloc|array_grow|sys_expect) | free | XXH\w+ | qsort(_r)? | bsearch | l{0,2}abs
    | (__)?(mem(chr|rchr|cmp|cpy|pcpy|mem|move|set) | bcmp | v?snprintf)(_chk)?
    | (__)?(str(n?len|n?(case)?cmp|r?chr|chrnul|c?spn|pbrk|str|n?cpy) | stpcpy)(_chk)?
    | __ctype_\w+_loc | is(alnum|alpha|digit|lower|print|space|upper|xdigit) | to(lower|upper)
    # Assertions, and what compilers add.
    | __assert_fail | __stack_chk_\w+ | __(asan|ubsan|tsan|sanitizer|sancov|gcov)_\w+ | __(start|stop)_\w+
    | __(popcount|clz|ctz|u?div|u?mod)[sdt]i[23] | _GLOBAL_OFFSET_TABLE_""",
    re.VERBOSE,
)
# An inline function or macro of these could read a clock without leaving a symbol.
CLOCK_HEADERS = re.compile(r"base/(clock|interval)\.h|(sys/)?time\w*\.h|\w*intrin\.h")


def read_layers():
    """Each module, lowest first, with the patterns of the third-party headers that it may include, and its attributes."""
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
            if "pure" in layers.get(path.parent, []) and CLOCK_HEADERS.fullmatch(name):
                yield f"{place}: {path.parent} is pure, and may not include {name}"
            elif system:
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
    sources = {str(objects / source.with_suffix(".o")): source for source in sorted(LIB.rglob("*.c"))}
    defined, needed = {}, {source: [] for source in sources.values()}
    listing = subprocess.check_output(["nm", "-AgP", *sources], text=True) if sources else ""
    for line in listing.splitlines():
        path, symbol = line.rsplit(": ", 1)
        name, kind = symbol.split()[:2]
        if kind in "Uwv":
            needed[sources[path]].append(name)
        else:
            defined[name] = sources[path]
    return defined, needed


def check_purity(source, names, defined):
    for name in names:
        owner = defined.get(name, Path())
        if owner.parent != source.parent and not PURE_SOURCES.fullmatch(str(owner)) and not PURE_SYMBOLS.fullmatch(name):
            yield f"{source} is pure, and may not use {name}"


def reachable(calls, start):
    found, pending = set(), {start}
    while pending:
        found |= pending
        pending = {used for source in pending for used in calls.get(source, [])} - found
    return found


def check_cycles(defined, needed):
    """A cycle is a largest set of files in which each reaches every other, so two that share a file are one."""
    for directory, limit in CYCLE_FILES_MAX.items():
        sources = [source for source in needed if source.is_relative_to(directory)]
        calls = {source: {defined[name] for name in needed[source] if name in defined} for source in sources}
        reach = {source: reachable(calls, source) for source in sources}
        cycles = {tuple(other for other in sources if other in reach[source] and source in reach[other]) for source in sources}
        for cycle in sorted(cycle for cycle in cycles if len(cycle) > limit):
            lines = [f"{len(cycle)} files of {directory} form a cycle, and at most {limit} may:"]
            for source, used in itertools.permutations(cycle, 2):
                if names := [name for name in needed[source] if defined.get(name) == used]:
                    lines.append(f"{source} -> {used}: {' '.join(names)}")
            yield "\n     ".join(lines)


def check_symbols(layers, objects):
    defined, needed = read_symbols(objects)
    for name, source in defined.items():
        if not name.startswith(("sc_", "__asan", "__lsan", "__odr")):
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
        if "pure" in layers[source.parent]:
            yield from check_purity(source, needed[source], defined)
    yield from check_cycles(defined, needed)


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
