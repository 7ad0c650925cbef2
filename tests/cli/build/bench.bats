#!/usr/bin/env bats
# The benchmarks' driver and the results that a group checks. No figure is compared here.

load ../../lib/common

setup() { sc_setup; }

teardown() { sc_teardown; }

# bench PYTHON [OPTION]...: bench.py, after PYTHON has changed its modules.
bench() {
	PYTHONPATH=$SC_TESTS/bench python3 -B -c "$1"$'\n''import bench' --build "$SC_BUILD" --tmp . --rounds 1 "${@:2}" 3>&-
}

@test "the group fill gets the feed from both of its logs" {
	run -0 bench 'import fill; fill.FEED_BYTES, fill.RATE = 2_000_000, 20' --only fill
	[[ $output == *'with an outage of 50 s'* ]]
}

@test "a failed group leaves nothing behind, the others still run, and the run fails at its end" {
	run -1 bench '
import channels, fill, merge, os, sys
def refuses(b, record):
    print(b.spawn(["sleep", "600"]).pid, file=open("pid", "w"), flush=True)
    os.mkdir(b.path("half"))
    sys.exit("bench: no result")
def works(b, record):
    assert not os.listdir(b.dir) and not b.children
    record("later", "s", [1], [1], "itself", None)
fill.bench_fill, merge.bench_merge, channels.bench_channels = refuses, lambda b, record: 1 / 0, works
' --only fill,merge,channels --json figures
	[[ $output == *'bench: no result'* && $output == *ZeroDivisionError* ]]
	[[ $output == *'bench: these groups failed: fill, merge'* ]]
	[[ $(jq -c '[.figures[].what, .failed]' figures) == '["later",["fill","merge"]]' ]]
	run ! kill -0 "$(<pid)"
}
