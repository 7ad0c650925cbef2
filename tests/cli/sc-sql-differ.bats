#!/usr/bin/env bats
# Random queries on logs with clashing keys give the rows that plain DuckDB gives with distinct names; see tests/queries.

load ../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD
}

teardown() { sc_teardown; }

@test "150 random queries agree with plain DuckDB" {
	"$SC_TESTS/queries/differ" 1 --queries 150
}

@test "500 more random queries agree with plain DuckDB" {
	"$SC_TESTS/queries/differ" 2 --queries 500
}
