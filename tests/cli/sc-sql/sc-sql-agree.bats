#!/usr/bin/env bats
# Random queries have the same answers from every form of a log; see tests/queries. SC_QUERY_SEEDS=1-50 runs more.

load ../../lib/common
load ../../interop/s3mock

setup() {
	sc_setup
	export TMPDIR=$PWD
}

teardown() { sc_teardown; }

@test "journals, segments, tables, archives and a pipe agree with Python in three time zones" {
	"$SC_TESTS/queries/run" "${SC_QUERY_SEEDS:-1}"
}

# bats test_tags=release
@test "so does an archive in S3" {
	s3_mock
	"$SC_TESTS/queries/run" "${SC_QUERY_SEEDS:-1}" --s3 s3://bucket
}
