#!/usr/bin/env bats
# With --evolve, no drifting feed ends its writer, and every value is in SQL; see tests/drift.

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD
}

teardown() { sc_teardown; }

@test "drifting feeds through sc-log append" {
	"$SC_TESTS/drift/run" 1-3 --writer append
}

@test "drifting feeds through sc-capture" {
	"$SC_TESTS/drift/run" 4-6 --writer capture
}

# bats test_tags=release
@test "more drifting feeds through both writers" {
	"$SC_TESTS/drift/run" 7-26 --writer append
	"$SC_TESTS/drift/run" 27-46 --writer capture
}
