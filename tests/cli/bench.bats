#!/usr/bin/env bats
# The benchmarks' driver and the results that a group checks. No figure is compared here.

load ../lib/common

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
