#!/usr/bin/env bats
# pyarrow reads sc-sql --format arrow; see arrow_cases.py.
# setup: python
# shellcheck disable=SC2154 # common.bash sets python_new

load ../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD TZ=Asia/Tokyo
}

teardown() { sc_teardown; }

scenario() { "${python_new[@]}" -B "$SC_TESTS/interop/arrow_cases.py" "$@"; }

@test "every schema type has the values of the Parquet output, from segments and from the table" {
	scenario schema_types
}

@test "DuckDB's other types and large strings are exact, or refused before any output" {
	scenario other_types
}

@test "the reader fails after an error or a signal" {
	scenario failures
}
