#!/usr/bin/env bats
# Random queries on logs with clashing keys give the rows that plain DuckDB gives with distinct names; see tests/queries.

load ../../lib/common

# Each query starts sc-sql, so 500 of them take minutes under AddressSanitizer.
export BATS_TEST_TIMEOUT=${SC_TEST_LIMIT_S:-600}

setup() {
	sc_setup
	export TMPDIR=$PWD
}

teardown() { sc_teardown; }

@test "48 random queries agree with plain DuckDB" {
	"$SC_TESTS/queries/differ" 1 --queries 48
}

# bats test_tags=release
@test "150 random queries agree with plain DuckDB" {
	"$SC_TESTS/queries/differ" 1 --queries 150
}

# bats test_tags=release
@test "500 more random queries agree with plain DuckDB" {
	"$SC_TESTS/queries/differ" 2 --queries 500
}
