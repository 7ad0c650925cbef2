#!/usr/bin/env bats
# tests/search.sh, with stand-ins for the random tests.

load ../../lib/common

setup() {
	local generator

	sc_setup
	export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_SYSTEM=/dev/null SC_TEST_JOBS=2
	install -D "$SC_TESTS/search.sh" tests/search.sh
	for generator in run.sh model/run drift/run imports/run rotation/run queries/differ; do
		printf '#!/bin/sh\n' | install -D /dev/stdin "tests/$generator"
	done
}

commit() { git -c user.name=t -c user.email=t@example.org commit -q --allow-empty -m "$1"; }

@test "each test gets one batch at least, with seeds that follow from the commit" {
	git init -q
	commit one
	tests/search.sh 0 | sort >first
	[[ $(grep -c '^ok ' first) == 12 ]]
	tests/search.sh 0 | sort | cmp - first
	commit two
	tests/search.sh 0 | sort >second
	run -1 cmp -s first second
}

@test "a test stops at its first failure, and prints a command that repeats it" {
	local generator

	# Each fails in its third batch, long before its share of the hour ends.
	for generator in run.sh model/run drift/run imports/run rotation/run queries/differ; do
		echo 'calls=$(echo "calls $0 $*" | tr -d 0-9/); echo >>"$calls"
			[ "$(wc -l <"$calls")" -lt 3 ] || { echo "found by $*"; exit 1; }' >>"tests/$generator"
	done
	run -1 tests/search.sh 60 100
	[[ $(grep -c '^FAIL ' <<<"$output") == 12 && $(cat calls* | wc -l) == 36 ]]
	[[ $output == *$'FAIL tests/model/run 110-114\n     | found by 110-114'* ]]
	[[ $output == *'FAIL SC_CHAIN_SEEDS=104-105 tests/run.sh fault/outage_chain'* ]]
}

@test "one failed test fails the search, and the others still run" {
	echo 'exit 255' >>tests/model/run
	run -1 tests/search.sh 0 1
	[[ $(grep -c '^ok ' <<<"$output") == 11 && $output == *'FAIL tests/model/run 1-5'* ]]
}

@test "a budget that is not a whole number is refused" {
	run -64 tests/search.sh 30m
	run -64 tests/search.sh
}
