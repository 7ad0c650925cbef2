#!/usr/bin/env bats
# Random queries over quoted numbers agree with Python's Decimal. SC_QUOTED_SEEDS=1-100 runs more.

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD XDG_CACHE_HOME=$PWD/cache
}

teardown() { sc_teardown; }

@test "journals, segments, a table, archives and a pipe agree with Python's Decimal" {
	python3 -B "$SC_TESTS/queries/quoted.py" "${SC_QUOTED_SEEDS:-1}"
}
