#!/usr/bin/env bats
# pyiceberg and ClickHouse read old and new rows under the same names; see table_evolve.py.
# setup: clickhouse
# shellcheck disable=SC2154 # common.bash sets the variables

load ../lib/common

setup() { sc_setup; }
teardown() { sc_teardown; }

@test "engines read timestamps, decimals, JSON and retyped fields, and prune by their bounds" {
	"${python_new[@]}" -B "$SC_TESTS/interop/table_evolve.py"
}
